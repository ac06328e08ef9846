//! Tests orders that are long overdue: after a night without power, with the robots switched off, and after a restore.

use brigade_kitchen::recipe::OVERDUE_MS;
use brigade_kitchen::{
    AssignedOrder, Command, Decision, Directive, DiscardReason, Millis, NewOrder, Order, OrderStatus, PizzaState,
    Question, Rules,
};

use crate::line::{Line, Replica};
use crate::orders_for_later::{HOUR, book, new_order};
use crate::safe_food::{discards, ends_ready};

const PROMISE_MS: Millis = HOUR / 2;

/// Stops all nodes for `ms`. Kitchen time stands still.
fn switch_off_for(line: &mut Line, ms: Millis) {
    line.wall_offset += ms;
    line.take_charge(false);
}

fn list_asked(line: &Line) -> Vec<String> {
    let read = |question| match question {
        Question::OrderOverdue { order } => Some(order.to_string()),
        _ => None,
    };
    line.questions().into_iter().filter_map(|incident| read(incident.question)).collect()
}

fn with_waiting_order() -> Line {
    let mut line = Line::new(1, 1, 2, 0);
    line.direct("b1", Directive::Hold);
    line.order("o1", &["plain"]);
    line
}

fn open_order<'l>(line: &'l Line, id: &str) -> &'l Order {
    line.kitchen().order(&id.parse().unwrap()).expect("the order is open")
}

#[test]
fn order_is_started_after_night_without_power_only_if_confirmed() {
    for (decision, end) in [(Decision::Retry, OrderStatus::Ready), (Decision::GiveUp, OrderStatus::Failed)] {
        let mut line = with_waiting_order();
        switch_off_for(&mut line, 12 * HOUR);
        line.direct("b1", Directive::Resume);
        line.restore_third();
        line.pass(60_000);
        assert_eq!((list_asked(&line), line.state()), (vec!["o1".to_owned()], Some(PizzaState::Queued)));
        line.decide(line.questions()[0].id, decision);
        line.until("the order is closed", |l| l.end_of("o1") == Some(end));
        line.assert_sound();
    }
}

#[test]
fn times_and_statistics_include_outage() {
    let mut line = with_waiting_order();
    let promised_wall = open_order(&line, "o1").promised_wall();
    switch_off_for(&mut line, 12 * HOUR);
    line.direct("b1", Directive::Resume);
    line.answer_all();
    ends_ready(&mut line);
    let order = line.archived(&"o1".parse().unwrap()).unwrap().order;
    let (ended_at, ended_wall) = (order.ended_at.unwrap(), order.ended_wall.unwrap());
    assert_eq!(order.promised_wall(), promised_wall);
    assert_eq!(order.measure_lateness(ended_at), (ended_wall - promised_wall) as i64);
    assert_eq!(order.measure_age(ended_at), ended_wall - order.placed_wall);
    assert_eq!(line.kitchen().meta().promises, [0, 1]);
}

#[test]
fn order_becomes_overdue_only_beyond_limit() {
    for (overdue_ms, asked) in [(OVERDUE_MS, 1), (HOUR, 1), (0, 0)] {
        let mut line = with_waiting_order();
        line.configure(|settings| settings.overdue_ms = overdue_ms);
        line.pass(PROMISE_MS + overdue_ms);
        assert_eq!(list_asked(&line).len(), 0);
        line.pass(1_000);
        assert_eq!(list_asked(&line).len(), asked);
        line.cancel("o1");
        assert_eq!(line.questions(), []);
        line.assert_sound();
    }
}

#[test]
fn late_order_that_keeps_moving_is_not_interrupted() {
    let mut line = Line::new(1, 1, 2, 0);
    line.configure(|settings| (settings.promise_ms, settings.overdue_ms) = (1_000, 60_000));
    line.order("o1", &["plain"; 6]);
    ends_ready(&mut line);
    assert!(line.now > 120_000);
    assert_eq!(line.count_questions(), 0);
}

