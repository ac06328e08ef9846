//! Proves that a kitchen's assignment lease has expired, so that its orders can be reassigned.
//!
//! Each exchange that renews the lease first increments the exchange counter (`beat`) in the kitchen's row, and each backend instance watches this counter. A
//! lease begins before the counter is incremented, and lasts at most `lease_ms`. Suppose that an instance sees the same value for
//! `lease_ms` plus a margin, measured by its own monotonic clock. Then every lease granted so far has expired, and the kitchen can't start
//! any more backend orders. This holds only as long as the counter is unchanged, so the transaction that moves an order locks the kitchen's
//! row and checks the counter again.
//!
//! This module is pure: the caller passes in the time from its monotonic clock, in milliseconds. A new instance starts timing at its first
//! read, because it can't know when the counter was last incremented. Wall clocks and the clocks of other machines are never used.

use std::collections::BTreeMap;

use brigade_protocol::Id;

/// The exchange counters that an instance has seen.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    seen: BTreeMap<Id, Seen>,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    beat: u64,
    /// Time at which this instance first saw this value of the counter.
    since_ms: u64,
    /// Time at which this instance first saw the kitchen's row.
    known_since_ms: u64,
    /// Longest lease that may have been granted to the kitchen.
    lease_ms: u64,
}

impl Watch {
    /// Records the exchange counter read from a kitchen's row. `lease_ms` is the longest lease that any instance has granted the kitchen.
    ///
    /// `now_ms` must be the time when the read *ended*, because the counter may have been incremented at any moment before that.
    pub fn record_beat(&mut self, kitchen: &Id, beat: u64, lease_ms: u64, now_ms: u64) {
        let new = Seen { beat, since_ms: now_ms, known_since_ms: now_ms, lease_ms };
        let Some(seen) = self.seen.get_mut(kitchen) else {
            self.seen.insert(kitchen.clone(), new);
            return;
        };
        // The counter never decreases. A smaller value comes from an older read that finished late, so it is ignored.
        if beat > seen.beat {
            *seen = Seen { known_since_ms: seen.known_since_ms, ..new };
        }
        seen.lease_ms = seen.lease_ms.max(lease_ms);
    }

    /// Removes all kitchens for which `is_there` returns false.
    pub(crate) fn keep_only(&mut self, is_there: impl Fn(&Id) -> bool) {
        self.seen.retain(|kitchen, _| is_there(kitchen));
    }

    /// Returns the last observed exchange counter if the kitchen's lease has provably expired.
    pub fn lease_over(&self, kitchen: &Id, margin_ms: u64, now_ms: u64) -> Option<u64> {
        let seen = self.seen.get(kitchen)?;
        let span_ms = seen.lease_ms.saturating_add(margin_ms);
        (now_ms.saturating_sub(seen.since_ms) >= span_ms).then_some(seen.beat)
    }

    /// Returns the kitchens with their exchange counters.
    pub(crate) fn list_beats(&self) -> impl Iterator<Item = (&Id, u64)> {
        self.seen.iter().map(|(kitchen, seen)| (kitchen, seen.beat))
    }

    /// Returns the time since this instance last observed contact from the kitchen, in milliseconds.
    pub fn silent_ms(&self, kitchen: &Id, now_ms: u64) -> Option<u64> {
        self.seen.get(kitchen).map(|seen| now_ms.saturating_sub(seen.since_ms))
    }

    /// Returns true if the kitchen has made contact since this instance first read the kitchen's row.
    pub fn has_heard(&self, kitchen: &Id) -> bool {
        self.seen.get(kitchen).is_some_and(|seen| seen.since_ms > seen.known_since_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn k() -> Id {
        "k1".parse().unwrap()
    }

    #[test]
    fn lease_expires_after_its_duration_plus_margin() {
        let mut watch = Watch::default();
        watch.record_beat(&k(), 7, 5_000, 100);
        for now_ms in [100, 5_099, 6_099] {
            assert_eq!(watch.lease_over(&k(), 1_000, now_ms), None);
        }
        assert_eq!(watch.lease_over(&k(), 1_000, 6_100), Some(7));
        watch.record_beat(&k(), 8, 5_000, 6_200);
        assert_eq!(watch.lease_over(&k(), 1_000, 12_199), None);
        assert_eq!(watch.lease_over(&k(), 1_000, 12_200), Some(8));
    }

    #[test]
    fn new_instance_measures_lease_from_first_read() {
        let mut watch = Watch::default();
        assert_eq!(watch.lease_over(&k(), 0, u64::MAX), None);
        watch.record_beat(&k(), 7, 5_000, 1_000_000);
        assert_eq!(watch.lease_over(&k(), 0, 1_004_999), None);
        assert!(!watch.has_heard(&k()));
    }

    #[test]
    fn lease_expires_only_after_longest_granted_duration() {
        let mut watch = Watch::default();
        watch.record_beat(&k(), 7, 300_000, 0);
        watch.record_beat(&k(), 7, 5_000, 10);
        assert_eq!(watch.lease_over(&k(), 0, 299_999), None);
        assert_eq!(watch.lease_over(&k(), 0, 300_000), Some(7));
    }

    #[test]
    fn stale_counter_value_is_ignored() {
        let mut watch = Watch::default();
        watch.record_beat(&k(), 8, 5_000, 100);
        watch.record_beat(&k(), 7, 5_000, 200);
        assert_eq!(watch.lease_over(&k(), 0, 5_100), Some(8));
        assert_eq!(watch.silent_ms(&k(), 300), Some(200));
    }
}
