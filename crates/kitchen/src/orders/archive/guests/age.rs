//! Measures the age that counts for the retention. An erasure can't be undone, so a large step of the wall clock makes no guest older.

use serde::{Deserialize, Serialize};

use crate::hours::DAY_MS;
use crate::state::clock::Clock;
use crate::{Kitchen, Millis};

/// The longest step that is believed, in milliseconds. The nodes may be switched off for a long weekend.
const BELIEVED_MS: u64 = 4 * DAY_MS;
/// Maximum number of stored steps, so that the row stays small.
const STEPS_MAX: usize = 32;

/// A change of the wall clock that kitchen time does not account for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClockStep {
    at: Millis,
    /// The wall clock after the step.
    wall: u64,
    /// Negative if the clock went back.
    ms: i64,
}

/// `before` is the clock of the previous entry.
pub(crate) fn note_clock_step(kitchen: &mut Kitchen, before: Clock) {
    let expected = before.wall().saturating_add(kitchen.now() - before.now());
    let ms = kitchen.wall().wrapping_sub(expected).cast_signed();
    if ms.unsigned_abs() <= BELIEVED_MS || !kitchen.rules().erases_traces() || !kitchen.has_had_orders() {
        return;
    }
    let step = ClockStep { at: kitchen.now(), wall: kitchen.wall(), ms };
    kitchen.guests.update(|retention| {
        let steps = &mut retention.clock_steps;
        if steps.len() == STEPS_MAX {
            let oldest = steps.remove(0);
            steps[0].ms = steps[0].ms.saturating_add(oldest.ms);
        }
        steps.push(step);
    });
}

impl Kitchen {
    /// Returns the time that has certainly passed between the last entry and an event at kitchen time `at` and wall-clock time `wall`.
    pub fn measure_certain_age(&self, at: Millis, wall: u64) -> Millis {
        let measured = self.now().saturating_sub(at);
        // Earlier rules record no steps.
        if !self.rules().erases_traces() {
            return measured;
        }
        let steps = self.guests.get(&0).map_or(&[][..], |retention| &retention.clock_steps);
        // At the same kitchen time, only the wall clock tells which came first.
        let is_later = |step: &&ClockStep| step.at > at || (step.at == at && step.wall.abs_diff(wall) > BELIEVED_MS);
        let stepped = steps.iter().rev().take_while(is_later).fold(0, |sum: i64, step| sum.saturating_add(step.ms));
        measured.max(self.wall().saturating_sub(wall.saturating_add_signed(stepped)))
    }
}
