//! Configuration of a replica. This module does not read files or the environment.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use brigade_kitchen::{NodeId, Rules};
use brigade_net::tls::Dialer;

use super::error::Error;
use super::observer::Observer;
use super::types::Peer;

#[derive(Clone, Debug)]
pub struct Options {
    /// Name of the cluster. Every request between replicas contains it, and requests from other clusters are refused.
    pub cluster: String,
    /// ID of this replica. An ID is tied to its disk, and must never be reused with a different one.
    pub node_id: NodeId,
    /// Directory for the identity file, the database and the snapshots.
    pub data_dir: PathBuf,
    /// The initial members of the cluster, including this replica. Used to create the cluster, and to find members
    /// whose addresses have changed.
    pub peers: BTreeMap<NodeId, Peer>,
    /// True if this node is a witness, which votes and stores the log but never takes charge.
    pub witness: bool,
    /// Interval between heartbeats from the leader, in milliseconds.
    pub heartbeat_ms: u64,
    /// Minimum election timeout, in milliseconds.
    pub election_min_ms: u64,
    /// Maximum election timeout, in milliseconds. After hearing from the leader, a follower waits this long before it will vote for another
    /// node.
    pub election_max_ms: u64,
    /// Number of log entries between snapshots.
    pub snapshot_every: u64,
    /// Number of log entries to keep after taking a snapshot. With these entries, a replica that was briefly offline can catch up from the
    /// log.
    pub log_keep: u64,
    /// How long `propose` waits before it reports the outcome as unknown.
    pub propose_limit: Duration,
    /// Maximum size of a snapshot received from a peer, in bytes.
    pub snapshot_bytes_max: u64,
    /// Disk space is considered low if fewer bytes than this are free.
    pub free_min_bytes: u64,
    /// The dialer for connections to other replicas, with or without TLS.
    pub dialer: Dialer,
    /// The newest rules version that this replica may use. Usually the newest version that the program supports. An
    /// operator can set an older one, so that a downgrade remains possible.
    pub rules_max: Rules,
    /// Receives a digest of every applied entry. If None, no digests are computed.
    pub observer: Option<Arc<dyn Observer>>,
}

impl Options {
    /// Returns the default settings for a node.
    pub fn new(
        cluster: impl Into<String>,
        node_id: NodeId,
        data_dir: impl Into<PathBuf>,
        peers: BTreeMap<NodeId, Peer>,
    ) -> Self {
        Self {
            cluster: cluster.into(),
            node_id,
            data_dir: data_dir.into(),
            peers,
            witness: false,
            heartbeat_ms: 50,
            election_min_ms: 150,
            election_max_ms: 300,
            snapshot_every: 100_000,
            log_keep: 5_000,
            propose_limit: Duration::from_secs(3),
            snapshot_bytes_max: 8 << 30,
            free_min_bytes: 256 << 20,
            dialer: Dialer::plain(),
            rules_max: Rules::NEWEST,
            observer: None,
        }
    }

    /// Maximum size of a command in the log, in bytes. This ensures that even the largest append request stays within the server's body
    /// size limit.
    pub const COMMAND_BYTES_MAX: usize = 64 * 1024;

    /// Returns openraft's configuration, or an error if these options are invalid.
    pub(crate) fn config(&self) -> Result<openraft::Config, Error> {
        if !self.peers.contains_key(&self.node_id) {
            return Err(Error::Options(format!("node {} is not among the peers", self.node_id)));
        }
        let config = openraft::Config {
            cluster_name: self.cluster.clone(),
            heartbeat_interval: self.heartbeat_ms,
            election_timeout_min: self.election_min_ms,
            election_timeout_max: self.election_max_ms,
            install_snapshot_timeout: 120_000,
            max_payload_entries: 256,
            replication_lag_threshold: self.snapshot_every + self.log_keep,
            snapshot_policy: openraft::SnapshotPolicy::LogsSinceLast(self.snapshot_every),
            max_in_snapshot_log_to_keep: self.log_keep,
            // Each purge is a DeleteRange and leaves a tombstone, so purge in large, infrequent batches.
            purge_batch_size: (self.snapshot_every / 2).max(1),
            // `RaftNode::start` allows elections once a single node has been converted.
            enable_elect: false,
            enable_pre_vote: Some(true),
            // A leader that restarts does not resume leadership. It must win an election like any other node.
            enable_leader_restore: Some(false),
            allow_log_reversion: Some(false),
            // If the leader can't reach enough nodes to commit, let the remaining majority elect a new leader (openraft #2080).
            quorum_loss_probe_interval: Some(2 * self.election_max_ms + self.election_min_ms),
            broadcast_submitted_on_append: Some(true),
            backoff: Some("20ms 40ms 80ms ...400ms".to_owned()),
            ..openraft::Config::default()
        };
        config.validate().map_err(|e| Error::Options(e.to_string()))
    }

    /// Returns the time between the leader's beats, which the failure detector judges. Longer timers thus make it more patient too.
    pub(crate) fn beat_interval(&self) -> Duration {
        Duration::from_millis(self.election_min_ms.max(30)) / 10
    }

    /// Returns the shortest timeout for append requests that carry entries. It is shorter than the election timeout.
    pub(crate) fn append_deadline(&self) -> Duration {
        Duration::from_millis(self.election_min_ms * 3 / 4)
    }
}
