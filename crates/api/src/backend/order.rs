//! Orders and quotes.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::dish::Price;
use brigade_types::handover::Destination;

use super::place::Place;
use super::state::State;
use crate::allergy::AllergyView;
use crate::fields::{Extensible, Keyword};

/// An order.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OrderView {
    /// ID chosen by the client.
    pub id: String,
    /// The kitchen's short number for the order. Omitted until a kitchen has accepted it.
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
    /// The shop's own identifier for the order, in any format, such as `Shop/0042`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 255)]
    pub reference: String,
    /// Status of the order.
    #[schema(value_type = State)]
    pub status: Extensible<State>,
    /// Simplified status: new, in_progress, completed or failed.
    #[schema(value_type = String)]
    pub classic_status: Keyword,
    /// Kitchen that is handling the order. For a closed order, the one that had it last.
    pub kitchen: Option<String>,
    /// Display name of that kitchen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kitchen_name: Option<String>,
    /// Kitchen that the client named. Such an order never moves to another kitchen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub requested_kitchen: Option<String>,
    /// Number of times that the order has been assigned to a kitchen.
    pub assignment: u64,
    /// True if the client has asked to cancel the order. The order is not necessarily cancelled, because the kitchen may already have
    /// started it.
    pub cancel_requested: bool,
    /// Reason for the order's cancellation or failure, or the reason why a kitchen returned it.
    pub reason: Option<String>,
    /// Why no kitchen will make the order. Present only if the backend has given the order up; `reason` has the details.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Failure>)]
    pub failure: Option<Extensible<Failure>>,
    /// One item for each pizza and for each side.
    #[schema(value_type = Vec<Item>)]
    pub items: Vec<Extensible<Item>>,
    /// Total at the kitchen's prices when the items were ordered. Omitted unless every item has a price in the same currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Price>)]
    pub total: Option<Extensible<Price>>,
    /// Takes the place of `total` if some items have no price: the sum of the others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Price>)]
    pub subtotal: Option<Extensible<Price>>,
    /// The guest's note for the whole order. It is untrusted text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Priority: higher values go first.
    pub priority: i8,
    /// Promised time from order placement to delivery, in milliseconds.
    pub promise_ms: u64,
    /// Time remaining until the promised delivery time, in milliseconds; negative if overdue.
    pub promised_in_ms: i64,
    /// Promised delivery time.
    pub promised_at: String,
    /// Requested completion time, if this is a scheduled order.
    pub ready_at: Option<String>,
    /// Expected completion time in the kitchen (median). Present only while the kitchen is reachable and able to work on the order.
    /// Forecast updates do not change `revision`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at_p50: Option<String>,
    /// 95th percentile of the completion time. Present whenever `ready_at_p50` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at_p95: Option<String>,
    /// True if the order is scheduled for later and is not yet due to start.
    pub scheduled: bool,
    /// The items in the client's latest change or edit. Present only until the kitchen answers.
    #[schema(value_type = Option<Vec<Item>>)]
    pub requested_items: Option<Vec<Extensible<Item>>>,
    /// Reason why the last change or edit was refused.
    pub change_refused: Option<String>,
    /// Location of the customer.
    #[schema(value_type = Option<Place>)]
    pub place: Option<Extensible<Place>>,
    /// Name of the client that placed the order, or `operator:NAME` for an operator.
    pub client: String,
    /// Increases with every change. Use `?after_revision=` to wait for the next one.
    pub revision: u64,
    /// Time when the order was placed.
    pub placed_at: String,
    /// Time of the last change.
    pub changed_at: String,
    /// The guest's allergy, compared with the present menu of the order's kitchen. Omitted if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AllergyView>)]
    pub allergy: Option<Extensible<AllergyView>>,
    /// Allergens that were added to the order, but that its kitchen has not confirmed. They are not part of `allergy`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requested_allergens: Vec<String>,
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
}

/// A page of orders, newest first.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OrderPage {
    /// Orders on this page.
    pub items: Vec<OrderView>,
    /// Cursor of the next page, if there is one.
    pub next: Option<String>,
}

/// One change in the history of an order.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RevisionView {
    /// Revision of the order after the change.
    pub revision: u64,
    /// Time of the change, according to the backend's wall clock.
    pub at: String,
    /// Time elapsed between order placement and this change, in milliseconds.
    pub after_ms: u64,
    /// Status after the change.
    #[schema(value_type = State)]
    pub status: Extensible<State>,
    /// Kitchen that was responsible for the order after this change.
    pub kitchen: Option<String>,
    /// Assignment number after the change.
    pub assignment: u64,
    /// Description of the change.
    pub what: String,
    /// Why the kitchen was chosen. Includes the estimates for that kitchen. Also lists up to five other kitchens, and why each was not
    /// chosen.
    #[schema(value_type = Option<Object>)]
    pub why_this_kitchen: Option<Value>,
}

/// History of an order.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryView {
    /// Changes, oldest first.
    pub items: Vec<RevisionView>,
}

/// The reason why the backend gave up an order that it had accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[schema(as = FailureWord)]
#[strum(serialize_all = "snake_case")]
pub enum Failure {
    /// An item is sold out or no longer offered.
    SoldOut,
    /// The kitchen is closed at the time of the order.
    Closed,
    /// No kitchen that could serve the order is working, or they have refused it.
    NoKitchen,
}

impl Failure {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    pub fn from_word(word: &str) -> Option<Self> {
        [Self::SoldOut, Self::Closed, Self::NoKitchen].into_iter().find(|failure| failure.as_str() == word)
    }
}

/// Estimate of when and where an order would be ready.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct QuoteView {
    /// Kitchen that would get the order.
    pub kitchen: String,
    /// Time until the order is ready in the kitchen (median), in milliseconds.
    pub ready_in_p50_ms: u64,
    /// Time until the order is ready in the kitchen (95th percentile), in milliseconds.
    pub ready_in_p95_ms: u64,
    /// `ready_in_p50_ms` as a wall-clock time.
    pub ready_at_p50: String,
    /// `ready_in_p95_ms` as a wall-clock time.
    pub ready_at_p95: String,
    /// Time until the order is delivered to the customer, in milliseconds.
    pub there_in_ms: u64,
    /// True if the order would arrive on time.
    pub in_time: bool,
    /// Number of kitchens that could take the order.
    pub able: u64,
}

/// The new items of an order.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ItemsBody {
    /// The complete list of items, including unchanged ones, in any order.
    #[serde(deserialize_with = "brigade_types::item::read_items")]
    #[schema(min_items = 1, max_items = 100)]
    pub items: Vec<Item>,
    /// The list of items that the caller last saw or requested. If the order's items have changed since then, the request is refused.
    #[serde(
        default,
        deserialize_with = "brigade_types::item::read_optional_items",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(min_items = 1, max_items = 100)]
    pub previous_items: Option<Vec<Item>>,
}

/// An operator's decision about an order whose kitchen became unreachable after starting it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DecisionBody {
    /// The decision.
    pub decision: DecisionWord,
    /// Name of the operator. It is appended to the token's name in the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// Reason, at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// The possible decisions.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum DecisionWord {
    /// Abandon the order. The client sees it as failed.
    Fail,
    /// Keep waiting, because the kitchen may reconnect.
    Wait,
}
