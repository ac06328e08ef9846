//! Paths, headers and bodies of requests between replicas. Requests use HTTP/1.1, and bodies are encoded by `codec`. Used by `network`
//! (client) and `server`.

use serde::{Deserialize, Serialize};

use brigade_kitchen::{NodeId, Rules};

pub(crate) const APPEND: &str = "/raft/append";
pub(crate) const VOTE: &str = "/raft/vote";
pub(crate) const PRE_VOTE: &str = "/raft/pre-vote";
pub(crate) const TRANSFER: &str = "/raft/transfer";
pub(crate) const SNAPSHOT: &str = "/raft/snapshot";
pub(crate) const READ_INDEX: &str = "/raft/read-index";
/// Asks a follower to fetch the read index from its leader.
pub(crate) const RELAYED_READ_INDEX: &str = "/raft/relayed-read-index";
/// Asks a node for a new ticket, and whether it may take charge.
pub(crate) const STANDING: &str = "/raft/standing";
/// Changes the maintenance mode, unless the ticket is void.
pub(crate) const TICKETED_MAINTENANCE: &str = "/raft/ticketed-maintenance";
pub(crate) const GREET: &str = "/raft/greet";
/// Asks a follower whether it would lead better.
pub(crate) const AUDITION: &str = "/raft/audition";
/// Asks for the right to convert the data of an earlier release.
pub(crate) const CLAIM: &str = "/raft/claim";
/// Turns the connection into a stream of beats.
pub(crate) const BEATS: &str = "/raft/beats";
/// Asks a follower whether it misses a leader's beats too.
pub(crate) const SUSPICION: &str = "/raft/suspicion";

/// The sender's cluster.
pub(crate) const CLUSTER_HEADER: &str = "x-brigade-cluster";
/// The intended recipient of the request. Needed because an address may have been reassigned to another node.
pub(crate) const TO_HEADER: &str = "x-brigade-to";
/// The sender of a request.
pub const FROM_HEADER: &str = "x-brigade-from";
/// The disk ID of the sender, in requests and responses.
pub(crate) const DISK_HEADER: &str = "x-brigade-disk";
/// The version number of the sender's identity file, in requests and responses.
pub(crate) const EDITION_HEADER: &str = "x-brigade-edition";
/// The highest version of the receiver's identity file that the sender has seen.
pub(crate) const SEEN_HEADER: &str = "x-brigade-seen";
/// The lineage of the sender's log, which is the ID of the restore operation that created the log (see `disks`).
pub(crate) const LINEAGE_HEADER: &str = "x-brigade-lineage";
/// The newest rules version that the sender supports, in requests and responses.
pub(crate) const RULES_HEADER: &str = "x-brigade-rules";
/// In a request, the oldest rules version in the sender's snapshot and log. Missing until the sender has cut its log (see `conversion`).
pub(crate) const LOG_RULES_HEADER: &str = "x-brigade-log-rules";
/// The sender's release, in requests and responses.
pub(crate) const RELEASE_HEADER: &str = "x-brigade-release";
/// The sidelined nodes. In a response, the header gives only the sender's own status. In a request, it lists every sidelined node that the
/// sender knows of. Servers read this header only in append requests, which always come from a leader.
pub(crate) const SIDELINE_HEADER: &str = "x-brigade-sideline";
/// Present in a leadership transfer if the leader has abdicated, and so will send no more entries.
pub(crate) const ABDICATED_HEADER: &str = "x-brigade-abdicated";
/// Present if the sender of an append request can decode `AppendResponse::HintedConflict`.
pub(crate) const HINTS_HEADER: &str = "x-brigade-hints";
/// The kitchen time according to the sender, in milliseconds. Empty if the cluster's clock may not have run continuously.
pub(crate) const CLOCK_HEADER: &str = "x-brigade-clock";
/// The sender's vote in JSON, sent with a snapshot.
pub(crate) const VOTE_HEADER: &str = "x-brigade-vote";

/// Maximum size of a body in bytes, except for snapshots: 256 entries of `COMMAND_BYTES_MAX`, plus their metadata.
pub(crate) const BODY_BYTES_MAX: usize = 24 << 20;

/// Advice for a node that was emptied for a restore, and then met a replica from before the restore. No majority exists that could remove
/// the node.
const AFTER_RESTORE: &str = "If you are restoring the kitchen, another node still has its old data instead: stop all nodes but the \
     restored one, empty their data directories, and start them again (docs/start/manual.md)";

/// Why a replica rejected a request. Sent as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "refused", rename_all = "kebab-case")]
pub enum Refused {
    /// The caller belongs to another cluster.
    #[error("this replica belongs to cluster {cluster:?}")]
    ForeignCluster {
        /// Cluster of the replica that rejected the request.
        cluster: String,
    },
    /// The request was meant for another node.
    #[error("this is node {node}")]
    WrongNode {
        /// ID of the replica that rejected the request.
        node: NodeId,
    },
    /// The node's disk ID has changed. The node has lost its data, and must join under a new node ID.
    #[error(
        "the disk ID of node {node} has changed: remove the node from the cluster, and let it join under a new node ID. {AFTER_RESTORE}"
    )]
    OtherDisk { node: NodeId },
    /// The node's data directory is an old copy, and is missing votes or entries that the node had acknowledged.
    #[error(
        "the data directory of node {node} was emptied or is an old copy: its identity file has version {edition}, but its peers have seen version {seen}. \
         Remove the node from the cluster, empty the directory, and let it join under a new node ID. {AFTER_RESTORE}"
    )]
    OldCopy {
        node: NodeId,
        /// The current version number of the node's identity file.
        edition: u64,
        /// The highest version of the node's identity file that its peers have seen.
        seen: u64,
    },
    /// The two replicas have different lineages: one was restored from a backup, and the other predates that restore.
    #[error(
        "this replica has lineage {own:?}, but the caller has {theirs:?}: one of them was restored from a backup, and the other is from \
         before the restore. Empty the data directory of the older one (docs/operate/recovery.md)"
    )]
    OtherLineage {
        /// Lineage of the replica that rejected the request. Empty if its kitchen has never been restored.
        own: String,
        /// Lineage of the caller.
        theirs: String,
    },
    /// The node supports none of this release's rules versions.
    #[error(
        "node {node} supports rules only up to version {rules}, but this release needs version {oldest}: upgrade that node, and remove its \
         rules_max (docs/operate/upgrades.md)",
        oldest = Rules::OLDEST
    )]
    OldRelease { node: NodeId, rules: Rules },
    /// The sender's log may have entries that the receiver would have to apply under rules that it lacks.
    #[error(
        "this node can't apply the log of node {node}, which begins under older rules: upgrade that node (docs/operate/upgrades.md)"
    )]
    OldLog { node: NodeId },
    /// The body can't be decoded.
    #[error("the body can't be read: {why}")]
    BadBody { why: String },
    /// A snapshot is damaged or too large.
    #[error("the snapshot was rejected: {why}")]
    BadSnapshot { why: String },
    /// This node is not the leader, or could not confirm its leadership with a majority.
    #[error("this node can't confirm that it is the leader")]
    NoReadIndex,
    /// The maintenance marker file can't be written.
    #[error("the maintenance file can't be written: {why}")]
    Unwritten { why: String },
    /// This replica has stopped.
    #[error("this replica has stopped")]
    Stopped,
}
