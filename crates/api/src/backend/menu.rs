//! The menu of one kitchen, or the combined menu of several.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::offer::Offer;

use crate::kitchen::menu::{read_offer, write_offer};

/// Recipes that can currently be ordered.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MenuView {
    /// Recipes, ordered by name.
    pub items: Vec<OfferView>,
    /// Recipes that are sold out in all open kitchens.
    pub sold_out: Vec<OfferView>,
    /// Currency of all prices. Omitted if there are none. If the kitchens use several currencies, all prices are omitted: ask for the menu
    /// of one kitchen or one place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// Opening hours of the kitchen that the request named. Omitted if it is always open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hours: Option<crate::hours::HoursView>,
}

/// A recipe, with its options and allergens merged across all open kitchens.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OfferView {
    /// Name of the recipe.
    pub recipe: String,
    /// Number of kitchens in which the recipe is on the menu and not sold out.
    pub kitchens: u64,
    /// Time until this pizza would be ready in the fastest kitchen, in milliseconds (95th percentile). Null if the recipe is sold out, or
    /// if no kitchen that has it is cooking now.
    pub ready_in_ms: Option<u64>,
    #[serde(flatten, serialize_with = "write_offer", deserialize_with = "read_offer")]
    pub offer: Offer,
}
