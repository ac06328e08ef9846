//! Tests that a person and a robot are never sent to the same station.

use brigade_kitchen::{Clearance, Command, Decision, PizzaState, Question};

use crate::line::Line;
use crate::safe_food::{baking, ends_ready};
use crate::unattended::{hold, jam};
use crate::world::place;

fn find_clearance(line: &Line, station: &str) -> Clearance {
    line.kitchen().find_clearance(&station.parse().unwrap())
}

fn find_removal(line: &Line) -> Option<u64> {
    line.questions()
        .iter()
        .find(|incident| matches!(incident.question, Question::RemoveFromOven { .. }))
        .map(|it| it.id)
}

/// Returns a kitchen in which a person has been asked to take a burnt pizza out of `oven1`.
fn burn_pizza() -> Line {
    let mut line = baking(1, 1, 1);
    jam(&mut line, "a1");
    line.until("a person is asked to empty the oven", |line| find_removal(line).is_some());
    line
}

/// Locks `oven` while a robot discards a pizza from its slot 0. Returns that robot.
pub fn lock_oven_around_robot(line: &mut Line, oven: &str) -> String {
    line.order("locked-in", &["plain"]);
    line.until_state(PizzaState::Baking);
    let slot = line.pizza().oven.clone().unwrap();
    assert_eq!(slot.device.as_str(), oven);
    line.cancel("locked-in");
    let robot = crate::stopped_robots::await_job(line, brigade_kitchen::Job::Discard);
    line.world.put(place(&slot.device, 1 - slot.lane), "9.0.0".parse().unwrap());
    line.device(oven).mode = brigade_kitchen::Mode::Manual;
    line.until("the robot is on hold", |line| line.known(&robot).is_held_by_lock);
    robot
}

#[test]
fn lock_holds_robot_that_is_inside_until_answer() {
    let mut line = Line::new(1, 0, 1, 0);
    line.install("oven1", brigade_kitchen::DeviceKind::Oven, 2);
    let robot = lock_oven_around_robot(&mut line, "oven1");
    line.pass(200);
    assert!(line.device(&robot).held);
    line.device("oven1").mode = brigade_kitchen::Mode::Automatic;
    line.answer_all();
    line.order("o1", &["plain"]);
    ends_ready(&mut line);
    assert!(!line.device(&robot).held);
}

#[test]
fn no_person_is_asked_if_robot_can_empty_oven() {
    let mut line = baking(1, 1, 1);
    line.outage(70_000);
    ends_ready(&mut line);
    assert_eq!(line.count_questions(), 0);
}

#[test]
fn repaired_robot_stays_out_of_oven_until_person_has_answered() {
    let mut line = burn_pizza();
    assert_eq!(find_clearance(&line, "oven1"), Clearance::Given);
    line.world.take(&place(&"a1".parse().unwrap(), 0));
    line.pass(200_000);
    assert!(line.world.started.values().all(|device| device.as_str() != "a1"), "{}", line.tail(50));
    assert_eq!(find_clearance(&line, "oven1"), Clearance::Given);
    line.answer_all();
    ends_ready(&mut line);
}

#[test]
fn robots_wait_for_person_to_step_back_if_sensor_closes_question() {
    let mut line = Line::new(1, 1, 1, 0);
    jam(&mut line, "b1");
    line.order("o1", &["plain"]);
    line.world.take(&place(&"b1".parse().unwrap(), 0));
    line.pass(4_000);
    assert_eq!((line.questions(), line.world.started.len()), (vec![], 0));
    ends_ready(&mut line);
}

#[test]
fn station_that_still_works_needs_hold_and_then_waits_for_its_robot() {
    let mut line = Line::new(1, 0, 1, 0);
    line.install("oven1", brigade_kitchen::DeviceKind::Oven, 2);
    line.world.put(place(&"oven1".parse().unwrap(), 1), "9.0.0".parse().unwrap());
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Unloading);
    line.pass(100);
    assert_eq!(find_clearance(&line, "oven1"), Clearance::NeedsHold);
    hold(&mut line, true);
    assert_eq!(find_clearance(&line, "oven1"), Clearance::AwaitsRobots(vec!["a1".parse().unwrap()]));
    line.pass(3_000);
    assert_eq!(find_clearance(&line, "oven1"), Clearance::Given);
    line.assert_sound();
}

#[test]
fn robot_in_manual_mode_must_be_stopped_by_hand() {
    let mut line = burn_pizza();
    line.device("b1").mode = brigade_kitchen::Mode::Manual;
    line.pass(1_000);
    assert_eq!(find_clearance(&line, "oven1"), Clearance::NeedsStop);
}

#[test]
fn lock_survives_change_of_leader() {
    let mut line = burn_pizza();
    line.restore_third();
    line.take_charge(false);
    line.pass(5_000);
    assert_eq!(find_clearance(&line, "oven1"), Clearance::Given);
    let (incident, decision) = (find_removal(&line).unwrap(), Decision::LaneClear);
    line.world.take(&place(&"oven1".parse().unwrap(), 0));
    line.request(Command::DecideIncident { incident, decision, actor: "ann".into(), reason: String::new() });
    assert_eq!(find_clearance(&line, "oven1"), Clearance::NeedsHold);
    line.assert_sound();
}
