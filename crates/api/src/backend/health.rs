//! The problems and the nodes of each kitchen, as head office sees them, and its order to finish their upgrades.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::Id;
use brigade_protocol::health::KitchenHealth;

/// A kitchen's last report of its lasting problems.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KitchenHealthView {
    /// ID of the kitchen.
    pub kitchen: String,
    /// False if the kitchen is not in contact, so that the rest may be out of date.
    pub reachable: bool,
    /// Why the backend can't poll the kitchen, with the cure. Only the instance that polls it knows this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll_failure: Option<String>,
    #[serde(flatten)]
    pub health: KitchenHealth,
}

/// The kitchens whose upgrade is to be finished. Give exactly one field.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(examples(json!({ "group": "north" })))]
#[non_exhaustive]
pub struct FinishBody {
    /// The kitchens of this group.
    pub group: Option<Id>,
    /// Only this kitchen.
    pub kitchen: Option<Id>,
    /// All kitchens that the token covers.
    pub all: bool,
}

/// The order that one kitchen gets.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrderedFinishView {
    /// ID of the kitchen.
    pub kitchen: String,
    /// The rules version to which it will switch. Null if it is not ready, or has nothing to finish.
    pub rules: Option<u32>,
}

impl OrderedFinishView {
    pub fn new(kitchen: String, rules: Option<u32>) -> Self {
        Self { kitchen, rules }
    }
}
