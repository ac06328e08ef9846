//! Tests sensors that show a motion only after the robot has reported its end.

use brigade_kitchen::{Event, OrderStatus, PizzaState, Question};

use crate::line::Line;

/// Lets a device's sensors stick for `ms` after the first pizza has left the state `during`.
pub fn lag_behind(line: &mut Line, device: &str, during: PizzaState, ms: u64) {
    line.until_state(during);
    line.device(device).faults.lags = true;
    line.until("the motion has ended", |line| line.state() != Some(during));
    line.pass(ms);
    line.device(device).faults.lags = false;
}

#[test]
fn late_sensor_causes_no_question_failure_or_remake() {
    use PizzaState::{Finishing, Loading, Unloading};
    for (device, during) in
        [("oven1", Unloading), ("oven1", Loading), ("b1", Loading), ("a1", Unloading), ("a1", Finishing)]
    {
        let mut line = Line::new(1, 1, 1, 0);
        line.order("o1", &["plain"]);
        line.order("o2", &["plain"]);
        lag_behind(&mut line, device, during, 1_000);
        line.until("both orders are ready", |line| line.end_of("o2") == Some(OrderStatus::Ready));
        let failures: u64 = line.kitchen().devices().map(|device| device.failures_total).sum();
        let remakes = line.world.started.keys().filter(|attempt| attempt.task.pizza.generation > 0).count();
        assert_eq!((line.count_questions(), failures, remakes), (0, 0, 0), "{device} {during:?}");
        line.assert_sound();
    }
}

#[test]
fn gripper_gets_no_new_pizza_before_its_sensor_shows_abandoned_one() {
    for is_cancelled in [true, false] {
        let mut line = Line::new(1, 1, 1, 0);
        line.device("b1").faults.lags = true;
        line.device("b1").faults.fail = u32::from(!is_cancelled);
        line.order("o1", &["plain"]);
        line.order("o2", &["plain"]);
        line.until("the robot has the dough", |line| !line.world.lanes.is_empty());
        if is_cancelled {
            line.cancel("o1");
        }
        line.pass(2_500);
        let opened = line.events.iter().filter(|event| matches!(event, Event::AttemptOpened { .. })).count();
        assert_eq!(opened, 1, "{}", line.tail(40));
        line.device("b1").faults.lags = false;
        line.until("the other order is ready", |line| line.end_of("o2") == Some(OrderStatus::Ready));
        assert_eq!(line.count_questions(), 0);
        line.assert_sound();
    }
}

#[test]
fn failed_unload_is_repeated_without_wait_if_oven_still_shows_pizza() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("a1").faults.fail = 1;
    line.order("o1", &["plain"]);
    line.until("the unload has failed", |line| line.known("a1").failures_total == 1);
    assert!(line.known("a1").lanes.values().all(|lane| lane.content.is_none()), "{}", line.tail(40));
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn sensor_that_never_clears_is_reported() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Unloading);
    line.device("oven1").faults.lags = true;
    // The robot finds nothing three times, and goes home after each.
    line.pass(16_000);
    let is_about_oven =
        |question: &Question| question.find_station().is_some_and(|station| station.as_str() == "oven1");
    assert!(line.questions().iter().any(|incident| is_about_oven(&incident.question)), "{}", line.tail(60));
}
