//! Ensures that a timeout caused by a hold is not counted as a device failure.
//!
//! A device's watchdog keeps running during a hold, so a long hold makes the task time out. The pizza is remade, but no failure is recorded
//! for the device. A hold excuses only the time that it lasted.

use super::attempt::{Attempt, HeldTime, Outcome};
use crate::{Kitchen, Millis, devices};

/// Failure code for a timeout that was caused by a hold. It is recorded instead of the `WATCHDOG` code that the device reported.
pub(crate) const HELD_TOO_LONG: &str = "HELD_TOO_LONG";

/// For each device on hold, marks its attempts as interrupted. The mark is needed because a watchdog may expire shortly after the hold
/// has ended.
pub(crate) fn mark_held_attempts(kitchen: &mut Kitchen) {
    let held = kitchen.attempts().filter(|attempt| !attempt.was_held && kitchen.is_held(&attempt.device));
    for id in held.map(|attempt| attempt.id).collect::<Vec<_>>() {
        kitchen.attempts.get_mut(&id).expect("it was listed above").was_held = true;
    }
}

/// Starts and stops each attempt's timer for holds.
pub(crate) fn time_holds(kitchen: &mut Kitchen) {
    let (now, is_timed) = (kitchen.now(), |attempt: &Attempt| attempt.held.is_some_and(|held| held.since.is_some()));
    let changed = kitchen.attempts().filter(|attempt| is_timed(attempt) != kitchen.is_held(&attempt.device));
    for id in changed.map(|attempt| attempt.id).collect::<Vec<_>>() {
        let attempt = kitchen.attempts.get_mut(&id).expect("it was listed above");
        let since = (!is_timed(attempt)).then_some(now);
        attempt.held = Some(HeldTime { ended_ms: attempt.sum_held_ms(now), since });
    }
}

impl Attempt {
    /// Returns the time that the attempt has spent on hold since it started. The watchdog does not run before the start.
    fn sum_held_ms(&self, now: Millis) -> Millis {
        let held = self.held.unwrap_or_default();
        let since = held.since.zip(self.started_at).map_or(now, |(since, started_at)| since.max(started_at));
        held.ended_ms + now.saturating_sub(since)
    }

    /// Returns true if holds left the device too little time for the task. A healthy device may need half as long again as expected.
    fn is_excused(&self, kitchen: &Kitchen) -> bool {
        // A hold under older rules was not timed.
        if self.held.is_none() {
            return self.was_held;
        }
        let expected_ms = devices::expected_ms(kitchen, &self.device, self.id.task.job.action(), self.typ_ms);
        let working_ms = self.max_ms.unwrap_or(0).saturating_sub(self.sum_held_ms(kitchen.now()));
        self.was_held && 2 * working_ms < 3 * expected_ms.max(self.typ_ms)
    }

    /// If a hold caused the watchdog to expire, returns the outcome to record in place of the reported one.
    pub(super) fn override_timeout_after_hold(&self, kitchen: &Kitchen, outcome: &Outcome) -> Option<Outcome> {
        let is_late = matches!(outcome, Outcome::Failed(code) if code == "WATCHDOG");
        (is_late && self.is_excused(kitchen)).then(|| Outcome::Failed(HELD_TOO_LONG.to_owned()))
    }
}
