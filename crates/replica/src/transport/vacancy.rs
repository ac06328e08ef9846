//! Elects a leader at once if the old one has left a vacancy. The follower that finds it tells the others, and they all campaign as after a
//! crash. The announcement is a transfer from the old leader to itself. There are two causes:
//!
//! - A majority suspects the leader, because its beats are missing. One follower's suspicion changes nothing.
//! - The target of a leadership transfer must refuse it, because its log is behind. The old leader has stopped by then, and its link may be
//!   too bad to supply the missing entries.

use futures::StreamExt;
use futures::future::{join_all, ready};
use futures::stream::FuturesUnordered;
use openraft::errors::Fatal;
use openraft::raft::{TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse};

use brigade_host::task::spawn_brief;
use brigade_kitchen::NodeId;

use crate::node::RaftNode;
use crate::types::{Types, Vote};

impl RaftNode {
    /// Asks the other voters whether they suspect `leader` too. One request is enough: the last one to suspect it finds the majority.
    pub(super) async fn replace_silent_leader(&self, leader: NodeId) {
        let metrics = self.metrics();
        let vote = metrics.vote;
        let voters: Vec<NodeId> = metrics.membership_config.voter_ids().collect();
        if vote.leader_id.node_id != leader || !voters.contains(&self.node_id()) {
            return;
        }
        let mut peers = self.peers();
        peers.retain(|id, _| voters.contains(id) && ![leader, self.node_id()].contains(id));
        let answers: FuturesUnordered<_> =
            peers.iter().map(|(id, peer)| self.network().ask_suspicion(*id, peer, leader)).collect();
        let needed = voters.len() / 2;
        let agreeing = answers.filter(|agrees| ready(*agrees)).take(needed).count().await;
        if agreeing < needed || !self.suspects(leader) || self.metrics().vote != vote {
            return;
        }
        tracing::info!("The leader (node {leader}) has fallen silent. Another replica is taking over");
        // The others must have given up the lease before they get a pre-vote, or they refuse it.
        self.expire_lease(leader, vote).await;
        let _ = tokio::time::timeout(self.options().beat_interval(), self.announce_vacancy(vote)).await;
        self.campaign_in_turn(leader, vote, self.turn_after(leader)).await;
    }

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
            drop(self.announce_vacancy(vote));
        }
        // A late message must not disturb the next leader.
        if (is_behind || target == leader) && self.metrics().vote == vote {
            // The leader's choice goes first. It wins unless another follower has a longer log. A silent leader has made no choice.
            let ahead = u32::from(!self.suspects(leader));
            let turn = self.turn_after(leader).map(|turn| if is_behind { 0 } else { turn + ahead });
            let node = self.clone();
            spawn_brief(async move { node.campaign_in_turn(leader, vote, turn).await });
        }
        Ok(response)
    }

    /// The announcements are sent even if the result is dropped. It completes once all have ended.
    fn announce_vacancy(&self, vote: Vote) -> impl Future + use<> {
        let leader = vote.leader_id.node_id;
        let followers = self.peers().into_iter().filter(|(id, _)| ![leader, self.node_id()].contains(id));
        join_all(followers.map(|(follower, peer)| {
            let network = self.network().clone();
            let request = TransferLeaderRequest::new(vote, leader, None);
            // A follower that misses the announcement still has its election timeout.
            spawn_brief(async move { network.send_transfer(follower, &peer, request).await.ok() })
        }))
    }
}
