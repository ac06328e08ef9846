//! Turns maintenance mode on or off for a node. An operator sends the request to the leader, which forwards it to the node.
//!
//! The node stores the setting itself (see `sideline`). The leader only checks that another node can still take charge (see `reserve`).
//! A request that was sent but not answered must never be reported as refused.

use std::io;

use brigade_kitchen::NodeId;

use super::sideline::Ticket;
use crate::error::MemberError;
use crate::node::RaftNode;
use crate::types::Peer;

/// A late message from an earlier change can void a ticket, so the leader tries again with a new one.
const TRIES: u32 = 3;

impl RaftNode {
    /// Turns maintenance on or off for a member, which may be this node. Called on the leader. Idempotent.
    pub async fn set_maintenance(&self, node: NodeId, on: bool) -> Result<(), MemberError> {
        let _changing = self.sidelines().changing.lock().await;
        for _ in 0..TRIES {
            if self.try_maintenance(node, on).await? {
                return Ok(());
            }
        }
        Err(MemberError::Refused(format!("other requests for node {node} are in progress: try again")))
    }

    /// Returns false if the node has changed nothing, because the ticket was void.
    async fn try_maintenance(&self, node: NodeId, on: bool) -> Result<bool, MemberError> {
        if !self.is_leading() {
            return Err(MemberError::NotLeader);
        }
        let Some(peer) = self.peers().remove(&node) else {
            return Err(MemberError::Refused(format!("node {node} is not a member")));
        };
        // The ticket must be older than the check of the other nodes.
        let standing = self.ask_standing(node, &peer).await.map_err(|why| {
            MemberError::Refused(format!("node {node} can't be reached ({why}), so the change was not sent to it"))
        })?;
        if on {
            self.check_reserve(node, &self.confirm_voters().await?).await?;
        }
        self.send_maintenance(node, &peer, on, standing.ticket).await.map_err(|why| {
            tracing::warn!("Node {node} did not confirm the change of its maintenance mode: {why}");
            MemberError::TimedOut
        })
    }

    async fn send_maintenance(&self, node: NodeId, peer: &Peer, on: bool, ticket: Ticket) -> io::Result<bool> {
        let limit = self.options().propose_limit;
        if node == self.node_id() {
            return tokio::time::timeout(limit, self.set_own_maintenance(on, ticket)).await?;
        }
        self.network().set_maintenance(node, peer, on, ticket, limit).await.map_err(io::Error::other)
    }

    /// Turns maintenance on or off for this node. The change is durable when this returns true. Returns false if the ticket is void.
    pub(crate) async fn set_own_maintenance(&self, on: bool, ticket: Ticket) -> io::Result<bool> {
        let node = self.clone();
        tokio::task::spawn_blocking(move || node.sidelines().set_maintenance(on, ticket)).await?
    }
}
