//! Tests the events in the failure catalogue (docs/develop/reliability.md) that the state machine handles. The number above each test is
//! its row in the catalogue.

use brigade_kitchen::{CommandResult, Directive, DiscardReason, Event, Life, OrderStatus, PizzaState as S, Question};

use crate::line::Line;
use crate::stopped_robots::move_robot_out;

/// Returns the discard reasons in chronological order.
fn discards(line: &Line) -> Vec<DiscardReason> {
    let reason = |e: &Event| match e {
        Event::PizzaDiscarded { reason, .. } => Some(*reason),
        _ => None,
    };
    line.events.iter().filter_map(reason).collect()
}

/// Returns a kitchen whose only pizza is in the given state.
fn at(state: S, before: u8, ovens: u8, after: u8) -> Line {
    let mut line = Line::new(before, ovens, after, 0);
    line.order("o1", &["plain"]);
    line.until_state(state);
    line.pass(500);
    line
}

#[track_caller]
fn ends_ready(mut line: Line) -> Line {
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
    line
}

// 1
#[test]
fn silent_idle_robot_receives_no_work() {
    let mut line = Line::new(2, 1, 1, 0);
    line.device("b1").faults.cut = true;
    line.pass(5_000);
    assert_eq!(line.known("b1").life, Life::Lost);
    assert_eq!(line.kitchen().status().text(), "DEGRADED(prep 1/2, n-1)");
    line.order("o1", &["plain", "plain"]);
    let line = ends_ready(line);
    assert!(line.world.started.values().all(|d| d.as_str() != "b1"));
    assert!(discards(&line).is_empty());
}

// 2
#[test]
fn pizza_is_remade_if_robot_is_lost_during_prep() {
    let mut line = at(S::Prepping, 2, 2, 1);
    line.device("b1").faults.cut = true;
    line.pass(30_000);
    line.device("b1").faults.cut = false;
    let line = ends_ready(line);
    assert_eq!(discards(&line), [DiscardReason::Lost]);
    assert_eq!(line.world.packed.iter().map(|p| p.generation).collect::<Vec<_>>(), [1]);
}

// 3
#[test]
fn losing_robot_before_load_releases_slot() {
    let mut line = Line::new(2, 1, 1, 0);
    line.device("oven1").faults.mute = 100_000;
    line.order("o1", &["plain"]);
    line.until_state(S::Loading);
    line.device("b1").faults.cut = true;
    line.until("b1 is lost", |l| l.known("b1").life == Life::Lost);
    line.device("oven1").faults.mute = 0;
    let line = ends_ready(line);
    assert_eq!(discards(&line), [DiscardReason::Lost]);
}

// 5
#[test]
fn bake_fails_over_if_oven_is_lost_before_load() {
    let mut line = Line::new(1, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Loading);
    // The oven has accepted the bake. Put the robot on hold, so that it does not load the pizza yet.
    line.direct("b1", Directive::Hold);
    line.pass(500);
    let oven = line.pizza().oven.clone().expect("a slot").device.to_string();
    line.device(&oven).faults.cut = true;
    line.until("it is lost", |l| l.known(&oven).life == Life::Lost);
    line.direct("b1", Directive::Resume);
    let line = ends_ready(line);
    assert_eq!(line.known(&oven).life, Life::Lost, "the other oven must have baked the pizza");
}

// 5
#[test]
fn order_completes_after_missing_pizza_reappears_on_robot() {
    let mut line = Line::new(1, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Loading);
    line.device("b1").faults.fail = 1;
    line.pass(500);
    // The load fails while robot and oven are disconnected. Only the robot reconnects, with the pizza in its gripper.
    let oven = line.pizza().oven.clone().expect("a slot").device.to_string();
    line.device("b1").faults.cut = true;
    line.device(&oven).faults.cut = true;
    line.until("the pizza is uncertain", |l| l.state() == Some(S::Uncertain));
    line.device("b1").faults.cut = false;
    let line = ends_ready(line);
    assert_eq!(line.known(&oven).life, Life::Lost);
}

