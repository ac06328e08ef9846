//! Orders with all their fields, for Rust clients of a kitchen or of the main backend. Later releases may add fields to these types.
//!
//! Start a request with `NewOrderBody::default()`, and set its fields. An empty field is not sent, so an older server refuses only a
//! request that uses a field which it does not know.

pub mod backend;
pub mod kitchen;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::Conflict;
use brigade_types::handover::Destination;
use brigade_types::item::{read_items, read_optional_items};
use brigade_types::text::{read_line, read_optional_line};
use brigade_types::{Item, Millis};

use crate::Timestamp;
use crate::backend::place::Place;
use crate::fields::read_nullable;

define_new_order_body! {
    @complete [#[derive(Default)]]
    /// Allergens that the guest avoids, such as `nuts`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoid_allergens: Vec<String>,
    /// For each dish in `items`, the allergens that only its guest avoids.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoid_by_item: Vec<Vec<String>>,
    /// Accept only these conflicts, as a refusal has listed them. The decision is recorded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted_conflicts: Vec<Conflict>,
    /// Accept all conflicts. The decision is recorded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_allergen_conflicts: bool,
    /// How the order reaches its guest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<Destination>,
    /// Name or number of the table.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// The guest's phone number.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
    /// Kitchen that must make the order. Only for the main backend.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kitchen: Option<String>,
    /// Location of the customer. Only for the main backend.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
}

define_edit_body! {
    @complete []
    /// Further allergens that the guest avoids. None is ever removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoid_allergens: Vec<String>,
    /// For each dish in `items`, the allergens that only its guest avoids.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoid_by_item: Vec<Vec<String>>,
    /// Accept only these conflicts, as a refusal has listed them. The decision is recorded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted_conflicts: Vec<Conflict>,
    /// Accept all conflicts that the order has after this edit. The decision is recorded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_allergen_conflicts: bool,
    /// Adds a note by staff, which no guest sees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub staff_note: Option<String>,
    /// Make a scheduled order as soon as possible.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub asap: bool,
}
