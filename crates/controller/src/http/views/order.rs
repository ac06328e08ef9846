//! API representation of orders.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::order::DiscardedPizza;
use brigade_kitchen::orders::changes::UNDO_MS;
use brigade_kitchen::{ArchivedOrder, Item, Kitchen, Millis, Order, OrderStatus};

use crate::forecasts::Forecast;

use super::pizza::PizzaView;
use super::time::{rfc3339, until};
use super::word;
use super::words::{ClassicStatusWord, OrderStatusWord, PizzaStateWord, SourceWord, SpoiledWord};

/// An order with its pizzas.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OrderView {
    /// Client-supplied order ID.
    pub id: String,
    /// Order number: the log index of the entry that accepted the order. Later orders have higher numbers.
    pub number: u64,
    /// Short number that staff call out, such as `7`. It need not be unique.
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
    pub status: &'static str,
    /// Simplified status: `completed` means READY or COLLECTED, and `failed` means CANCELLED, FAILED or RETURNED.
    #[schema(value_type = ClassicStatusWord)]
    pub classic_status: &'static str,
    /// Origin of the order: `local` if it was placed at this kitchen, `backend` if the main backend assigned it.
    #[schema(value_type = SourceWord)]
    pub source: String,
    /// Priority of the order. Orders with a higher number are made first.
    pub priority: i8,
    /// Items, one for each pizza.
    pub items: Vec<Item>,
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
    /// The current pizza for each item. If an item was remade, this is the replacement pizza.
    pub pizzas: Vec<PizzaView>,
    /// Pizzas that were discarded and will not be delivered.
    pub discarded: Vec<DiscardedView>,
}

/// A discarded pizza, which will not be delivered.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DiscardedView {
    /// Pizza ID.
    pub id: String,
    /// Why the pizza was discarded.
    #[schema(value_type = SpoiledWord)]
    pub reason: String,
    /// True if the pizza had to be discarded because its device was on hold for too long.
    pub held_too_long: bool,
    /// State of the pizza before it was discarded.
    #[schema(value_type = PizzaStateWord)]
    pub state: String,
    /// When the pizza was discarded, in milliseconds since the order was placed.
    pub after_ms: i64,
}

impl OrderView {
    /// Builds the view of an open order.
    pub fn open(order: &Order, kitchen: &Kitchen, now: Millis) -> Self {
        let pizzas = order.pizzas.iter().filter_map(|id| kitchen.pizza(*id));
        let mut view = Self::of(order, pizzas.map(|p| PizzaView::of(p, now)).collect());
        view.promised_in_ms = Some(-order.measure_lateness(now));
        view
    }

    /// Builds the view of an open order with its forecast.
    pub(in crate::http) fn with_forecast(
        order: &Order,
        kitchen: &Kitchen,
        now: Millis,
        forecast: Option<Forecast>,
    ) -> Self {
        let walls = forecast.map(|times| times.to_wall(kitchen, now));
        let (ready_at_p50, ready_at_p95) = walls.map(|(p50, p95)| (rfc3339(p50), rfc3339(p95))).unzip();
        Self { ready_at_p50, ready_at_p95, ..Self::open(order, kitchen, now) }
    }

    /// Builds the view of a closed order from the archive.
    pub fn archived(archived: &ArchivedOrder) -> Self {
        let order = &archived.order;
        // Use the closing time as `now`, so that the durations of a closed order stop growing.
        let now = order.ended_at.unwrap_or(order.placed_at);
        let mut view = Self::of(order, archived.pizzas.iter().map(|p| PizzaView::of(p, now)).collect());
        view.took_ms = order.ended_at.map(|at| until(order.measure_age(at), 0));
        view.late_ms = order.ended_at.map(|at| order.measure_lateness(at));
        view
    }

