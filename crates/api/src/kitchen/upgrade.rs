//! The upgrade of a kitchen's nodes: restarts, turns, and the switch to newer rules.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Says what to do about a node that the others refuse. `rules` is the newest rules version that it supports.
pub fn describe_old_release(node: u64, release: Option<&str>, rules: u32) -> String {
    let release = release.map_or("a release".to_owned(), |release| format!("release {release}"));
    format!(
        "node {node} runs {release} with rules version {rules}, which is too old: install the other nodes' release there, and restart it"
    )
}

/// When a node restarts with a newly installed program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Restarts {
    AnyTime,
    /// Outside the opening hours, with nothing to cook.
    WhenClosed,
    /// A person or a script restarts the nodes.
    ByHand,
}

/// The state of an upgrade, as the answering node sees it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UpgradeView {
    /// Null if it has never been set. Nodes are then restarted by hand.
    pub restarts: Option<Restarts>,
    /// The kitchen's rules version.
    pub rules: u32,
    /// The newest rules version that the answering node's release supports.
    pub newest_rules: u32,
    /// The node that has the turn to restart.
    pub turn: Option<u64>,
    /// Why the upgrade can't be finished yet. Null if it can, or if there is none.
    pub finish_waits_for: Option<String>,
    /// The backup that the answering node has taken before the last switch, if it has done so since its start.
    pub kept_backup: Option<String>,
    pub nodes: Vec<NodeUpgradeView>,
}

/// One node's part in an upgrade.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct NodeUpgradeView {
    /// Node ID.
    pub node: u64,
    /// The release that it last announced, if any.
    pub version: Option<String>,
    /// The release of a newly installed program that it does not run yet.
    pub installed: Option<String>,
    /// Why it does not run that program yet.
    pub waits_for: Option<String>,
}

/// A new setting for restarts.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "restarts": "when_closed" })))]
#[non_exhaustive]
pub struct RestartsBody {
    pub restarts: Restarts,
}

/// A node whose machine a script wants to restart.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "node": 2 })))]
#[non_exhaustive]
pub struct TurnBody {
    /// Node ID.
    pub node: u64,
}
