//! Collects the evidence that devices receive leases. Sending one does not prove that. `control` draws the conclusions.

use std::collections::{BTreeMap, VecDeque};

use brigade_kitchen::{Device, DeviceId, Millis};
use brigade_protocol::Receipt;

use super::neglect::Waits;
use crate::leader::memory::DEVICES_MAX;

/// Maximum number of receipts between two checks. A device sends only a few in that time.
const WAITING_MAX: usize = 4 * DEVICES_MAX;

/// One lease that a device has received. All times are in milliseconds (this machine's CLOCK_BOOTTIME).
#[derive(Clone, Debug)]
pub(in crate::leader) struct Leased {
    pub device: DeviceId,
    pub at: Millis,
    /// When the device was switched on.
    pub booted_at: Millis,
    /// True if the device does not confirm its leases, and has only behaved as if it had received this one.
    pub is_inferred: bool,
}

#[derive(Default)]
pub(in crate::leader) struct Receipts {
    waiting: VecDeque<Leased>,
    /// The devices that do not confirm their leases.
    stays: BTreeMap<DeviceId, Stay>,
    /// When any of the kitchen's devices last received a lease, as far as this node knows.
    pub obeyed_at: Option<Millis>,
    pub waits: Waits,
    /// Since when no instruction of this node's tenure has arrived.
    pub unconfirmed_since: Option<Millis>,
    /// Since when the kitchen has stood still although some devices get leases, according to the leader.
    pub neglected_since: Option<Millis>,
}

/// The answers on one connection of a device that does not confirm its leases.
#[derive(Clone, Copy, Default)]
struct Stay {
    /// Boot ID and connection number.
    connection: Option<(u64, u64)>,
    first_at: Millis,
    last_at: Millis,
    /// True if the device left its previous connection as if it had missed every answer.
    is_doubted: bool,
}

impl Receipts {
    pub(crate) fn add(&mut self, leased: Leased) {
        if self.waiting.len() == WAITING_MAX {
            self.waiting.pop_front();
        }
        self.waiting.push_back(leased);
    }

    /// Records whether a device confirms its leases.
    pub(crate) fn note_support(&mut self, device: &DeviceId, receipt: Receipt) {
        if receipt != Receipt::Unsupported {
            self.stays.remove(device);
        } else if !self.stays.contains_key(device) {
            self.stays.insert(device.clone(), Stay::default());
        }
    }

    /// Records an answer, if the device does not confirm its leases. Without leases, it would leave after three heartbeats (R8.4).
    pub(crate) fn infer(&mut self, device: &Device, connection: Option<(u64, u64)>, up_ms: Millis, now: Millis) {
        let stay = self.stays.get_mut(&device.id);
        if stay.is_some_and(|stay| stay.note_answer(connection, device.facts.heartbeat_ms, now)) {
            let booted_at = now.saturating_sub(up_ms);
            self.add(Leased { device: device.id.clone(), at: now, booted_at, is_inferred: true });
        }
    }

    /// Returns the new receipts, oldest first.
    pub(crate) fn take(&mut self) -> Vec<Leased> {
        let mut all: Vec<Leased> = self.waiting.drain(..).collect();
        all.sort_by_key(|leased| leased.at);
        all
    }
}

impl Stay {
    /// Returns true if the answer counts as received.
    fn note_answer(&mut self, connection: Option<(u64, u64)>, heartbeat_ms: Millis, now: Millis) -> bool {
        if self.connection != connection {
            let is_doubted = (3 * heartbeat_ms / 2..=4 * heartbeat_ms).contains(&(self.last_at - self.first_at));
            *self = Self { connection, first_at: now, last_at: now, is_doubted };
        }
        self.last_at = now;
        !self.is_doubted || now - self.first_at > 4 * heartbeat_ms
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn device_that_keeps_leaving_after_three_heartbeats_counts_only_once_it_stays() {
        let mut stay = Stay::default();
        let mut answer = |second: u64| stay.note_answer(Some((7, second.min(8) / 4)), 1_000, second * 1_000);
        assert_eq!((0..15).filter(|second| answer(*second)).collect::<Vec<_>>(), [0, 1, 2, 3, 13, 14]);
    }
}
