//! Tests reports that arrive after the kitchen has moved on, and devices that can't confirm what happened.

use brigade_kitchen::recipe::Gate;
use brigade_kitchen::{
    Action, Ages, Command, CommandResult, DeviceKind, Directive, DiscardReason, Job, Life, Mode, Op, PizzaState as S,
    Question, Recipe, Refusal, Reply, Report, TaskState,
};

use crate::line::{Line, quick};
use crate::safe_food::{baking, discards, ends_ready};

/// Returns a kitchen in which `job` has just started on the only pizza.
fn running(job: Job) -> Line {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("the job runs", |l| l.kitchen().attempts().any(|a| a.id.task.job == job && a.started_at.is_some()));
    line
}

/// Delivers a modified copy of a device's current report.
fn report(line: &mut Line, id: &str, modify: impl FnOnce(&mut Report)) {
    let device = id.parse().expect("a valid ID");
    let model = line.devices.get_mut(&device).expect("the device exists");
    model.last = None;
    let mut report = model.report(&line.world);
    modify(&mut report);
    line.tenure(Command::RecordReport { device, report });
}

fn has_incident(line: &Line, is_wanted: impl Fn(&Question) -> bool) -> bool {
    line.questions().iter().any(|incident| is_wanted(&incident.question))
}

#[test]
fn pizza_unloaded_during_outage_is_kept_only_if_timestamps_are_measured() {
    for (is_measured, expected) in [(true, vec![]), (false, vec![DiscardReason::Burnt])] {
        let mut line = running(Job::Unload);
        line.outage(50_000);
        let ages = Ages { began_ms: Some(50_000), ended_ms: Some(48_000), is_measured };
        report(&mut line, "a1", |r| r.tasks[0].ages = Some(ages));
        assert_eq!(discards(&line), expected, "measured: {is_measured}");
    }
}

#[test]
fn pizza_is_burnt_if_slow_clock_could_hide_that_it_left_too_late() {
    // A clock loses up to 400 ms during the window of 40 s.
    for (spare_ms, expected) in [(600, vec![]), (400, vec![DiscardReason::Burnt])] {
        let mut line = running(Job::Unload);
        let left_at = line.pizza().burn_at.expect("the bake has ended") - spare_ms;
        line.outage(50_000);
        let ages = Ages { began_ms: Some(50_000), ended_ms: Some(line.now - left_at), is_measured: true };
        report(&mut line, "a1", |r| r.tasks[0].ages = Some(ages));
        assert_eq!(discards(&line), expected, "{spare_ms} ms before the window ended");
    }
}

#[test]
fn window_is_shorter_only_if_kitchen_alone_has_timed_bake() {
    // A clock loses up to 200 ms during the bake of 20 s.
    for (mute, window_ms) in [(0, 40_000), (u32::MAX, 39_800)] {
        let mut line = baking(1, 1, 1);
        line.device("oven1").faults.mute = mute;
        line.until_state(S::Unloading);
        let pizza = line.pizza();
        assert_eq!(pizza.burn_at, pizza.bake_end.map(|end| end + window_ms));
    }
}

#[test]
fn late_report_of_incomplete_bake_discards_pizza() {
    for state in [S::Unloading, S::Finishing] {
        for end in [TaskState::Failed, TaskState::Cancelled, TaskState::Expired] {
            let mut line = baking(1, 1, 1);
            line.device("oven1").faults.mute = u32::MAX;
            line.until_state(state);
            report(&mut line, "oven1", |r| r.tasks[0].state = end);
            assert_eq!(discards(&line), [DiscardReason::BakeFailed], "{end:?} while {state:?}");
        }
    }
}

#[test]
fn overdue_report_after_unload_discards_pizza() {
    let mut line = running(Job::Finish);
    let pizza = line.pizza().id;
    report(&mut line, "oven1", |r| (r.errors, r.overdue) = (vec!["OVERDUE".to_owned()], vec![pizza]));
    assert_eq!(discards(&line), [DiscardReason::Burnt]);
}

