//! Ensures that a timeout caused by a hold is not counted as a device failure. Since rules version 6.
//!
//! A device's watchdog keeps running during a hold, so a long hold makes the task time out. The pizza is remade, but no failure is recorded
//! for the device.

use crate::attempt::{Attempt, Outcome};
use crate::{Kitchen, Rules};

/// Failure code for a timeout that was caused by a hold. It is recorded instead of the `WATCHDOG` code that the device reported.
pub const HELD_TOO_LONG: &str = "HELD_TOO_LONG";

/// For each device on hold, marks its attempts as interrupted. The mark is needed because a watchdog may expire shortly after the hold
/// has ended.
pub(crate) fn mark_held_attempts(kitchen: &mut Kitchen) {
    if kitchen.rules() < Rules::BLAMELESS_HOLDS {
        return;
    }
    let held = kitchen.attempts().filter(|attempt| !attempt.was_held && kitchen.is_held(&attempt.device));
    for id in held.map(|attempt| attempt.id).collect::<Vec<_>>() {
        kitchen.attempts.get_mut(&id).expect("it was listed above").was_held = true;
    }
}

impl Attempt {
    /// If a hold caused the watchdog to expire, returns the outcome to record in place of the reported one.
    pub(super) fn override_timeout_after_hold(&self, outcome: &Outcome) -> Option<Outcome> {
        let is_late = matches!(outcome, Outcome::Failed(code) if code == "WATCHDOG");
        (is_late && self.was_held).then(|| Outcome::Failed(HELD_TOO_LONG.to_owned()))
    }
}
