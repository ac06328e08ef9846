//! Error types of a replica. If the operator can fix the cause, the message says how.

use std::path::PathBuf;

use brigade_kitchen::{NodeId, Rules};

use super::status::LeaderInfo;
use crate::storage::identity;

/// A startup error. These errors always occur before the replica responds to any peer.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The options are invalid.
    #[error("invalid replica options: {0}")]
    Options(String),
    /// The data directory belongs to another replica, or has lost votes or entries that this replica had acknowledged.
    #[error(transparent)]
    Identity(#[from] identity::Error),
    /// The database can't be opened or read: it is damaged, or another process is using it.
    #[error(
        "database {path}: {source}. Nothing was changed. If it is damaged, take this replica out of the cluster, empty \
         its data directory and let it join under a new node ID (docs/operate/replicas.md)"
    )]
    Database {
        path: PathBuf,
        /// Error from RocksDB or from the decoder.
        source: std::io::Error,
    },
    /// The machine has run out of disk space, file handles or memory. No data is damaged.
    #[error(
        "data directory {path}: {lack}, then start this replica again. No data is damaged, and the replica will catch up"
    )]
    Lacks { path: PathBuf, lack: MissingResource },
    /// A file or directory outside the database can't be read or written.
    #[error("{path}: {source}")]
    File { path: PathBuf, source: std::io::Error },
    /// This program can't decode a row of the stored state.
    #[error("the state can't be loaded: {0}")]
    State(#[from] brigade_kitchen::BadRow),
    /// The kitchen's rules version is too new: this program does not support it, or the configuration does not allow it.
    #[error(
        "the kitchen uses rules version {found}, but this replica supports only versions up to {known}: start the release that wrote this directory, or \
         a newer one, and remove rules_max from the configuration if it is set. Nothing was changed"
    )]
    NewerRules {
        /// The kitchen's rules version.
        found: Rules,
        /// The newest rules version that this replica may use.
        known: Rules,
    },
    /// A log entry is from before `Rules::OLDEST`.
    #[error(
        "log entry {index} is from before rules version {oldest}, so this release can't apply it: take this replica out of the cluster, \
         empty its data directory and let it join under a new node ID (docs/operate/replicas.md)",
        oldest = Rules::OLDEST
    )]
    OlderRules { index: u64 },
    /// The rows are from before `Rules::OLDEST`. Only `check_data` returns this.
    #[error(
        "the configuration is valid, but the kitchen uses rules version {found}, so it can't cook while its nodes restart with this release \
         one by one. Finish the upgrade to the previous release (rules version {oldest}) first, or restart all nodes at once, which \
         converts their data (docs/operate/upgrades.md)",
        oldest = Rules::OLDEST
    )]
    NeedsConversion { found: Rules },
    /// A single node's data can't be converted.
    #[error(
        "the data in {path} can't be converted: {source}. The directory has a copy of it (docs/operate/upgrades.md)"
    )]
    Conversion { path: PathBuf, source: std::io::Error },
    /// openraft failed to start.
    #[error("raft did not start: {0}")]
    Raft(String),
}

/// A resource that the machine has run out of. This does not damage any data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MissingResource {
    /// ENOSPC.
    #[error("the disk is full: free some space")]
    Room,
    /// EMFILE and ENFILE.
    #[error("too many files are open: raise the limit (LimitNOFILE in systemd, ulimits in docker compose)")]
    Files,
    /// ENOMEM.
    #[error("there is not enough memory: stop other programs, or give this one more memory")]
    Memory,
}

impl MissingResource {
    /// Identifies the exhausted resource from an error message. The text has to be parsed, because the error code is lost when an error is
    /// wrapped.
    pub fn find_in_text(text: &str) -> Option<Self> {
        use rustix::io::Errno;

        let known = [
            (Errno::NOSPC, Self::Room),
            (Errno::MFILE, Self::Files),
            (Errno::NFILE, Self::Files),
            (Errno::NOMEM, Self::Memory),
        ];
        let is_described = |errno: Errno| brigade_types::error_text::describes_os_error(text, errno.raw_os_error());
        known.into_iter().find(|(errno, _)| is_described(*errno)).map(|(_, lack)| lack)
    }
}

impl Error {
    /// Converts this error to `Lacks` if it was caused by resource exhaustion. Otherwise, returns `self`.
    pub(crate) fn or_missing_resource(self, data_dir: &std::path::Path) -> Self {
        match MissingResource::find_in_text(&self.to_string()) {
            Some(lack) => Self::Lacks { path: data_dir.to_owned(), lack },
            None => self,
        }
    }
}

