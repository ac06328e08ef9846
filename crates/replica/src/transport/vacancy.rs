//! Elects a leader at once if the target of a leadership transfer must refuse it, because its log is behind.
//!
//! The old leader has stopped by then, and its link may be too bad to supply the missing entries. The target therefore announces a vacancy
//! to the other followers, and they all campaign as after a crash. The announcement is a transfer from the old leader to itself, so an
//! earlier release takes it for the end of the lease.

use openraft::errors::Fatal;
use openraft::raft::{TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse};

use brigade_host::task::spawn_brief;

use crate::node::RaftNode;
use crate::types::{Types, Vote};

impl RaftNode {
    /// Handles a leader's transfer, or a follower's announcement of a vacancy.
    pub(super) async fn receive_transfer(
        &self,
        request: TransferLeaderRequest<Types>,
        has_abdicated: bool,
    ) -> Result<TransferLeaderResponse<Types>, Fatal<Types>> {
        let vote = *request.from_leader();
        let (leader, target) = (vote.leader_id.node_id, *request.to_node_id());
        let expected = request.last_log_id().copied();
        let actual = self.raft().with_raft_state(|state| state.log_ids.last().copied()).await?;
        // openraft would wait `election_min_ms` for the missing entries.
        let response = if has_abdicated && target == self.node_id() && actual < expected {
            Err(TransferLeaderError::LogNotFlushed { expected, actual })
        } else {
            self.raft().handle_transfer_leader(request).await?
        };
        let is_behind = matches!(response, Err(TransferLeaderError::LogNotFlushed { .. }));
        if is_behind {
            self.announce_vacancy(vote);
        }
        // A late message must not disturb the next leader.
        if (is_behind || target == leader) && self.metrics().vote == vote {
            // The leader's choice goes first. It wins unless another follower has a longer log.
            let turn = self.turn_after(leader).map(|turn| if is_behind { 0 } else { turn + 1 });
            let node = self.clone();
            spawn_brief(async move { node.campaign_in_turn(leader, vote, turn).await });
        }
        Ok(response)
    }

    fn announce_vacancy(&self, vote: Vote) {
        let leader = vote.leader_id.node_id;
        for (follower, peer) in self.peers().into_iter().filter(|(id, _)| ![leader, self.node_id()].contains(id)) {
            let (network, request) = (self.network().clone(), TransferLeaderRequest::new(vote, leader, None));
            // A follower that misses the announcement still has its election timeout.
            spawn_brief(async move { network.send_transfer(follower, &peer, request).await.ok() });
        }
    }
}