    fn of(order: &Order, pizzas: Vec<PizzaView>) -> Self {
        Self {
            id: order.id.to_string(),
            number: order.number,
            status: order.status.as_str(),
            classic_status: order.status.classic(),
            source: word(&order.source),
            priority: order.priority,
            items: order.items.clone(),
            note: Some(order.note.clone()).filter(|note| !note.is_empty()),
            placed_at: rfc3339(order.placed_wall),
            promised_at: rfc3339(order.promised_wall()),
            ready_at: order.ready_wall.map(rfc3339),
            scheduled: order.is_scheduled,
            undo_until: order.collected.map(|(_, wall)| rfc3339(wall + UNDO_MS)),
            display_number: order.ticket.display_number.clone(),
            guest_name: order.ticket.guest_name.clone(),
            reference: order.ticket.reference.clone(),
            promised_in_ms: None,
            ended_at: ended_at(order),
            ready_at_p50: None,
            ready_at_p95: None,
            took_ms: None,
            late_ms: None,
            reason: order.reason.as_deref().map(brigade_kitchen::render_text),
            pizzas,
            discarded: order.discarded.iter().map(|d| DiscardedView::of(d, order)).collect(),
        }
    }
}

/// Returns the wall-clock time at which the order was closed, as in the food-safety record. If the clocks were set back while the order was
/// open, it would appear to have been closed before it was placed. The time is then computed from the order's age.
fn ended_at(order: &Order) -> Option<String> {
    let by_age = order.placed_wall.saturating_add(order.measure_age(order.ended_at?));
    Some(rfc3339(order.ended_wall.filter(|wall| *wall > order.placed_wall).unwrap_or(by_age)))
}

impl DiscardedView {
    fn of(discarded: &DiscardedPizza, order: &Order) -> Self {
        Self {
            id: discarded.pizza.to_string(),
            reason: word(&discarded.reason),
            held_too_long: discarded.was_held_too_long(),
            state: word(&discarded.state),
            after_ms: until(discarded.at, order.placed_at),
        }
    }
}

/// A page of orders.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OrderPage {
    /// Orders on this page.
    pub items: Vec<OrderView>,
    /// Value of `cursor` for the next page. Null on the last page.
    pub next: Option<String>,
}

/// Filter that selects which orders to list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StatusFilter {
    #[default]
    All,
    /// Open orders.
    Open,
    /// Open orders that are queued or in progress.
    Active,
    /// Scheduled orders that are not yet due to start.
    Scheduled,
    /// Closed orders.
    Ended,
    /// Orders with this status.
    One(OrderStatus),
    /// Orders with this classic status: new, in_progress, completed or failed.
    Classic(&'static str),
}

impl StatusFilter {
    /// List of accepted filter values, used in the error message for an invalid filter.
    pub const WORDS: &str = "all, open, active, scheduled, ended, accepted, in_progress, ready, collected, cancelled, failed, returned, new or completed";

    /// Returns true if the order passes the filter.
    pub fn matches(self, order: &Order) -> bool {
        let status = order.status;
        match self {
            Self::All => true,
            Self::Open => status.is_open(),
            Self::Active => status.is_open() && !order.is_scheduled,
            Self::Scheduled => order.is_scheduled,
            Self::Ended => !status.is_open(),
            Self::One(one) => status == one,
            Self::Classic(word) => status.classic() == word,
        }
    }

    /// Returns true if only open orders match.
    pub fn is_open_only(self) -> bool {
        matches!(
            self,
            Self::Open
                | Self::Active
                | Self::Scheduled
                | Self::One(OrderStatus::Accepted | OrderStatus::InProgress)
                | Self::Classic("new")
        )
    }
}

impl std::str::FromStr for StatusFilter {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Ok(match text.to_ascii_lowercase().as_str() {
            "all" => Self::All,
            "open" => Self::Open,
            "active" => Self::Active,
            "scheduled" => Self::Scheduled,
            "ended" => Self::Ended,
            "accepted" => Self::One(OrderStatus::Accepted),
            "in_progress" => Self::One(OrderStatus::InProgress),
            "ready" => Self::One(OrderStatus::Ready),
            "collected" => Self::One(OrderStatus::Collected),
            "cancelled" => Self::One(OrderStatus::Cancelled),
            "failed" => Self::One(OrderStatus::Failed),
            "returned" => Self::One(OrderStatus::Returned),
            "new" => Self::Classic("new"),
            "completed" => Self::Classic("completed"),
            _ => return Err(format!("unknown status {text:?}: use {}", Self::WORDS)),
        })
    }
}
