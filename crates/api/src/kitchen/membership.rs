//! Requests that change a cluster's members or its leader.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::NodeId;

/// A replica to add to the cluster.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "node": 4, "peer": "10.0.0.14:7300", "api": "10.0.0.14:7400" })))]
pub struct JoinBody {
    /// Node ID of the new replica. It must never have been used before.
    #[schema(value_type = u64)]
    pub node: NodeId,
    /// Address at which other replicas reach the new replica: `host:port`.
    pub peer: String,
    /// Address at which API clients reach the new replica: `host:port`.
    pub api: String,
}

/// A replica to remove from the cluster.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "node": 2 })))]
pub struct LeaveBody {
    /// Node ID of the replica.
    #[schema(value_type = u64)]
    pub node: NodeId,
}

/// A request to replace one replica with another.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "node": 2, "with": 4, "peer": "10.0.0.12:7300", "api": "10.0.0.12:7400" })))]
pub struct ReplaceBody {
    /// Node ID of the replica to remove.
    #[schema(value_type = u64)]
    pub node: NodeId,
    /// Node ID of the new replica. It must never have been used before.
    #[schema(value_type = u64)]
    pub with: NodeId,
    /// Address at which other replicas reach the new replica: `host:port`.
    pub peer: String,
    /// Address at which API clients reach the new replica: `host:port`.
    pub api: String,
}

/// New addresses of a member.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "node": 2, "peer": "10.0.1.12:7300", "api": "10.0.1.12:7400" })))]
pub struct AddressBody {
    /// Node ID of the replica.
    #[schema(value_type = u64)]
    pub node: NodeId,
    /// Address that peers use to connect to the replica: `host:port`.
    pub peer: String,
    /// Address at which API clients reach the replica: `host:port`.
    pub api: String,
}

/// A request to start or end maintenance of a replica.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "node": 2, "on": true, "actor": "ann", "reason": "a new disk" })))]
pub struct MaintenanceBody {
    /// Node ID of the replica.
    #[schema(value_type = u64)]
    pub node: NodeId,
    /// True to start maintenance, false to end it.
    pub on: bool,
    /// Your name, for the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the maintenance, for the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}

/// A request to transfer leadership.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "to": 2, "actor": "ann", "reason": "an update" })))]
pub struct TransferBody {
    /// Node ID of the new leader, which must be a voter. Default: the voter with the most complete log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>)]
    pub to: Option<NodeId>,
    /// Your name, for the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the transfer, for the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}
