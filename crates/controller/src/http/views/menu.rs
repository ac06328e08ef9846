//! API representation of the menu and of the stock.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_api::kitchen::menu::{read_offer, write_offer};
use brigade_kitchen::Kitchen;
use brigade_kitchen::allergens::AllergenDetails;
use brigade_kitchen::dish::Allergens;
use brigade_kitchen::ids::OptionId;
use brigade_kitchen::menu::Outlook;
use brigade_protocol::offer::{Offer, SoldOut};

use crate::offers::{describe_sold_out, list_offers};

brigade_api::define_offer_view! {
    /// The kinds of the allergens, and those that it only may contain.
    #[serde(default, skip_serializing_if = "AllergenDetails::is_empty")]
    pub allergen_details: AllergenDetails,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
    /// The details of the options' allergens, keyed by ID.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub option_allergen_details: BTreeMap<OptionId, AllergenDetails>,
    /// Allergens that are not stated as present or absent. The dish may contain them.
    #[serde(default, skip_serializing_if = "Allergens::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub allergens_unknown: Allergens,
    /// The same for each option that a guest can add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<OptionId, Vec<String>>)]
    pub option_allergens_unknown: BTreeMap<OptionId, Allergens>,
}

brigade_api::define_menu_views!();

impl MenuView {
    pub fn of(kitchen: &Kitchen) -> Self {
        let items = kitchen.recipes().zip(list_offers(kitchen).into_values()).map(|(recipe, offer)| {
            let statement = recipe.state_allergens();
            OfferView {
                recipe: recipe.id.to_string(),
                offer: Offer { allergens: statement.allergens, ..offer },
                allergen_details: statement.details,
                allergens_unconfirmed: statement.is_unconfirmed,
                option_allergen_details: recipe.option_allergen_details.clone(),
                allergens_unknown: statement.unknown,
                option_allergens_unknown: recipe.list_unknown_in_toppings(),
            }
        });
        let marks = kitchen.marks().map(|(article, mark)| describe_sold_out(article, Some(*mark)));
        Self { items: items.collect(), marks: marks.collect() }
    }
}

impl IngredientView {
    pub fn of(outlook: Outlook) -> Self {
        let Outlook { id, level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms } = outlook;
        let hoppers = hoppers.into_iter().map(|(device, level)| (device.into(), level)).collect();
        Self { id: id.into(), level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms, unit: String::new() }
    }
}
