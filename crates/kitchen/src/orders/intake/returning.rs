//! Hands the backend's unstarted orders back while the kitchen can't cook, so that other kitchens can make them.
//!
//! An order stays if no other kitchen could take it. During a hold, it also stays for as long as it can be on time. A breakdown has no
//! known end, so the order then leaves after `return_after_ms`.

use super::closing::abandon_order;
use super::later;
use crate::message::OrderReason;
use crate::{Kitchen, Millis, Order, OrderId, OrderStatus, Recipe, Reply};

/// How long a hold is assumed to last if staff have not said when it ends.
const PAUSE_MS: Millis = 300_000;

/// Returns the time at which `return_orders` should be called, or None if no order is to be handed back.
pub(crate) fn return_due_at(kitchen: &Kitchen) -> Option<Millis> {
    let since = kitchen.status.out_of_order_since()?;
    let earliest = kitchen.orders.values().filter_map(|order| find_return_at(kitchen, order)).min()?;
    Some(earliest.max(since + kitchen.settings().return_after_ms))
}

pub(crate) fn return_orders(kitchen: &mut Kitchen) {
    let is_due = |order: &&Order| find_return_at(kitchen, order).is_some_and(|at| at <= kitchen.now());
    let orders: Vec<OrderId> = kitchen.orders.values().filter(is_due).map(|order| order.id.clone()).collect();
    let why = OrderReason::KitchenDown { status: kitchen.status().text() };
    for id in orders {
        abandon_order(kitchen, &id, OrderStatus::Returned, why.clone());
    }
}

pub(crate) fn announce_pause(kitchen: &mut Kitchen, duration_ms: Millis) -> Reply {
    if kitchen.held_zones().is_empty() {
        return Reply::Unchanged;
    }
    kitchen.feed.set_pause_end(Some(kitchen.now().saturating_add(duration_ms)));
    Reply::Done
}

fn find_return_at(kitchen: &Kitchen, order: &Order) -> Option<Millis> {
    let earliest = later::find_return_at(kitchen, order).filter(|_| !kitchen.feed.must_stay(&order.id))?;
    let recipes = order.items.iter().filter_map(|item| kitchen.recipes.for_item(item));
    let latest_start = order.promised_at.saturating_sub(recipes.map(Recipe::work_ms).max().unwrap_or(0));
    let can_wait = find_pause_end(kitchen).is_some_and(|end| end <= latest_start);
    Some(if can_wait { earliest.max(latest_start) } else { earliest })
}

fn find_pause_end(kitchen: &Kitchen) -> Option<Millis> {
    let is_paused = kitchen.rules().keeps_orders_in_pause() && !kitchen.held_zones().is_empty();
    let since = kitchen.status.out_of_order_since().filter(|_| is_paused)?;
    Some(kitchen.feed.pause_ends_at().unwrap_or(since + PAUSE_MS))
}
