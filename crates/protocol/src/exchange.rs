//! The protocol between a kitchen and the main backend. Each exchange is one request and one response, regardless of which side connects.
//!
//! The kitchen's `ExchangeRequest` contains the orders that the kitchen holds, their outcomes, and the kitchen's status. The backend's
//! `ExchangeAnswer` contains new assignments, revoked orders, and acknowledgements of the outcomes and log lines received. In pull mode,
//! the kitchen POSTs the request and receives the response. In poll mode, the backend GETs the request from the kitchen's leader and PUTs
//! the response. See docs/orders/exchange.md.
//!
//! Both sides resend a message until it is acknowledged, and ignore duplicates. A lost, duplicated or delayed exchange is therefore
//! harmless. A lease starts at `as_of`, which is the time on the kitchen's own clock when the kitchen wrote the request. The clocks of
//! different machines are therefore never compared.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Ticket;
pub use brigade_types::booking::Booking;
use brigade_types::figures::DayFigures;
use brigade_types::hours::Hours;
use brigade_types::sale::Sale;
use brigade_types::ticket::OrderDetails;
use brigade_types::{Item, Millis};

use super::Id;
use super::guests::{OrderAllergy, OrderHandover};
use super::health::KitchenHealth;
use super::offer::{Offer, Stock};
use super::overview::Overview;
use super::recall::{Recall, RecallPage};
use super::relay::{RelayedRequest, RelayedResponse};
use super::report_update::ReportUpdate;

/// Version of the exchange protocol.
pub const EXCHANGE_VERSION: u8 = 1;

/// The `revision` of a kitchen that answers a `recall` and obeys `poll_after_ms`.
const EXCHANGE_REVISION: u8 = 1;

/// Maximum number of outcomes in one request. The same limit applies to log lines. Any remainder is sent in the next request.
pub const EXCHANGE_ITEMS_MAX: usize = 500;

/// A kitchen adds this to the ID of a backend's order if a local order has that ID. The exchange never shows it.
pub const TWIN_SUFFIX: &str = ":via-hq";

/// Request from a kitchen to the backend.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ExchangeRequest {
    /// Protocol version: 1.
    pub v: u8,
    /// ID of the outcome series. The numbers in `outcomes` are scoped to this series. A new series begins when the kitchen's state is
    /// recreated or restored from a backup.
    pub series: Id,
    /// Time on the kitchen's clock when the request was written, in milliseconds. The backend returns it unchanged and does not interpret
    /// it.
    #[schema(value_type = u64)]
    pub as_of: Millis,
    /// All open backend orders in this kitchen.
    #[serde(default)]
    pub held: Vec<Held>,
    /// Sequence number of the first unacknowledged outcome, or of the next outcome if none are pending.
    pub first: u64,
    /// Unacknowledged outcomes, numbered consecutively from `first`; at most 500.
    #[serde(default)]
    pub outcomes: Vec<Outcome>,
    /// Kitchen status. Omitted if the same status was sent recently.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<Report>,
    /// Log lines, oldest first; at most 500.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub logs: Vec<LogLine>,
    /// Version of the backend configuration currently applied in the kitchen; 0 if none.
    #[serde(default)]
    pub configuration: u64,
    /// Why the kitchen rejected part of the configuration. Absent if it accepted everything.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configuration_refused: Option<String>,
    /// Always 1: the kitchen answers a `recall` and obeys `poll_after_ms`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub revision: u8,
    /// Takes the place of `report`, once an answer has named a `catalogue`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update: Option<Box<ReportUpdate>>,
    /// The orders that the last answer's `recall` asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recalled: Option<RecallPage>,
    /// The allergies of the orders in `held`, `recalled` and the outcomes with a `change`. A request without this list is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allergies: Option<Vec<OrderAllergy>>,
    /// The time on the kitchen's clocks, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wall: Option<u64>,
    /// The figures of the latest business days before the one in `report.statistics`, by days since 1970. Sent with a full `report`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, DayFigures>>)]
    pub days: Option<PastDays>,
    /// The kitchen's lasting problems and its nodes. Sent with each `report` or `update`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub health: Option<KitchenHealth>,
    /// The destinations of the orders in `recalled`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handovers: Option<Vec<OrderHandover>>,
    /// Orders whose guests the kitchen has erased on request. The backend erases them too, and stops asking for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub erased: Option<Vec<Id>>,
    /// The orders on the kitchen's counter; at most 500. Present from a restore of the kitchen until an answer has `restored`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counter: Option<Vec<Id>>,
    /// The inbox of the node that has written this request. Omitted by a kitchen that takes no requests from head office.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inbox: Option<Id>,
    /// The responses to head office's requests. One is sent again if its request is.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub responses: Vec<RelayedResponse>,
}

