//! The state of a kitchen's backups, and its nodes as targets for Prometheus.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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
