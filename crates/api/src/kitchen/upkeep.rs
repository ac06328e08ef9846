//! The state of a kitchen's backups, its stored settings, and its nodes as targets for Prometheus.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// The key of the copy command among a node's settings.
pub const COPY_COMMAND: &str = "backup.copy_command";

/// How recent the kitchen's backups are.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BackupsView {
    /// True if this node writes backups by itself.
    pub scheduled: bool,
    /// Age of this node's newest backup, in milliseconds. Null if it has none.
    pub backup_age_ms: Option<u64>,
    /// Age of the newest backup that the `backup.copy_command` of any node has copied, in milliseconds. Null if none is known.
    pub copy_age_ms: Option<u64>,
    /// True if backups are scheduled, but no copy is younger than two intervals.
    pub copy_overdue: bool,
    /// The parts of the setup that have changed since the newest copy: `menu`, `access`, `settings` or `erasures`.
    #[serde(default)]
    pub copy_lacks: Vec<String>,
    /// Number of pizzas that have been packed since the newest copy. Null if that is unknown.
    #[serde(default)]
    pub pizzas_since_copy: Option<u64>,
    /// The present problems with backups, disks and receivers of alerts.
    #[serde(default)]
    pub problems: Vec<crate::Message>,
    /// The members, as this node has last heard of them. Empty unless the caller is an admin.
    #[serde(default)]
    pub nodes: Vec<NodeUpkeepView>,
    /// Whether a rehearsal has used the recovery key. Null while the kitchen has no key, and its backups are not sealed.
    #[serde(default)]
    pub recovery_key_rehearsed: Option<bool>,
}

/// The key that opens the kitchen's sealed backups.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecoveryKeyView {
    /// Eight groups of four hexadecimal digits. Null while the kitchen has no key.
    pub key: Option<String>,
}

impl std::fmt::Debug for RecoveryKeyView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecoveryKeyView(…)")
    }
}

/// The backups and the settings of one node.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct NodeUpkeepView {
    /// Node ID.
    pub node: u64,
    /// False if the node has not reported lately. Its other fields may then be old or empty.
    pub responds: bool,
    /// True if it is a witness.
    pub witness: bool,
    /// True if it writes backups by itself.
    pub scheduled: bool,
    /// Name of its newest backup.
    pub backup: Option<String>,
    /// Why it can't take a backup.
    pub backup_failure: Option<String>,
    /// True if it has a `backup.copy_command`.
    pub copies: bool,
    /// True until that command has ended for the newest backup.
    pub copying: bool,
    /// Why the command has last failed. Null after a success.
    pub copy_failure: Option<String>,
    /// The last request for a backup that it has handled.
    pub request: u64,
    /// True if it is in charge, and its last exchange with the main backend has succeeded.
    pub reaches_backend: bool,
    /// Why that exchange has failed.
    pub backend_failure: Option<String>,
    /// Its settings that all nodes need, unless they have their defaults: JSON values by dotted key.
    pub settings: BTreeMap<String, String>,
    /// The keys in which its file differs from the kitchen's stored settings, or from the other nodes' files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub differing: Option<Vec<String>>,
}

/// The settings that the kitchen stores for all its nodes.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ConfigurationView {
    /// The values in force, by dotted key, and null for a key without one. The backend's token is shown as `(hidden)`.
    pub values: BTreeMap<String, Value>,
}

/// A change of the settings that the kitchen stores.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigurationBody {
    /// The new values by dotted key, such as `site.time_zone`. Null restores a default, and `"backend": null` removes the backend. A `ca`
    /// is a text in PEM format.
    pub values: BTreeMap<String, Value>,
}

/// A request for a backup on every node.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BackupRequestView {
    /// A node has handled the request once its `request` in `GET /v1/cluster/backups` is at least this number.
    pub request: u64,
}

impl BackupRequestView {
    pub fn new(request: u64) -> Self {
        Self { request }
    }
}

/// The result of the last attempts to reach a receiver of alerts or heartbeats.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReceiverView {
    /// Webhook ID.
    pub id: String,
    /// True once it has taken a message at its present address.
    pub confirmed: bool,
    /// Why the last attempt failed. Null after a success.
    pub failure: Option<String>,
    /// Why this node may not call it. Null if it may.
    pub refusal: Option<String>,
}

/// The receivers of alerts and heartbeats.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReceiversView {
    /// The receivers, sorted by ID.
    pub items: Vec<ReceiverView>,
}

/// One node, in the format of Prometheus' HTTP service discovery.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TargetView {
    /// The address of the node's API.
    pub targets: Vec<String>,
    /// The label `kitchen`.
    pub labels: BTreeMap<String, String>,
}

impl TargetView {
    pub fn new(address: String, kitchen: String) -> Self {
        Self { targets: vec![address], labels: BTreeMap::from([("kitchen".to_owned(), kitchen)]) }
    }
}
