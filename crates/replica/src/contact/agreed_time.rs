//! Finds the wall-clock time on which the replicas agree. Log entries carry this time, so that one wrong clock moves no order and
//! falsifies no record.

use std::collections::BTreeMap;

use brigade_kitchen::NodeId;

/// This node's clock is used while it is this close to the agreed time. The other clocks are known only to within a message delay.
const TOLERANCE_MS: u64 = 1_000;

/// The other members' wall clocks. A member that is down keeps its vote, because its last reading is carried forward on the local
/// monotonic clock.
#[derive(Clone, Debug, Default)]
pub struct PeerClocks {
    /// Each member's last reading, and the local CLOCK_BOOTTIME at which it arrived.
    readings: BTreeMap<NodeId, (u64, u64)>,
}

impl PeerClocks {
    /// Records a member's clock. Older releases send 0.
    pub fn record(&mut self, node: NodeId, wall_ms: u64, boot_ms: u64) {
        if wall_ms > 0 {
            self.readings.insert(node, (wall_ms, boot_ms));
        }
    }

    pub(super) fn knows(&self, node: NodeId) -> bool {
        self.readings.contains_key(&node)
    }

    pub(super) fn retain(&mut self, is_member: impl Fn(&NodeId) -> bool) {
        self.readings.retain(|node, _| is_member(node));
    }

    /// Returns the number of members whose clocks show about this time.
    pub(super) fn count_near(&self, own_ms: u64, boot_ms: u64, tolerance_ms: u64) -> usize {
        let peers = self.readings.values().map(|(wall_ms, at)| wall_ms.saturating_add(boot_ms.saturating_sub(*at)));
        peers.filter(|peer_ms| peer_ms.abs_diff(own_ms) <= tolerance_ms).count()
    }

    /// Returns the median of all clocks. An even number of clocks has two medians; the one closer to `expected_ms` wins, which is the
    /// time that follows from the last log entry.
    pub fn agree(&self, own_ms: u64, boot_ms: u64, expected_ms: impl FnOnce() -> u64) -> u64 {
        let peers = self.readings.values().map(|(wall_ms, at)| wall_ms.saturating_add(boot_ms.saturating_sub(*at)));
        let mut clocks: Vec<u64> = peers.chain([own_ms]).collect();
        clocks.sort_unstable();
        let medians = [clocks[(clocks.len() - 1) / 2], clocks[clocks.len() / 2]];
        let is_near = |median: u64| median.abs_diff(own_ms) <= TOLERANCE_MS;
        if medians.into_iter().all(is_near) {
            return own_ms;
        }
        let expected_ms = expected_ms();
        let agreed = std::cmp::min_by_key(medians[0], medians[1], |median| median.abs_diff(expected_ms));
        if is_near(agreed) { own_ms } else { agreed }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1_800_000_000_000;
    const HOUR: u64 = 3_600_000;

    fn agree(own_ms: u64, peers: &[u64], expected_ms: u64) -> u64 {
        let mut clocks = PeerClocks::default();
        peers.iter().zip(2..).for_each(|(wall_ms, node)| clocks.record(node, wall_ms - 500, 1_000));
        clocks.agree(own_ms, 1_500, || expected_ms)
    }

    #[test]
    fn one_wrong_clock_of_three_is_outvoted() {
        for wrong in [NOW + 2 * HOUR, NOW - 2 * HOUR, 5_000] {
            assert_eq!(agree(wrong, &[NOW, NOW], wrong), NOW);
            assert_eq!(agree(NOW, &[wrong, NOW + 20], wrong), NOW);
        }
    }

    #[test]
    fn log_decides_between_two_clocks() {
        for wrong in [NOW + 2 * HOUR, NOW - 2 * HOUR, 5_000] {
            assert_eq!((agree(wrong, &[NOW], NOW - 2_000), agree(NOW, &[wrong], NOW - 2_000)), (NOW, NOW));
        }
    }

    #[test]
    fn single_node_uses_its_own_clock() {
        assert_eq!(agree(NOW, &[], 0), NOW);
    }
}