// 2
#[test]
fn possibly_started_task_is_not_reassigned() {
    let mut line = Line::new(2, 1, 1, 0);
    line.device("b1").faults.mute = 100_000;
    line.order("o1", &["plain"]);
    line.pass(500);
    line.device("b1").faults.cut = true;
    let mut line = ends_ready(line);
    assert_eq!(line.world.packed[0].generation, 1, "the order receives a remake");
    line.device("b1").faults.cut = false;
    line.device("b1").faults.mute = 0;
    line.pass(30_000);
    assert!(line.world.lanes.is_empty(), "the first robot's pizza is thrown away");
    line.assert_sound();
}

// 7
#[test]
fn disconnected_robot_blocks_slot_until_task_provably_ends() {
    let mut line = Line::new(1, 1, 2, 0);
    for robot in ["a1", "a2"] {
        line.device(robot).faults.slow_percent = 250;
    }
    line.order("o1", &["plain"]);
    line.until_state(S::Unloading);
    line.pass(200);
    let robot = line.pizza().exit.clone().expect("an exit").device.to_string();
    line.device(&robot).faults.hung = true;
    line.device(&robot).faults.cut = true;
    line.pass(5_500);
    line.device(&robot).faults.hung = false;
    ends_ready(move_robot_out(line));
}

// 4
#[test]
fn robot_lost_after_load_does_not_affect_bake() {
    let mut line = at(S::Baking, 2, 1, 1);
    line.until("the load has ended", |line| line.kitchen().attempts().count() == 1);
    line.device("b1").faults.cut = true;
    assert!(discards(&ends_ready(line)).is_empty());
}

