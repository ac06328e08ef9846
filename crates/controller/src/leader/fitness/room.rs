//! Decides whether another node should take charge because this node's disk is nearly full. Pure functions without I/O.

use brigade_kitchen::{Millis, NodeId};

use crate::leader::liveness::heartbeats::HeartbeatReport;

/// Minimum time in charge before handing over because of low disk space, in milliseconds. Prevents leadership from
/// flapping between replicas whose disks are filling up.
pub(crate) const TENURE_MS_MIN: Millis = 2_000;

/// Returns the nodes whose disks are nearly full.
pub(crate) fn nodes_low_on_disk(own: NodeId, is_low: bool, others: &[HeartbeatReport]) -> Vec<NodeId> {
    let others = others.iter().filter(|t| t.storage_low).map(|t| t.node);
    let mut low: Vec<NodeId> = is_low.then_some(own).into_iter().chain(others).collect();
    low.sort_unstable();
    low
}

/// Picks a successor with free disk space and a broker connection. Returns None if this node should stay in charge.
pub(crate) fn successor(is_low: bool, in_charge_ms: Millis, others: &[HeartbeatReport]) -> Option<NodeId> {
    let has_room = |t: &&HeartbeatReport| t.listening && !t.storage_low && t.node != 0;
    others.iter().find(has_room).map(|t| t.node).filter(|_| is_low && in_charge_ms >= TENURE_MS_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(node: NodeId, listening: bool, storage_low: bool) -> HeartbeatReport {
        HeartbeatReport { node, listening, storage_low, ..HeartbeatReport::default() }
    }

    #[test]
    fn successor_has_free_disk_space_and_broker_connection() {
        let others = [of(2, true, true), of(3, false, false), of(4, true, false)];
        assert_eq!(successor(true, TENURE_MS_MIN, &others), Some(4));
        assert_eq!(successor(true, TENURE_MS_MIN - 1, &others), None);
        assert_eq!(successor(false, TENURE_MS_MIN, &others), None);
        assert_eq!(successor(true, TENURE_MS_MIN, &others[..2]), None, "no other node is better");
        assert_eq!(nodes_low_on_disk(1, true, &others), [1, 2]);
    }
}
