//! Carries out a requested change in the database, once the order's kitchen has confirmed it, or while the order has no kitchen.

use brigade_api::Timestamp;
use brigade_protocol::exchange::ItemReport;
use brigade_protocol::{Id, Item, item};
use brigade_types::dish::Price;
use brigade_types::ticket::{OrderDetails, Ticket, are_same_items};

use super::Orders;
use super::changes::{ALLERGY_MISSING, Part, STALE, SUPERSEDED};
use super::merging::rebase_pending_request;
use super::new_order::{PROMISE_MS, PROMISE_MS_MAX};
use super::order::State;
use crate::input::make_printable;
use crate::store::{self, Connection, Error, OrderRow};

/// A restored kitchen is sent the edits of the READY orders that have changed within this time: one day.
const READY_MS: u64 = 86_400_000;

impl Orders {
    /// Applies a pending change request to an unassigned order. No kitchen has to confirm the change. Returns the updated order.
    pub(super) async fn amend_waiting_order(&self, row: OrderRow) -> Result<OrderRow, Error> {
        if row.amendment.requested.is_none() {
            return Ok(row);
        }
        let (wall, id) = (self.core.now().wall, row.id);
        let row = self.core.store().write(move |c| Box::pin(amend_waiting_in(c, id, wall))).await?;
        self.signals.signal_order(row.id.as_str());
        Ok(row)
    }
}

async fn amend_waiting_in(connection: &mut Connection, id: Id, wall: u64) -> Result<OrderRow, Error> {
    let mut row = store::lock_order(connection, &id).await?.ok_or(Error::Contention)?;
    let Some(change) = row.find_pending_change(wall).filter(|_| row.standing.state == State::Waiting) else {
        return Ok(row);
    };
    (row.amendment.requested, row.amendment.requested_details) = (None, None);
    row.amendment.undelivered.clear();
    let is_note_separate = std::mem::take(&mut row.amendment.is_note_separate);
    let previous = std::mem::take(&mut row.amendment.previous);
    let what = if previous.is_empty() || previous.iter().any(|list| are_same_items(list, &row.body.items)) {
        let before = std::mem::replace(&mut row.body.items, change.items);
        row.amendment.placed.get_or_insert(before);
        row.amendment.allergy.align(&row.body.items);
        let is_edited = change.details.is_some_and(|details| apply_details(&mut row, &details, wall));
        if is_edited { "edited while waiting" } else { "items changed while waiting" }
    } else {
        if let Some(OrderDetails { note, .. }) = change.details.filter(|_| is_note_separate) {
            let details = OrderDetails { note, ..row.body.to_details(0) };
            apply_details(&mut row, &details, wall);
        }
        row.amendment.refusal = Some(STALE.to_owned());
        "change of items refused"
    };
    store::amend_order(connection, &mut row, what.to_owned(), wall).await?;
    Ok(row)
}

/// Gives an order a new note, new labels and a new time. Returns false if it already has them.
pub(super) fn apply_details(row: &mut OrderRow, details: &OrderDetails, wall: u64) -> bool {
    let before = row.body.to_details(details.promise_ms);
    if before == *details {
        return false;
    }
    if details.ready_wall != before.ready_wall {
        let since_placed_ms =
            wall.saturating_sub(row.placed_wall).saturating_add(details.promise_ms.min(PROMISE_MS_MAX));
        row.body.promise_ms = if details.ready_wall.is_some() { PROMISE_MS } else { since_placed_ms };
    }
    let Ticket { display_number, guest_name, reference } = details.ticket.clone();
    (row.body.display_number, row.body.guest_name, row.body.reference) =
        (display_number, guest_name.reveal().to_owned(), reference);
    (row.body.note, row.body.ready_at) = (details.note.clone(), details.ready_wall.map(Timestamp));
    row.amendment.placed_details.get_or_insert(before);
    true
}