/// Figures by business day, in days since 1970.
pub type PastDays = BTreeMap<u64, DayFigures>;

fn is_zero(number: &u8) -> bool {
    *number == 0
}

impl ExchangeRequest {
    /// Creates a request that reports nothing.
    pub fn new(series: Id, as_of: Millis, first: u64) -> Self {
        Self {
            v: EXCHANGE_VERSION,
            series,
            as_of,
            held: Vec::new(),
            first,
            outcomes: Vec::new(),
            report: None,
            logs: Vec::new(),
            configuration: 0,
            configuration_refused: None,
            revision: EXCHANGE_REVISION,
            update: None,
            recalled: None,
            allergies: Some(Vec::new()),
            wall: None,
            days: None,
            health: None,
            handovers: None,
            erased: None,
            counter: None,
            inbox: None,
            responses: Vec::new(),
        }
    }
}

/// A backend order that is assigned to a kitchen, with its assignment number.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
pub struct Held {
    /// Order ID.
    pub order: Id,
    /// Assignment number. It starts at 1 and increases by one each time the backend assigns the order to a kitchen.
    pub assignment: u64,
}

/// An event that the kitchen must report to the backend. Outcomes are numbered without gaps and delivered in order, at least once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Outcome {
    /// Sequence number within the series, starting at 1.
    pub number: u64,
    /// Wall-clock time in the kitchen, in milliseconds since 1970. Informational only.
    pub wall: u64,
    /// The event.
    #[serde(flatten)]
    pub news: News,
}

/// Kinds of events that a kitchen reports as outcomes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "news", rename_all = "snake_case")]
pub enum News {
    /// The status of a backend order changed.
    Order {
        /// Order ID.
        order: Id,
        /// Assignment number under which the kitchen held the order.
        assignment: u64,
        /// New status.
        status: Progress,
        /// Reason for a cancellation, failure or return.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
        /// Present if the order's items changed or a requested change was refused. In that case, `status` is the same as before.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        change: Option<ItemReport>,
        /// The kitchen's short number for the order.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        daily_number: Option<u32>,
        /// True if the order was ready, and is in progress again because staff have rejected a pizza.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        reopened: bool,
    },
    /// The kitchen's status changed.
    Kitchen {
        /// New status: NORMAL, DEGRADED(…), DRAINING or OUT_OF_ORDER(…).
        status: String,
    },
    /// A device failed too often.
    Escalation {
        /// Device ID.
        device: Id,
        /// Number of failures. 0 means that a question about the device has had no answer for `within_ms`.
        failures: u32,
        /// Time window in which the failures occurred, in milliseconds.
        #[schema(value_type = u64)]
        within_ms: Millis,
    },
}

/// Progress of a backend order in its kitchen.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, strum::IntoStaticStr,
)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub enum Progress {
    /// The kitchen has stored the order.
    Accepted,
    /// The kitchen is waiting for the backend's acknowledgement before starting the order. Once the backend has acknowledged this status,
    /// the order can't be moved to another kitchen.
    Starting,
    /// At least one pizza has been started.
    InProgress,
    /// All pizzas are packed.
    Ready,
    /// The order has been handed out.
    Collected,
    /// The order was cancelled.
    Cancelled,
    /// A person decided that the order can't be made.
    Failed,
    /// The kitchen returned the order before starting it. The backend may assign it again.
    Returned,
}

