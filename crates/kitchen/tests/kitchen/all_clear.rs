//! Tests that an arm in an unguarded cell waits for a person after its pairing and after each restart.

use brigade_kitchen::{DeviceKind, Directive, Op, OrderStatus, PizzaState, Question};

use crate::line::Line;

fn open_line(before: u8, after: u8) -> Line {
    let mut line = Line::new(before, 1, after, 0);
    line.gives_all_clear = false;
    line
}

fn list_waiting(line: &Line) -> Vec<String> {
    match &line.questions()[..] {
        [] => Vec::new(),
        [only] if let Question::AllClear { robots } = &only.question => {
            robots.iter().map(ToString::to_string).collect()
        }
        others => panic!("{others:?}"),
    }
}

fn cook(line: &mut Line, order: &str) {
    line.until("the order is ready", |line| line.end_of(order) == Some(OrderStatus::Ready));
    line.assert_sound();
}

fn is_heat_cut(line: &Line) -> bool {
    line.kitchen().outbox().any(|it| matches!(it.op, Op::HeatOff(_))) || line.known("oven1").awaits_all_clear
}

#[test]
fn new_arms_wait_for_one_answer() {
    let mut line = open_line(0, 0);
    line.install("b1", DeviceKind::BeforeOven, 1);
    line.install("a1", DeviceKind::AfterOven, 1);
    line.order("o1", &["plain"]);
    line.pass(30_000);
    assert_eq!(list_waiting(&line), ["a1", "b1"]);
    assert!(line.world.started.is_empty() && !is_heat_cut(&line));
    line.give_all_clear();
    cook(&mut line, "o1");
}

#[test]
fn restarted_arm_neither_discards_nor_tests_itself_before_answer() {
    let mut line = open_line(1, 1);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Prepping);
    line.pass(1_000);
    line.reboot("b1", 3_000);
    let started = line.world.started.len();
    line.pass(300_000);
    assert_eq!((list_waiting(&line), line.world.started.len()), (vec!["b1".to_owned()], started));
    assert_eq!(line.known("b1").recovery, brigade_kitchen::devices::device::Recovery::Clearing);
    assert!(is_heat_cut(&line));
    line.give_all_clear();
    cook(&mut line, "o1");
}

#[test]
fn oven_that_other_arms_serve_keeps_its_heat() {
    let mut line = open_line(2, 2);
    line.reboot("a1", 3_000);
    line.pass(300_000);
    line.order("o1", &["plain"]);
    cook(&mut line, "o1");
    assert!(list_waiting(&line) == ["a1"] && !is_heat_cut(&line));
}

#[test]
fn failover_and_guarded_cell_need_no_answer() {
    let mut line = open_line(1, 1);
    line.outage(20_000);
    line.take_charge(true);
    line.order("o1", &["plain"]);
    cook(&mut line, "o1");
    line.reboot("b1", 3_000);
    line.pass(1_000);
    line.configure(|settings| settings.guarded_cell = true);
    line.pass(1_000);
    assert_eq!(list_waiting(&line), ["b1"], "a setting must not start an arm");
    line.give_all_clear();
    line.reboot("a1", 3_000);
    line.order("o2", &["plain"]);
    cook(&mut line, "o2");
    assert!(list_waiting(&line).is_empty());
}

#[test]
fn answer_does_not_cover_arm_that_is_in_maintenance() {
    let mut line = open_line(2, 1);
    line.direct("b2", Directive::Maintain);
    ["b1", "b2"].into_iter().for_each(|arm| line.reboot(arm, 3_000));
    line.pass(1_000);
    line.give_all_clear();
    assert!(list_waiting(&line).is_empty());
    line.direct("b2", Directive::Resume);
    assert_eq!(list_waiting(&line), ["b2"]);
}