/// Stores the items and details that a kitchen reports. Returns false if the order is not assigned to that kitchen, or they are
/// invalid. An item whose price the report lacks keeps its own, or else gets one of `menu_prices`.
pub(crate) async fn record_items(
    connection: &mut Connection,
    kitchen: &Id,
    (order, assignment): (&Id, u64),
    report: &ItemReport,
    menu_prices: Vec<(Item, Price)>,
    wall: u64,
) -> Result<bool, Error> {
    let are_details_valid =
        |details: &OrderDetails| item::check_note(&details.note).and(details.ticket.check()).is_ok();
    let is_valid = !report.items.is_empty()
        && item::check_order(&report.items, "").is_ok()
        && report.details.as_deref().is_none_or(are_details_valid);
    let row = store::lock_order(connection, order).await?;
    let Some(mut row) = row.filter(|row| is_valid && is_in_kitchen(row, kitchen, assignment)) else {
        return Ok(false);
    };
    let refusal = report.refusal.as_deref().map(|why| make_printable(why, 1_000));
    if let Some(details) = &report.details {
        row.protect_staff_note(&details.note);
    }
    let is_edited = report.details.as_deref().is_some_and(|details| apply_details(&mut row, details, wall));
    let corrected = report.handover.as_deref().filter(|new| new.check().is_ok() && **new != row.amendment.handover);
    if let Some(handover) = corrected {
        row.amendment.handover = handover.clone();
        row.amendment.is_handover_corrected = true;
    }
    let is_edited = is_edited || corrected.is_some();
    let what = match &refusal {
        Some(why) => format!("{kitchen} refused to change the order: {why}"),
        None if is_edited || (row.has_allergy() && are_same_items(&row.body.items, &report.items)) => {
            format!("{kitchen} edited the order")
        }
        None => format!("{kitchen} changed the items"),
    };
    let before = std::mem::replace(&mut row.body.items, report.items.clone());
    row.amendment.placed.get_or_insert(before);
    let kept = std::mem::take(&mut row.amendment.prices);
    row.amendment.keep_prices(&[], [report.sale.list_prices(&report.items), kept, menu_prices].concat());
    if report.answered >= row.amendment.number && row.amendment.requested.is_some() {
        let is_newer = store::is_last_recovery(connection, row.amendment.edited_in_recovery).await?;
        match is_newer && may_answer_lost_edit(&row, report) {
            true => rebase_pending_request(&mut row, report.answered),
            false => record_answer(&mut row, report, refusal),
        }
    }
    store::amend_order(connection, &mut row, what, wall).await?;
    Ok(true)
}

/// Returns true if the answer may be to an edit that the database has lost. Its number can equal that of the pending request.
fn may_answer_lost_edit(row: &OrderRow, report: &ItemReport) -> bool {
    let (items, details) = row.find_target();
    let is_met = are_same_items(&items, &row.body.items) && details == row.body.to_details(0);
    !is_met && (report.answered > row.amendment.number || report.refusal.is_none())
}

fn record_answer(row: &mut OrderRow, report: &ItemReport, refusal: Option<String>) {
    let lacks_allergen = !row.amendment.undelivered.is_empty();
    let is_superseded = report.answered > row.amendment.number;
    let cause = is_superseded.then_some(SUPERSEDED).or(lacks_allergen.then_some(ALLERGY_MISSING));
    if let Some(earlier) = row.amendment.earlier_message.take().filter(|_| refusal.is_some()) {
        row.amendment.last_message = Some(earlier);
    }
    // A refusal outlasts the requests that the backend makes by itself.
    row.amendment.refusal = refusal.or(cause.map(str::to_owned)).or(row.amendment.refusal.take());
    row.settle_request(report.answered);
    if is_superseded && lacks_allergen {
        row.request_again(Part::Allergy, report.answered.saturating_add(1));
    }
}

fn is_in_kitchen(row: &OrderRow, kitchen: &Id, assignment: u64) -> bool {
    row.standing.awaits_hand_out() && row.standing.is_assigned_to(kitchen, assignment)
}

/// Resends edits to a kitchen that was restored from a backup, because the backup may be older than those edits. Returns the IDs of the
/// affected orders.
pub(crate) async fn repeat_changes(connection: &mut Connection, kitchen: &Id, wall: u64) -> Result<Vec<Id>, Error> {
    let mut open = store::list_open_orders(connection, kitchen).await?;
    open.retain(|row| {
        row.amendment.placed.is_some() || row.amendment.placed_details.is_some() || row.amendment.has_late_edit
    });
    open.extend(store::list_edited_ready_orders(connection, kitchen, wall.saturating_sub(READY_MS)).await?);
    let mut repeated = Vec::new();
    for listed in open {
        let row = store::lock_order(connection, &listed.id).await?;
        let Some(mut row) = row.filter(|row| is_in_kitchen(row, kitchen, listed.standing.assignment)) else {
            continue;
        };
        // If it is the database that was restored, a number from the clock would undo the later edits that the kitchen has.
        row.amendment.number += 1;
        row.amendment.previous.clear();
        row.amendment.refusal = None;
        row.amendment.is_note_separate = row.amendment.has_late_edit;
        row.amendment.edited = Part::ALL.into();
        row.amendment.requested.get_or_insert_with(|| row.body.items.clone());
        if row.amendment.placed_details.is_some() {
            row.amendment.requested_details.get_or_insert_with(|| row.body.to_details(0));
        }
        store::amend_order(connection, &mut row, format!("items requested again: {kitchen} was restored"), wall)
            .await?;
        repeated.push(row.id);
    }
    Ok(repeated)
}
