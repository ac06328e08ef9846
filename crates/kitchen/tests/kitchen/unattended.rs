//! Tests a kitchen whose robots need a person, while no person comes.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::status::KitchenState;
use brigade_kitchen::{Command, Job, PizzaId, PizzaState, Urgency};

use crate::line::Line;
use crate::safe_food::baking;
use crate::world::place;

/// Puts an object into the robot's gripper, so that the robot needs a person.
pub fn jam(line: &mut Line, robot: &str) {
    let object = PizzaId { order: 9_000 + line.index, item: 0, generation: 0 };
    line.world.put(place(&robot.parse().unwrap(), 0), object);
    line.pass(4_000);
}

pub fn hold(line: &mut Line, held: bool) {
    line.request(Command::HoldZone { zone: String::new(), held, actor: "ann".into() });
}

fn count_loads(line: &Line) -> usize {
    line.world.started.keys().filter(|attempt| attempt.task.job == Job::Load).count()
}

fn is_out_of_order(line: &Line) -> bool {
    let quote = line.kitchen().quote(&["plain".parse().unwrap()], 0, None);
    let is_out = line.kitchen().status().state == KitchenState::OutOfOrder;
    assert_eq!(quote.is_none(), is_out, "the quote contradicts the status");
    is_out
}

fn list_alarms(line: &Line) -> Vec<String> {
    line.kitchen().list_unattended_ovens(line.now).iter().map(|found| found.oven.to_string()).collect()
}

#[test]
fn nothing_is_loaded_while_every_robot_on_one_side_needs_person() {
    for robots in [["a1", "a2"], ["b1", "b2"]] {
        let mut line = Line::new(2, 4, 2, 0);
        jam(&mut line, robots[0]);
        assert!(!is_out_of_order(&line));
        jam(&mut line, robots[1]);
        line.order("o1", &["plain"; 4]);
        line.pass(300_000);
        assert_eq!((is_out_of_order(&line), count_loads(&line)), (true, 0), "{robots:?}");
        line.answer_all();
        line.until("the order is ready", |line| line.end_of("o1").is_some());
        assert_eq!((is_out_of_order(&line), count_loads(&line)), (false, 4));
        line.assert_sound();
    }
}

#[test]
fn pizza_that_is_being_prepared_is_not_loaded_after_jam() {
    let mut line = Line::new(1, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Prepping);
    jam(&mut line, "a1");
    line.pass(300_000);
    assert_eq!(count_loads(&line), 0);
    line.assert_sound();
}

#[test]
fn kitchen_on_hold_is_out_of_order() {
    let mut line = Line::new(1, 1, 1, 0);
    hold(&mut line, true);
    assert!(is_out_of_order(&line));
    hold(&mut line, false);
    line.pass(1_000);
    assert!(!is_out_of_order(&line));
}

#[test]
fn failed_robot_gets_one_pizza_at_a_time_until_it_has_unloaded() {
    let mut line = baking(1, 4, 1);
    line.until_state(PizzaState::Unloading);
    line.device("a1").faults.fail = 1;
    line.until("the robot has failed", |line| line.known("a1").failures_total == 1);
    line.device("a1").faults.fail = 1_000;
    line.order("o2", &["plain"; 4]);
    line.pass(300_000);
    assert_eq!(count_loads(&line), 2, "one trial pizza follows the first");
    line.device("a1").faults.fail = 0;
    line.pass(600_000);
    assert_eq!(line.end_of("o2"), Some(brigade_kitchen::OrderStatus::Ready), "the probation must end without a person");
    line.assert_sound();
}

#[test]
fn alarm_names_oven_that_no_robot_can_empty_and_time_until_it_burns() {
    let mut line = baking(1, 1, 2);
    let began_at = line.now;
    jam(&mut line, "a1");
    assert_eq!(list_alarms(&line), [""; 0]);
    jam(&mut line, "a2");
    assert_eq!(list_alarms(&line), ["oven1"]);
    // The pizza bakes for 20 s, and may then stay for 40 s.
    let spoils_at = line.kitchen().list_unattended_ovens(line.now)[0].spoils_at.unwrap();
    assert!(spoils_at.abs_diff(began_at + 60_000) <= 2_000, "{spoils_at}");
    line.answer_all();
    line.pass(4_000);
    assert_eq!(list_alarms(&line), [""; 0]);
}

#[test]
fn unanswered_question_grows_louder_and_is_escalated_once() {
    let mut line = Line::new(1, 1, 2, 0);
    line.backend_answers = false;
    jam(&mut line, "a1");
    let mut wait = |ms| {
        line.pass(ms);
        let is_about_robot =
            |news: &News| matches!(news, News::Escalation { device, failures: 0, .. } if device.as_str() == "a1");
        let escalations = line.kitchen().feed().filter(|outcome| is_about_robot(&outcome.news)).count();
        (line.kitchen().measure_urgency(&line.questions()[0], line.now), escalations)
    };
    let expected = [(Urgency::New, 0), (Urgency::Waiting, 0), (Urgency::Overdue, 1), (Urgency::Overdue, 1)];
    assert_eq!([0, 60_000, 60_000, 900_000].map(&mut wait), expected);
}
