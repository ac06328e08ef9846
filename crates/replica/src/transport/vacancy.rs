//! Elects a leader at once if the target of a leadership transfer must refuse it, because its log is behind.
//!
//! The old leader has stopped by then, and its link may be too bad to supply the missing entries. The target therefore announces a vacancy
//! to the other followers, and they all campaign as after a crash. The announcement is a transfer from the old leader to itself, so an
//! earlier release takes it for the end of the lease.

use openraft::errors::Fatal;
use openraft::raft::{TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse};

use crate::node::RaftNode;
use crate::types::{Types, Vote};

impl RaftNode {
    /// Handles a leader's transfer, or a follower's announcement of a vacancy.
    pub(super) async fn receive_transfer(
        &self,
        request: TransferLeaderRequest<Types>,
    ) -> Result<TransferLeaderResponse<Types>, Fatal<Types>> {
        let vote = *request.from_leader();
        let is_announcement = *request.to_node_id() == vote.leader_id.node_id;
        let response = self.raft().handle_transfer_leader(request).await?;
        let is_behind = matches!(response, Err(TransferLeaderError::LogNotFlushed { .. }));
        if is_behind {
            self.announce_vacancy(vote);
        }
        // A late message must not disturb the next leader.
        if (is_behind || is_announcement) && self.metrics().vote == vote {
            let node = self.clone();
            tokio::spawn(async move { node.campaign_in_turn(vote.leader_id.node_id, vote).await });
        }
        Ok(response)
    }

    fn announce_vacancy(&self, vote: Vote) {
        let leader = vote.leader_id.node_id;
        for (follower, peer) in self.peers().into_iter().filter(|(id, _)| ![leader, self.node_id()].contains(id)) {
            let (network, request) = (self.network().clone(), TransferLeaderRequest::new(vote, leader, None));
            // A follower that misses the announcement still has its election timeout.
            tokio::spawn(async move { network.send_transfer(follower, &peer, request).await.ok() });
        }
    }
}