// 5
#[test]
fn load_by_lost_robot_succeeds_if_oven_reports_pizza() {
    let mut line = Line::new(2, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("the load is under way", |l| l.events.iter().any(|e| is_start_of(e, "load")));
    line.device("b1").faults.cut = true;
    assert!(discards(&ends_ready(move_robot_out(line))).is_empty());
}

fn is_start_of(event: &Event, job: &str) -> bool {
    matches!(event, Event::AttemptStarted { attempt, .. } if attempt.task.job.as_str() == job)
}

// 5
#[test]
fn pizza_is_remade_after_power_loss_during_load() {
    let mut line = Line::new(2, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("the load is under way", |l| l.events.iter().any(|e| is_start_of(e, "load")));
    line.device("b1").power_off();
    line.pass(60_000);
    line.power_on("b1");
    line.pass(1_000);
    line.answer_all();
    let line = ends_ready(line);
    assert_eq!(discards(&line).len(), 1);
}

// 6
#[test]
fn exit_is_reassigned_if_reserved_robot_is_lost() {
    let mut line = at(S::Baking, 1, 1, 2);
    let reserved = line.pizza().exit.clone().expect("an exit").device.to_string();
    line.device(&reserved).faults.cut = true;
    line.pass(6_000);
    let now = line.pizza().exit.clone().expect("another exit").device.to_string();
    assert_ne!(now, reserved);
    assert!(discards(&ends_ready(line)).is_empty());
}

// 7
#[test]
fn pending_unload_fails_over_to_another_robot() {
    let mut line = Line::new(1, 1, 2, 0);
    line.configure(|s| s.lease_ms = 1_000);
    line.order("o1", &["plain"]);
    line.until_state(S::Unloading);
    let robot = line.pizza().exit.clone().expect("an exit").device.to_string();
    line.device(&robot).power_off();
    let line = ends_ready(line);
    assert!(discards(&line).is_empty(), "{:?}", discards(&line));
}

// 8
#[test]
fn incident_is_raised_to_remove_surplus_pizza_that_lost_robot_packed() {
    let mut line = at(S::Finishing, 1, 1, 2);
    let robot = line.pizza().place().expect("a gripper").device.to_string();
    line.device(&robot).faults.cut = true;
    line.pass(10_000);
    assert_eq!(line.world.packed.len(), 1, "the robot continued and packed the pizza");
    line.device(&robot).faults.cut = false;
    line.pass(2_000);
    let surplus = line.world.packed[0];
    let asked = |q: &Question| *q == Question::RemoveFromCounter { pizza: surplus };
    assert!(
        line.questions().iter().any(|i| asked(&i.question)),
        "a person must be asked to throw away the surplus pizza"
    );
    let line = ends_ready(line);
    let order = line.archived(&"o1".parse().expect("a valid ID")).expect("the order is archived").order;
    assert_ne!(order.pizzas[0], surplus);
}

// 9
#[test]
fn remaining_robots_take_over_work_of_lost_robots() {
    let mut line = Line::new(2, 2, 2, 0);
    line.order("o1", &["plain", "plain", "plain", "plain"]);
    line.pass(2_000);
    line.device("b1").power_off();
    line.device("a1").power_off();
    let line = ends_ready(line);
    assert_eq!(line.kitchen().status().text(), "DEGRADED(prep 1/2, finish 1/2, n-1)");
}

// 10
#[test]
fn losing_last_prep_robot_returns_unstarted_backend_orders() {
    let mut line = Line::new(1, 1, 1, 0);
    line.assign("begun", &["plain"], 1);
    line.until_state(S::Baking);
    line.assign("waiting", &["plain", "plain"], 1);
    line.until("the next order has started", |l| {
        l.kitchen().order(&"waiting".parse().unwrap()).unwrap().status == OrderStatus::InProgress
    });
    line.backend_answers = false;
    line.assign("untouched", &["plain"], 1);
    line.order("local", &["plain"]);
    line.device("b1").faults.cut = true;
    line.pass(5_500);
    assert_eq!(line.kitchen().status().text(), "OUT_OF_ORDER(prep)");
    assert!(line.kitchen().feed().any(|o| format!("{:?}", o.news).contains("OUT_OF_ORDER(prep)")));
    assert_eq!(line.end_of("untouched"), None);
    line.pass(11_000);
    assert_eq!(line.end_of("untouched"), Some(OrderStatus::Returned));
    assert_eq!(line.end_of("local"), None);
    line.until("the baked pizza is packed", |l| l.end_of("begun") == Some(OrderStatus::Ready));
    line.device("b1").faults.cut = false;
    line.until("the other orders are ready", |l| {
        l.end_of("local") == Some(OrderStatus::Ready) && l.end_of("waiting") == Some(OrderStatus::Ready)
    });
    line.assert_sound();
}

// 11
#[test]
fn losing_last_after_oven_robot_blocks_new_pizzas() {
    let mut line = Line::new(2, 2, 1, 0);
    line.device("a1").faults.cut = true;
    line.pass(6_000);
    assert_eq!(line.kitchen().status().text(), "OUT_OF_ORDER(finish)");
    line.order("o1", &["plain"]);
    line.pass(60_000);
    assert!(line.world.started.is_empty(), "no pizza may be started if no robot can take it out of the oven");
    line.device("a1").faults.cut = false;
    ends_ready(line);
}

// 11
#[test]
fn pizza_is_not_loaded_if_no_robot_can_unload_it() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("b1").faults.slow_percent = 200;
    line.order("o1", &["plain"]);
    line.device("a1").faults.cut = true;
    line.pass(30_000);
    assert!(line.world.started.keys().all(|a| a.task.job.as_str() == "prep"));
    assert_eq!(line.state(), Some(S::Prepped));
    line.assert_sound();
}

// 12
#[test]
fn oven_failure_is_recorded_and_pizza_is_remade() {
    let mut line = at(S::Baking, 1, 2, 1);
    line.device("oven1").faults.fail = 1;
    let line = ends_ready(line);
    let order = line.archived(&"o1".parse().expect("a valid ID")).expect("the order is archived").order;
    assert_eq!(order.discarded[0].reason, DiscardReason::BakeFailed);
    assert!(order.discarded[0].history.iter().any(|a| a.outcome == "FAILED MECHANICAL"));
}

// 12
#[test]
fn oven_reboot_during_bake_has_robot_discard_pizza() {
    let mut line = at(S::Baking, 1, 2, 1);
    line.reboot("oven1", 1_000);
    line.pass(4_000);
    assert_eq!(discards(&line), [DiscardReason::BakeFailed]);
    assert_eq!(ends_ready(line).count_questions(), 0);
}

// 13
#[test]
fn disconnected_oven_is_unloaded_after_planned_baking_time() {
    let mut line = at(S::Baking, 1, 1, 1);
    line.order("o2", &["plain"]);
    line.device("oven1").faults.cut = true;
    line.until_state(S::Packed);
    assert!(discards(&line).is_empty());
    let bakes = line.world.started.keys().filter(|a| a.task.job.as_str() == "bake").count();
    assert_eq!(bakes, 1, "no second pizza may be put into the oven");
    line.device("oven1").faults.cut = false;
    line.until("the first order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.until("the second order is ready", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    line.assert_sound();
}

// 14
#[test]
fn prepared_pizza_becomes_stale_if_no_oven_is_available() {
    let mut line = at(S::Prepping, 1, 1, 1);
    line.device("oven1").faults.cut = true;
    line.pass(6_000);
    assert_eq!(line.kitchen().status().text(), "OUT_OF_ORDER(bake)");
    line.pass(65_000);
    assert_eq!(discards(&line), [DiscardReason::Stale]);
    line.device("oven1").faults.cut = false;
    ends_ready(line);
}

// 15
#[test]
fn pizza_rejected_by_camera_is_remade() {
    let mut line = Line::new(2, 1, 1, 1);
    line.device("cam1").faults.verdicts = (1, "FAIL");
    line.order("o1", &["seen"]);
    let line = ends_ready(line);
    assert_eq!(discards(&line), [DiscardReason::JudgedBad]);
    assert_eq!(line.known("b1").failures_total, 1);
    assert!(line.world.lanes.is_empty(), "the rejected pizza does not stay in the gripper");
}

// 15
#[test]
fn pizza_is_inspected_again_if_camera_is_unsure() {
    let mut line = Line::new(1, 1, 1, 1);
    line.device("cam1").faults.verdicts = (1, "UNSURE");
    line.order("o1", &["strict"]);
    let line = ends_ready(line);
    assert!(discards(&line).is_empty());
    let inspections = line.world.started.keys().filter(|a| a.task.job.as_str() == "inspect-prep").count();
    assert_eq!(inspections, 2);
}

// 15
#[test]
fn every_step_of_strict_recipe_is_inspected() {
    let mut line = Line::new(1, 1, 1, 1);
    line.order("o1", &["strict"]);
    let line = ends_ready(line);
    let order = line.archived(&line.orders[0]).expect("the order is archived").order;
    let inspections = line.world.started.keys().filter(|a| a.task.job.as_str().starts_with("inspect")).count();
    assert_eq!(inspections, 3, "{order:?}");
    assert_eq!(line.known("cam1").refusals, 0, "the instructions name the station to inspect");
    assert_eq!(line.known("cam1").failures_total, 0);
}

// 16
#[test]
fn inspection_without_camera_is_skipped_or_done_manually() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["seen"]);
    let mut line = ends_ready(line);
    assert_eq!(line.events.iter().filter(|e| matches!(e, Event::Unverified { .. })).count(), 3);
    line.order("o2", &["strict"]);
    line.pass(30_000);
    assert_eq!(line.state(), Some(S::Prepped));
    for _ in 0..3 {
        line.answer_all();
        line.pass(40_000);
    }
    assert_eq!(line.end_of("o2"), Some(OrderStatus::Ready));
    line.assert_sound();
}

