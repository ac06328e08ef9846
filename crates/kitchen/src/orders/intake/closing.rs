//! Closes an order as READY, CANCELLED, FAILED or RETURNED, and moves it to the archive.

use super::announcing::announce_order;
use super::later;
use crate::message::{Ending, Message, OrderReason};
use crate::orders::archive::{retention, status_index};
use crate::orders::cooking::lifecycle;
use crate::orders::counter::holding;
use crate::orders::order::{ArchivedOrder, Order, OrderStatus, archive_key, archive_number_key};
use crate::orders::pizza::{DiscardReason, Pizza, PizzaState};
use crate::orders::{doubts, food_safety};
use crate::state::rows::{Row, encode};
use crate::{Kitchen, OrderId, PizzaId, journal, people, work};

/// Closes an order, and moves the order and its pizzas to the archive. This is the only place where orders are closed.
pub(in crate::orders) fn end_order(kitchen: &mut Kitchen, id: &OrderId, status: OrderStatus, reason: Option<Message>) {
    let Some(mut order) = kitchen.orders.remove(id) else { return };
    if let Some(incident) = order.delay.incident.take() {
        people::close_incident(kitchen, incident, Ending::OrderClosed);
    }
    order.status = status;
    order.reason = reason.map(|reason| kitchen.store_text(reason));
    order.is_scheduled = false;
    order.prices = kitchen.list_prices(&order);
    order.ended_at = Some(kitchen.now());
    order.ended_wall = Some(kitchen.wall());
    let mut pizzas: Vec<Pizza> = order.pizzas.iter().filter_map(|p| lifecycle::take_pizza(kitchen, *p)).collect();
    pizzas.iter_mut().for_each(|pizza| record_and_cancel_attempts(kitchen, pizza));
    if status == OrderStatus::Ready {
        order.sides.iter_mut().for_each(|side| kitchen.stock.deduct(&std::mem::take(&mut side.uses)));
    } else {
        pizzas.iter().for_each(|pizza| holding::forget_pizza(kitchen, id, pizza.id, Ending::OrderClosed));
    }
    announce_order(kitchen, &order);
    let number_key = archive_number_key(order.number);
    kitchen.scratch.archive.push(Row { key: number_key, value: Some(id.as_str().as_bytes().to_vec()) });
    if order.reopened.is_none() {
        count_result(kitchen, &order);
        journal::note_closing(kitchen, &order);
        retention::postpone_deletion(kitchen, &order);
    }
    let archived = ArchivedOrder { order, pizzas };
    journal::count_closing(kitchen, &archived);
    status_index::move_order(kitchen, &archived.order, None);
    food_safety::record_pizzas(kitchen, &archived);
    kitchen.scratch.archive.push(Row { key: archive_key(id), value: Some(encode(&archived)) });
}

fn count_result(kitchen: &mut Kitchen, order: &Order) {
    let slot = match order.status {
        OrderStatus::Cancelled => 1,
        OrderStatus::Failed => 2,
        OrderStatus::Returned => 3,
        OrderStatus::Ready | OrderStatus::Collected | OrderStatus::Accepted | OrderStatus::InProgress => 0,
    };
    kitchen.orders.ended[slot] += 1;
    if order.status == OrderStatus::Ready {
        let is_late = later::is_late(order.measure_lateness(kitchen.now()), order.ready_wall.is_some());
        kitchen.orders.promises[usize::from(is_late)] += 1;
        kitchen.outlook.calibrate(order, kitchen.now());
    }
}

/// Cancels the pizza's open attempts and adds them to its history. For example, a bake may still be open if the kitchen's own timer
/// marked the pizza as baked before the oven reported that the bake had ended.
fn record_and_cancel_attempts(kitchen: &mut Kitchen, pizza: &mut Pizza) {
    work::record_overtaken(kitchen, pizza);
    for attempt in kitchen.attempts.ids_of(pizza.id) {
        work::request_cancel(kitchen, attempt);
    }
}

/// Closes an order as READY if all its pizzas are packed, and none is in doubt. An order that has none is closed in `sides`.
pub(in crate::orders) fn end_order_if_ready(kitchen: &mut Kitchen, id: &OrderId) {
    let Some(order) = kitchen.orders.get(id) else { return };
    let packed = |p: &PizzaId| kitchen.pizzas.get(p).is_some_and(|p| p.state == PizzaState::Packed);
    if !order.pizzas.is_empty() && order.pizzas.iter().all(packed) {
        doubts::finish_order(kitchen, id);
    }
}

/// Closes an order as FAILED, after an operator has given it up.
pub(crate) fn fail_order(kitchen: &mut Kitchen, order: &OrderId, why: OrderReason) {
    let Some(pizzas) = kitchen.orders.get(order).map(|o| o.pizzas.clone()) else { return };
    for pizza in pizzas {
        if kitchen.pizzas.get(&pizza).is_some_and(|p| p.state != PizzaState::Packed) {
            lifecycle::discard(kitchen, pizza, DiscardReason::Cancelled, false);
        }
    }
    end_order(kitchen, order, OrderStatus::Failed, Some(why.into()));
}

/// Closes an order that will not be made here.
pub(crate) fn abandon_order(kitchen: &mut Kitchen, id: &OrderId, end: OrderStatus, why: OrderReason) {
    for pizza in kitchen.orders.get(id).map(|o| o.pizzas.clone()).unwrap_or_default() {
        lifecycle::discard(kitchen, pizza, DiscardReason::Cancelled, false);
    }
    end_order(kitchen, id, end, Some(why.into()));
}
