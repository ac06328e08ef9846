//! Tracks whether the device is on hold. A hold can come from an instruction, a zone-wide `all/cmd`, or a lease.

use brigade_protocol::{Millis, ZoneOp};

/// Active holds. The device may move only when there are none.
#[derive(Debug, Default)]
pub(super) struct Holding {
    by_instruction: bool,
    instruction_idx: u64,
    by_zone: bool,
    zone_idx: u64,
    zone_at: Millis,
    by_lease: bool,
}

impl Holding {
    pub(super) fn is_held(&self) -> bool {
        self.by_instruction || self.by_zone || self.by_lease
    }

    pub(super) fn forget_indexes(&mut self) {
        (self.instruction_idx, self.zone_idx) = (0, 0);
    }

    /// Applies a hold or resume instruction addressed to this device. Returns None if a newer instruction has already been applied.
    pub(super) fn apply_instruction(&mut self, is_held: bool, idx: u64) -> Option<Option<bool>> {
        if idx <= self.instruction_idx {
            return None;
        }
        self.instruction_idx = idx;
        Some(self.change(|holding| holding.by_instruction = is_held))
    }

    /// Applies a hold or resume instruction addressed to the zone, unless a newer one has already been applied.
    pub(super) fn apply_zone_instruction(&mut self, op: ZoneOp, idx: u64, now: Millis) -> Option<bool> {
        if idx <= self.zone_idx {
            return None;
        }
        self.zone_idx = idx;
        self.zone_at = now;
        let is_held = op == ZoneOp::Hold;
        self.change(|holding| {
            holding.by_zone = is_held;
            // The last lease may have had its `held` flag set because the zone was on hold. Clear the flag when the zone resumes, so that
            // the device does not have to wait for the next lease.
            holding.by_lease &= is_held;
        })
    }

    /// Applies a lease's `held` flag. If the flag is not set, any hold from `all/cmd` is also cleared, in case the resume message was lost.
    /// That hold is cleared only if it arrived before the device sent the heartbeat that this lease answers.
    pub(super) fn apply_lease_hold(&mut self, is_held: bool, sent_at: Millis) -> Option<bool> {
        self.change(|holding| {
            holding.by_lease = is_held;
            if !is_held && sent_at > holding.zone_at {
                holding.by_zone = false;
            }
        })
    }

    /// Applies a change. Returns the device's new hold status if it differs from the old one.
    fn change(&mut self, change: impl FnOnce(&mut Self)) -> Option<bool> {
        let before = self.is_held();
        change(self);
        (self.is_held() != before).then(|| self.is_held())
    }
}