// 16
#[test]
fn stuck_camera_does_not_block_order() {
    let mut line = Line::new(1, 1, 1, 1);
    line.device("cam1").faults.hung = true;
    line.order("o1", &["seen"]);
    ends_ready(line);
}

// 16
#[test]
fn pizzas_do_not_burn_while_camera_refuses_tasks() {
    let mut line = Line::new(2, 3, 1, 1);
    line.device("cam1").faults.refuse = Some((100, None));
    line.order("o1", &["seen"; 6]);
    let line = ends_ready(line);
    assert!(discards(&line).is_empty(), "{:?}", discards(&line));
    assert!(line.known("cam1").refusals > 1);
}

// 17
#[test]
fn stuck_robot_is_quarantined_and_replaced() {
    let mut line = at(S::Prepping, 2, 1, 1);
    line.device("b1").faults.hung = true;
    line.until("b1 is stuck", |l| l.known("b1").life == Life::Stuck);
    assert!(line.known("b1").quarantine.is_some());
    assert!(line.kitchen().outbox().any(|i| i.device.as_str() == "b1"), "the robot must be told to stop");
    ends_ready(line);
}

// 17
#[test]
fn robot_stuck_in_any_step_does_not_block_order() {
    let states = [S::Prepping, S::Loading, S::Unloading, S::Finishing];
    for (state, shows_its_task) in states.into_iter().flat_map(|state| [(state, false), (state, true)]) {
        let mut line = at(state, 2, 2, 2);
        let busy = line.kitchen().attempts().find(|a| a.device.as_str() != "oven1" && a.device.as_str() != "oven2");
        let robot = busy.expect("a robot is working on it").device.clone();
        line.until("the robot is working", |l| l.world.started.values().any(|d| *d == robot));
        let faults = &mut line.device(robot.as_str()).faults;
        (faults.hung, faults.frozen) = (!shows_its_task, shows_its_task);
        ends_ready(line);
    }
}

