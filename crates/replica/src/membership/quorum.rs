//! Checks which voters are currently responding to the leader, and whether they form a majority. This check runs before each membership
//! change. A change that left too few reachable voters would halt the kitchen until the missing machines came back.
//!
//! This module never changes the membership.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::Instant as _;

use brigade_kitchen::NodeId;

use crate::node::RaftNode;
use crate::options::Options;
use crate::stretch::stretch;
use crate::types::RaftMetrics;

impl RaftNode {
    /// Returns how many more voters can fail, in the worst case, without stopping the kitchen. Returns None unless this node is the
    /// leader, because only the leader knows which voters are responding.
    pub fn tolerates(&self) -> Option<u64> {
        let metrics = self.metrics();
        let heard = self.is_leading().then(|| self.list_working_members(response_limit(self.options())))?;
        let configs = metrics.membership_config.membership().get_joint_config();
        let spare_votes =
            configs.iter().map(|voters| tolerates(voters.len(), voters.intersection(&heard).count())).min()?;
        // A majority alone is not enough to keep the kitchen running: at least one of the remaining nodes must be allowed to take charge.
        let eligible =
            self.eligible_successors().len() + usize::from(self.sideline().is_none() && heard.contains(&metrics.id));
        Some(spare_votes.min(eligible.saturating_sub(1)) as u64)
    }

    /// Returns the members that have responded within the last `limit`, except those whose work stands still.
    pub(crate) fn list_working_members(&self, limit: Duration) -> BTreeSet<NodeId> {
        let stalled = self.list_stalled_members().into_iter().collect();
        &self.with_metrics(|metrics| responding_members(metrics, limit)) - &stalled
    }
}

/// Timeout for a voter's response. A voter that has been silent for longer is considered missing. The value is generous, because a
/// busy replica may be slow.
const RESPONSE_LIMIT: Duration = Duration::from_secs(1);

/// Returns `RESPONSE_LIMIT`, or twice the maximum election timeout if that is longer.
pub(crate) fn response_limit(options: &Options) -> Duration {
    RESPONSE_LIMIT.max(stretch(Duration::from_millis(2 * options.election_max_ms)))
}

/// Returns the members that have responded within the last `limit`, including the leader itself.
pub(crate) fn responding_members(metrics: &RaftMetrics, limit: Duration) -> BTreeSet<NodeId> {
    let responses = metrics.heartbeat.iter().flatten();
    let recent = responses.filter(|(_, at)| at.is_some_and(|at| at.elapsed() <= limit));
    recent.map(|(node, _)| *node).chain([metrics.id]).collect()
}

/// Returns None if a majority of the voters has responded. Otherwise, returns the voters that have not responded.
pub(crate) fn missing(voters: &BTreeSet<NodeId>, heard: &BTreeSet<NodeId>) -> Option<Vec<NodeId>> {
    let is_majority = voters.intersection(heard).count() > voters.len() / 2;
    (!is_majority).then(|| voters.difference(heard).copied().collect())
}

/// Returns how many more voters can fail before the majority is lost. `heard` is the number of voters that are currently responding.
pub(crate) fn tolerates(voters: usize, heard: usize) -> usize {
    heard.saturating_sub(voters / 2 + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set<const N: usize>(ids: [NodeId; N]) -> BTreeSet<NodeId> {
        BTreeSet::from(ids)
    }

    #[test]
    fn missing_voters_are_listed_if_there_is_no_majority() {
        assert_eq!(missing(&set([1, 2, 3]), &set([1, 2])), None);
        assert_eq!(missing(&set([1, 2, 3]), &set([3])), Some(vec![1, 2]));
        assert_eq!(
            missing(&set([1, 2]), &set([1, 3])),
            Some(vec![2]),
            "with two voters, both are needed for a majority"
        );
        assert_eq!(missing(&set([1]), &set([1])), None);
        assert_eq!(
            missing(&set([1, 2, 3, 4]), &set([1, 2])),
            Some(vec![3, 4]),
            "exactly half of the voters is not a majority"
        );
    }

    #[test]
    fn two_replicas_tolerate_no_failures_and_three_tolerate_one() {
        assert_eq!(
            [tolerates(1, 1), tolerates(2, 2), tolerates(3, 3), tolerates(4, 4), tolerates(5, 5)],
            [0, 0, 1, 1, 2]
        );
        assert_eq!(
            [tolerates(3, 2), tolerates(3, 1), tolerates(5, 4)],
            [0, 0, 1],
            "voters that have already failed are taken into account"
        );
    }
}
