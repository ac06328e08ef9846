//! Tells whether this replica has lost contact with its cluster, so that its own view proves nothing about the kitchen.

use brigade_replica::RaftNode;

/// Grace period on top of the election timeout, in milliseconds, so that followers stay ready during a normal failover.
const SILENCE_MS: u64 = 1_000;

/// Returns true if this node still believes that it is the leader, although no majority has responded to it for too long.
pub(crate) fn is_deposed(node: &RaftNode) -> bool {
    node.is_leading() && node.quorum_age_ms().is_none_or(|age| age > measure_lease_ms(node))
}

/// Returns for how many milliseconds this follower has heard from no leader, if that is longer than a failover takes. Raft keeps naming a
/// failed leader until a majority elects another.
pub(crate) async fn find_long_silence(node: &RaftNode) -> Option<u64> {
    if node.is_leading() {
        return None;
    }
    let silence_ms = node.silence().await?.as_millis() as u64;
    (silence_ms > measure_lease_ms(node) + SILENCE_MS).then_some(silence_ms)
}

fn measure_lease_ms(node: &RaftNode) -> u64 {
    2 * node.measure_election_timeout().as_millis() as u64
}