// 5
#[test]
fn pizza_cancelled_in_oven_is_removed_once() {
    let mut line = at(S::Baking, 2, 2, 1);
    line.cancel("o1");
    line.until("the oven is empty", |l| l.world.lanes.is_empty());
    line.pass(30_000);
    let discards = line.world.started.keys().filter(|a| a.task.job.as_str() == "discard").count();
    assert_eq!(discards, 1);
    line.assert_sound();
}

// 17
#[test]
fn lost_task_deadline_is_based_on_longest_lease_ever_configured() {
    let mut line = Line::new(2, 1, 1, 0);
    line.configure(|s| s.lease_ms = 30_000);
    line.order("o1", &["plain"]);
    line.until_state(S::Prepping);
    line.pass(500);
    let cut_at = line.now;
    line.configure(|s| s.lease_ms = 1_000);
    line.device("b1").faults.cut = true;
    line.until("b1 is lost", |l| l.known("b1").life == Life::Lost);
    let doubt = line.kitchen().attempts().find(|a| a.device.as_str() == "b1").expect("its attempt is in doubt");
    assert!(doubt.proof_at.expect("the attempt's latest end time is known") >= cut_at + 30_000, "{doubt:?}");
    ends_ready(line);
}

// 36
#[test]
fn pizza_cancelled_during_unload_is_removed_once() {
    let mut line = at(S::Baking, 1, 2, 2);
    line.until_state(S::Unloading);
    line.pass(500);
    line.cancel("o1");
    line.device("oven1").faults.cut = true;
    line.pass(1_600);
    line.device("oven1").faults.cut = false;
    line.until("all lanes are empty", |l| l.world.lanes.is_empty());
    line.pass(30_000);
    let discards = line.world.started.keys().filter(|a| a.task.job.as_str() == "discard").count();
    assert_eq!(discards, 1, "the slot counts as empty once the robot reports holding the pizza");
    line.assert_sound();
}

// 31
#[test]
fn lane_is_freed_if_refusal_races_with_cancellation() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(S::Loading);
    line.device("oven1").faults.refuse = Some((1, Some(CommandResult::RejectedMode)));
    line.device("oven1").faults.mute = 6;
    line.pass(1);
    line.cancel("o1");
    line.pass(60_000);
    assert_eq!(line.kitchen().attempts().count(), 0, "the oven reported that the bake will never start");
    line.order("o2", &["plain"]);
    line.until("the slot is used again", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    line.assert_sound();
}

// 41
#[test]
fn late_oven_report_causes_no_spurious_discard() {
    let mut line = at(S::Unloading, 1, 1, 2);
    // No node is in charge while the robot is taking the pizza out, and the oven's report is late.
    for id in ["oven1", "a1", "a2"] {
        line.device(id).faults.cut = true;
    }
    line.until("it is in a gripper", |l| l.world.lanes.keys().any(|p| p.device.as_str().starts_with('a')));
    line.pass(1_000);
    line.take_charge(false);
    for id in ["a1", "a2"] {
        line.device(id).faults.cut = false;
    }
    line.pass(2_000);
    line.device("oven1").faults.cut = false;
    line.until("it is thrown away", |l| l.world.lanes.is_empty());
    let discards = line.world.started.keys().filter(|a| a.task.job.as_str() == "discard").count();
    assert_eq!(discards, 1, "expected one discard from the gripper and none from the empty slot");
    ends_ready(line);
}

