//! The problems and the nodes of each kitchen, as head office sees them.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::health::KitchenHealth;

/// A kitchen's last report of its lasting problems. A kitchen before release 0.6.0 reports neither problems nor nodes.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KitchenHealthView {
    /// ID of the kitchen.
    pub kitchen: String,
    /// False if the kitchen is not in contact, so that the rest may be out of date.
    pub reachable: bool,
    #[serde(flatten)]
    pub health: KitchenHealth,
}
