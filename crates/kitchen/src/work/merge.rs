//! Merges the task states and instruction results from a device report into the kitchen's state.

use super::attempt::{Attempt, AttemptState, Outcome};
use super::outbox::Op;
use super::{burning, disputes, gates, opening, outcome};
use crate::ids::{DeviceId, InstructionId};
use crate::message::{DeviceFault, DeviceReason};
use crate::orders::pizza::Place;
use crate::report::{AttemptId, CommandResult, Report, TaskReport, TaskState};
use crate::work::Purpose;
use crate::{Kitchen, Question, devices, journal, people};

pub(crate) fn merge_tasks(kitchen: &mut Kitchen, id: &DeviceId, tasks: &[TaskReport]) {
    for task in tasks {
        merge_task(kitchen, id, task);
    }
    forget_acknowledged(kitchen, id, tasks);
    let listed = |a: &AttemptId| tasks.iter().any(|t| t.attempt == *a);
    let missing: Vec<AttemptId> =
        kitchen.attempts.iter().filter(|(a, at)| at.device == *id && !listed(a)).map(|(a, _)| *a).collect();
    for attempt in missing {
        merge_missing(kitchen, attempt);
    }
}

fn merge_task(kitchen: &mut Kitchen, id: &DeviceId, task: &TaskReport) {
    if kitchen.attempts.get(&task.attempt).is_none_or(|a| a.device != *id) {
        return handle_unknown_task(kitchen, id, task);
    }
    burning::note_times(kitchen, task);
    journal::note_words(kitchen, task);
    crate::devices::note_complaint(kitchen, id, task);
    let Some(attempt) = kitchen.attempts.get(&task.attempt) else { return };
    let (state, started) = (attempt.state, attempt.started_at.is_some());
    let fenced = !kitchen.pizzas.contains(&task.attempt.task.pizza) && Purpose::of(task.attempt.task).needs_pizza();
    let code = task.code.clone();
    if (task.temp_dc.is_some() || task.photo.is_some())
        && let Some(attempt) = kitchen.attempts.get_mut(&task.attempt)
    {
        attempt.temp_dc = task.temp_dc;
        attempt.photo.clone_from(&task.photo);
    }
    match task.state {
        TaskState::Waiting if state == AttemptState::Planned => {
            let attempt = kitchen.attempts.get_mut(&task.attempt).expect("it was looked up above");
            attempt.state = AttemptState::Accepted;
        }
        TaskState::Waiting if state == AttemptState::Unknown => outcome::request_cancel(kitchen, task.attempt),
        TaskState::Waiting => {}
        TaskState::Running | TaskState::Paused => {
            let unmeasured = kitchen.pizzas.get(&task.attempt.task.pizza).is_some_and(|p| p.unmeasured);
            if state != AttemptState::Running || unmeasured {
                outcome::attempt_started(kitchen, task.attempt);
            }
            if fenced {
                outcome::request_cancel(kitchen, task.attempt);
            }
        }
        TaskState::Finished => match devices::find_temperature_fault(kitchen, task) {
            Some(fault) => fail_finished_bake(kitchen, task.attempt, fault),
            None => outcome::end_attempt(kitchen, task.attempt, &Outcome::Succeeded(code)),
        },
        TaskState::Failed => {
            if kitchen.attempts.get(&task.attempt).is_some_and(|bake| bake.is_on_counter) {
                people::raise_once(kitchen, Question::RemoveFromCounter { pizza: task.attempt.task.pizza });
            }
            outcome::end_attempt(kitchen, task.attempt, &Outcome::Failed(code));
        }
        TaskState::Cancelled if started => {
            outcome::end_attempt(kitchen, task.attempt, &Outcome::Failed("CANCELLED".to_owned()))
        }
        TaskState::Cancelled => {
            outcome::end_attempt(kitchen, task.attempt, &Outcome::NotStarted("CANCELLED".to_owned()))
        }
        TaskState::Expired => outcome::end_attempt(kitchen, task.attempt, &Outcome::NotStarted("EXPIRED".to_owned())),
    }
    if task.state.is_over() {
        acknowledge(kitchen, id, task.attempt);
    }
}

