//! Requests that place or change an order. [`crate::orders`] has the same requests for a client of either server.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::Conflict;
use brigade_types::dish::Price;
use brigade_types::handover::Destination;
use brigade_types::item::{read_items, read_optional_items};
use brigade_types::text::{read_line, read_optional_line};
use brigade_types::{Item, Millis};

use crate::Timestamp;
use crate::allergy::{Avoided, AvoidedWord};
use crate::fields::read_nullable;

/// A new order. Its ID is in the path or in the `Idempotency-Key` header.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "items": ["margherita", "funghi"], "priority": 0, "promise_ms": 1_800_000 })))]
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
    /// Allergens that the guest avoids.
    #[serde(default)]
    #[schema(value_type = Vec<AvoidedWord>)]
    pub avoid_allergens: Avoided,
    /// Place the order even if its dishes conflict with `avoid_allergens`. The decision is recorded.
    #[serde(default)]
    pub accept_allergen_conflicts: bool,
    /// For each dish in `items`, the allergens that only its guest avoids. Count a dish with a quantity that many times.
    #[serde(default)]
    #[schema(value_type = Vec<Vec<AvoidedWord>>)]
    pub avoid_by_item: Vec<Avoided>,
    /// Accept only these conflicts, as a refusal has listed them in `conflicts`. The decision is recorded.
    #[serde(default)]
    #[schema(value_type = Vec<Conflict>)]
    pub accepted_conflicts: BTreeSet<Conflict>,
    /// How the order reaches its guest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<Destination>,
    /// Name or number of the table. It implies the destination `table`.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 16)]
    pub table: String,
    /// The guest's phone number. It is on no label, and not on the guest's page.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 40)]
    pub phone: String,
    /// The total that the guest has been told. The order is refused if it would cost something else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<Price>,
}

/// The new items of an order.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "items": ["margherita", "diavola"] })))]
pub struct ItemsBody {
    /// The complete list of items, including unchanged ones, in any order.
    #[serde(deserialize_with = "read_items")]
    #[schema(min_items = 1, max_items = 1_000)]
    pub items: Vec<Item>,
    /// The items that the caller last saw. The request is refused if the order's items have changed since then.
    #[serde(default, deserialize_with = "read_optional_items", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 1_000)]
    pub previous_items: Option<Vec<Item>>,
    /// Your name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}

/// The new values of an order. Omitted fields stay as they are.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "note": "With napkins" })))]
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
    /// Allergens to add to those that the guest avoids. None is ever removed.
    #[serde(default)]
    #[schema(value_type = Vec<AvoidedWord>)]
    pub avoid_allergens: Avoided,
    /// Accept all conflicts that the edited order has with its allergy. The decision is recorded.
    #[serde(default)]
    pub accept_allergen_conflicts: bool,
    /// For each dish in `items`, the allergens that only its guest avoids. Count a dish with a quantity that many times.
    #[serde(default)]
    #[schema(value_type = Vec<Vec<AvoidedWord>>)]
    pub avoid_by_item: Vec<Avoided>,
    /// Accept only these conflicts, as a refusal has listed them in `conflicts`. The decision is recorded.
    #[serde(default)]
    #[schema(value_type = Vec<Conflict>)]
    pub accepted_conflicts: BTreeSet<Conflict>,
    /// Adds a note by staff. It is kept apart from the guest's note, and no guest sees it.
    #[serde(default)]
    #[schema(min_length = 1, max_length = 300)]
    pub staff_note: Option<String>,
    /// Make a scheduled order as soon as possible. This has the same effect as null for `ready_at`.
    #[serde(default)]
    pub asap: bool,
    /// Corrects the order's guest and destination, until the hand-out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<ContactBody>,
    /// The values that you last saw. The request is refused if one of them has changed since then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<PreviousBody>,
}

/// An order's guest and destination. Omitted fields stay as they are, and an empty text removes a value.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ContactBody {
    /// Name of the guest.
    #[serde(default, deserialize_with = "read_optional_line", skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub guest_name: Option<String>,
    /// The guest's phone number.
    #[serde(default, deserialize_with = "read_optional_line", skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 40)]
    pub phone: Option<String>,
    /// How the order reaches its guest, or null. This field and `table` are replaced together.
    #[serde(default, deserialize_with = "read_nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Destination>)]
    pub destination: Option<Option<Destination>>,
    /// Name or number of the table.
    #[serde(default, deserialize_with = "read_optional_line", skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 16)]
    pub table: Option<String>,
}

/// Values that an order must have. Omitted ones are not compared.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PreviousBody {
    /// All items, in any order.
    #[serde(default, deserialize_with = "read_optional_items", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 1_000)]
    pub items: Option<Vec<Item>>,
    /// The guest's note.
    #[serde(default, deserialize_with = "read_optional_line", skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 3_000)]
    pub note: Option<String>,
    /// The guest and the destination.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<ContactBody>,
}

/// Returns the new time of an edit: None to keep it, and `Some(None)` for as soon as possible.
pub fn choose_time(ready_at: Option<Option<Timestamp>>, asap: bool) -> Result<Option<Option<Timestamp>>, &'static str> {
    match ready_at {
        Some(Some(_)) if asap => Err("ready_at and asap are mutually exclusive: send only one"),
        _ => Ok(ready_at.or(asap.then_some(None))),
    }
}

/// A request to remake or write off a bad pizza. The person's name and reason are recorded with the pizza.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "actor": "ann", "reason": "wrong topping" })))]
pub struct RemakeBody {
    /// Name of the person rejecting the pizza.
    #[schema(min_length = 1, max_length = 100)]
    pub actor: String,
    /// Reason for the rejection.
    #[schema(min_length = 1, max_length = 200)]
    pub reason: String,
}
