//! Turns maintenance mode on or off for a node. An operator sends the request to the leader, which forwards it to the node.
//!
//! The node stores the setting itself (see `sideline`). The leader only checks that another node can still take charge.

use std::io;

use brigade_kitchen::NodeId;

use crate::error::MemberError;
use crate::node::RaftNode;

impl RaftNode {
    /// Turns maintenance on or off for a member, which may be this node. Called on the leader. Idempotent.
    pub async fn set_maintenance(&self, node: NodeId, on: bool) -> Result<(), MemberError> {
        let _changing = self.sidelines().changing.lock().await;
        if !self.is_leading() {
            return Err(MemberError::NotLeader);
        }
        let Some(peer) = self.peers().remove(&node) else {
            return Err(MemberError::Refused(format!("node {node} is not a member")));
        };
        let mut eligible = self.eligible_successors();
        eligible.remove(&node);
        if on && eligible.is_empty() && (node == self.node_id() || self.sideline().is_some()) {
            return Err(MemberError::NobodyElse(node));
        }
        if node == self.node_id() {
            return self.set_own_maintenance(on).await.map_err(|e| MemberError::Refused(e.to_string()));
        }
        let response = self.network().set_maintenance(node, &peer, on, self.options().propose_limit).await;
        response.map_err(|why| MemberError::Refused(format!("node {node} did not confirm the change: {why}")))
    }

    /// Turns maintenance on or off for this node. The change is durable when this returns.
    pub(crate) async fn set_own_maintenance(&self, on: bool) -> io::Result<()> {
        let node = self.clone();
        let kept = tokio::task::spawn_blocking(move || node.sidelines().set_maintenance(on)).await;
        kept.unwrap_or_else(|e| Err(io::Error::other(e)))?;
        match on {
            true => tracing::info!("Node {} is in maintenance: it votes, but does not take charge", self.node_id()),
            false => tracing::info!("Node {} is no longer in maintenance", self.node_id()),
        }
        Ok(())
    }
}
