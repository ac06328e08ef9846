//! Types for openraft: the payload of a log entry, the result of applying it, and the addresses of a member.
//!
//! This module does no I/O. Other layers use only `Peer` and `Observed`.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use brigade_kitchen::{Entry, Event, Millis, NodeId, Reply};

openraft::declare_raft_types!(
    /// The type configuration for openraft.
    pub(crate) Types:
        D = Proposal,
        R = ApplyResult,
        NodeId = NodeId,
        Node = Peer,
        AsyncRuntime = crate::stretch::Runtime,
);

pub(crate) type LogId = openraft::alias::LogIdOf<Types>;
pub(crate) type LogEntry = openraft::alias::EntryOf<Types>;
pub(crate) type Vote = openraft::alias::VoteOf<Types>;
pub(crate) type StoredMembership = openraft::alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = openraft::alias::SnapshotMetaOf<Types>;
pub(crate) type RaftMetrics = openraft::RaftMetrics<Types>;

/// The addresses of a cluster member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    /// `host:port` of the member's Raft server, used by the other replicas.
    pub peer: String,
    /// `host:port` (or URL) of the member's HTTP API, for clients that are redirected to the leader.
    pub api: String,
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (API {})", self.peer, self.api)
    }
}

/// A log entry for the kitchen. The log, the replication code and the kitchen all share a single copy of it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Proposal(pub Arc<Entry>);

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entry at {} ms", self.0.at)
    }
}

/// The result of applying one log entry. `reply` is None for Raft's own entries (blank entries and membership changes).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ApplyResult {
    pub reply: Option<Reply>,
    pub observed: Arc<Observed>,
}

/// An applied entry, as reported to observers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observed {
    /// Log index of the entry.
    pub index: u64,
    /// The kitchen's replicated time in milliseconds, taken from the entry.
    pub at: Millis,
    /// The proposer's wall-clock time, in milliseconds since 1970. Only for display.
    pub wall: u64,
    pub events: Vec<Event>,
}
