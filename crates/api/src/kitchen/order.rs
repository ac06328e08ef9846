//! Orders.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::allergens::{AllergenDetails, Statement};
use brigade_types::dish::{Allergens, Price};
use brigade_types::handover::Destination;

use super::pizza::PizzaView;
use super::words::{ClassicStatusWord, DoubtWord, OrderStatusWord, PizzaStateWord, SourceWord, SpoiledWord};
use crate::allergy::AllergyView;
use crate::fields::{Extensible, Keyword};

/// An order with its pizzas.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct OrderView {
    /// Client-supplied order ID.
    pub id: String,
    /// Order number: the log index of the entry that accepted the order. Later orders have higher numbers.
    #[schema(value_type = u64)]
    pub number: Option<u64>,
    /// The kitchen's short number for the order. It starts again at 1 with each business day. Omitted if the order has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub daily_number: Option<u32>,
    /// The shop's own short number, such as `7`. Staff call it out instead of `daily_number`. It need not be unique.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 16)]
    pub display_number: String,
    /// Name of the guest.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 100)]
    pub guest_name: String,
    /// The shop's own reference for the order, in any format, such as `Shop/0042`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 255)]
    pub reference: String,
    /// Status of the order. See `classic_status` for a simplified version with four values.
    #[schema(value_type = OrderStatusWord)]
    pub status: Keyword,
    /// Simplified status: `completed` means READY or COLLECTED, and `failed` means CANCELLED, FAILED or RETURNED.
    #[schema(value_type = ClassicStatusWord)]
    pub classic_status: Keyword,
    /// Origin of the order: `local` if it was placed at this kitchen, `backend` if the main backend assigned it.
    #[schema(value_type = SourceWord)]
    pub source: Option<String>,
    /// Priority of the order. Orders with a higher number are made first.
    pub priority: i8,
    /// Items: one for each pizza, followed by one for each side.
    #[schema(value_type = Vec<Item>)]
    pub items: Vec<Extensible<Item>>,
    /// Total at the menu's prices when the items were ordered. Omitted unless every item has a price in the same currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Price>)]
    pub total: Option<Extensible<Price>>,
    /// The names and allergens of the items, in the same order.
    #[serde(default)]
    #[schema(required = true)]
    pub lines: Vec<LineView>,
    /// The guest's note for the whole order. Treat it as untrusted input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Time when the order was placed (RFC 3339, UTC).
    pub placed_at: String,
    /// Promised completion time (RFC 3339, UTC).
    pub promised_at: String,
    /// Requested completion time of a scheduled order (RFC 3339, UTC).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at: Option<String>,
    /// True if this is a scheduled order that is not yet due to start. Its status is ACCEPTED, but it is not in the queue.
    #[serde(default)]
    #[schema(required = true)]
    pub scheduled: bool,
    /// Deadline for changing a COLLECTED order back to READY (RFC 3339, UTC). Present only if the order is COLLECTED.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub undo_until: Option<String>,
    /// Milliseconds until the promised time. Negative if the order is late. Present only while the order is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promised_in_ms: Option<i64>,
    /// Median estimate of the completion time (RFC 3339, UTC). Present while the kitchen is able to work on the order. When you list orders
    /// or place a new order, the estimate may be up to 30 s old. In those responses, it may also be missing if the kitchen is under heavy
    /// load.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at_p50: Option<String>,
    /// 95th-percentile estimate of the completion time (RFC 3339, UTC). Present whenever `ready_at_p50` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at_p95: Option<String>,
    /// Time when the order was closed (RFC 3339, UTC). Missing while the order is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<String>,
    /// Time from placing the order to closing it, in milliseconds. Missing while the order is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<i64>,
    /// How late the order was when it was closed, in milliseconds. Negative if it was early. Missing while the order is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub late_ms: Option<i64>,
    /// Why the order failed, or was cancelled or returned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The current pizza for each item that is not a side. If an item was remade, this is the replacement pizza.
    #[serde(default)]
    #[schema(required = true)]
    pub pizzas: Vec<PizzaView>,
    /// Pizzas that were discarded and will not be delivered.
    #[serde(default)]
    #[schema(required = true)]
    pub discarded: Vec<DiscardedView>,
    /// The guest's allergy. Omitted if the order names none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AllergyView>)]
    pub allergy: Option<Extensible<AllergyView>>,
    /// The unknown and the avoided allergens of the items, in the same order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub item_allergens: Vec<ItemAllergens>,
    /// Notes by staff, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staff_notes: Vec<String>,
    /// How the order reaches its guest. Omitted if it does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Destination>)]
    pub destination: Option<Keyword>,
    /// Name or number of the table.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// The guest's phone number.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
    /// The reasons why the order may not leave the kitchen. Omitted if it has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<DoubtWord>, required = false)]
    pub doubts: Vec<Keyword>,
    /// The guest's notes that a person must read before the hand-out. Send them back as `read_notes`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub unread_notes: Vec<String>,
}

