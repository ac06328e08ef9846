//! Rollouts: changes of recipes or settings that go to a group of kitchens first, and can be rolled back.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use brigade_protocol::Id;

use crate::Timestamp;
use crate::fields::Extensible;

/// A change for all kitchens. Recipes and settings that it does not name stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RolloutBody {
    /// Complete recipes by name, as in the kitchen's own API. Null removes a recipe from the menu.
    #[schema(value_type = BTreeMap<Id, Value>)]
    pub recipes: BTreeMap<Id, Value>,
    /// Settings by name.
    #[schema(value_type = BTreeMap<String, Value>)]
    pub settings: BTreeMap<String, Value>,
    /// Group that tries the change first. Without a group, the change goes to all kitchens at once.
    pub group: Option<Id>,
    /// Time at which the rollout starts. Default: now.
    pub start_at: Option<Timestamp>,
    /// Time at which the change goes from the group to all kitchens. Default: when an operator releases it.
    pub release_at: Option<Timestamp>,
}

/// A request to send a change from its group to all kitchens.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ReleaseBody {
    /// Time of the release. Default: now.
    pub at: Option<Timestamp>,
    /// Release now, even if a kitchen of the group has rejected the change, or none runs it yet.
    pub force: bool,
}

/// The stage of a rollout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[schema(as = RolloutStateWord)]
#[strum(serialize_all = "snake_case")]
pub enum RolloutState {
    /// No kitchen has the change yet.
    Scheduled,
    /// The kitchens of the group have it.
    Trial,
    /// All kitchens have it.
    Released,
    /// It has been undone, or was withdrawn before it started.
    RolledBack,
}

impl RolloutState {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// One value that a change replaces.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Difference {
    /// Path of the value, such as `recipes.funghi.bake_ms`.
    pub field: String,
    /// The value in the configuration for all kitchens. Null if there is none, so that each kitchen has its own.
    pub before: Value,
    /// The new value. Null if it is removed.
    pub after: Value,
}

/// The effect that a rollout would have.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PreviewView {
    /// The first 300 values that change.
    pub differences: Vec<Difference>,
    /// Number of kitchens that get the change first.
    pub kitchens: usize,
    /// Likely mistakes in the recipes, and reasons why the change, or its rollback, would not take effect in some kitchens.
    pub warnings: Vec<String>,
}

/// A rollout, and the kitchens that run it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RolloutView {
    pub id: String,
    #[schema(value_type = RolloutState)]
    pub state: Extensible<RolloutState>,
    /// Group that tries the change first.
    pub group: Option<String>,
    /// The first 300 values that change.
    pub differences: Vec<Difference>,
    /// Configuration version that carries the latest step. 0 if no kitchen has been sent anything.
    pub version: u64,
    /// Time at which the rollout starts, if one was set.
    pub start_at: Option<String>,
    /// Time at which the change goes to all kitchens, if one was set.
    pub release_at: Option<String>,
    /// Why the trial does not allow a release yet.
    pub held: Option<String>,
    pub progress: RolloutProgress,
    pub added_by: String,
    /// Time of the latest step.
    pub changed_at: String,
}

/// How far the latest step of a rollout has come.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct RolloutProgress {
    /// Number of kitchens that have applied the step.
    pub running: usize,
    /// Number of kitchens that have not received it yet.
    pub waiting: usize,
    /// Number of kitchens that have rejected part of their configuration.
    pub rejected: usize,
    /// Up to ten kitchens that are waiting or have rejected it, the latter first.
    pub behind: Vec<KitchenBehind>,
}

/// A kitchen that does not run a rollout's latest step.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct KitchenBehind {
    pub id: String,
    /// Display name.
    pub name: String,
    /// Why the kitchen rejected the configuration. Null if it has not received it yet.
    pub rejection: Option<String>,
}