/// Fails a bake that had the wrong temperature. If the oven's report was late, the pizza may already have left the kitchen's state with its
/// order. A person must then look for it on the counter.
fn fail_finished_bake(kitchen: &mut Kitchen, id: AttemptId, code: &str) {
    let pizza = id.task.pizza;
    let is_in_oven = kitchen.attempts.get(&id).is_some_and(|bake| kitchen.devices.holds(bake.lane(), pizza));
    if !kitchen.pizzas.contains(&pizza) && !is_in_oven {
        people::raise_once(kitchen, Question::RemoveFromCounter { pizza });
    }
    outcome::end_attempt(kitchen, id, &Outcome::Failed(code.to_owned()));
}

/// Handles a task that the device reports, but for which the kitchen has no open attempt on that device. Acknowledges the task if it
/// has ended, and cancels it otherwise.
fn handle_unknown_task(kitchen: &mut Kitchen, id: &DeviceId, task: &TaskReport) {
    gates::accept_late_rejection(kitchen, task);
    if task.state.is_over() {
        acknowledge(kitchen, id, task.attempt);
    } else if !kitchen.outbox.contains_op(id, &Op::Cancel(task.attempt)) {
        opening::instruct(kitchen, id, Op::Cancel(task.attempt), kitchen.settings().start_within_ms);
    }
}

/// Tells the device that the kitchen has recorded the end of a task. Does nothing if the acknowledgement is already in the outbox.
fn acknowledge(kitchen: &mut Kitchen, id: &DeviceId, attempt: AttemptId) {
    if !kitchen.outbox.contains_op(id, &Op::Acknowledge(attempt)) {
        opening::instruct(kitchen, id, Op::Acknowledge(attempt), kitchen.settings().start_within_ms);
    }
}

/// Removes pending acknowledgements and cancellations for tasks that the device no longer reports.
fn forget_acknowledged(kitchen: &mut Kitchen, id: &DeviceId, tasks: &[TaskReport]) {
    let listed = |a: &AttemptId| tasks.iter().any(|t| t.attempt == *a);
    let over = |op: &Op| match op {
        Op::Acknowledge(attempt) => !listed(attempt),
        Op::Cancel(attempt) => !kitchen.attempts.contains(attempt) && !listed(attempt),
        Op::Start(_) | Op::SelfTest | Op::Hold | Op::Resume | Op::HeatOff(_) | Op::ClearLane(_) | Op::SetProgram(_) => {
            false
        }
    };
    let done: Vec<InstructionId> =
        kitchen.outbox.iter().filter(|(_, i)| i.device == *id && over(&i.op)).map(|(n, _)| *n).collect();
    for instruction in done {
        kitchen.outbox.remove(&instruction);
    }
}

/// Handles an attempt that is missing from its device's report:
///
/// - If the device had accepted the task, it must have forgotten the task since then. The attempt has therefore ended.
/// - If the attempt is still `Planned`, nothing is done, because the start instruction may not have arrived yet.
/// - If the attempt is in doubt, it is cancelled.
fn merge_missing(kitchen: &mut Kitchen, id: AttemptId) {
    let Some(attempt) = kitchen.attempts.get(&id) else { return };
    match attempt.state {
        AttemptState::Planned => {}
        AttemptState::Unknown => outcome::request_cancel(kitchen, id),
        AttemptState::Accepted => outcome::end_attempt(kitchen, id, &Outcome::NotStarted("FORGOTTEN".to_owned())),
        AttemptState::Running => outcome::end_attempt(kitchen, id, &Outcome::Failed("FORGOTTEN".to_owned())),
    }
}

pub(crate) fn merge_results(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) {
    for (instruction, result) in &report.results {
        match kitchen.outbox.get(instruction).filter(|i| i.device == *id).map(|i| i.op.clone()) {
            Some(op) => merge_result(kitchen, id, *instruction, &op, *result, report),
            None => merge_late_refusal(kitchen, id, *instruction, *result),
        }
    }
}

