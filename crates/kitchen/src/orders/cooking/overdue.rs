//! Asks a person before starting an order that is long overdue, because its guest has probably left.
//!
//! The limit `overdue_ms` counts from the promised time. It starts again whenever a pizza of the order is started, so an order that is
//! late but moving is not interrupted.

use super::{lifecycle, outage};
use crate::{DiscardReason, Kitchen, Millis, Order, OrderId, PizzaState, Question, people};

/// Returns the kitchen time at which the order becomes overdue. Returns None if the kitchen does not ask, or has asked already.
fn find_overdue_at(kitchen: &Kitchen, order: &Order) -> Option<Millis> {
    let limit_ms = kitchen.settings().overdue_ms;
    let asks = limit_ms > 0 && order.delay.incident.is_none();
    asks.then(|| (order.delay.accepted_late_ms + limit_ms + 1).saturating_add_signed(-order.measure_lateness(0)))
}

/// Brings the next check forward, if this order becomes overdue before it.
pub(in crate::orders) fn watch_order(kitchen: &mut Kitchen, order: &Order) {
    kitchen.orders.overdue_at = kitchen.orders.overdue_at().into_iter().chain(find_overdue_at(kitchen, order)).min();
}

pub(crate) fn ask_if_overdue_is_due(kitchen: &mut Kitchen) {
    if kitchen.orders.overdue_at().is_some_and(|at| at <= kitchen.now()) {
        ask_about_overdue_orders(kitchen);
    }
}

/// Raises an incident for each overdue order, and schedules the next check.
pub(crate) fn ask_about_overdue_orders(kitchen: &mut Kitchen) {
    let times = kitchen.orders.values().filter_map(|order| Some((find_overdue_at(kitchen, order)?, order)));
    let (overdue, later): (Vec<_>, Vec<_>) = times.partition(|(at, _)| *at <= kitchen.now());
    let (overdue, next_at) =
        (overdue.into_iter().map(|(_, order)| order.id.clone()), later.iter().map(|(at, _)| *at).min());
    for id in overdue.collect::<Vec<_>>() {
        ask_about_order(kitchen, &id);
    }
    kitchen.orders.overdue_at = next_at;
}

/// Asks about each order for later that came from a backup and whose time has passed, however recently. It may have been handed out or
/// cancelled after the backup was made.
pub(super) fn ask_about_restored_orders(kitchen: &mut Kitchen) {
    let (now, restored) = (kitchen.now(), kitchen.orders.values().filter(|order| order.delay.is_restored));
    for id in restored.map(|order| order.id.clone()).collect::<Vec<_>>() {
        let order = kitchen.orders.get_mut(&id).expect("it was just listed");
        order.delay.is_restored = false;
        if order.measure_lateness(now) > 0 && order.delay.incident.is_none() {
            ask_about_order(kitchen, &id);
        }
    }
}

/// Lets a person decide whether an order is made, unless it is closed or already waits for that decision.
pub(crate) fn ask_once_about_order(kitchen: &mut Kitchen, id: &OrderId) {
    if kitchen.orders.get(id).is_some_and(|order| order.delay.incident.is_none()) {
        ask_about_order(kitchen, id);
    }
}

fn ask_about_order(kitchen: &mut Kitchen, id: &OrderId) {
    let incident = people::raise_incident(kitchen, Question::OrderOverdue { order: id.clone() }, None);
    set_incident(kitchen, id, Some(incident));
}

fn set_incident(kitchen: &mut Kitchen, id: &OrderId, incident: Option<u64>) {
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    order.delay.incident = incident;
    order.pizzas.clone().into_iter().for_each(|pizza| lifecycle::index_pizza(kitchen, pizza));
}

/// Returns an order to the queue after a person has confirmed it. Pizzas that were packed before the order stalled are remade.
pub(crate) fn cook_overdue_order(kitchen: &mut Kitchen, id: &OrderId) {
    set_incident(kitchen, id, None);
    note_progress(kitchen, id);
    for pizza in kitchen.orders.get(id).map(|order| order.pizzas.clone()).unwrap_or_default() {
        if kitchen.pizzas.get(&pizza).is_some_and(|pizza| pizza.state == PizzaState::Packed) {
            lifecycle::discard(kitchen, pizza, DiscardReason::Stale, true);
        }
    }
    ask_about_overdue_orders(kitchen);
}

/// Starts the limit again for an order that is late.
pub(in crate::orders) fn note_progress(kitchen: &mut Kitchen, id: &OrderId) {
    let late_ms = kitchen.orders.get(id).map_or(0, |order| order.measure_lateness(kitchen.now()));
    if late_ms > 0 {
        kitchen.orders.get_mut(id).expect("it was looked up above").delay.accepted_late_ms = late_ms as Millis;
    }
}

/// Records that an order was already late when the backend assigned it.
pub(crate) fn note_late_arrival(kitchen: &mut Kitchen, id: &OrderId, late_ms: Millis) {
    if late_ms == 0 {
        return;
    }
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    order.delay.arrived_late_ms = late_ms.min(outage::DELAY_MS_MAX);
    let order = order.clone();
    watch_order(kitchen, &order);
}
