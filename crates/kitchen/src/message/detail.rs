//! Short descriptions of requests and their results.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::allergens::{Conflict, describe_conflicts};
use crate::enrolment::{NodeSettings, Purpose};
use crate::ids::DeliveryId;
use crate::{DeviceId, Lane, NodeId, RecipeId, Role};

/// A detail of an audit record, a change of the menu or a webhook delivery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Detail {
    #[error("{}", list_recipes(.recipes))]
    Items { recipes: Vec<RecipeId> },
    #[error("{} and {more} more", list_recipes(.recipes))]
    ManyItems { recipes: Vec<RecipeId>, more: usize },
    #[error("zone {zone}")]
    Zone { zone: String },
    #[error("on_device {device}, lane {lane}")]
    FoundOn { device: DeviceId, lane: Lane },
    #[error("{name}, {role}")]
    Token { name: String, role: Role },
    #[error("to whoever has stored most")]
    TransferToAny,
    #[error("to node {node}")]
    TransferTo { node: NodeId },
    #[error("node {node} at {peer}")]
    Join { node: NodeId, peer: String },
    #[error("node {node}")]
    Leave { node: NodeId },
    #[error("sold out")]
    SoldOut,
    #[error("available")]
    Available,
    #[error("removed")]
    Removed,
    #[error("counted {level}")]
    Counted { level: u64 },
    #[error("{changed} recipes saved, {removed} removed")]
    MenuSaved { changed: usize, removed: usize },
    #[error("no longer counted")]
    NoLongerCounted,
    #[error("delivery {delivery} of {amount}")]
    StockDelivery { delivery: DeliveryId, amount: u64 },
    #[error("delivery {number}")]
    WebhookDelivery { number: u64 },
    #[error("the queue was full")]
    QueueFull,
    #[error("for {purpose}, {uses_max} at most")]
    Invitation { purpose: Purpose, uses_max: u32 },
    #[error("a node at {peer}")]
    NewNode { peer: String },
    #[error("{}", .devices.iter().map(DeviceId::as_str).collect::<Vec<_>>().join(", "))]
    Devices { devices: Vec<DeviceId> },
    #[error("{}", .urls.join(", "))]
    Backend { urls: Vec<String> },
    #[error("{}", describe_conflicts(.conflicts))]
    Conflicts { conflicts: BTreeSet<Conflict> },
    #[error("{}", .values.iter().map(|(key, value)| format!("{key} = {value}")).collect::<Vec<_>>().join(", "))]
    Configuration { values: NodeSettings },
}

fn list_recipes(recipes: &[RecipeId]) -> String {
    recipes.iter().map(RecipeId::as_str).collect::<Vec<_>>().join(", ")
}
