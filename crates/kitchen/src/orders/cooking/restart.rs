//! Starts the open orders again after a restore (see `state::restored`).

use std::collections::BTreeMap;

use crate::message::Ending;
use crate::orders::order::{DiscardedPizza, Waiting};
use crate::{DiscardReason, Kitchen, Order, Pizza, PizzaId, PizzaState};

/// Renumbers the open orders consecutively, ending at the current log index, and queues their pizzas again. A packed one may
/// have been handed out since the backup, or have burnt with the kitchen.
pub(crate) fn restart_orders(kitchen: &mut Kitchen) {
    let mut orders: Vec<Order> = kitchen.orders.values().cloned().collect();
    orders.sort_by_key(|order| order.number);
    let mut old: BTreeMap<PizzaId, Pizza> = kitchen.pizzas.iter().map(|(id, pizza)| (*id, pizza.clone())).collect();
    old.keys().for_each(|id| drop(kitchen.pizzas.remove(*id)));
    let first = kitchen.index() - orders.len() as u64 + 1;
    for (order, number) in orders.into_iter().zip(first..) {
        restart_order(kitchen, order, number, &mut old);
    }
    let open = kitchen.pizzas.values().filter(|p| p.is_open()).count();
    kitchen.pizzas.open = open as u32;
}

fn restart_order(kitchen: &mut Kitchen, mut order: Order, number: u64, old: &mut BTreeMap<PizzaId, Pizza>) {
    order.number = number;
    order.status = crate::OrderStatus::Accepted;
    (order.delay.incident, order.delay.is_restored) = (None, order.ready_wall.is_some());
    for item in 0..order.pizzas.len() {
        let Some(previous) = old.remove(&order.pizzas[item]) else { continue };
        let id = PizzaId { order: number, ..previous.id };
        order.pizzas[item] = id;
        if previous.state == PizzaState::Packed {
            kitchen.pizzas.packed -= 1;
            crate::orders::counter::holding::forget_pizza(kitchen, &order.id, previous.id, Ending::PizzaDiscarded);
        }
        let mut new = Pizza::new(id, &order, previous.item(), kitchen.now());
        super::lifecycle::fill_pizza(kitchen, &mut new);
        kitchen.pizzas.insert(new, Waiting::ToBegin);
        if previous.state != PizzaState::Queued {
            kitchen.pizzas.discarded += 1;
            crate::journal::count_waste(kitchen);
            order.discarded.push(lost_pizza_record(kitchen, previous));
        }
    }
    kitchen.scratch.allergies.request_review(&order);
    kitchen.orders.insert(order);
}

/// Builds the discard record for a pizza that is abandoned because of the restore. The record is needed for food safety.
fn lost_pizza_record(kitchen: &Kitchen, pizza: Pizza) -> DiscardedPizza {
    DiscardedPizza {
        pizza: pizza.id,
        reason: DiscardReason::Lost,
        state: pizza.state,
        at: kitchen.now(),
        wall: kitchen.wall(),
        recipe_version: pizza.recipe_version,
        history: pizza.history,
        judgements: pizza.judgements,
        word: None,
    }
}