impl Progress {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Status report of a kitchen.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Report {
    /// Status with details, such as NORMAL, DEGRADED(prep 1/2), DRAINING or OUT_OF_ORDER(bake).
    pub status: String,
    /// Status without details: NORMAL, DEGRADED, DRAINING or OUT_OF_ORDER.
    pub state: String,
    /// Capacity of each stage: `prep`, `bake`, `finish` and `inspect`.
    pub capacity: BTreeMap<String, UpOf>,
    /// Number of open orders, including local ones.
    pub open_orders: u64,
    /// Number of pizzas not yet packed, including local ones.
    pub open_pizzas: u64,
    /// Maximum throughput of the line, in thousandths of a pizza per hour; null while a stage has no available device.
    pub limit_milli_per_hour: Option<u64>,
    /// Current throughput, in thousandths of a pizza per hour.
    pub rate_milli_per_hour: Option<u64>,
    /// Stage that limits the throughput: `prep`, `ovens` or `finish`.
    pub bottleneck: Option<String>,
    /// For each recipe, the estimated time until a newly ordered pizza would be ready. Recipes that are not listed can't currently be
    /// ordered from this kitchen.
    pub quotes: BTreeMap<Id, QuoteMs>,
    /// Options, allergens and availability of each recipe.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub menu: BTreeMap<Id, Offer>,
    /// Progress of the oldest backend orders, by order ID. For display only.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub forecasts: BTreeMap<Id, OrderForecast>,
    /// Number of unresolved incidents.
    pub open_incidents: u64,
    /// Local orders placed for a later time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bookings: Option<Vec<Booking>>,
    /// Number of outcomes that the backend has not acknowledged.
    pub feed_waiting: u64,
    /// Counters since the kitchen was created: orders_ready, orders_late, pizzas_packed, pizzas_discarded, …
    pub statistics: BTreeMap<String, u64>,
    /// ID of the node in charge.
    pub in_charge: Option<u64>,
    /// Version of the kitchen's software.
    pub version: String,
    /// Rules version that the kitchen uses. The main backend refuses a version that is older than that of the previous release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rules: Option<u32>,
    /// Throughput of all installed devices, whether they are on or off, in thousandths of a pizza per hour. Orders for later are booked
    /// against it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub installed_milli_per_hour: Option<u64>,
    /// Opening hours. Omitted if the kitchen is always open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hours: Option<Hours>,
    /// Ingredients that are left for new orders. Omitted if the kitchen counts none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stock: Option<Stock>,
    /// The headline, questions and devices, as the kitchen's staff see them. For display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overview: Option<Overview>,
}

/// Progress of an open order. Times are on the kitchen's wall clock, in milliseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct OrderForecast {
    /// Null until the order is in progress.
    pub step: Option<Step>,
    /// Expected completion time (median). Null while the order is waiting for a person or a device.
    pub p50_wall: Option<u64>,
    /// 95th percentile of the completion time.
    pub p95_wall: Option<u64>,
}

/// Current step of an order in progress. It is `baking` while any of the order's pizzas is in an oven.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Step {
    Preparing,
    Baking,
    Packing,
}

/// Capacity of a stage: its number of robots, oven slots or camera views.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UpOf {
    /// Number of available units, including busy ones.
    pub up: u32,
    /// Total number of units, including unavailable ones.
    pub of: u32,
}

/// Estimated time to completion, in milliseconds from now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QuoteMs {
    /// Median: the actual time is shorter in 50% of cases.
    #[schema(value_type = u64)]
    pub p50_ms: Millis,
    /// 95th percentile: the actual time is shorter in 95% of cases.
    #[schema(value_type = u64)]
    pub p95_ms: Millis,
}