#[test]
fn confirmed_order_does_not_keep_pizza_from_before_the_night() {
    let mut line = Line::new(1, 1, 2, 0);
    line.order("o1", &["plain"; 3]);
    line.until_state(PizzaState::Packed);
    let old = line.pizza().id;
    ["b1", "oven1"].into_iter().for_each(|id| line.device(id).power_off());
    switch_off_for(&mut line, 12 * HOUR);
    ["b1", "oven1"].into_iter().for_each(|id| line.power_on(id));
    line.pass(120_000);
    assert!(line.kitchen().pizzas().skip(1).all(|pizza| pizza.state == PizzaState::Queued), "remakes must wait too");
    line.answer_all();
    assert!(line.questions().iter().any(|incident| incident.question == Question::RemoveFromCounter { pizza: old }));
    ends_ready(&mut line);
    assert_eq!(discards(&line).last(), Some(&DiscardReason::Stale));
}

#[test]
fn clock_corrects_outage_only_shortly_after_it() {
    for (after_ms, moved_ms) in [(60_000, 2 * HOUR), (HOUR + 1, 0)] {
        let mut line = Line::new(1, 1, 2, 0);
        book(&mut line, "lunch", 1, 12 * HOUR);
        switch_off_for(&mut line, 0);
        line.pass(after_ms);
        line.wall_offset += 2 * HOUR;
        line.pass(120_000);
        assert_eq!(open_order(&line, "lunch").delay.moved_ms, moved_ms);
        line.assert_sound();
    }
}

#[test]
fn clock_that_restarts_in_1970_corrects_outage_whenever_it_is_set() {
    let mut line = Line::new(1, 1, 2, 0);
    book(&mut line, "lunch", 1, 24 * HOUR);
    let true_offset = std::mem::take(&mut line.wall_offset) + 8 * HOUR;
    line.take_charge(false);
    line.pass(2 * HOUR);
    line.wall_offset = true_offset;
    line.pass(120_000);
    assert_eq!(open_order(&line, "lunch").delay.outage_ms, 8 * HOUR);
}

#[test]
fn restore_asks_about_every_order_for_later_whose_time_has_passed() {
    let mut line = Line::new(1, 1, 2, 0);
    book(&mut line, "lunch", 1, HOUR);
    book(&mut line, "dinner", 1, 6 * HOUR);
    line.index += 1_000;
    let kitchen = line.kitchen().clone().restored(2, line.index).unwrap();
    line.main = Replica { written: kitchen.rows().into_iter().collect(), kitchen, archive: line.main.archive.clone() };
    line.twin = line.main.clone();
    switch_off_for(&mut line, HOUR + 60_000);
    line.pass(120_000);
    assert_eq!((list_asked(&line), line.world.started.len()), (vec!["lunch".to_owned()], 0));
    line.assert_sound();
}

#[test]
fn order_that_arrives_overdue_from_backend_waits_for_decision() {
    let mut line = Line::new(1, 1, 2, 0);
    let NewOrder { id, items, note, priority, ticket, ready_wall, .. } = new_order("o1", &["plain"]);
    let (assignment, promise_ms, late_ms) = (1, 0, 14 * HOUR);
    let assigned = AssignedOrder {
        allergy: Default::default(),
        id,
        assignment,
        items,
        note,
        priority,
        promise_ms,
        ticket,
        ready_wall,
        late_ms,
        is_restored: false,
        sale: Default::default(),
        ready_age_ms: None,
        receipt: String::new(),
        handover: Default::default(),
    };
    line.tenure(Command::TakeAssignment(assigned));
    line.pass(60_000);
    assert_eq!((list_asked(&line).len(), line.world.started.len()), (1, 0));
    line.answer_all();
    ends_ready(&mut line);
}

#[test]
fn upgrade_after_night_asks_about_orders_from_before_it() {
    let mut line = Line::bare();
    line.order("o1", &["plain"]);
    line.age_rows(Rules(7), |_| ());
    line.wall_offset += 12 * HOUR;
    line.tenure(Command::RaiseRules { to: Rules::NEWEST });
    assert_eq!(list_asked(&line), ["o1"]);
    line.assert_sound();
}