/// Why a proposal failed. Unless the variant says otherwise, the command may still be applied later.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// Another node is the leader, or there is no leader. The command was not appended.
    #[error("this replica is not the leader{}", .leader.as_ref().map_or(String::new(), |l| format!("; the leader is node {} at {}", l.node, l.api)))]
    NotLeader {
        /// The current leader, as far as this replica knows.
        leader: Option<LeaderInfo>,
    },
    /// This node still considers itself the leader, but has not heard from a majority recently. The command was not appended.
    #[error("too few replicas are responding to form a majority")]
    NoQuorum,
    /// The proposal timed out, or another leader's entry replaced this one. The command may or may not have been applied.
    #[error("the outcome is unknown: the change may have been applied")]
    Unknown,
    /// The command is too large for the log. It was not appended.
    #[error("the command is {bytes} bytes long, but the log accepts at most {bytes_max}")]
    TooLarge {
        /// Size of the command in bytes, after it has been encoded as a log record.
        bytes: usize,
        bytes_max: usize,
    },
    /// The command needs a newer rules version than the kitchen currently uses. It was not appended.
    #[error(
        "this command needs rules version {needs}, but the kitchen stays on version {rules} until its upgrade is finished"
    )]
    RulesTooOld {
        /// The oldest rules version that supports the command.
        needs: Rules,
        /// The kitchen's current rules version.
        rules: Rules,
    },
    /// The replica is shutting down, or was stopped by an error.
    #[error("this replica has stopped")]
    Stopped,
}

/// Why a linearizable read failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// This replica is not the leader. Send the request to the leader.
    #[error("this replica is not the leader")]
    NotLeader {
        /// The current leader, as far as this replica knows.
        leader: Option<LeaderInfo>,
    },
    /// This node's leadership could not be confirmed by a majority before the timeout.
    #[error("too few replicas are responding to form a majority")]
    NoQuorum,
    /// The replica is shutting down, or was stopped by an error.
    #[error("this replica has stopped")]
    Stopped,
}

/// Why a leadership transfer failed or could not be confirmed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// Only the leader can hand over leadership.
    #[error("this replica is not the leader")]
    NotLeader,
    /// The target is not one of the other voters.
    #[error("node {0} is not one of the other voters")]
    NoSuchVoter(NodeId),
    /// The target is a witness or in maintenance, so it can't take charge.
    #[error("node {0} can't take charge: it is a witness or in maintenance")]
    OnSideline(NodeId),
    /// Every other voter is a witness or in maintenance.
    #[error("no other replica can take charge: all are witnesses or in maintenance")]
    Nobody,
    /// No other node took over in time. This node accepts no more writes in this term. The other nodes will elect a new leader when this
    /// node's lease expires.
    #[error("no other replica took over in time")]
    TimedOut,
    /// The replica is shutting down, or was stopped by an error.
    #[error("this replica has stopped")]
    Stopped,
}

/// Why a membership or maintenance change failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MemberError {
    /// Only the leader can change the membership.
    #[error("this replica is not the leader")]
    NotLeader,
    /// The cluster would have no voters left.
    #[error("the last voter can't leave the cluster")]
    LastVoter,
    /// Too few voters are responding. As a result, either the change can't be completed, or it would leave the cluster without a majority.
    #[error(
        "the voters would be {voters:?}, but {missing:?} can't be reached: the kitchen would stop until they are back. Start or \
         replace them first"
    )]
    NoQuorum {
        /// Voters that are not responding.
        missing: Vec<NodeId>,
        /// The voters that the cluster would have after the change.
        voters: Vec<NodeId>,
    },
    /// No other node could take charge: each one is a witness, in maintenance, or not responding.
    #[error("no node could take charge without node {0}: the others are witnesses, in maintenance, or not responding")]
    NobodyElse(NodeId),
    /// The change is invalid, or was not sent to the affected node. It will not take effect later.
    #[error("the change was rejected: {0}")]
    Refused(String),
    /// The new replica did not catch up in time, or the change was interrupted, or not confirmed in time. It may still take effect.
    /// The request is safe to retry.
    #[error("the change was not confirmed in time")]
    TimedOut,
    /// The replica is shutting down, or was stopped by an error.
    #[error("this replica has stopped")]
    Stopped,
}

/// Why `events_after` failed.
#[derive(Debug, thiserror::Error)]
pub enum EventsError {
    /// The requested events are no longer in this replica's ring buffer. The buffer is bounded, and snapshots contain no events.
    #[error(
        "this replica no longer has the events up to index {floor}: fetch the current state, then resume from its index"
    )]
    Gone {
        /// Lower bound of the ring buffer: all events after this log index are still available.
        floor: u64,
    },
    /// The database can't be read.
    #[error("events: {0}")]
    Database(#[from] std::io::Error),
}