fn merge_result(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    instruction: InstructionId,
    op: &Op,
    result: CommandResult,
    report: &Report,
) {
    match (op, result) {
        (_, CommandResult::Duplicate | CommandResult::StaleEpoch | CommandResult::StaleBoot) => {}
        (Op::Start(_), CommandResult::Done) => {}
        (Op::Start(task), refused) => start_refused(kitchen, id, task.attempt, refused),
        (Op::SelfTest, CommandResult::Done) => {
            kitchen.outbox.remove(&instruction);
            devices::self_test_passed(kitchen, id, instruction);
        }
        (Op::SelfTest, _) => {
            kitchen.outbox.remove(&instruction);
            devices::quarantine(kitchen, id, DeviceReason::SelfTestFailed);
        }
        (Op::Resume, _) => {
            kitchen.outbox.remove(&instruction);
            devices::confirm_resume(kitchen, id);
        }
        (Op::ClearLane(lane), _) => {
            kitchen.outbox.remove(&instruction);
            kitchen.sensors.note_answer(&Place { device: id.clone(), lane: *lane }, instruction);
        }
        (Op::Hold, _) | (Op::HeatOff(_), CommandResult::Done) => {
            kitchen.outbox.remove(&instruction);
        }
        (Op::SetProgram(name), CommandResult::Done) => {
            kitchen.outbox.remove(&instruction);
            devices::record_program(kitchen, id, name.as_str());
        }
        (Op::SetProgram(_), _) => {
            kitchen.outbox.remove(&instruction);
            devices::record_refusal(kitchen, id, "PROGRAM_REFUSED");
        }
        (Op::HeatOff(lane), _) => {
            kitchen.outbox.remove(&instruction);
            disputes::heat_off_rejected(kitchen, &Place { device: id.clone(), lane: *lane });
        }
        // The device confirms the cancellation but does not list the task, so it must have refused the task earlier and will never
        // start it.
        (Op::Cancel(attempt), CommandResult::Done) if report.tasks.iter().all(|t| t.attempt != *attempt) => {
            outcome::end_attempt(kitchen, *attempt, &Outcome::NotStarted("CANCELLED".to_owned()));
        }
        (Op::Cancel(_) | Op::Acknowledge(_), _) => {}
    }
}

/// Handles a refusal that raced with the kitchen's cancellation of the same task.
fn merge_late_refusal(kitchen: &mut Kitchen, id: &DeviceId, instruction: InstructionId, result: CommandResult) {
    let started_by = |a: &&Attempt| a.instruction == instruction && a.device == *id;
    let attempt = kitchen.attempts.values().find(started_by).map(|a| a.id);
    if let Some(attempt) = attempt {
        start_refused(kitchen, id, attempt, result);
    }
}

/// Ends an attempt that its device has refused. The attempt has not started and never will.
fn start_refused(kitchen: &mut Kitchen, id: &DeviceId, attempt: AttemptId, result: CommandResult) {
    let open = kitchen.attempts.get(&attempt);
    let waits = |a: &Attempt| matches!(a.state, AttemptState::Planned | AttemptState::Unknown);
    let Some(was_wanted) = open.filter(|a| waits(a)).map(|a| a.cancel.is_none()) else { return };
    let is_sensor_late = open.is_some_and(|open| kitchen.sensors.contains(open.lane()));
    let code = match result {
        CommandResult::RejectedMode => "REJECTED_MODE",
        CommandResult::RejectedBusy => "REJECTED_BUSY",
        CommandResult::RejectedUnsupported => "REJECTED_UNSUPPORTED",
        CommandResult::RejectedInvalid => "REJECTED_INVALID",
        CommandResult::RejectedOccupied => "REJECTED_OCCUPIED",
        CommandResult::Done | CommandResult::Duplicate | CommandResult::StaleBoot | CommandResult::StaleEpoch => {
            return;
        }
    };
    outcome::end_attempt(kitchen, attempt, &Outcome::NotStarted(code.to_owned()));
    if result == CommandResult::RejectedMode {
        kitchen.devices.forget_program(id);
    }
    let is_device_fault = matches!(
        result,
        CommandResult::RejectedUnsupported | CommandResult::RejectedInvalid | CommandResult::RejectedOccupied
    );
    if is_device_fault && was_wanted && !is_sensor_late {
        devices::record_failure(kitchen, id, DeviceFault::Task { attempt, code: code.to_owned() }, None);
    }
}