/// A line from a kitchen's log. Each line results from an entry in the kitchen's Raft log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct LogLine {
    /// Index of the Raft log entry; several lines may share it.
    pub index: u64,
    /// Wall-clock time in the kitchen, in milliseconds since 1970.
    pub wall: u64,
    /// Event name, such as order_accepted or device_changed.
    pub event: String,
    /// Order ID, if the line is about an order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Device ID, if the line is about a device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// Human-readable description of the event.
    pub text: String,
}

/// The backend's response to a kitchen.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ExchangeAnswer {
    /// Protocol version: 1.
    pub v: u8,
    /// The request's `as_of`, returned unchanged.
    #[schema(value_type = u64)]
    pub as_of: Millis,
    /// Duration of the assignment lease, in milliseconds. The kitchen may start backend orders until this much time has passed since
    /// `as_of`. The lease also covers the new orders in `assignments`.
    #[schema(value_type = u64)]
    pub lease_ms: Millis,
    /// Sequence number of the last outcome that the backend has stored.
    pub acknowledged: u64,
    /// Index of the last log line that the backend has stored; omitted if the request contained no log lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logs_acknowledged: Option<u64>,
    /// Orders that are assigned to the kitchen but were not listed in the request's `held` field.
    #[serde(default)]
    pub assignments: Vec<Assignment>,
    /// Orders that the kitchen listed in its request, but that are no longer assigned to it. The kitchen must not start them.
    #[serde(default)]
    pub revoked: Vec<Held>,
    /// Orders that clients have cancelled. One that the kitchen has not started is also in `revoked`.
    #[serde(default)]
    pub cancellations: Vec<Cancellation>,
    /// Pending requests to change an order's items. A request is listed until the kitchen has answered it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<ItemChange>,
    /// Recipes and settings. Sent only if the kitchen's configuration version is out of date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configuration: Option<Configuration>,
    /// ID under which the backend keeps the menu and hours of the last full report. While they are unchanged, an `update` is enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalogue: Option<String>,
    /// Asks the kitchen to list its orders, because the backend may have forgotten some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recall: Option<Recall>,
    /// Time to wait before asking for instructions again, in milliseconds. Sent by a backend that holds no long polls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll_after_ms: Option<u64>,
    /// The allergies of the orders in `assignments`, `changes` and `restored`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allergies: Vec<OrderAllergy>,
    /// Head office's order to finish the upgrade to this rules version. It is repeated until the kitchen reports that version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ordered_rules: Option<u32>,
    /// The destinations of the orders in `assignments` and `restored`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handovers: Option<Vec<OrderHandover>>,
    /// Orders whose guests the kitchen must erase. Each is repeated until a request lists it in `erased`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub erasures: Option<Vec<Id>>,
    /// Days for which a closed order keeps its guest. Omitted if the backend sets no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guests_keep_days: Option<u64>,
    /// Sent if the request has `counter`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored: Option<Restored>,
    /// Head office's requests to the kitchen's API. Each is repeated until it is answered, or has expired.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requests: Vec<RelayedRequest>,
    /// The orders that a kitchen that is out of order should keep, because no other one could take them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staying: Vec<Id>,
}

/// The facts about its counter that a restored kitchen may have forgotten.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Restored {
    /// The kitchen's orders that wait for their guests, newest first.
    pub ready: Vec<ReadyOrder>,
    /// The orders in the request's `counter` that have been handed out.
    pub collected: Vec<Held>,
    /// The highest daily number among the kitchen's recent orders, or 0.
    pub highest_number: u32,
}

/// An order that a kitchen has reported as READY, and may have forgotten in a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadyOrder {
    pub assignment: Assignment,
    /// Time since the kitchen announced its start, in milliseconds. None of its pizzas is older.
    #[schema(value_type = u64)]
    pub age_ms: Millis,
}

