//! Merges the task states and instruction results from a device report into the kitchen's state.

use crate::Kitchen;
use crate::attempt::{Attempt, AttemptState, Outcome};
use crate::ids::{DeviceId, InstructionId};
use crate::outbox::Op;
use crate::pizza::Place;
use crate::report::{AttemptId, CommandResult, Job, Report, TaskReport, TaskState};

impl Kitchen {
    pub(crate) fn merge_tasks(&mut self, id: &DeviceId, tasks: &[TaskReport]) {
        for task in tasks {
            self.merge_task(id, task);
        }
        self.forget_acknowledged(id, tasks);
        let listed = |a: &AttemptId| tasks.iter().any(|t| t.attempt == *a);
        let missing: Vec<AttemptId> =
            self.attempts.iter().filter(|(a, at)| at.device == *id && !listed(a)).map(|(a, _)| *a).collect();
        for attempt in missing {
            self.merge_missing(attempt);
        }
    }

    fn merge_task(&mut self, id: &DeviceId, task: &TaskReport) {
        if self.attempts.get(&task.attempt).is_none_or(|a| a.device != *id) {
            return self.handle_unknown_task(id, task);
        }
        self.note_times(task);
        let Some(attempt) = self.attempts.get(&task.attempt) else { return };
        let (state, started) = (attempt.state, attempt.started_at.is_some());
        let fenced = !self.pizzas.contains(&task.attempt.task.pizza) && task.attempt.task.job != Job::Discard;
        let code = task.code.clone();
        if task.temp_dc.is_some()
            && let Some(attempt) = self.attempts.get_mut(&task.attempt)
        {
            attempt.temp_dc = task.temp_dc;
        }
        match task.state {
            TaskState::Waiting if state == AttemptState::Planned => {
                let attempt = self.attempts.get_mut(&task.attempt).expect("it was looked up above");
                attempt.state = AttemptState::Accepted;
            }
            TaskState::Waiting if state == AttemptState::Unknown => self.request_cancel(task.attempt),
            TaskState::Waiting => {}
            TaskState::Running | TaskState::Paused => {
                let unmeasured = self.pizzas.get(&task.attempt.task.pizza).is_some_and(|p| p.unmeasured);
                if state != AttemptState::Running || unmeasured {
                    self.attempt_started(task.attempt);
                }
                if fenced {
                    self.request_cancel(task.attempt);
                }
            }
            TaskState::Finished => self.end_attempt(task.attempt, &Outcome::Succeeded(code)),
            TaskState::Failed => self.end_attempt(task.attempt, &Outcome::Failed(code)),
            TaskState::Cancelled if started => self.end_attempt(task.attempt, &Outcome::Failed("CANCELLED".to_owned())),
            TaskState::Cancelled => self.end_attempt(task.attempt, &Outcome::NotStarted("CANCELLED".to_owned())),
            TaskState::Expired => self.end_attempt(task.attempt, &Outcome::NotStarted("EXPIRED".to_owned())),
        }
        if task.state.is_over() {
            self.acknowledge(id, task.attempt);
        }
    }

    /// Handles a task that the device reports, but for which the kitchen has no open attempt on that device. Acknowledges the task if it
    /// has ended, and cancels it otherwise.
    fn handle_unknown_task(&mut self, id: &DeviceId, task: &TaskReport) {
        self.accept_late_rejection(task);
        if task.state.is_over() {
            self.acknowledge(id, task.attempt);
        } else if !self.outbox.contains_op(id, &Op::Cancel(task.attempt)) {
            self.instruct(id, Op::Cancel(task.attempt), self.settings().start_within_ms);
        }
    }

    /// Tells the device that the kitchen has recorded the end of a task. Does nothing if the acknowledgement is already in the outbox.
    fn acknowledge(&mut self, id: &DeviceId, attempt: AttemptId) {
        if !self.outbox.contains_op(id, &Op::Acknowledge(attempt)) {
            self.instruct(id, Op::Acknowledge(attempt), self.settings().start_within_ms);
        }
    }

    /// Removes pending acknowledgements and cancellations for tasks that the device no longer reports.
    fn forget_acknowledged(&mut self, id: &DeviceId, tasks: &[TaskReport]) {
        let listed = |a: &AttemptId| tasks.iter().any(|t| t.attempt == *a);
        let over = |op: &Op| match op {
            Op::Acknowledge(attempt) => !listed(attempt),
            Op::Cancel(attempt) => !self.attempts.contains(attempt) && !listed(attempt),
            Op::Start(_) | Op::SelfTest | Op::Hold | Op::Resume | Op::HeatOff(_) | Op::ClearLane(_) => false,
        };
        let done: Vec<InstructionId> =
            self.outbox.iter().filter(|(_, i)| i.device == *id && over(&i.op)).map(|(n, _)| *n).collect();
        for instruction in done {
            self.outbox.remove(&instruction);
        }
    }

