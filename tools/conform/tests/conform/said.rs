//! Flaws in the messages that a device sends.

use brigade_mqtt::{Publication, Qos};
use brigade_protocol::*;
use serde_json::Value;

use crate::broken::{FlawedDevice, HB_MS};
use crate::flaws::{Flaw, SECOND_RUN_OFFSET};

impl FlawedDevice {
    /// Applies the flaw to an outgoing message. Returns None if the message is not sent.
    pub fn outbound(&mut self, mut message: Message) -> Option<Publication> {
        match &mut message {
            Message::Facts(facts) => {
                if self.flaw == Flaw::OmitsFactsAfterConnecting && self.now - self.connected_at < 100 {
                    return None;
                }
                self.change_sent_facts(facts);
            }
            Message::State(state) => self.change_state(state),
            Message::Heartbeat(beat) => match self.flaw {
                Flaw::OldRevInHeartbeats => beat.rev = beat.rev.saturating_sub(1),
                Flaw::ConstantRev => beat.rev = 1,
                Flaw::ConstantUptime => beat.up_ms = 1_000,
                Flaw::SlowHeartbeats if self.now - self.beat_at < HB_MS * 7 / 4 => return None,
                _ => self.beat_at = self.now,
            },
            Message::Conn(conn) => match self.flaw {
                Flaw::DecreasesN => conn.n = 1_000 - conn.n,
                Flaw::WrongBootInConn => conn.boot ^= 1,
                _ => {}
            },
            _ => {}
        }
        let mut publication = self.publication(&message);
        if message.leaf() == Leaf::Facts && self.flaw == Flaw::OversizedFacts {
            change_json(&mut publication, |value| value["x-more"] = "x".repeat(17_000).into());
        }
        if message.leaf() == Leaf::State {
            match self.flaw {
                Flaw::NoVersion => change_json(&mut publication, |value| {
                    value.as_object_mut().unwrap().remove("v");
                }),
                Flaw::StateNotRetained => publication.retain = false,
                Flaw::StateWithQos0 => publication.qos = Qos::AtMostOnce,
                Flaw::NoErrorsField => change_json(&mut publication, |value| {
                    value.as_object_mut().unwrap().remove("errors");
                }),
                _ => {}
            }
        }
        Some(publication)
    }

    fn change_sent_facts(&self, facts: &mut Facts) {
        match self.flaw {
            Flaw::CancelsUncancellableTasks => {
                facts.actions.iter_mut().for_each(|action| action.cancel = CancelClass::UntilStart)
            }
            Flaw::AcceptsTwoTasksInOneLane => facts.lanes = vec![0],
            Flaw::IgnoresCancellation => {
                facts.actions.iter_mut().for_each(|action| action.cancel = CancelClass::Always)
            }
            Flaw::FactsOutOfBounds => facts.actions.iter_mut().for_each(|action| action.typ_ms = 100_000_000),
            Flaw::NeverStartsOrphanedTasks | Flaw::StartsOrphanedTasksLate => facts.orphan_ms = self.orphan_ms,
            _ => {}
        }
    }