/// An order assigned to a kitchen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Assignment {
    /// Order ID.
    pub order: Id,
    /// Assignment number.
    pub assignment: u64,
    /// One item per pizza. Sizes, options and notes are sent only to kitchens that report a `menu`.
    pub items: Vec<Item>,
    /// The guest's note for the whole order.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// Priority. Orders with higher values are started first; the default is 0.
    pub priority: i8,
    /// Time until the order is due, in milliseconds from now.
    #[schema(value_type = u64)]
    pub promise_ms: Millis,
    /// Display number, guest name and reference.
    #[serde(default, skip_serializing_if = "Ticket::is_empty")]
    pub ticket: Ticket,
    /// Requested ready time of a scheduled order, in milliseconds since 1970. For its own planning, the kitchen uses `promise_ms` instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_wall: Option<u64>,
    /// Time since the order was due, in milliseconds. Omitted if the order is not late.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late_ms: Option<u64>,
    /// Opaque text of at most 1,024 bytes. The kitchen stores it with the order, and returns it after a `recall`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub receipt: String,
    /// True if the order is older than a restore of the backend's database, so that it may lack an allergy. The kitchen has its guest asked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_restored: bool,
    /// The order's prices, which the kitchen keeps instead of its own, and any number that it has given the order before a restore.
    #[serde(default, skip_serializing_if = "Sale::is_empty")]
    pub sale: Sale,
}

/// A client's request to replace the items of an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemChange {
    /// Order ID.
    pub order: Id,
    /// Assignment number.
    pub assignment: u64,
    /// Request number. It increases with each request for this order.
    pub number: u64,
    /// The complete new list of items.
    pub items: Vec<Item>,
    /// Precondition: the order's current items must match one of these lists. If no lists are given, the change is unconditional.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub previous: Vec<Vec<Item>>,
    /// The new note, labels and time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub details: Option<OrderDetails>,
}

/// The items of an order after a change by the client or by the staff.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemReport {
    /// The complete list of current items.
    pub items: Vec<Item>,
    /// Number of the last change request that the kitchen has answered, or 0 if none.
    pub answered: u64,
    /// Reason for refusing the most recently answered request, if it was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// The current note, labels and time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub details: Option<Box<OrderDetails>>,
    /// The prices at which the kitchen has sold the items.
    #[serde(default, skip_serializing_if = "Sale::is_empty")]
    pub sale: Sale,
    /// The destination and the phone number, if the kitchen's staff have corrected them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handover: Option<Box<brigade_types::handover::Handover>>,
}

/// An order that the client cancelled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Cancellation {
    /// Order ID.
    pub order: Id,
    /// Assignment number.
    pub assignment: u64,
    /// Reason for the cancellation.
    pub reason: String,
}

/// Recipes and settings for a kitchen. The format is the same as in the kitchen's own API. The kitchen validates them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Configuration {
    /// Version number. It increases with every change.
    pub version: u64,
    /// New or changed recipes, keyed by name. A null value removes a recipe. Recipes that are not listed stay unchanged.
    #[serde(default)]
    #[schema(value_type = BTreeMap<Id, Value>)]
    pub recipes: BTreeMap<Id, serde_json::Value>,
    /// Changed settings, keyed by name.
    #[serde(default)]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub settings: BTreeMap<String, serde_json::Value>,
    /// Recipes that return to what the kitchen had before the backend first replaced them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restore_recipes: Vec<Id>,
    /// Like `restore_recipes`, but for settings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restore_settings: Vec<String>,
    /// The recipes that differ from the kitchen's last version because of a rollback. The kitchen gets back the values that it had before.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rolled_back_recipes: Vec<Id>,
}

impl Report {
    /// Returns the number of items that the kitchen has to make. Sides take none of its capacity.
    pub fn count_pizzas(&self, items: &[Item]) -> u64 {
        items
            .iter()
            .filter(|item| self.menu.get(&Id::from(&item.recipe)).is_none_or(|offer| offer.kind.is_pizza()))
            .count() as u64
    }
}