#[test]
fn dough_that_went_stale_during_outage_is_discarded() {
    let mut line = running(Job::Prep);
    line.outage(70_000);
    let ages = Ages { began_ms: Some(70_000), ended_ms: Some(66_000), is_measured: true };
    report(&mut line, "b1", |r| r.tasks[0].ages = Some(ages));
    assert_eq!(discards(&line), [DiscardReason::Stale]);
    ends_ready(&mut line);
}

#[test]
fn undetected_pizza_blocks_slot_even_if_order_is_cancelled() {
    // The load takes 2 s. The order is cancelled during the load, or just after it.
    for cancel_after_ms in [0, 2_500] {
        let mut line = running(Job::Load);
        line.device("oven1").faults.blind = true;
        line.pass(cancel_after_ms);
        line.cancel("o1");
        line.pass(10_000);
        assert!(has_incident(&line, |q| matches!(q, Question::SlotDisputed { .. })), "{cancel_after_ms} ms");
        assert_eq!(line.known("oven1").free_lane(), None);
    }
}

#[test]
fn cancellation_racing_with_bake_start_cuts_heat() {
    let mut line = running(Job::Load);
    line.direct("a1", Directive::Hold);
    line.outage(2_500);
    line.cancel("o1");
    line.pass(1_000);
    assert!(has_incident(&line, |q| matches!(q, Question::RemoveFromOven { .. })));
    assert!(line.device("oven1").tasks.values().all(|task| task.state.is_over()), "the oven is still baking");
}

#[test]
fn pizza_is_removed_if_oven_rejects_heat_off() {
    let mut line = baking(1, 1, 1);
    line.direct("oven1", Directive::HeatOff);
    let heat_off = line.kitchen().outbox().find(|i| i.op == Op::HeatOff(0)).expect("it is in the outbox").id;
    report(&mut line, "oven1", |r| r.results.push((heat_off, CommandResult::RejectedUnsupported)));
    ends_ready(&mut line);
    assert!(line.world.started.keys().any(|attempt| attempt.task.job == Job::Discard));
}

#[test]
fn heat_off_is_refused_for_lost_oven() {
    let mut line = baking(1, 1, 1);
    line.device("oven1").faults.cut = true;
    line.pass(7_000);
    assert!(matches!(line.direct("oven1", Directive::HeatOff), Reply::Refused(Refusal::DeviceState { .. })));
}

#[test]
fn window_above_ceiling_is_refused() {
    let mut line = Line::new(1, 1, 1, 0);
    line.tenure(Command::LimitBakes { bake_ms_max: 300_000 });
    let recipe = Recipe { window_ms: 300_001, ..quick("hot", Gate::None) };
    let reply = line.request(Command::PutRecipe { recipe });
    assert!(matches!(reply, Reply::Refused(Refusal::Invalid { what }) if what.contains("window_ms")));
}

#[test]
fn slot_stays_blocked_while_rebooted_robot_may_be_moving() {
    let mut line = running(Job::Load);
    line.device("b1").mode = Mode::Startup;
    line.reboot("b1", 100);
    line.install("b2", DeviceKind::BeforeOven, 1);
    line.install("oven2", DeviceKind::Oven, 1);
    ends_ready(&mut line);
    assert_eq!(line.known("oven1").free_lane(), None);
    line.device("b1").mode = Mode::Automatic;
    line.pass(1_000);
    assert_eq!(line.known("oven1").free_lane(), Some(0));
}

#[test]
fn emergency_stop_during_startup_holds_zone() {
    let mut line = running(Job::Prep);
    line.device("b1").mode = Mode::Startup;
    line.reboot("b1", 100);
    line.device("b1").estop = true;
    line.pass(1_000);
    assert!(has_incident(&line, |q| matches!(q, Question::EmergencyStop { .. })));
}

