//! Keeps a device from being blamed for a hold. Since rules version 6.
//!
//! A device's watchdog keeps running during a hold, so a long hold ends the task. The pizza is remade, but the device has not
//! failed.

use crate::attempt::{Attempt, Outcome};
use crate::{Kitchen, Rules};

/// Failure code that replaces the device's `WATCHDOG` if a hold has interrupted the attempt.
pub const HELD_TOO_LONG: &str = "HELD_TOO_LONG";

impl Kitchen {
    /// Marks the attempts of all devices on hold. The mark is needed because a watchdog can also expire just after the hold.
    pub(crate) fn mark_held_attempts(&mut self) {
        if self.rules() < Rules::BLAMELESS_HOLDS {
            return;
        }
        let held = self.attempts().filter(|attempt| !attempt.was_held && self.is_held(&attempt.device));
        for id in held.map(|attempt| attempt.id).collect::<Vec<_>>() {
            self.attempts.get_mut(&id).expect("it was listed above").was_held = true;
        }
    }
}

impl Attempt {
    /// Returns the outcome to record instead of the reported one, if a hold has caused it.
    pub(super) fn excuse(&self, outcome: &Outcome) -> Option<Outcome> {
        let is_late = matches!(outcome, Outcome::Failed(code) if code == "WATCHDOG");
        (is_late && self.was_held).then(|| Outcome::Failed(HELD_TOO_LONG.to_owned()))
    }
}
