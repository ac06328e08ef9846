//! Creates the cluster, and hands over leadership on request.
//!
//! Elections are handled by openraft. This module has no background tasks.

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{InitializeError, RaftError};
use tokio::time::{Instant, timeout_at};

use brigade_kitchen::NodeId;

use crate::error::{Error, TransferError};
use crate::node::RaftNode;
use crate::types::RaftMetrics;

impl RaftNode {
    /// Creates the cluster, provided that this node has the lowest ID among the configured peers and its storage is empty. Returns true if
    /// this call created the cluster. Safe to call on every node at every start: only one node creates the cluster, and an existing cluster
    /// is not changed.
    pub async fn bootstrap(&self) -> Result<bool, Error> {
        let failed = |e: &dyn std::fmt::Display| Error::Raft(e.to_string());
        let peers = &self.options().peers;
        if peers.keys().next() != Some(&self.node_id()) {
            return Ok(false);
        }
        if self.raft().is_initialized().await.map_err(|e| failed(&e))? {
            return Ok(false);
        }
        match self.raft().initialize(peers.clone()).await {
            Ok(()) => Ok(true),
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(false),
            Err(error) => Err(failed(&error)),
        }
    }

    /// Transfers leadership to `to`, or to the most up-to-date voter that is allowed to take charge. Returns the new leader.
    ///
    /// openraft may accept the request without acting on it. This method therefore waits for another node to become the leader, and tries
    /// the next voter if none does. After the first attempt, this node stops accepting entries and sending heartbeats. If all attempts
    /// fail, the other nodes elect a leader once this node's lease has expired.
    pub async fn transfer_leadership(&self, to: Option<NodeId>) -> Result<NodeId, TransferError> {
        let metrics = self.metrics();
        if !self.is_leading() {
            return Err(TransferError::NotLeader);
        }
        let candidates = self.candidates(&metrics, to)?;
        for target in candidates {
            self.raft().trigger().transfer_leader(target).await.map_err(|_| TransferError::Stopped)?;
            if let Some(leader) = self.wait_for_other_leader().await? {
                return Ok(leader);
            }
        }
        Err(TransferError::TimedOut)
    }

    /// Waits until another node is the leader, and returns its ID. Returns None if this takes longer than `3 * election_max_ms`.
    async fn wait_for_other_leader(&self) -> Result<Option<NodeId>, TransferError> {
        let patience = 3 * self.measure_election_timeout();
        brigade_host::task::expect_wait(patience);
        let limit = Instant::now() + patience;
        let mut metrics = self.raft().metrics();
        loop {
            let leader = metrics.borrow_watched().current_leader;
            if let Some(other) = leader.filter(|leader| *leader != self.node_id()) {
                return Ok(Some(other));
            }
            match timeout_at(limit, metrics.changed()).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return Err(TransferError::Stopped),
                Err(_) => return Ok(None),
            }
        }
    }

    /// Returns the voters to try: first `to`, then the others, starting with the most up-to-date one. Omits sidelined
    /// nodes, because they would immediately hand leadership over again.
    fn candidates(&self, metrics: &RaftMetrics, to: Option<NodeId>) -> Result<Vec<NodeId>, TransferError> {
        let mut others: Vec<NodeId> = metrics.membership_config.voter_ids().filter(|id| *id != metrics.id).collect();
        match to {
            Some(wanted) if !others.contains(&wanted) => return Err(TransferError::NoSuchVoter(wanted)),
            Some(wanted) if self.sideline_of(wanted).is_some() => return Err(TransferError::OnSideline(wanted)),
            Some(_) | None => others.retain(|id| self.sideline_of(*id).is_none()),
        }
        if others.is_empty() {
            return Err(TransferError::Nobody);
        }
        let matched = |id: &NodeId| metrics.replication.as_ref().and_then(|all| all.get(id).copied().flatten());
        let stalled = self.list_stalled_members();
        others.sort_by_key(|id| (to != Some(*id), stalled.contains(id), std::cmp::Reverse(matched(id)), *id));
        Ok(others)
    }
}
