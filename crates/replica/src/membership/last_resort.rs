//! Lets a sidelined node become the leader as a last resort. The node then hands over leadership as soon as possible.
//!
//! If the leader dies, the witness may be the only running node that has stored the last entry. The other nodes can't be elected without
//! that entry, and only the witness can supply it. The witness therefore becomes the leader briefly, without taking charge. Before it
//! campaigns, it gives the others enough time to elect a leader, unless it has had to reject the only other candidate.
//!
//! The campaign task runs on every node, but does nothing unless the node is sidelined. The controller's `leader` module calls
//! `hand_back_leadership`.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use openraft::Instant as _;
use tokio::sync::watch;

use brigade_host::task::{Task, spawn_brief};
use brigade_kitchen::NodeId;

use super::quorum;
use super::sideline::Sideline;
use crate::node::{Inner, RaftNode};
use crate::progress::Stage;

/// How long a sidelined node waits for a leader before campaigning, as a multiple of `election_max_ms`.
const ELECTIONS_MISSED: u32 = 3;

/// How often a sidelined node checks whether there is a leader.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Time that Raft has for an answer. It gives none while a vote waits for the disk, and the headline must still be available then.
const RAFT_LIMIT: Duration = Duration::from_millis(200);

pub(crate) fn watch(inner: &Arc<Inner>) {
    let inner = Arc::downgrade(inner);
    Task::restartable("last-resort", move || follow(inner.clone())).spawn();
}

/// Campaigns while this node is sidelined and there is no leader. Runs until the replica stops.
async fn follow(inner: Weak<Inner>) {
    let Some(mut own) = inner.upgrade().map(|inner| RaftNode::of(inner).watch_sideline()) else { return };
    let started = Instant::now();
    let mut campaigned = started;
    while let Some(node) = inner.upgrade().map(RaftNode::of) {
        own.mark_unchanged();
        // Allow openraft to start elections only if this node may take charge.
        node.raft().runtime_config().elect(node.sideline().is_none());
        let patience = node.measure_election_timeout() * ELECTIONS_MISSED;
        if node.sideline().is_some() && !node.is_stopped() {
            let silence = node.silence().await.unwrap_or_else(|| started.elapsed()).min(campaigned.elapsed());
            if !node.is_leading() && silence > patience {
                campaigned = Instant::now();
                campaign(&node).await;
            }
        }
        let is_sidelined = node.sideline().is_some();
        drop(node);
        tokio::select! {
            () = tokio::time::sleep(CHECK_INTERVAL), if is_sidelined => {}
            changed = own.changed() => if changed.is_err() { return },
        }
    }
}

/// Starts an election with a pre-vote. The other nodes reject the pre-vote if they can still hear from a leader, or if their logs are more
/// up to date.
async fn campaign(node: &RaftNode) {
    if node.raft().trigger().elect(true).await.is_ok() && node.status().leader.is_none() {
        tracing::debug!(
            "There is no leader. This node is a witness or in maintenance, but is asking for votes as a last resort"
        );
    }
}

impl RaftNode {
    /// Campaigns if this node is sidelined, and no voter but `rejected`, whose log is behind, could replace the last leader. `elections`
    /// holds the campaign back while that leader is heard.
    pub(crate) async fn stand_in_for(&self, rejected: NodeId) {
        let metrics = self.metrics();
        let is_out =
            |id: NodeId| [rejected, metrics.vote.leader_id.node_id].contains(&id) || self.sideline_of(id).is_some();
        let is_needed = metrics.membership_config.voter_ids().filter(|id| *id != self.node_id()).all(is_out);
        if self.sideline().is_some() && !self.is_leading() && is_needed {
            campaign(self).await;
        }
    }

    /// Returns the reason this node is sidelined, or None if it may take charge.
    pub fn sideline(&self) -> Option<Sideline> {
        self.sidelines().own_status()
    }

    /// Returns a receiver that is woken when the result of `sideline` may have changed.
    pub fn watch_sideline(&self) -> watch::Receiver<bool> {
        self.sidelines().watch_own()
    }

    /// Returns the reason another node is sidelined, according to that node's latest announcement.
    pub fn sideline_of(&self, node: NodeId) -> Option<Sideline> {
        self.sidelines().of(node)
    }

    /// Returns the other voters that are working and are allowed to take charge. Call this only on the leader,
    /// because only the leader knows which voters are responding.
    pub fn eligible_successors(&self) -> BTreeSet<NodeId> {
        let metrics = self.metrics();
        let heard = self.list_working_members(quorum::response_limit(self.options()));
        let voters = metrics.membership_config.voter_ids().filter(|id| *id != self.node_id() && heard.contains(id));
        voters.filter(|id| self.sideline_of(*id).is_none()).collect()
    }

    /// Transfers leadership to a node that is allowed to take charge. Does nothing until such a node has stored an entry from the current
    /// term. Called repeatedly while a sidelined node is the leader. Never called on a node that is in charge.
    pub async fn hand_back_leadership(&self) {
        let Some(to) = self.find_successor() else { return };
        let transferred = self.transfer_leadership(Some(to)).await;
        if transferred.as_ref().ok() != Some(&to) {
            self.note_failed_takeover(to);
        }
        match transferred {
            Ok(leader) => {
                tracing::info!("This node is a witness or in maintenance, and has handed leadership to node {leader}")
            }
            Err(error) => {
                tracing::warn!(%error, "Could not hand leadership to node {to}. This node should not lead, because it is a witness or in maintenance")
            }
        }
    }

    /// Returns the most up-to-date node that is allowed to take charge. A node qualifies only if it has stored an entry from the current
    /// term, which implies that it has all earlier entries.
    fn find_successor(&self) -> Option<NodeId> {
        let metrics = self.metrics();
        let replication = metrics.replication.as_ref()?;
        let stored = |id: &NodeId| replication.get(id).copied().flatten();
        let is_from_this_term = |id: &NodeId| stored(id).is_some_and(|at| at.leader_id.term == metrics.current_term);
        let callers = self.eligible_successors().into_iter().filter(|id| !self.may_be_mute(*id));
        callers.filter(is_from_this_term).max_by_key(|id| stored(id).map(|at| at.index))
    }

    /// Returns the time since this node last heard from a leader or granted a vote. Returns None if it has done neither since it started.
    /// `Status::leader` can't be used to detect a dead leader: without a majority, that field keeps naming the old leader long after it has
    /// died.
    pub async fn silence(&self) -> Option<Duration> {
        if self.measure_wait(Stage::Proposed) >= RAFT_LIMIT {
            return self.recall_vote_time().map(|at| at.elapsed());
        }
        // Keep waiting for the reply after the timeout: openraft logs an error if the receiver is dropped.
        let raft = self.raft().clone();
        let asking = spawn_brief(async move { raft.with_raft_state(|state| state.vote_last_modified()).await.ok()? });
        let heard = tokio::time::timeout(RAFT_LIMIT, asking).await;
        heard.map_or_else(|_| self.recall_vote_time(), |heard| heard.ok().flatten()).map(|at| at.elapsed())
    }
}