#[test]
fn exit_reservation_uses_declared_time_for_new_robot() {
    let mut line = Line::new(1, 1, 0, 0);
    line.install_with("a1", DeviceKind::AfterOven, |facts| {
        for action in facts.actions.iter_mut().filter(|a| a.action == Action::Unload) {
            (action.typ_ms, action.max_ms) = (18_000, 30_000);
        }
    });
    line.order("o1", &["plain"]);
    line.until_state(S::Baking);
    let exit = line.pizza().exit.clone().expect("an exit is reserved");
    assert!(exit.until - exit.from >= 18_000, "{exit:?}");
}

#[test]
fn outage_does_not_mark_robot_as_stuck() {
    let mut line = running(Job::Finish);
    line.outage(20_000);
    line.take_charge(true);
    line.tenure(Command::DeadlinesDue);
    assert_eq!(discards(&line), []);
    ends_ready(&mut line);
    assert_eq!(line.known("a1").failures_total, 0);
}

#[test]
fn loaded_oven_may_wait_briefly_for_its_lease() {
    // The load takes 2 s, and the kitchen normally expects the bake to start within 6 s after that.
    for (delay_ms, expected) in [(12_000, vec![]), (20_000, vec![DiscardReason::BakeFailed])] {
        let mut line = running(Job::Load);
        line.device("oven1").faults.unleased = true;
        line.pass(delay_ms);
        line.device("oven1").faults.unleased = false;
        line.pass(1_000);
        assert_eq!(discards(&line), expected, "{delay_ms} ms");
    }
}

#[test]
fn bake_start_is_taken_from_oven_report_after_downtime_of_unknown_length() {
    let mut line = running(Job::Load);
    line.device("oven1").faults.mute = u32::MAX;
    line.until("the robot has loaded the pizza", |l| l.pizza().transfer_by.is_some());
    line.outage(7_000);
    line.judge(&"oven1".parse().expect("a valid ID"), Life::Suspect);
    line.tenure(Command::DeadlinesDue);
    assert_eq!(line.state(), Some(S::Uncertain));
    line.take_charge(false);
    // The kitchen's clock stood still during the downtime. As a result, the start time reported by the oven corresponds to kitchen time 0,
    // which is before the pizza was loaded.
    let began_ms = line.now;
    let ages = Ages { began_ms: Some(began_ms), ended_ms: None, is_measured: true };
    report(&mut line, "oven1", |r| r.tasks[0].ages = Some(ages));
    assert_eq!(line.pizza().bake_end, Some(20_000));
}

#[test]
fn recorded_bake_includes_downtime_of_unknown_length() {
    let mut line = running(Job::Bake);
    let started_at =
        line.kitchen().attempts().find_map(|a| a.started_at.filter(|_| a.id.task.job == Job::Bake)).unwrap();
    line.take_charge(false);
    // The oven has baked for three seconds that the kitchen's clock did not count.
    let ages = Ages { began_ms: Some(line.now - started_at + 3_000), ended_ms: None, is_measured: true };
    report(&mut line, "oven1", |r| r.tasks[0].ages = Some(ages));
    line.until("the bake is recorded", |l| l.pizza().history.iter().any(|past| past.job == Job::Bake));
    let bake = line.pizza().history.iter().find(|past| past.job == Job::Bake).unwrap();
    assert_eq!(bake.started_at, Some(started_at - 3_000));
}

#[test]
fn late_report_withdraws_blame_only_if_task_had_succeeded_before() {
    for (ended_ms, is_measured, is_withdrawn) in [(100_000, true, true), (100_000, false, false), (0, true, false)] {
        let mut line = running(Job::Finish);
        line.outage(120_000);
        line.tenure(Command::DeadlinesDue);
        assert!(line.known("a1").quarantine.is_some());
        line.now += 100;
        let ages = Ages { began_ms: Some(120_000), ended_ms: Some(ended_ms), is_measured };
        report(&mut line, "a1", |r| r.tasks[0].ages = Some(ages));
        let robot = line.known("a1");
        assert_eq!((robot.quarantine.is_none(), robot.failures.is_empty()), (is_withdrawn, is_withdrawn), "{ages:?}");
    }
}
