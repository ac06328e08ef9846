//! Keeps a node's own pause from counting against the devices.
//!
//! After a freeze, every report seems overdue and every device silent, although their messages are only waiting to be read. A node that has
//! not been reading therefore proposes nothing more in its tenure. It takes charge anew, which extends the deadlines, restarts the count of
//! silence, and asks each device for its state.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::Millis;

/// A shorter pause harms no device: one is suspect after three heartbeats, and a report has 5 s of grace by default.
const PAUSE_MS: Millis = 2_000;

/// When the tenure last looked for messages, in milliseconds (CLOCK_BOOTTIME).
pub(in crate::leader) struct Attention(AtomicU64);

impl Default for Attention {
    /// Nothing is judged before the first look.
    fn default() -> Self {
        Self(AtomicU64::new(Millis::MAX))
    }
}

impl Attention {
    /// Records a look. Returns false if it comes too late, and so do all later calls.
    pub(crate) fn renew(&self) -> bool {
        let now = boottime_ms();
        self.0.try_update(Relaxed, Relaxed, |at| (now.saturating_sub(at) < PAUSE_MS).then_some(now)).is_ok()
    }

    pub(crate) fn has_lapsed(&self) -> bool {
        boottime_ms().saturating_sub(self.0.load(Relaxed)) >= PAUSE_MS
    }
}
