//! Tests unloads that a robot starts on its own timer.

use brigade_kitchen::{AttemptState, DeviceKind, Directive, DiscardReason, Job, Millis, PizzaState as S, Rules};

use crate::line::Line;
use crate::safe_food::{baking, discards, ends_ready};

/// Returns a kitchen that has completed one order and is about 8 s from the end of the next bake. The oven actually takes `oven_percent`
/// percent of the recipe's baking time.
fn nearly_baked(rules: Rules, orphan_ms: Millis, oven_percent: u64) -> Line {
    let mut line = Line::under(rules);
    line.install("b1", DeviceKind::BeforeOven, 1);
    line.install("oven1", DeviceKind::Oven, 1);
    for robot in ["a1", "a2"] {
        line.install_with(robot, DeviceKind::AfterOven, |facts| facts.orphan_ms = orphan_ms);
    }
    line.devices.values_mut().for_each(|device| device.measures_times = true);
    line.device("oven1").faults.slow_percent = oven_percent;
    line.order("first", &["plain"]);
    line.until("the first order has ended", |l| l.end_of("first").is_some());
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    line.pass(12_000);
    line
}

/// Returns the robot that has accepted an unload but not started it.
fn waiting_robot(line: &Line) -> Option<String> {
    let mut unloads = line.kitchen().attempts().filter(|attempt| attempt.id.task.job == Job::Unload);
    unloads.find(|unload| unload.state == AttemptState::Accepted).map(|unload| unload.device.to_string())
}

fn with_waiting_robot() -> (Line, String) {
    let line = nearly_baked(Rules::NEWEST, 10_000, 100);
    let robot = waiting_robot(&line).expect("a robot is waiting for the end of the bake");
    (line, robot)
}

#[test]
fn timed_unload_saves_pizza_if_bake_ends_soon_after_outage_begins() {
    let mut line = nearly_baked(Rules::NEWEST, 10_000, 100);
    line.outage(60_000);
    line.take_charge(true);
    ends_ready(&mut line);
    assert_eq!(discards(&line), []);
}

#[test]
fn second_robot_saves_pizza_if_waiting_robot_becomes_unavailable() {
    let faults: [fn(&mut Line, &str); 2] =
        [|line, robot| line.reboot(robot, 1_000), |line, robot| drop(line.direct(robot, Directive::Hold))];
    for (n, fault) in faults.iter().enumerate() {
        let (mut line, robot) = with_waiting_robot();
        fault(&mut line, &robot);
        ends_ready(&mut line);
        assert_eq!(discards(&line), [], "fault {n}");
    }
}

/// The silent robot may have started on its own timer.
#[test]
fn second_robot_saves_pizza_of_silent_waiting_robot_only_once_person_has_looked() {
    let (mut line, robot) = with_waiting_robot();
    line.device(&robot).power_off();
    let mut line = crate::stopped_robots::move_robot_out(line);
    ends_ready(&mut line);
    assert_eq!(discards(&line), []);
}

#[test]
fn pizza_unloaded_before_its_bake_ends_is_discarded() {
    let (mut line, robot) = with_waiting_robot();
    line.device(&robot).tasks.values_mut().for_each(|task| task.task.after = None);
    line.until("the pizza is discarded", |l| !discards(l).is_empty());
    assert_eq!(discards(&line), [DiscardReason::BakeFailed]);
}

#[test]
fn oven_is_not_blamed_for_timed_unload_during_outage_of_unknown_length() {
    let (mut line, robot) = with_waiting_robot();
    // The kitchen's clock misses such an outage, so the unload seems to end before the bake.
    line.device(&robot).tasks.values_mut().for_each(|task| task.task.after = None);
    line.device("oven1").faults.cut = true;
    line.outage(5_000);
    line.take_charge(false);
    line.until("the pizza is discarded", |l| !discards(l).is_empty());
    assert_eq!(discards(&line), [DiscardReason::Stale]);
}

#[test]
fn oven_with_unreliable_bake_times_is_not_unloaded_on_timer() {
    assert_eq!(waiting_robot(&nearly_baked(Rules::NEWEST, 10_000, 110)), None);
}

#[test]
fn robot_does_not_unload_on_timer_if_orphan_ms_is_zero_or_exceeds_window() {
    for orphan_ms in [0, 60_000] {
        assert_eq!(waiting_robot(&nearly_baked(Rules::NEWEST, orphan_ms, 100)), None, "orphan_ms {orphan_ms}");
    }
}

#[test]
fn unload_that_expired_during_outage_is_cancelled_at_takeover() {
    let mut line = baking(1, 1, 1);
    line.device("a1").faults.mute = u32::MAX;
    line.until_state(S::Unloading);
    line.outage(20_000);
    line.take_charge(true);
    let unload = line.kitchen().attempts().find(|attempt| attempt.id.task.job == Job::Unload);
    assert!(unload.is_some_and(|unload| unload.cancel.is_some()), "{unload:?}");
}

#[test]
fn hold_on_oven_cancels_timed_unload() {
    let (mut line, _) = with_waiting_robot();
    line.direct("oven1", Directive::Hold);
    line.pass(2_000);
    assert_eq!(waiting_robot(&line), None);
}
