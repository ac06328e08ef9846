//! The menu and the stock.

use std::collections::BTreeMap;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use brigade_types::allergens::AllergenDetails;
use brigade_types::ids::OptionId;

use crate::fields::Extensible;
use brigade_protocol::offer::{Offer, SoldOut};
use brigade_types::dish::{Allergens, Price};

/// The menu as shops see it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MenuView {
    /// All recipes, including those that are sold out.
    pub items: Vec<OfferView>,
    /// Recipes, options and ingredients that have been manually marked as sold out.
    #[serde(default)]
    #[schema(required = true)]
    pub marks: Vec<SoldOut>,
}

/// The stock of an ingredient. All amounts are in the unit that the recipes use for it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct IngredientView {
    /// Ingredient ID.
    pub id: String,
    /// Amount in the kitchen: the counted stock or the total in the hoppers, whichever is higher. If neither is known, this field is null
    /// and the stock is treated as unlimited.
    pub level: Option<u64>,
    /// Amount that each device reports in its hopper.
    pub hoppers: BTreeMap<String, u64>,
    /// Amount reserved for the pizzas of accepted orders. A pizza is counted only if it is due within a day and has not been prepared yet.
    pub reserved: u64,
    /// A `refill` incident is raised when the unreserved amount falls below this level.
    pub low: u64,
    /// Estimated time until less than one portion is left, in milliseconds. Null if the accepted orders will not use up the stock, or if
    /// the line has stopped.
    pub runs_out_in_ms: Option<u64>,
    /// Like `runs_out_in_ms`, but for the total amount in the hoppers.
    pub hoppers_empty_in_ms: Option<u64>,
    /// Name of the unit, such as `g`, if staff have given one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub unit: String,
}

/// A recipe with its sizes, options and availability.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OfferView {
    /// Recipe ID.
    pub recipe: String,
    #[serde(flatten, serialize_with = "write_offer", deserialize_with = "read_offer")]
    pub offer: Offer,
    /// The kinds of the allergens, and those that it only may contain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = AllergenDetails, required = false)]
    pub allergen_details: Option<Extensible<AllergenDetails>>,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
    /// The details of the options' allergens, keyed by ID.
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

/// Reads an offer. A price with unknown fields is dropped, because `Price` rejects them, and a newer release may add one. So is an unknown kind.
pub(crate) fn read_offer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Offer, D::Error> {
    let mut fields = Map::deserialize(deserializer)?;
    let price = fields.remove("price").and_then(|price| Price::deserialize(price).ok());
    let kind = fields.remove("kind").and_then(|kind| Deserialize::deserialize(kind).ok()).unwrap_or_default();
    for size in list_sizes(fields.get_mut("sizes")) {
        if let Some(amount) = size.get("surcharge").and_then(Value::as_i64).filter(|amount| *amount < 0) {
            size.remove("surcharge");
            size.insert("discount".to_owned(), amount.unsigned_abs().into());
        }
    }
    Ok(Offer { price, kind, ..Offer::deserialize(fields).map_err(D::Error::custom)? })
}

/// Writes an offer for shops, to which a discount is a negative surcharge. A shop that adds up surcharges then needs no change.
pub(crate) fn write_offer<S: Serializer>(offer: &Offer, serializer: S) -> Result<S::Ok, S::Error> {
    if offer.sizes.values().all(|size| size.discount.is_none()) {
        return offer.serialize(serializer);
    }
    let mut fields = serde_json::json!(offer);
    for size in list_sizes(fields.get_mut("sizes")) {
        if let Some(amount) = size.remove("discount").and_then(|amount| amount.as_i64()) {
            size.insert("surcharge".to_owned(), (-amount).into());
        }
    }
    fields.serialize(serializer)
}

fn list_sizes(sizes: Option<&mut Value>) -> impl Iterator<Item = &mut Map<String, Value>> {
    sizes.and_then(Value::as_object_mut).into_iter().flat_map(Map::values_mut).filter_map(Value::as_object_mut)
}
