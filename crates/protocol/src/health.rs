//! The problems of a kitchen, and the state of its nodes. The kitchen shows them in its API, and reports them to the backend.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::overview::Sentence;

/// Maximum number of problems in a list. The state of a receiver of alerts names each, and must fit into a log entry.
pub const PROBLEMS_MAX: usize = 64;

/// The problems, the nodes and the newest copy of a kitchen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct KitchenHealth {
    /// The problems, most urgent first; at most 64. Null if they are unknown.
    pub problems: Option<Vec<KitchenProblem>>,
    pub nodes: Vec<NodeHealth>,
    /// When the newest backup in another place was taken (RFC 3339, UTC). Null if none is known.
    pub copied_at: Option<String>,
    /// The rules version to which the kitchen would switch if head office ordered it. Omitted unless an upgrade waits only for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub finishable_rules: Option<u32>,
}

/// One thing that is wrong. Its cause and its subject identify it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct KitchenProblem {
    /// Such as `node`, `device`, `question.refill` or `upkeep.copy_fails`. A later release can add causes.
    pub cause: String,
    /// The node, device or other thing that it is about. Empty for the whole kitchen.
    pub subject: String,
    /// `alarm`, `warning`, or `upkeep` for a problem that does not affect the cooking yet.
    pub level: String,
    /// When the reporting node first saw it (RFC 3339, UTC).
    pub since: String,
    pub summary: Sentence,
    pub cure: Sentence,
}

/// A node, as the reporting node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct NodeHealth {
    pub node: u64,
    /// `leader`, `follower`, `witness`, `maintenance` or `down`.
    pub state: String,
    /// The release that it last announced, if any.
    pub version: Option<String>,
    /// The release of a newly installed program that waits for the node's turn to restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub installed: Option<String>,
}
