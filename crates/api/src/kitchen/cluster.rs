//! The controller cluster, as one replica sees it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::{RoleWord, SidelineWord};

/// The controller cluster, as seen by the replica that served the request.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct ClusterView {
    /// Name of the cluster.
    pub cluster: String,
    /// Name of the kitchen.
    pub kitchen: String,
    /// Software version of the replica that served the request.
    pub version: String,
    /// Rules version in use across the cluster. It rises when an upgrade is finished.
    pub rules: u32,
    /// Node ID of the replica that served the request.
    pub seen_by: u64,
    /// Node ID of the leader. Null if unknown to this replica, or if this replica has no contact with a majority.
    pub leader: Option<u64>,
    /// Current Raft term.
    pub term: u64,
    /// Members of the cluster: voters and learners.
    pub members: Vec<MemberView>,
    /// Number of additional voters that can fail without stopping the kitchen. Only known to the leader.
    pub tolerates: Option<u64>,
    /// Raft log of the replica that served the request.
    pub log: LogView,
    /// Milliseconds since a majority of the voters last acknowledged the leader. Only known to the leader.
    pub quorum_age_ms: Option<u64>,
    /// Whether this replica is in charge of the devices. Also includes related counters.
    pub tenure: TenureView,
    /// Disk space of the replica that served the request.
    pub storage: StorageView,
}

/// Disk space of the replica that served the request.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct StorageView {
    /// Whether the disk is nearly full. If so, new orders are refused.
    pub low: bool,
    /// Free space that the controller can use, in bytes. Null if the file system does not report it.
    pub free_bytes: Option<u64>,
    /// Minimum free space needed to accept new orders, in bytes.
    pub free_min_bytes: u64,
}

/// A member of the cluster.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MemberView {
    /// Node ID.
    pub node: u64,
    /// Role in the Raft cluster, according to the replica that served the request.
    #[schema(value_type = RoleWord)]
    pub role: String,
    /// Why the node can't take charge of the devices, or null if it can. A `witness` only votes and stores the log. A node in `maintenance` becomes
    /// eligible again when maintenance ends.
    #[schema(value_type = Option<SidelineWord>)]
    pub sideline: Option<String>,
    /// Address of the node's API: `host:port`. Null if unknown.
    pub api: Option<String>,
    /// Peer address, used by other replicas: `host:port`.
    pub peer: String,
    /// Newest rules version that the node supports. Null if unknown.
    pub rules: Option<u32>,
    /// Release that the node runs. Null if unknown.
    pub version: Option<String>,
    /// Log index of the last entry that the member has stored. Only known to the leader.
    pub stored: Option<u64>,
    /// Number of log entries that the member has not stored yet. Only known to the leader.
    pub lag: Option<u64>,
}

/// Log indexes on the replica that served the request.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct LogView {
    /// Index of the last entry in the log.
    pub last: Option<u64>,
    /// Index of the last entry that is known to be committed.
    pub committed: Option<u64>,
    /// Index of the last entry that the replica has applied.
    pub applied: u64,
    /// Index of the last entry in the newest snapshot.
    pub snapshot: Option<u64>,
}

/// Whether a replica is in charge of the devices. Also includes related counters, which reset when the replica's process restarts.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct TenureView {
    /// Whether this replica is in charge and sends instructions to the devices.
    pub in_charge: bool,
    /// Epoch in which this replica most recently took charge of the devices. Null if it has not taken charge since its process started.
    pub epoch: Option<u64>,
    /// Number of times that the replica has taken charge.
    pub tenures: u64,
    /// Number of instructions sent to devices, including retransmissions.
    pub instructions_published: u64,
    /// Number of leases sent in response to devices' heartbeats.
    pub leases_answered: u64,
    /// Number of MQTT messages that were rejected.
    pub payloads_refused: u64,
    /// Connections to the MQTT brokers.
    pub brokers: Vec<BrokerView>,
    /// Nodes whose disks are nearly full. Only known to the replica in charge.
    pub storage_low: Vec<u64>,
}

/// A connection to an MQTT broker.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BrokerView {
    /// URL of the broker.
    pub url: String,
    /// Whether the replica is connected and subscribed.
    pub connected: bool,
}

/// Result of a leadership transfer.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct TransferView {
    /// Node ID of the new leader.
    pub leader: u64,
}

/// Whether a replica is ready for requests.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReadyView {
    /// Whether clients should send requests to this replica.
    pub ready: bool,
    /// Why the replica is not ready.
    pub reasons: Vec<String>,
    /// Problems that need attention soon. The replica can still handle requests.
    pub warnings: Vec<String>,
    /// The status summary from `/v1/headline`. If the caller has no access to that route, this field is normally omitted. However, if this
    /// replica has no quorum, the field contains a generic summary without device or staff names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headline: Option<String>,
}