/// A discarded pizza, which will not be delivered.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DiscardedView {
    /// Pizza ID.
    pub id: String,
    /// Why the pizza was discarded.
    #[schema(value_type = SpoiledWord)]
    pub reason: String,
    /// True if the pizza had to be discarded because its device was on hold for too long.
    #[serde(default)]
    #[schema(required = true)]
    pub held_too_long: bool,
    /// State of the pizza before it was discarded.
    #[schema(value_type = PizzaStateWord)]
    pub state: String,
    /// When the pizza was discarded, in milliseconds since the order was placed.
    pub after_ms: i64,
}

/// A page of orders.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OrderPage {
    /// Orders on this page.
    pub items: Vec<OrderView>,
    /// Value of `cursor` for the next page. Null on the last page.
    pub next: Option<String>,
}

/// An item as staff and guests know it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct LineView {
    /// Name of the dish.
    pub title: String,
    /// True if staff add the dish when they hand the order out.
    pub side: bool,
    /// Name of the size. Empty if the item has none.
    pub size: String,
    /// Names of the item's options, in the same order.
    pub options: Vec<String>,
    /// Declared allergens of the dish and its options.
    pub allergens: Vec<String>,
    /// The kinds of the allergens, and those that the item only may contain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = AllergenDetails, required = false)]
    pub allergen_details: Option<Extensible<AllergenDetails>>,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
}

impl LineView {
    pub fn with_allergens(self, statement: Statement) -> Self {
        Self {
            allergens: list_tags(&statement.allergens),
            allergen_details: describe_details(statement.details),
            allergens_unconfirmed: statement.is_unconfirmed,
            ..self
        }
    }

    /// Details that can't be read are left out, which is the cautious reading.
    pub fn state_allergens(&self) -> Statement {
        let allergens = self.allergens.iter().filter_map(|tag| tag.parse().ok()).collect();
        let details = self.allergen_details.clone().and_then(Extensible::into_known).unwrap_or_default();
        Statement::new(allergens, details, self.allergens_unconfirmed)
    }
}

/// The allergens of an item that its line does not name.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ItemAllergens {
    /// Allergens that are not stated as present or absent. The item may contain them.
    pub allergens_unknown: Vec<String>,
    /// Allergens that the guest who gets this item avoids.
    pub avoid_allergens: Vec<String>,
}

impl ItemAllergens {
    pub fn new(unknown: Allergens, avoided: Allergens) -> Self {
        Self { allergens_unknown: list_tags(&unknown), avoid_allergens: list_tags(&avoided) }
    }
}

/// Returns None if the dish states no details.
pub fn describe_details(details: AllergenDetails) -> Option<Extensible<AllergenDetails>> {
    (!details.is_empty()).then_some(Extensible::Known(details))
}

fn list_tags(allergens: &Allergens) -> Vec<String> {
    allergens.iter().map(ToString::to_string).collect()
}
