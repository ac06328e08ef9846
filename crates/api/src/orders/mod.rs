//! Orders with all their fields, for Rust clients of a kitchen or of the main backend. Later releases may add fields to these types.
//!
//! Start a request with `NewOrderBody::default()`, and set its fields. An empty field is not sent, so each server refuses only a request
//! that uses a field of the other.

/// An order as the main backend shows it.
pub mod backend {
    pub use crate::backend::order::{OrderPage, OrderView, RevisionView};
}

/// An order as a kitchen shows it.
pub mod kitchen {
    pub use crate::kitchen::order::{DiscardedView, ItemAllergens, LineView, OrderPage, OrderView};
    pub use crate::kitchen::pizza::{JudgementView, PizzaView};
}

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::Conflict;
use brigade_types::dish::Price;
use brigade_types::handover::Destination;
use brigade_types::item::{read_items, read_optional_items};
use brigade_types::text::{read_line, read_optional_line};
use brigade_types::{Item, Millis};

use crate::Timestamp;
use crate::backend::place::Place;
use crate::fields::read_nullable;
use crate::kitchen::placing::{ContactBody, PreviousBody};

/// A new order. Its ID is in the path or in the `Idempotency-Key` header.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "items": ["margherita", "funghi"], "priority": 0, "promise_ms": 1_800_000 })))]
#[non_exhaustive]
pub struct NewOrderBody {
    /// Pizzas and sides. The setting `pizzas_per_order_max` limits the number of pizzas.
    #[serde(deserialize_with = "read_items")]
    #[schema(min_items = 1, max_items = 1_000)]
    pub items: Vec<Item>,
    /// The guest's note for the whole order. Line breaks become spaces.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 3_000)]
    pub note: String,
    /// Priority of the order. Orders with a higher number are made first.
    #[serde(default)]
    #[schema(minimum = -128, maximum = 127)]
    pub priority: i8,
    /// Promised lead time for the order, in milliseconds. Default: the setting `promise_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>, maximum = 86_400_000)]
    pub promise_ms: Option<Millis>,
    /// Time at which a scheduled order should be ready, at most 30 days ahead. Can't be combined with `promise_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_at: Option<Timestamp>,
    /// The shop's own short number, such as `7`. Staff call it out instead of the kitchen's daily number. It need not be unique.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 16)]
    pub display_number: String,
    /// Name of the guest.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 100)]
    pub guest_name: String,
    /// The shop's own reference for the order, in any format, such as `Shop/0042`.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 255)]
    pub reference: String,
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
    /// The total that the guest has been told. Only for a kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<Price>,
}

/// The new values of an order. Omitted fields stay as they are.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "note": "With napkins" })))]
#[non_exhaustive]
pub struct EditBody {
    /// The complete list of items, including unchanged ones, in any order.
    #[serde(default, deserialize_with = "read_optional_items", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 1_000)]
    pub items: Option<Vec<Item>>,
    /// The guest's note for the whole order. An empty text removes the note.
    #[serde(default, deserialize_with = "read_optional_line", skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 3_000)]
    pub note: Option<String>,
    /// Time at which the order should be ready, at most 30 days ahead. Null means as soon as possible.
    #[serde(default, deserialize_with = "read_nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Timestamp>)]
    pub ready_at: Option<Option<Timestamp>>,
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
    /// Corrects the order's guest and destination. Only for a kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<ContactBody>,
    /// The values that you last saw. Only for a kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<PreviousBody>,
}
