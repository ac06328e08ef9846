//! Finds and changes the orders that have not been handed out.
//!
//! A READY order is in the archive, which can't be searched by dish, so the latest of these orders are listed in the state. So are
//! those that a guest with an allergy has received in the last day.

pub(super) mod holding;
pub(super) mod late_hand_outs;
pub mod printing;
pub(super) mod recovering;
pub(crate) mod reopening;
pub mod sides;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::order::archive_key;
use super::order::archived_order;
use crate::state::rows::{InMemory, decode, encode};
use crate::state::table::{Table, owns_rows};
use crate::{Archive, ArchivedOrder, Kitchen, Order, OrderId, OrderStatus, RecipeId, Row};

/// Maximum number of listed orders. Some kitchens never record a hand-out.
const LISTED_MAX: usize = 500;
/// Time for which a served guest is warned of an added allergen, in milliseconds. A later change is more likely a new recipe.
const SERVED_MS: u64 = 24 * 3_600_000;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Counter {
    rows: Table<OrderId, Listed>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Listed {
    /// Index of the log entry that made the order READY.
    index: u64,
    recipes: BTreeSet<RecipeId>,
    #[serde(default)]
    daily_number: u32,
    /// Time of the hand-out, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    served_wall: Option<u64>,
}

impl Listed {
    fn has_expired(&self, wall: u64) -> bool {
        self.served_wall.is_some_and(|served_wall| wall > served_wall + SERVED_MS)
    }
}

owns_rows!(Counter, OrderId, Listed);

impl Kitchen {
    /// Returns the orders that wait at the counter.
    pub fn list_ready(&self) -> impl Iterator<Item = &OrderId> {
        self.counter.list_numbers().map(|(id, _)| id)
    }

    /// Returns the orders at the counter that have this daily number.
    pub fn list_ready_with_number(&self, number: u32) -> Vec<OrderId> {
        self.counter.list_numbers().filter(|(_, own)| *own == number).map(|(id, _)| id.clone()).collect()
    }
}

impl Counter {
    pub(super) fn list_numbers(&self) -> impl Iterator<Item = (&OrderId, u32)> {
        self.iter().filter(|(_, listed)| listed.served_wall.is_none()).map(|(id, listed)| (id, listed.daily_number))
    }

    pub(super) fn list_with_any(&self, recipes: &BTreeSet<RecipeId>, wall: u64) -> Vec<OrderId> {
        // A served dish may have a topping that only other dishes still offer.
        let has_any = |listed: &Listed| {
            (listed.served_wall.is_some() || !listed.recipes.is_disjoint(recipes)) && !listed.has_expired(wall)
        };
        self.iter().filter(|(_, listed)| has_any(listed)).map(|(id, _)| id.clone()).collect()
    }
}

impl Order {
    /// Returns true if the order may still reach its guest.
    pub fn awaits_hand_out(&self) -> bool {
        self.status.is_open() || self.status == OrderStatus::Ready
    }
}

pub(super) fn note_status(kitchen: &mut Kitchen, order: &Order) {
    let is_served = order.status == OrderStatus::Collected && !order.allergy.avoid.is_empty();
    let served_wall = is_served.then(|| kitchen.wall());
    if order.status != OrderStatus::Ready && served_wall.is_none() {
        kitchen.counter.rows.remove(&order.id);
        return;
    }
    if let Some(wall) = served_wall {
        let expired = kitchen.counter.iter().filter(|(_, listed)| listed.has_expired(wall));
        for id in expired.map(|(id, _)| id.clone()).collect::<Vec<_>>() {
            kitchen.counter.rows.remove(&id);
        }
    }
    if kitchen.counter.len() >= LISTED_MAX
        && let Some(oldest) = kitchen.counter.iter().min_by_key(|(_, listed)| listed.index).map(|(id, _)| id.clone())
    {
        kitchen.counter.rows.remove(&oldest);
    }
    let items = order.items.iter().chain(order.sides.iter().map(|side| &side.item));
    let recipes = items.map(|item| item.recipe.clone()).collect();
    let listed = Listed { index: kitchen.index(), recipes, daily_number: order.daily_number, served_wall };
    kitchen.counter.rows.insert(order.id.clone(), listed);
}

/// Like `archived_order`, but also sees the rows that the present entry has written.
pub(super) fn find_closed(kitchen: &Kitchen, id: &OrderId, archive: &dyn Archive) -> Option<ArchivedOrder> {
    let key = archive_key(id);
    match kitchen.scratch.archive.iter().rfind(|row| row.key == key) {
        Some(row) => Some(decode(row.value.as_ref()?).expect("this entry has encoded it")),
        None => archived_order(archive, id),
    }
}

pub(super) fn find_ready(kitchen: &Kitchen, id: &OrderId, archive: &dyn Archive) -> Option<ArchivedOrder> {
    let is_closed = !kitchen.orders.contains(id);
    is_closed.then(|| find_closed(kitchen, id, archive))?.filter(|closed| closed.order.status == OrderStatus::Ready)
}

/// Returns a READY order if the present entry has changed it.
pub(super) fn find_just_changed(kitchen: &Kitchen, id: &OrderId) -> Option<Order> {
    find_ready(kitchen, id, &InMemory::new()).map(|ready| ready.order)
}

/// Returns a copy of an open or READY order with its pizzas.
pub(super) fn copy_waiting(kitchen: &Kitchen, id: &OrderId, archive: &dyn Archive) -> Option<ArchivedOrder> {
    let Some(order) = kitchen.orders.get(id) else { return find_ready(kitchen, id, archive) };
    let pizzas = order.pizzas.iter().filter_map(|id| kitchen.pizzas.get(id)).cloned().collect();
    Some(ArchivedOrder { order: order.clone(), pizzas })
}

pub(super) fn store_closed(kitchen: &mut Kitchen, closed: &ArchivedOrder) {
    kitchen.scratch.archive.push(Row { key: archive_key(&closed.order.id), value: Some(encode(closed)) });
}

/// Changes an open or READY order. Returns false if there is none.
pub(super) fn update_order(
    kitchen: &mut Kitchen,
    id: &OrderId,
    archive: &dyn Archive,
    change: impl FnOnce(&mut Order),
) -> bool {
    if let Some(order) = kitchen.orders.get_mut(id) {
        change(order);
        return true;
    }
    let Some(mut ready) = find_ready(kitchen, id, archive) else { return false };
    change(&mut ready.order);
    store_closed(kitchen, &ready);
    true
}
