//! Deletes the oldest orders and food-safety records once the archive exceeds `archive_orders_max` or `food_safety_records_max`.
//!
//! The limits are row counts, not ages. They bound the disk usage and do not depend on a clock, so a clock that jumps can't empty the
//! archive. Each log entry deletes only a few rows, so lowering a limit does not stall the kitchen.

use super::status_index;
use crate::orders::food_safety;
use crate::orders::order::archived_order;
use crate::orders::order::{archive_key, archive_number_key, number_of};
use crate::state::rows::{Row, decode, encode};
use crate::{Archive, Kitchen, Order, OrderId, OrderStatus};

/// Maximum number of deletions per log entry, counted separately for orders and records.
const DELETED_MAX: usize = 4;
/// Key prefix for the archive's list of scheduled orders (orders that were placed for a later time). The list is sorted by the log index at
/// which each order was closed.
const POSTPONED: &[u8] = b"l/";

/// Deletes the oldest orders and records if there are too many, but only a few at a time.
pub(crate) fn apply_retention_limits(kitchen: &mut Kitchen, archive: &dyn Archive) {
    delete_postponed_order(kitchen, archive);
    for _ in 0..DELETED_MAX {
        delete_oldest_order(kitchen, archive);
        delete_oldest_record(kitchen);
    }
}

/// Records the log index at which a scheduled order closes, so that its retention is measured from that point. Normally, the orders
/// with the lowest numbers are deleted first. That rule would delete a scheduled order too soon, because such an order may be placed
/// long before it closes.
pub(in crate::orders) fn postpone_deletion(kitchen: &mut Kitchen, order: &Order) {
    if order.ready_wall.is_some() {
        let key = [POSTPONED, &kitchen.index().to_be_bytes(), &order.number.to_be_bytes()].concat();
        kitchen.scratch.archive.push(Row { key, value: Some(encode(&(kitchen.index(), order.number, &order.id))) });
    }
}

/// Returns a key that is just before the scheduled orders that were closed at this log index.
pub fn scheduled_key(index: u64) -> Vec<u8> {
    [POSTPONED, &index.to_be_bytes()].concat()
}

/// Returns the log index at which a scheduled order was closed, its number and its ID. None if the row is of another kind.
pub fn read_scheduled_row(key: &[u8], value: &[u8]) -> Option<(u64, u64, OrderId)> {
    key.starts_with(POSTPONED).then(|| decode(value).ok())?
}

fn has_too_many_orders(kitchen: &Kitchen) -> bool {
    let max = kitchen.settings().archive_orders_max;
    max > 0 && kitchen.orders.ended.iter().sum::<u64>() - kitchen.orders.deleted > u64::from(max)
}

fn delete_postponed_order(kitchen: &mut Kitchen, archive: &dyn Archive) {
    let first = has_too_many_orders(kitchen).then(|| archive.next(POSTPONED)).flatten();
    let Some((key, value)) = first.filter(|(key, _)| key.starts_with(POSTPONED)) else { return };
    let (closed, number, id): (u64, u64, OrderId) = decode(&value).expect("only this module writes such rows");
    if find_oldest_order(kitchen, archive).is_some_and(|(oldest, _)| oldest < closed) {
        return;
    }
    if is_reopened(kitchen, &id) {
        return;
    }
    kitchen.orders.deleted += 1;
    // If the order was returned to the backend and then assigned again, the archive may hold a newer row under the same ID.
    let current = archived_order(archive, &id).filter(|archived| archived.order.number == number);
    let is_current = current.is_some();
    status_index::remove_order(kitchen, current.map_or(OrderStatus::Returned, |it| it.order.status), number);
    let keys = [key, archive_number_key(number)].into_iter().chain(is_current.then(|| archive_key(&id)));
    kitchen.scratch.archive.extend(keys.map(|key| Row { key, value: None }));
}

/// An order that is being remade is written to the archive again, so it can be deleted only afterwards.
fn is_reopened(kitchen: &Kitchen, id: &OrderId) -> bool {
    kitchen.rules().spares_repeated_orders() && kitchen.orders.get(id).is_some_and(|order| order.reopened.is_some())
}

fn find_oldest_order(kitchen: &Kitchen, archive: &dyn Archive) -> Option<(u64, Option<OrderId>)> {
    let (key, id) = archive.next(&archive_number_key(kitchen.orders.deleted_upto))?;
    Some((number_of(&key)?, String::from_utf8(id).ok().and_then(|id| OrderId::try_from(id).ok())))
}

fn delete_oldest_order(kitchen: &mut Kitchen, archive: &dyn Archive) {
    // If the current log entry archives an order, that order is not visible in the archive yet. This is harmless, because that order is
    // never the oldest.
    let Some((number, id)) = has_too_many_orders(kitchen).then(|| find_oldest_order(kitchen, archive)).flatten() else {
        return;
    };
    if id.as_ref().is_some_and(|id| is_reopened(kitchen, id)) {
        return;
    }
    let archived = id.as_ref().and_then(|id| archived_order(archive, id));
    if archived.as_ref().is_some_and(|archived| archived.order.ready_wall.is_some()) {
        kitchen.orders.deleted_upto = number;
        return;
    }
    // If the archive holds a scheduled order that was closed before this order was placed, the scheduled order must be deleted first.
    let own_turn = [POSTPONED, &number.to_be_bytes()].concat();
    if archive.next(POSTPONED).is_some_and(|(key, _)| key < own_turn) {
        return;
    }
    kitchen.orders.deleted += 1;
    kitchen.orders.deleted_upto = number;
    let current = archived.filter(|archived| archived.order.number == number);
    // The row under this ID may be that of a later assignment.
    let id = id.filter(|_| current.is_some() || !kitchen.rules().spares_repeated_orders());
    status_index::remove_order(kitchen, current.map_or(OrderStatus::Returned, |it| it.order.status), number);
    kitchen.scratch.archive.push(Row { key: archive_number_key(number), value: None });
    kitchen.scratch.archive.extend(id.map(|id| Row { key: archive_key(&id), value: None }));
}

fn delete_oldest_record(kitchen: &mut Kitchen) {
    let max = kitchen.settings().food_safety_records_max;
    let chain = &mut kitchen.orders.food;
    if max == 0 || chain.records - chain.let_go <= u64::from(max) {
        return;
    }
    chain.let_go += 1;
    let key = food_safety::archive_key(chain.let_go);
    kitchen.scratch.archive.push(Row { key, value: None });
}
