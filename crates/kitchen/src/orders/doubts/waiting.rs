//! Keeps a cooked order from becoming READY while its food is in doubt, and has staff asked about it. Since rules version 12.

use super::{Doubt, bakes};
use crate::orders::counter::{self, late_hand_outs};
use crate::orders::intake::closing;
use crate::state::rows::InMemory;
use crate::state::table::{Table, owns_rows};
use crate::{ArchivedOrder, Kitchen, OrderId, OrderStatus};

/// The open orders that a doubt has kept from becoming READY.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct WaitingOrders {
    rows: Table<OrderId, ()>,
}

owns_rows!(WaitingOrders, OrderId, ());

/// Closes an order whose dishes are all done as READY, unless its food is in doubt.
pub(in crate::orders) fn finish_order(kitchen: &mut Kitchen, id: &OrderId) {
    let Some(order) = kitchen.orders.get(id) else { return };
    let pizzas = order.pizzas.iter().filter_map(|id| kitchen.pizzas.get(id));
    // An order that was READY before stays so while its other pizzas age. Their limit is checked at the hand-out.
    let has_aged = |doubt: &Doubt| matches!(doubt, Doubt::HoldingLimit(_)) && order.reopened.is_some();
    let is_doubted = kitchen.rules().settles_doubts()
        && kitchen
            .list_doubts(order, pizzas, kitchen.now())
            .iter()
            .any(|doubt| doubt.is_about_food() && !has_aged(doubt));
    if !is_doubted {
        if kitchen.rules().settles_doubts() {
            order.pizzas.iter().for_each(|pizza| kitchen.attempts.note_on_counter(*pizza));
        }
        bakes::close_settled_questions(kitchen, id);
        return closing::end_order(kitchen, id, OrderStatus::Ready, None);
    }
    if !kitchen.waiting_orders.contains(id) {
        kitchen.waiting_orders.rows.insert(id.clone(), ());
    }
    let Some(ArchivedOrder { order, pizzas }) = counter::copy_waiting(kitchen, id, &InMemory::new()) else { return };
    kitchen.scratch.allergies.request_review(&order);
    late_hand_outs::watch_expired(kitchen, &order, &pizzas);
    pizzas.iter().for_each(|pizza| bakes::ask_about_bake(kitchen, &order, pizza));
}

/// Makes the orders READY whose doubts have ended.
pub(crate) fn review_waiting_orders(kitchen: &mut Kitchen) {
    for id in Vec::from_iter(kitchen.waiting_orders.keys().cloned()) {
        bakes::close_settled_questions(kitchen, &id);
        closing::end_order_if_ready(kitchen, &id);
        if !kitchen.orders.contains(&id) {
            kitchen.waiting_orders.rows.remove(&id);
        }
    }
}