// 18
#[test]
fn rebooted_robot_is_cleared_and_self_tested_before_trial_task() {
    let mut line = at(S::Prepping, 1, 1, 1);
    line.reboot("b1", 500);
    line.until("the robot may do a trial task", |l| {
        l.known("b1").recovery == brigade_kitchen::devices::device::Recovery::Trial
    });
    assert!(line.world.lanes.values().all(|pizza| pizza.generation > 0), "the robot must discard its pizza first");
    let line = ends_ready(line);
    assert_eq!(line.known("b1").recovery, brigade_kitchen::devices::device::Recovery::Ready);
}

// 18
#[test]
fn robot_that_fails_its_trial_task_returns_to_quarantine() {
    let mut line = at(S::Prepping, 1, 1, 1);
    line.reboot("b1", 500);
    line.pass(1_000);
    line.answer_all();
    line.device("b1").faults.fail = 1;
    line.until("it is in quarantine", |l| l.known("b1").quarantine.is_some());
    line.answer_all();
    line.pass(10_000);
    line.answer_all();
    ends_ready(line);
}

// 19
#[test]
fn robot_resumes_work_after_reconnecting_without_reboot() {
    let mut line = at(S::Baking, 1, 1, 1);
    line.until_state(S::Unloading);
    line.device("a1").faults.cut = true;
    line.pass(6_000);
    assert_eq!(line.known("a1").life, Life::Lost);
    line.device("a1").faults.cut = false;
    let line = ends_ready(line);
    assert!(discards(&line).is_empty());
    assert_eq!(line.world.packed.len(), 1);
}

// 30, 32
#[test]
fn repeated_and_late_reports_have_no_effect() {
    let mut line = Line::new(2, 2, 2, 1);
    for id in ["b1", "b2", "oven1", "oven2", "a1", "a2", "cam1"] {
        line.device(id).faults.repeats = true;
    }
    line.order("o1", &["seen", "seen", "plain"]);
    let line = ends_ready(line);
    assert_eq!(line.world.packed.len(), 3);
    assert!(discards(&line).is_empty());
}

// 31
#[test]
fn refused_task_is_retried() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("b1").faults.refuse = Some((2, Some(CommandResult::RejectedBusy)));
    line.device("a1").faults.refuse = Some((1, Some(CommandResult::RejectedMode)));
    line.order("o1", &["plain"]);
    let line = ends_ready(line);
    assert!(discards(&line).is_empty());
}

// 31
#[test]
fn robot_that_refuses_all_tasks_is_quarantined() {
    let mut line = Line::new(2, 2, 2, 0);
    line.configure(|s| s.failures_max = 1);
    line.device("b1").faults.refuse = Some((u32::MAX, None));
    line.order("o1", &["plain"; 6]);
    line.until("b1 is in quarantine", |l| l.known("b1").quarantine.is_some());
    line.device("b1").faults.refuse = None;
    ends_ready(line);
}

// 35
#[test]
fn item_failing_on_two_robots_raises_incident() {
    let mut line = Line::new(2, 1, 1, 0);
    line.device("b1").faults.fail = 1;
    line.device("b2").faults.fail = 1;
    line.order("o1", &["plain"]);
    line.until("a person is asked", |l| l.questions().iter().any(|i| matches!(i.question, Question::ItemFails { .. })));
    assert!(line.known("b1").failures.is_empty() && line.known("b2").failures.is_empty());
    line.order("o2", &["plain"]);
    line.until("the other order is ready", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    assert_eq!(line.end_of("o1"), None);
    line.answer_all();
    ends_ready(line);
}

// 35
#[test]
fn order_fails_if_operator_abandons_item() {
    let mut line = Line::new(2, 1, 1, 0);
    line.device("b1").faults.fail = 1;
    line.device("b2").faults.fail = 1;
    line.order("o1", &["plain"]);
    line.until("a person is asked", |l| l.questions().iter().any(|i| matches!(i.question, Question::ItemFails { .. })));
    let incident = line.questions()[0].id;
    line.decide(incident, brigade_kitchen::Decision::GiveUp);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Failed));
    line.pass(60_000);
    assert!(line.world.lanes.is_empty(), "pizzas in progress are thrown away");
    line.assert_sound();
}

