//! A self-test that takes time. Its instruction has no result until the machine has passed or failed.

use super::{Output, Session};
use brigade_protocol::{CommandResult, InstructionId, Millis};

impl Session {
    /// Sets whether the device reports the outcome of a self-test through `end_selftest`. Otherwise, each one passes at once.
    pub fn set_testing(&mut self, reports_selftest: bool) {
        self.reports_selftest = reports_selftest;
    }

    /// Handles the outcome of the running self-test.
    pub fn end_selftest(&mut self, now: Millis, has_passed: bool) -> Vec<Output> {
        if let Some(id) = self.selftest.take() {
            let result = if has_passed { CommandResult::Done } else { CommandResult::RejectedMode };
            self.record_result(now, id, None, result);
        }
        self.finish(now)
    }

    /// Returns None while the outcome is open.
    pub(super) fn begin_selftest(&mut self, id: InstructionId) -> Option<CommandResult> {
        if self.selftest == Some(id) {
            return None;
        }
        if self.tasks.is_active() || self.selftest.is_some() {
            return Some(CommandResult::RejectedBusy);
        }
        if self.reports_selftest && (!self.is_automatic() || self.holding.is_held()) {
            return Some(CommandResult::RejectedMode);
        }
        self.out.push(Output::Selftest);
        self.selftest = self.reports_selftest.then_some(id);
        self.selftest.is_none().then_some(CommandResult::Done)
    }
}
