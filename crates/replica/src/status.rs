//! A replica's status in its cluster. This module extracts the status from openraft's metrics, for use by the rest of the program.
//!
//! To decide whether a node may act, use `RaftNode::quorum_age_ms` and the epoch. The role alone proves nothing, because a leader that has
//! been cut off still considers itself the leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::alias::WatchReceiverOf;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, ServerState};
use serde::Serialize;
use tokio::sync::watch;

use brigade_kitchen::NodeId;

use super::clock::SleepGuard;
use super::fatal::Fatal;
use super::types::{Peer, RaftMetrics, Types};

/// A replica's role in Raft.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Receives the log, but does not vote (yet).
    #[default]
    Learner,
    /// Receives the log and votes.
    Follower,
    /// Is campaigning to become the leader.
    Candidate,
    /// Considers itself the leader.
    Leader,
    /// Has stopped.
    Stopped,
}

/// The current leader and the address of its API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LeaderInfo {
    pub node: NodeId,
    /// Address of the leader's HTTP API.
    pub api: String,
}

/// A replica's view of itself and its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Status {
    pub role: Role,
    /// Current Raft term.
    pub term: u64,
    /// The current leader, as far as this replica knows.
    pub leader: Option<LeaderInfo>,
    /// Index of the last entry in this replica's log.
    pub last_log: Option<u64>,
    /// Index of the last entry known to be committed.
    pub committed: Option<u64>,
    /// Index of the last applied entry.
    pub applied: Option<u64>,
    /// Index of the last entry that the newest snapshot includes.
    pub snapshot: Option<u64>,
    /// Index of the last entry that was purged from this replica's log. If a member's log ends before this index, that member must catch up
    /// from a snapshot.
    pub purged: Option<u64>,
    /// The voters and their addresses.
    pub voters: BTreeMap<NodeId, String>,
    /// The learners, which do not vote (yet), and their addresses.
    pub learners: BTreeMap<NodeId, String>,
    /// On the leader: age of the last quorum acknowledgement when this status was captured, in milliseconds. Must not be used for leases.
    pub millis_since_quorum_ack: Option<u64>,
    /// On the leader: index of the last entry that each other member has stored.
    pub matched: BTreeMap<NodeId, Option<u64>>,
}

impl Status {
    pub(crate) fn of(metrics: &RaftMetrics) -> Self {
        let membership = &metrics.membership_config;
        let address = |id: &NodeId| membership.get_node(id).map_or(String::new(), |peer| peer.peer.clone());
        let mut status = Self {
            leader: leader(metrics),
            voters: membership.voter_ids().map(|id| (id, address(&id))).collect(),
            learners: membership.membership().non_write_voter_ids().map(|id| (id, address(&id))).collect(),
            ..Self::default()
        };
        status.copy_progress(metrics);
        status
    }

    /// Copies everything but the leader and the members. Each entry changes the metrics several times.
    fn copy_progress(&mut self, metrics: &RaftMetrics) {
        self.role = role(metrics);
        self.term = metrics.current_term;
        self.last_log = metrics.last_log_index;
        self.committed = metrics.local_committed.map(|id| id.index);
        self.applied = metrics.last_applied.map(|id| id.index);
        self.snapshot = metrics.snapshot.map(|id| id.index);
        self.purged = metrics.purged.map(|id| id.index);
        self.millis_since_quorum_ack = metrics.last_quorum_acked.map(|at| at.elapsed().as_millis() as u64);
        let matched = metrics.replication.iter().flatten();
        self.matched = matched.map(|(id, log_id)| (*id, log_id.map(|at| at.index))).collect();
    }
}

/// Returns the leader according to these metrics. Another node may already have replaced it.
pub(crate) fn leader(metrics: &RaftMetrics) -> Option<LeaderInfo> {
    let node = metrics.current_leader?;
    let Peer { api, .. } = metrics.membership_config.get_node(&node)?.clone();
    Some(LeaderInfo { node, api })
}

fn role(metrics: &RaftMetrics) -> Role {
    match metrics.state {
        _ if metrics.running_state.is_err() => Role::Stopped,
        ServerState::Learner => Role::Learner,
        ServerState::Follower => Role::Follower,
        ServerState::Candidate => Role::Candidate,
        ServerState::Leader => Role::Leader,
        ServerState::Shutdown => Role::Stopped,
    }
}

/// Returns the age of the last acknowledgement by a majority. Returns None if there has been no acknowledgement, or if this node is not the leader.
pub(crate) fn quorum_age(metrics: &RaftMetrics, sleep: &SleepGuard) -> Option<Duration> {
    if metrics.state != ServerState::Leader || metrics.running_state.is_err() {
        return None;
    }
    let alone = metrics.membership_config.voter_ids().eq([metrics.id]);
    if alone {
        return Some(Duration::ZERO);
    }
    let acked = Instant::now().checked_sub(metrics.last_quorum_acked?.elapsed())?;
    sleep.age(acked)
}

/// Updates the status when the metrics change, and raises `fatal` if openraft fails. Runs until openraft stops.
pub(crate) async fn follow(
    mut metrics: WatchReceiverOf<Types, RaftMetrics>,
    status: Arc<watch::Sender<Status>>,
    fatal: Fatal,
) {
    let mut before: Option<RaftMetrics> = None;
    loop {
        // Holding the borrow blocks openraft's core, so release it as soon as the metrics have been compared and cloned.
        let changed = {
            let now = metrics.borrow_watched();
            let is_same = before.as_ref().is_some_and(|before| is_same_status(before, &now));
            (!is_same).then(|| now.clone())
        };
        if let Some(now) = changed {
            if before.is_some_and(|before| has_same_members(&before, &now)) {
                status.send_modify(|status| status.copy_progress(&now));
            } else {
                status.send_replace(Status::of(&now));
            }
            match &now.running_state {
                Err(openraft::errors::Fatal::Stopped) => return,
                Err(error) => return fatal.raise(format!("raft: {error}")),
                Ok(()) => before = Some(now),
            }
        }
        if metrics.changed().await.is_err() {
            // openraft stopped without reporting a clean shutdown in its final metrics, so it must have panicked. Raise a fatal error,
            // because otherwise the replica would still appear to be running.
            return fatal.raise("raft stopped without reporting an error, so it must have panicked");
        }
    }
}

/// Returns true if both sets of metrics map to the same status, ignoring the age of the last acknowledgement. That age
/// changes with every heartbeat, and must not wake watchers.
fn is_same_status(one: &RaftMetrics, other: &RaftMetrics) -> bool {
    let of = |m: &RaftMetrics| {
        let log = (m.last_log_index, m.local_committed, m.last_applied, m.snapshot, m.purged);
        (m.running_state.is_ok(), m.state, m.current_term, log)
    };
    of(one) == of(other) && has_same_members(one, other) && one.replication == other.replication
}

fn has_same_members(one: &RaftMetrics, other: &RaftMetrics) -> bool {
    one.current_leader == other.current_leader && one.membership_config == other.membership_config
}
