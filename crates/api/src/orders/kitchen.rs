//! An order as a kitchen shows it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::allergens::AllergenDetails;

use crate::allergy::AllergyView;
use crate::fields::{Extensible, Keyword, MaybeAbsent};
use crate::kitchen::pizza::WordView;
use crate::kitchen::words::{
    ClassicStatusWord, CustodyWord, OrderStatusWord, PizzaStateWord, SourceWord, SpoiledWord, VerdictWord,
};

define_order_views! {
    @complete []
    /// The guest's allergy. None if the order names none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AllergyView>)]
    pub allergy: Option<Extensible<AllergyView>>,
    /// The unknown and the avoided allergens of the items, in the same order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub item_allergens: Vec<ItemAllergens>,
    /// Notes by staff, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staff_notes: Vec<String>,
    /// How the order reaches its guest: `pickup`, `delivery` or `table`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<Keyword>,
    /// Name or number of the table.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// The guest's phone number.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
    /// The reasons why the order may not leave the kitchen.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Keyword>,
    /// The guest's notes that a person must read before the hand-out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread_notes: Vec<String>,
}

define_line_view! {
    @complete []
    /// The kinds of the allergens, and those that the item only may contain. None if the dish states no details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AllergenDetails>)]
    pub allergen_details: Option<Extensible<AllergenDetails>>,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
}

define_pizza_views! {
    @complete []
    /// The kinds of the allergens, and those that the pizza only may contain. None if the dish states no details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AllergenDetails>)]
    pub allergen_details: Option<Extensible<AllergenDetails>>,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
}

/// The allergens of an item that its line does not name.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ItemAllergens {
    /// Allergens that are not stated as present or absent. The item may contain them.
    pub allergens_unknown: Vec<String>,
    /// Allergens that the guest who gets this item avoids.
    pub avoid_allergens: Vec<String>,
}