    /// Handles an attempt that is missing from its device's report:
    ///
    /// - If the device had accepted the task, it must have forgotten the task since then. The attempt has therefore ended.
    /// - If the attempt is still `Planned`, nothing is done, because the start instruction may not have arrived yet.
    /// - If the attempt is in doubt, it is cancelled.
    fn merge_missing(&mut self, id: AttemptId) {
        let Some(attempt) = self.attempts.get(&id) else { return };
        match attempt.state {
            AttemptState::Planned => {}
            AttemptState::Unknown => self.request_cancel(id),
            AttemptState::Accepted => self.end_attempt(id, &Outcome::NotStarted("FORGOTTEN".to_owned())),
            AttemptState::Running => self.end_attempt(id, &Outcome::Failed("FORGOTTEN".to_owned())),
        }
    }

    pub(crate) fn merge_results(&mut self, id: &DeviceId, report: &Report) {
        for (instruction, result) in &report.results {
            match self.outbox.get(instruction).filter(|i| i.device == *id).map(|i| i.op.clone()) {
                Some(op) => self.merge_result(id, *instruction, &op, *result, report),
                None => self.merge_late_refusal(id, *instruction, *result),
            }
        }
    }

    fn merge_result(
        &mut self,
        id: &DeviceId,
        instruction: InstructionId,
        op: &Op,
        result: CommandResult,
        report: &Report,
    ) {
        match (op, result) {
            (_, CommandResult::Duplicate | CommandResult::StaleEpoch | CommandResult::StaleBoot) => {}
            (Op::Start(_), CommandResult::Done) => {}
            (Op::Start(task), refused) => self.start_refused(id, task.attempt, refused),
            (Op::SelfTest, CommandResult::Done) => {
                self.outbox.remove(&instruction);
                self.self_test_passed(id, instruction);
            }
            (Op::SelfTest, _) => {
                self.outbox.remove(&instruction);
                self.quarantine(id, "its self-test was refused or failed");
            }
            (Op::Hold | Op::Resume | Op::ClearLane(_), _) | (Op::HeatOff(_), CommandResult::Done) => {
                self.outbox.remove(&instruction);
            }
            (Op::HeatOff(lane), _) => {
                self.outbox.remove(&instruction);
                self.heat_off_rejected(&Place { device: id.clone(), lane: *lane });
            }
            // The device confirms the cancellation but does not list the task, so it must have refused the task earlier and will never
            // start it.
            (Op::Cancel(attempt), CommandResult::Done) if report.tasks.iter().all(|t| t.attempt != *attempt) => {
                self.end_attempt(*attempt, &Outcome::NotStarted("CANCELLED".to_owned()));
            }
            (Op::Cancel(_) | Op::Acknowledge(_), _) => {}
        }
    }

    /// Handles a refusal that raced with the kitchen's cancellation of the same task.
    fn merge_late_refusal(&mut self, id: &DeviceId, instruction: InstructionId, result: CommandResult) {
        let started_by = |a: &&Attempt| a.instruction == instruction && a.device == *id;
        let attempt = self.attempts.values().find(started_by).map(|a| a.id);
        if let Some(attempt) = attempt {
            self.start_refused(id, attempt, result);
        }
    }

    /// Ends an attempt that its device has refused. The attempt has not started and never will.
    fn start_refused(&mut self, id: &DeviceId, attempt: AttemptId, result: CommandResult) {
        let open = self.attempts.get(&attempt);
        let waits = |a: &Attempt| matches!(a.state, AttemptState::Planned | AttemptState::Unknown);
        let Some(was_wanted) = open.filter(|a| waits(a)).map(|a| a.cancel.is_none()) else { return };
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
        self.end_attempt(attempt, &Outcome::NotStarted(code.to_owned()));
        let is_device_fault = matches!(
            result,
            CommandResult::RejectedUnsupported | CommandResult::RejectedInvalid | CommandResult::RejectedOccupied
        );
        if is_device_fault && was_wanted {
            self.device_failed(id, &format!("{attempt} {code}"), None);
        }
    }
}
