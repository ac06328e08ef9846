//! The menu of one kitchen, or the combined menu of several.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::offer::Offer;
use brigade_types::allergens::AllergenDetails;
use brigade_types::dish::Allergens;
use brigade_types::ids::OptionId;

use crate::fields::Extensible;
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

/// A recipe, with its options and allergens merged across all open kitchens. The allergens are at least as cautious as each kitchen's.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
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
    /// True if the allergens of the dish or its options may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
    /// The kinds of the allergens, and those that the dish only may contain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = AllergenDetails, required = false)]
    pub allergen_details: Option<Extensible<AllergenDetails>>,
    /// The same for each option.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<OptionId, AllergenDetails>)]
    pub option_allergen_details: BTreeMap<OptionId, Extensible<AllergenDetails>>,
    /// Allergens that are not stated as present or absent. The dish may contain them.
    #[serde(default, skip_serializing_if = "Allergens::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub allergens_unknown: Allergens,
    /// The same for each option that a guest can add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<OptionId, Vec<String>>)]
    pub option_allergens_unknown: BTreeMap<OptionId, Allergens>,
}
