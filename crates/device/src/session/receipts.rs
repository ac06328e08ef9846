//! Confirms leases to the kitchen, which can't otherwise tell that they arrive. `runtime` adds the receipt to each heartbeat.

use super::{Output, Session};
use brigade_protocol::Millis;

/// A lease ends a pause if it comes this much later than the heartbeat interval explains.
const PAUSE_MS: Millis = 1_000;

impl Session {
    /// Returns the uptime at which the latest usable lease arrived, for `Heartbeat::encode_with_receipt`.
    pub(crate) fn find_leased_up_ms(&self) -> Option<Millis> {
        self.answered_at().map(|at| at.saturating_sub(self.up_since))
    }

    /// Sends a heartbeat if a lease has just ended a pause, so that an alarm ends at once. `before` is the time of the previous lease.
    pub(crate) fn confirm_resumption(&mut self, now: Millis, before: Option<Millis>) -> Vec<Output> {
        if self.answered_at() != before && before.is_some_and(|at| now > at + self.heartbeat_ms() + PAUSE_MS) {
            self.beat(now);
        }
        std::mem::take(&mut self.out)
    }
}
