//! Handles duplicate and out-of-order requests: retries, reused IDs, and cancellations that arrive before their orders.

use serde::{Deserialize, Serialize};

use super::{cancelling, shops};
use crate::message::Denial;
use crate::state::table::{Table, owns_rows};
use crate::ticket::{EARLY_CANCELLATION_MS, EARLY_CANCELLATIONS_MAX, OrderContent, RETRY_MS};
use crate::{Archive, Entry, Kitchen, Millis, NewOrder, Order, OrderId, Refusal, Reply};

/// A cancellation that arrived before its order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EarlyCancellation {
    at: Millis,
    wall: u64,
    reason: String,
}

/// The early cancellations, by shop name (None for staff) and order ID.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct EarlyCancellations {
    rows: Table<(Option<String>, OrderId), EarlyCancellation>,
}

owns_rows!(EarlyCancellations, (Option<String>, OrderId), EarlyCancellation);

/// Returns an error unless `new` is a retry of the request that placed the order `known`.
pub(super) fn check_retry(kitchen: &Kitchen, known: &Order, new: &NewOrder) -> Result<(), Denial> {
    let (order, status) = (known.id.clone(), known.status.as_str().to_owned());
    if known.assignment.is_some() {
        return if known.is_same(new) { Ok(()) } else { Err(Refusal::IdempotencyKeyReused { order }.into()) };
    }
    if known.ended_at.zip(known.ended_wall).is_some_and(|(at, wall)| measure_age(kitchen, at, wall) > RETRY_MS) {
        return Err(Refusal::OrderEnded { order, status }.into());
    }
    let erased = known.is_erased.then(|| crate::personal::erase_guest(new).ok()).flatten();
    match find_difference(
        known,
        erased.as_ref().unwrap_or(new),
        measure_age(kitchen, known.placed_at, known.placed_wall),
    ) {
        Some(field) => Err(Refusal::OrderDiffers { order, status, field: field.to_owned() }.into()),
        None => Ok(()),
    }
}

/// Returns the time elapsed since an event that occurred at kitchen time `at` and wall-clock time `wall`. Normally uses kitchen time,
/// but falls back to the wall clock if an outage of unknown length occurred after the event.
pub(crate) fn measure_age(kitchen: &Kitchen, at: Millis, wall: u64) -> Millis {
    let by_wall = if kitchen.leadership.had_outage_after(at) { kitchen.wall().saturating_sub(wall) } else { 0 };
    kitchen.now().saturating_sub(at).max(by_wall)
}

/// Cancels an order. The cancellation of an unknown order is remembered.
pub(crate) fn cancel_or_remember(
    kitchen: &mut Kitchen,
    entry: &Entry,
    id: &OrderId,
    reason: &str,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    if kitchen.orders.find_known(id, archive).is_some() {
        return cancelling::cancel_order(kitchen, id, reason, archive);
    }
    let shop = shops::find_shop(entry);
    let (at, wall, reason) = (kitchen.now(), kitchen.wall(), reason.chars().take(200).collect());
    kitchen.early_cancellations.rows.insert((shop.clone(), id.clone()), EarlyCancellation { at, wall, reason });
    forget_early_cancellations(kitchen, &shop);
    // Reply `Unchanged`, because no order has changed. This reply also keeps early cancellations out of the audit log's `Orders`
    // section, so that a flood of them can't push other records out of that section.
    Ok(Reply::Unchanged)
}

/// Removes early cancellations that have expired. If `shop` has more than `EARLY_CANCELLATIONS_MAX` early cancellations, also removes
/// the oldest of them.
fn forget_early_cancellations(kitchen: &mut Kitchen, shop: &Option<String>) {
    let own = || kitchen.early_cancellations.iter().filter(|((owner, _), _)| owner == shop);
    let surplus = own().min_by_key(|(_, early)| early.at).filter(|_| own().count() > EARLY_CANCELLATIONS_MAX);
    let expired = kitchen.early_cancellations.iter().filter(|(_, early)| has_expired(kitchen, early));
    for key in expired.chain(surplus).map(|(key, _)| key.clone()).collect::<Vec<_>>() {
        kitchen.early_cancellations.rows.remove(&key);
    }
}

/// Returns the cancellation reason if a cancellation arrived before the order did. The cancellation must have come from staff or from
/// the order's owner.
pub(super) fn take_early_cancellation(kitchen: &mut Kitchen, id: &OrderId, owner: Option<String>) -> Option<String> {
    let found = [owner, None].map(|shop| kitchen.early_cancellations.rows.remove(&(shop, id.clone())));
    found.into_iter().flatten().find(|early| !has_expired(kitchen, early)).map(|early| early.reason)
}

fn has_expired(kitchen: &Kitchen, early: &EarlyCancellation) -> bool {
    measure_age(kitchen, early.at, early.wall) > EARLY_CANCELLATION_MS
}

fn find_difference(known: &Order, new: &NewOrder, age_ms: Millis) -> Option<&'static str> {
    let is_edited = known.changes.placed.is_some() && new.allergy.avoid.is_subset(&known.allergy.avoid);
    if !is_edited && !known.allergy.includes(&new.allergy, &new.items) {
        return Some("avoid_allergens");
    }
    let Order { note, priority, ticket, ready_wall, handover, changes, .. } = known;
    let items = &known.list_items();
    let handover = if changes.is_handover_corrected { &new.handover } else { handover };
    let content = OrderContent { items, note, priority: *priority, ticket, ready_wall: *ready_wall, handover };
    let NewOrder { items, note, priority, ticket, ready_wall, handover, .. } = new;
    let retry = OrderContent { items, note, priority: *priority, ticket, ready_wall: *ready_wall, handover };
    content.find_difference(retry, changes.placed.as_deref(), changes.placed_details.as_deref(), age_ms)
}
