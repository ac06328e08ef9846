//! API representation of orders.

use brigade_api::allergy::AllergyView;
use brigade_api::fields::Extensible::Known;
use brigade_api::kitchen::order::{ItemAllergens, LineView};
use brigade_kitchen::orders::allergies::JudgedItem;
use brigade_kitchen::orders::changes::UNDO_MS;
use brigade_kitchen::orders::order::DiscardedPizza;
use brigade_kitchen::{ArchivedOrder, Item, Kitchen, Millis, Order, OrderStatus, Pizza};

use crate::forecasts::Forecast;
use crate::names::{name_option, name_recipe, name_size};

use super::pizza::{PizzaView, describe_pizza};
use super::time::{rfc3339, until};
use super::word;

pub use brigade_api::kitchen::order::{DiscardedView, OrderPage, OrderView};

/// Builds the view of an open order.
pub(crate) fn describe_open_order(order: &Order, kitchen: &Kitchen, now: Millis) -> OrderView {
    let pizzas = order.pizzas.iter().filter_map(|id| kitchen.pizza(*id));
    let mut view = describe_order(order, pizzas.clone().map(|p| describe_pizza(p, now)).collect());
    view.promised_in_ms = Some(-order.measure_lateness(now));
    add_lines(view, order, pizzas, kitchen, now)
}

/// Adds the names of the items, the total, the conflicts with the allergy and the doubts, for which the kitchen's recipes are needed.
pub(in crate::http) fn add_lines<'a>(
    mut view: OrderView,
    order: &Order,
    pizzas: impl Iterator<Item = &'a Pizza> + Clone,
    kitchen: &Kitchen,
    now: Millis,
) -> OrderView {
    view.doubts =
        kitchen.list_doubts(order, pizzas.clone(), now).iter().map(|doubt| doubt.as_str().to_owned()).collect();
    view.total = kitchen.price_order(order).map(Known);
    view.unread_notes = kitchen.list_unread_notes(order).into_iter().cloned().collect();
    let judged = kitchen.judge_items(order, pizzas);
    let conflicts = judged.iter().flat_map(|own| &own.conflicts).cloned().collect();
    view.item_allergens =
        judged.iter().map(|own| ItemAllergens::new(own.statement.unknown.clone(), own.avoided.clone())).collect();
    let describe = |(n, (item, JudgedItem { statement, .. })): (usize, (&Item, JudgedItem))| {
        let line = LineView {
            title: name_recipe(&item.recipe, kitchen),
            side: n >= order.items.len(),
            size: name_size(item, kitchen).unwrap_or_default(),
            options: item.options.iter().map(|choice| name_option(item, &choice.id, kitchen)).collect(),
            ..LineView::default()
        };
        line.with_allergens(statement)
    };
    let items = order.list_items();
    view.lines = items.iter().zip(judged).enumerate().map(describe).collect();
    view.allergy = AllergyView::of(&order.allergy, conflicts).map(|own| Known(own.with_items(&order.allergy, &items)));
    view
}

/// Builds the view of an open order with its forecast.
pub(in crate::http) fn describe_with_forecast(
    order: &Order,
    kitchen: &Kitchen,
    now: Millis,
    forecast: Option<Forecast>,
) -> OrderView {
    let walls = forecast.map(|times| times.to_wall(kitchen, now));
    let (ready_at_p50, ready_at_p95) = walls.map(|(p50, p95)| (rfc3339(p50), rfc3339(p95))).unzip();
    OrderView { ready_at_p50, ready_at_p95, ..describe_open_order(order, kitchen, now) }
}

/// Builds the view of a closed order from the archive.
pub(crate) fn describe_archived_order(archived: &ArchivedOrder) -> OrderView {
    let order = &archived.order;
    // Use the closing time as `now`, so that the durations of a closed order stop growing.
    let now = order.ended_at.unwrap_or(order.placed_at);
    let mut view = describe_order(order, archived.pizzas.iter().map(|p| describe_pizza(p, now)).collect());
    view.took_ms = order.ended_at.map(|at| until(order.measure_age(at), 0));
    view.late_ms = order.ended_at.map(|at| order.measure_lateness(at));
    view
}

fn describe_order(order: &Order, pizzas: Vec<PizzaView>) -> OrderView {
    OrderView {
        id: order.id.to_string(),
        number: Some(order.number),
        status: order.status.as_str().to_owned(),
        classic_status: order.status.classic().to_owned(),
        source: Some(word(&order.source)),
        priority: order.priority,
        daily_number: Some(order.daily_number).filter(|number| *number > 0),
        items: order.list_items().into_iter().map(Known).collect(),
        total: None,
        lines: Vec::new(),
        allergy: None,
        doubts: Vec::new(),
        unread_notes: Vec::new(),
        item_allergens: Vec::new(),
        staff_notes: order.list_staff_notes(),
        destination: order.handover.destination.map(|to| to.as_str().to_owned()),
        table: order.handover.table.clone(),
        phone: order.handover.phone.reveal().to_owned(),
        note: Some(order.note.clone()).filter(|note| !note.is_empty()),
        placed_at: rfc3339(order.placed_wall),
        promised_at: rfc3339(order.promised_wall()),
        ready_at: order.ready_wall.map(rfc3339),
        scheduled: order.is_scheduled,
        undo_until: order.collected.filter(|_| !order.is_erased).map(|(_, wall)| rfc3339(wall + UNDO_MS)),
        display_number: order.ticket.display_number.clone(),
        guest_name: order.ticket.guest_name.reveal().to_owned(),
        reference: order.ticket.reference.clone(),
        promised_in_ms: None,
        ended_at: ended_at(order),
        ready_at_p50: None,
        ready_at_p95: None,
        took_ms: None,
        late_ms: None,
        reason: order.reason.as_deref().map(brigade_kitchen::render_text),
        pizzas,
        discarded: order.discarded.iter().map(|d| describe_discard(d, order)).collect(),
    }
}

/// Returns the wall-clock time at which the order was closed, as in the food-safety record. If the clocks were set back while the order was
/// open, it would appear to have been closed before it was placed. The time is then computed from the order's age.
fn ended_at(order: &Order) -> Option<String> {
    let by_age = order.placed_wall.saturating_add(order.measure_age(order.ended_at?));
    Some(rfc3339(order.ended_wall.filter(|wall| *wall > order.placed_wall).unwrap_or(by_age)))
}

fn describe_discard(discarded: &DiscardedPizza, order: &Order) -> DiscardedView {
    DiscardedView {
        id: discarded.pizza.to_string(),
        reason: word(&discarded.reason),
        held_too_long: discarded.was_held_too_long(),
        state: word(&discarded.state),
        after_ms: until(discarded.at, order.placed_at),
    }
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
