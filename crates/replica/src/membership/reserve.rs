//! Checks that another voter may take charge, before a node enters maintenance (`maintenance`) or is removed (`changes`).
//!
//! An announced status may be stale, because a request for maintenance may still be in the network, or wait for a disk. The leader therefore
//! asks each node. A node that answers draws a new ticket, and from then on ignores requests with an earlier one.
//!
//! The leader fetches a node's ticket before it asks the others. The node on which it relies can thus enter maintenance only with a later
//! ticket. Nodes never rely on each other in a circle, even if different leaders send the requests.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep};

use brigade_kitchen::NodeId;

use super::sideline::Standing;
use crate::error::{MemberError, ReadError};
use crate::node::RaftNode;
use crate::types::Peer;

/// Delay before the leader asks the majority again. A single late heartbeat is enough to fail an attempt.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

impl RaftNode {
    /// Fails unless one of `voters` other than `leaving` confirms that it may take charge. Call this while holding `Sidelines::changing`.
    pub(super) async fn check_reserve(&self, leaving: NodeId, voters: &BTreeSet<NodeId>) -> Result<(), MemberError> {
        let mut answers = FuturesUnordered::new();
        for (node, peer) in self.peers() {
            if node != leaving && voters.contains(&node) {
                answers.push(async move { self.ask_standing(node, &peer).await });
            }
        }
        while let Some(answer) = answers.next().await {
            if answer.is_ok_and(|standing| standing.is_eligible) {
                return Ok(());
            }
        }
        Err(MemberError::NobodyElse(leaving))
    }

    /// Asks a member whether it may take charge. This voids its earlier tickets.
    pub(super) async fn ask_standing(&self, node: NodeId, peer: &Peer) -> Result<Standing, String> {
        if node == self.node_id() {
            return Ok(self.sidelines().renew_ticket());
        }
        self.network().ask_standing(node, peer, self.options().propose_limit).await.map_err(|why| why.to_string())
    }

    /// Returns the voters that remain once every change that has begun is complete. Fails unless a majority confirms this leader, because
    /// another leader may have removed a voter.
    pub(super) async fn confirm_voters(&self) -> Result<BTreeSet<NodeId>, MemberError> {
        self.wait_for_earlier_change().await?;
        let members = self.read_membership().await?;
        let given_up = Instant::now() + self.options().propose_limit;
        loop {
            match self.read_index().await {
                Ok(_) => return Ok(members.membership().get_joint_config().last().cloned().unwrap_or_default()),
                Err(ReadError::NoQuorum) if Instant::now() < given_up => sleep(RETRY_PAUSE).await,
                Err(ReadError::NoQuorum | ReadError::NotLeader { .. }) => return Err(MemberError::NotLeader),
                Err(ReadError::Stopped) => return Err(MemberError::Stopped),
            }
        }
    }
}