// 37
#[test]
fn pizza_left_in_oven_burns_and_is_remade() {
    let mut line = at(S::Baking, 1, 1, 1);
    line.device("a1").faults.cut = true;
    line.pass(90_000);
    assert_eq!(discards(&line)[0], DiscardReason::Burnt);
    line.device("a1").faults.cut = false;
    line.answer_all();
    ends_ready(line);
}

// 41
#[test]
fn cold_start_keeps_only_pizzas_that_oven_reports() {
    let mut line = at(S::Baking, 1, 2, 1);
    line.take_charge(false);
    assert!(line.pizza().unmeasured);
    line.pass(1_000);
    assert!(!line.pizza().unmeasured, "the oven has reported the bake");
    assert!(discards(&ends_ready(line)).is_empty());

    let mut line = Line::new(1, 1, 1, 1);
    line.order("o1", &["seen"]);
    line.until_state(S::Unloaded);
    line.take_charge(false);
    assert_eq!(discards(&line), [DiscardReason::Stale]);
    ends_ready(line);
}

// 41
#[test]
fn orders_survive_kitchen_wide_power_cut() {
    let mut line = Line::new(2, 2, 2, 1);
    line.order("o1", &["seen", "plain", "strict"]);
    line.pass(18_000);
    for id in ["b1", "b2", "oven1", "oven2", "a1", "a2", "cam1"] {
        line.device(id).power_off();
    }
    line.now += 3_600_000;
    for id in ["b1", "b2", "oven1", "oven2", "a1", "a2", "cam1"] {
        line.power_on(id);
    }
    line.take_charge(false);
    for _ in 0..10 {
        line.pass(30_000);
        line.answer_all();
    }
    ends_ready(line);
}

// 42
#[test]
fn emergency_stop_holds_zone_until_reset_is_confirmed() {
    let mut line = at(S::Prepping, 1, 1, 1);
    line.device("b1").estop = true;
    line.pass(1_000);
    assert!(line.kitchen().is_held(&"a1".parse().expect("a valid ID")));
    let incident = line.questions()[0].id;
    let reply = line.decide(incident, brigade_kitchen::Decision::Resolved);
    assert!(matches!(reply, brigade_kitchen::Reply::Refused(_)), "the button is still pressed");
    line.pass(60_000);
    assert_eq!(line.known("b1").life, Life::Live, "a robot that has been stopped is not considered stuck");
    line.answer_all();
    assert!(!line.kitchen().is_held(&"a1".parse().expect("a valid ID")));
    ends_ready(line);
}

// 25, 26
#[test]
fn pizzas_survive_leader_change_in_any_phase() {
    // `Baked` is not included, because a pizza enters and leaves that state within a single entry.
    let phases = [S::Prepping, S::Prepped, S::Loading, S::Baking, S::Unloading, S::Unloaded, S::Finishing, S::Finished];
    for state in phases {
        let mut line = Line::new(1, 1, 1, 1);
        line.order("o1", &["seen"]);
        line.until_state(state);
        line.take_charge(true);
        let line = ends_ready(line);
        assert!(discards(&line).is_empty(), "{state:?}: {:?}", discards(&line));
    }
}

// 36
#[test]
fn draining_robot_only_finishes_current_work() {
    let mut line = at(S::Prepping, 1, 1, 1);
    line.direct("b1", Directive::Drain);
    let mut line = ends_ready(line);
    line.order("o2", &["plain"]);
    line.pass(60_000);
    assert_eq!(line.state(), Some(S::Queued));
    line.direct("b1", Directive::Resume);
    line.until("the order is ready", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    line.assert_sound();
}

// 38
#[test]
fn slow_robot_gets_longer_exit_reservation() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("a1").faults.slow_percent = 200;
    line.order("o1", &["plain"; 6]);
    let mut line = ends_ready(line);
    let pace = line
        .kitchen()
        .learned(&"a1".parse().expect("a valid ID"), brigade_kitchen::Action::Finish)
        .expect("its speed is known")
        .overall
        .mean;
    assert!((1_700..=2_000).contains(&pace), "{pace}");
    line.order("o2", &["plain"]);
    line.until_state(S::Baking);
    let exit = line.pizza().exit.clone().expect("an exit");
    assert!(exit.until - exit.from > 8_000, "{exit:?}: the recipe specifies 5 s of work");
    assert!(discards(&line).is_empty());
}
