//! Changes the addresses of members. The leader records a new address in the membership only after the member has responded at that
//! address.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use openraft::{ChangeMembers, Precondition};
use tokio::time::timeout;

use brigade_kitchen::NodeId;

use super::{Peer, RaftNode, StoredMembership};
use crate::error::MemberError;

impl RaftNode {
    /// Suggests new addresses for a member. Does not require a majority. This replica passes the addresses on to the other members in its
    /// greeting messages.
    pub async fn suggest_addresses(&self, node: NodeId, new: Peer) -> Result<(), MemberError> {
        self.check_addresses(node, &new).await.map_err(MemberError::Refused)?;
        let mut book = self.contacts().book.lock();
        if node != self.node_id() {
            book.routes.insert(node, new.clone());
        }
        book.hints.insert(node, new);
        Ok(())
    }

    /// Changes a member's addresses in the membership. Called on the leader. Idempotent.
    pub async fn set_addresses(&self, node: NodeId, new: Peer) -> Result<(), MemberError> {
        self.suggest_addresses(node, new.clone()).await?;
        let written = self.write_addresses(&self.metrics().membership_config, BTreeMap::from([(node, new)])).await;
        // The suggestion is already in use, and a later round of greetings may record it.
        written.map_err(|error| {
            tracing::warn!("The new addresses of node {node} are not recorded yet: {error}");
            MemberError::TimedOut
        })
    }

    async fn check_addresses(&self, node: NodeId, new: &Peer) -> Result<(), String> {
        if !self.is_member(node) {
            return Err(format!("node {node} is not a member"));
        }
        let unreachable = |why| format!("node {node} can't be reached ({why}): start it, or correct the address");
        let configured = self.greet(node, new).await.map_err(unreachable)?.configured;
        match configured {
            Some(own) if own != *new && self.greet(node, &own).await.is_ok() => Err(format!(
                "node {node} still responds at its configured address, {own}: update `nodes` in its configuration file, and restart it"
            )),
            Some(_) | None => Ok(()),
        }
    }

    /// Returns a node's addresses from this replica's configuration. Ignores wildcard addresses such as 0.0.0.0.
    pub(super) fn find_configured(&self, node: NodeId) -> Option<Peer> {
        let is_wildcard = |address: &str| address.parse().is_ok_and(|at: SocketAddr| at.ip().is_unspecified());
        self.options().peers.get(&node).filter(|at| !is_wildcard(&at.peer) && !is_wildcard(&at.api)).cloned()
    }

    /// Adopts the members' addresses from the configuration. They are used until the first round of greeting messages shows which addresses
    /// are reachable.
    pub(super) async fn adopt_configured_addresses(&self) {
        let read = self.raft().with_raft_state(|state| state.membership_state.effective().membership().clone());
        let Ok(members) = read.await else { return };
        for (id, recorded) in members.nodes() {
            let Some(configured) = self.find_configured(*id).filter(|at| at != recorded) else { continue };
            tracing::warn!(
                "Node {id} is configured with the address {configured}, but the cluster membership records {recorded}"
            );
            if *id != self.node_id() {
                self.contacts().book.lock().routes.insert(*id, configured);
            }
        }
    }

    /// Records a voter's new address in the membership if the voter responded at that address in the latest round of greeting messages.
    /// Learners are skipped: their recorded addresses must not change, because a retried `join` request is checked against them.
    pub(super) async fn record_moves(&self, members: &StoredMembership) {
        let mut found = self.contacts().book.lock().round.reached.clone();
        found.extend(self.find_own_addresses(members).map(|own| (self.node_id(), own)));
        found.retain(|id, _| members.voter_ids().any(|voter| voter == *id));
        if let Err(error) = self.write_addresses(members, found).await {
            tracing::debug!("The new addresses will be recorded later: {error}");
        }
    }

    fn find_own_addresses(&self, members: &StoredMembership) -> Option<Peer> {
        let (own, book) = (self.node_id(), self.contacts().book.lock());
        match members.voter_ids().eq([own]) {
            true => book.hints.get(&own).cloned().or_else(|| self.find_configured(own)),
            false => book.find_own_addresses(own),
        }
    }

    async fn write_addresses(
        &self,
        members: &StoredMembership,
        mut moved: BTreeMap<NodeId, Peer>,
    ) -> Result<(), MemberError> {
        moved.retain(|id, new| members.get_node(id).is_some_and(|old| old != new));
        if moved.is_empty() {
            return Ok(());
        }
        // Refuse while the set of voters is being changed. Writing the new addresses would complete the voter change as a side effect,
        // without checking that enough voters are responding.
        if members.membership().get_joint_config().len() > 1 {
            return Err(MemberError::Refused("a membership change is still in progress: complete it first".to_owned()));
        }
        // Apply the change only if the membership is unchanged. Otherwise, a member that has just been removed could be added back.
        let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: *members.log_id() };
        let change = self.raft().change_membership_if(ChangeMembers::SetNodes(moved.clone()), true, [unchanged]);
        let changed = timeout(self.options().propose_limit, change).await.map_err(|_| MemberError::TimedOut)?;
        changed.map_err(|error| self.member_error(error))?;
        for (id, old, new) in members.nodes().filter_map(|(id, old)| Some((id, old, moved.get(id)?))) {
            tracing::info!("Node {id} has moved from {old} to {new}");
        }
        Ok(())
    }
}
