//! Remembers received instructions, acknowledged attempts, and the results of instructions (rules 2, 3 and 7 of the device protocol).
//!
//! Nothing needs to be stored on disk: each reboot changes the boot ID, and the device refuses any message addressed to an earlier boot ID.

use std::collections::VecDeque;

use brigade_protocol::{Attempt, CommandResult, InstructionId, InstructionResult, Millis};

/// Maximum number of results in `state`.
const RESULTS_MAX: usize = 32;
/// Minimum retention time for an ID, in milliseconds.
const REMEMBERED_MS: Millis = 10_000;
/// Minimum number of IDs to retain, regardless of age.
const REMEMBERED_MIN: usize = 512;
/// Hard limit on retained IDs, regardless of age, so that a flood of messages can't exhaust memory.
const REMEMBERED_MAX: usize = 8_192;

/// Instructions, attempts and results that the device remembers.
#[derive(Debug, Default)]
pub(super) struct Memory {
    instructions: Recent<InstructionId>,
    attempts: Recent<Attempt>,
    results: VecDeque<InstructionResult>,
}

impl Memory {
    pub(super) fn knows(&self, id: InstructionId) -> bool {
        self.instructions.contains(&id)
    }

    pub(super) fn remember(&mut self, now: Millis, id: InstructionId) {
        self.instructions.push(now, id);
    }

    pub(super) fn knows_attempt(&self, attempt: &Attempt) -> bool {
        self.attempts.contains(attempt)
    }

    pub(super) fn remember_attempt(&mut self, now: Millis, attempt: Attempt) {
        self.attempts.push(now, attempt);
    }

    /// Records the result of an instruction. Returns true if `state` changes.
    pub(super) fn record(&mut self, id: InstructionId, res: CommandResult) -> bool {
        let result = InstructionResult { id, res };
        if self.results.contains(&result) {
            return false;
        }
        self.results.retain(|known| known.id != id);
        self.results.push_back(result);
        if self.results.len() > RESULTS_MAX {
            self.results.pop_front();
        }
        true
    }

    pub(super) fn results(&self) -> Vec<InstructionResult> {
        self.results.iter().cloned().collect()
    }
}

/// Recently added items, with their insertion times.
#[derive(Debug)]
struct Recent<T> {
    items: VecDeque<(Millis, T)>,
}

impl<T> Default for Recent<T> {
    fn default() -> Self {
        Self { items: VecDeque::new() }
    }
}

impl<T: PartialEq> Recent<T> {
    fn contains(&self, item: &T) -> bool {
        self.items.iter().any(|(_, known)| known == item)
    }

    fn push(&mut self, now: Millis, item: T) {
        self.items.push_back((now, item));
        while self.items.len() > REMEMBERED_MIN && self.can_forget_oldest(now) {
            self.items.pop_front();
        }
    }

    fn can_forget_oldest(&self, now: Millis) -> bool {
        let is_old = self.items.front().is_some_and(|(at, _)| now.saturating_sub(*at) > REMEMBERED_MS);
        is_old || self.items.len() > REMEMBERED_MAX
    }
}