    fn change_state(&mut self, state: &mut State) {
        for line in &mut state.tasks {
            line.attempt.att -= if (SECOND_RUN_OFFSET..2 * SECOND_RUN_OFFSET).contains(&line.attempt.att) {
                SECOND_RUN_OFFSET
            } else {
                0
            };
        }
        match self.flaw {
            Flaw::AcceptsTwoTasksInOneLane => state.tasks.iter_mut().for_each(|line| line.lane = line.lane.map(|_| 0)),
            Flaw::ReportsUnsupportedAsInvalid => {
                self.replace_result(state, CommandResult::RejectedUnsupported, CommandResult::RejectedInvalid)
            }
            Flaw::ReportsHeldAsBusy => {
                self.replace_result(state, CommandResult::RejectedMode, CommandResult::RejectedBusy)
            }
            Flaw::ReportsInvalidAsUnsupported => {
                self.replace_result(state, CommandResult::RejectedInvalid, CommandResult::RejectedUnsupported);
            }
            Flaw::ReportsOccupiedAsInvalid => {
                self.replace_result(state, CommandResult::RejectedOccupied, CommandResult::RejectedInvalid)
            }
            Flaw::ChecksModeFirst if state.cond == Condition::Held => {
                self.replace_result(state, CommandResult::RejectedUnsupported, CommandResult::RejectedMode);
            }
            Flaw::AcceptsNinthUnacknowledgedTask
                if state.tasks.iter().filter(|line| line.st.is_over()).count() >= 8 =>
            {
                self.replace_result(state, CommandResult::RejectedBusy, CommandResult::Done);
            }
            Flaw::AcceptsNinthActiveTask if state.tasks.iter().filter(|line| !line.st.is_over()).count() >= 8 => {
                self.replace_result(state, CommandResult::RejectedBusy, CommandResult::Done);
            }
            Flaw::AcceptsSettingsWhileBusy => {
                let is_busy = |cmd: &&mut InstructionResult| {
                    cmd.res == CommandResult::RejectedBusy && !self.starts.contains_key(&cmd.id)
                };
                state.cmds.iter_mut().filter(is_busy).for_each(|cmd| cmd.res = CommandResult::Done);
            }
            Flaw::PretendsToBeHeld if self.pretends_to_be_held => state.cond = Condition::Held,
            Flaw::ReportsCancelledAsExpired => {
                for line in state.tasks.iter_mut().filter(|line| line.st == TaskState::Cancelled) {
                    if self.fates.get(&line.attempt) == Some(&"cancelled while waiting") {
                        line.st = TaskState::Expired;
                    }
                }
            }
            Flaw::ReportsFewResults => {
                let many = state.cmds.len();
                state.cmds.drain(..many.saturating_sub(3));
            }
            Flaw::AlwaysIdle if state.cond == Condition::Execute => state.cond = Condition::Idle,
            Flaw::ReportsResultsOfStateRequests => {
                let answer = |id: &InstructionId| InstructionResult { id: *id, res: CommandResult::Done };
                state.cmds.extend(self.state_requests.iter().rev().take(4).map(answer));
            }
            Flaw::AcceptsUnknownInstructions => {
                for cmd in &mut state.cmds {
                    if !self.starts.contains_key(&cmd.id) && cmd.res == CommandResult::RejectedUnsupported {
                        cmd.res = CommandResult::Done;
                    }
                }
            }
            Flaw::ConstantRev => state.rev = 1,
            Flaw::UnroundedProgress => {
                for line in &mut state.tasks {
                    line.pct = line.pct.map(|pct| if pct == 0 || pct == 100 { pct } else { pct + 1 });
                }
            }
            Flaw::TasksMoveBackward => self.report_as_running_again(state),
            Flaw::OmitsPizzaId => state.holds.iter_mut().for_each(|hold| hold.pizza = None),
            Flaw::RemembersPizzaAfterReboot if self.booted_full => {
                state.holds.iter_mut().for_each(|hold| hold.pizza = Some("pizza-1".parse().unwrap()));
            }
            Flaw::NeverReportsOverdue => state.errors.retain(|fault| fault.code != "OVERDUE"),
            Flaw::NotOverdueAfterReboot if self.booted_full => state.errors.retain(|fault| fault.code != "OVERDUE"),
            _ => {}
        }
    }

    /// Changes the reported result of each `task.start` instruction from `from` to `to`.
    fn replace_result(&self, state: &mut State, from: CommandResult, to: CommandResult) {
        let is_meant = |cmd: &&mut InstructionResult| cmd.res == from && self.starts.contains_key(&cmd.id);
        state.cmds.iter_mut().filter(is_meant).for_each(|cmd| cmd.res = to);
    }

    /// Makes an ended task appear to be running again. If the task's end was first reported in state revision N, the task is reported as
    /// running in revision N + 1.
    fn report_as_running_again(&mut self, state: &mut State) {
        for line in state.tasks.iter_mut().filter(|line| line.st.is_over()) {
            let ended_at = *self.ended_at_rev.entry(line.attempt.clone()).or_insert(state.rev);
            if state.rev == ended_at + 1 {
                (line.st, state.cond) = (TaskState::Running, Condition::Execute);
            }
        }
    }
}

fn change_json(publication: &mut Publication, change: impl FnOnce(&mut Value)) {
    let mut value: Value = serde_json::from_slice(&publication.payload).unwrap();
    change(&mut value);
    publication.payload = value.to_string().into();
}

#[test]
fn list_succeeds_if_stdout_is_closed_pipe() {
    let (_, writer) = std::io::pipe().unwrap();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_brigade-conform"))
        .arg("--list")
        .stdout(writer)
        .output()
        .unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
}
