//! Brings an order's items, note and time in line with its kitchen's account, after the database has lost changes.
//!
//! The kitchen's content is what gets made, so it always replaces the stored one. An edit that the kitchen has not answered is kept, and is
//! applied to that content. An edit is never dropped without a refusal, unless the order already is as it asks.

use std::collections::BTreeSet;

use brigade_protocol::Item;
use brigade_protocol::recall::RecalledOrder;
use brigade_types::ticket::{OrderDetails, are_same_items};

use super::changes::{Part, SUPERSEDED};
use super::confirming::apply_details;
use crate::store::OrderRow;

/// Returns true if the row has changed. `is_confirmed` says that the kitchen had accepted the stored assignment, and with it every edit
/// that was made while the order was waiting. `is_edit_newer` says that the stored edit was made after the loss.
pub(super) fn merge_content(
    row: &mut OrderRow,
    recalled: &RecalledOrder,
    is_confirmed: bool,
    is_edit_newer: bool,
) -> bool {
    // A kitchen with old rules keeps no receipt, and may not keep the details either.
    if recalled.receipt.is_empty() && recalled.answered == 0 {
        return false;
    }
    let before = (row.body.clone(), row.amendment.clone());
    let actual = OrderDetails { promise_ms: 0, ..read_details(recalled) };
    let edited = row.amendment.list_edited();
    let has_request = row.amendment.requested.is_some() || (!is_confirmed && !edited.is_empty());
    let (items, details) = rebase_request(row, &edited, (&recalled.items, &actual));
    copy_content(row, recalled);
    let amendment = &mut row.amendment;
    let is_unmet = has_request && !(are_same_items(&items, &recalled.items) && details == actual);
    if is_unmet && is_edit_newer {
        amendment.overtake(recalled.answered);
    }
    if is_unmet && amendment.number > recalled.answered {
        if !edited.contains(&Part::Items) {
            amendment.previous = vec![items.clone()];
        }
        (amendment.requested, amendment.requested_details) = (Some(items), (details != actual).then_some(details));
    } else if has_request {
        amendment.settle();
        amendment.refusal = is_unmet.then(|| SUPERSEDED.to_owned());
    }
    amendment.number = amendment.number.max(recalled.answered);
    (&row.body, &row.amendment) != (&before.0, &before.1)
}

/// Repeats the pending request after a lost one that the kitchen has answered. The row must have the kitchen's content.
pub(super) fn rebase_pending_request(row: &mut OrderRow, answered: u64) {
    let edited = row.amendment.list_edited();
    let actual = row.body.to_details(0);
    let (items, details) = rebase_request(row, &edited, (&row.body.items, &actual));
    if !edited.contains(&Part::Items) {
        row.amendment.previous = vec![items.clone()];
    }
    row.amendment.requested = Some(items);
    row.amendment.requested_details = (details != actual).then_some(details);
    row.amendment.overtake(answered);
}

/// Returns the content that the edited parts have in the stored request, and that the other parts have in the kitchen.
fn rebase_request(
    row: &OrderRow,
    edited: &BTreeSet<Part>,
    (items, actual): (&[Item], &OrderDetails),
) -> (Vec<Item>, OrderDetails) {
    let stored = row.amendment.requested_details.clone().unwrap_or_else(|| row.body.to_details(0));
    let choose = |part| if edited.contains(&part) { &stored } else { actual };
    let (note, ticket) = (choose(Part::Note).note.clone(), choose(Part::Ticket).ticket.clone());
    let details = OrderDetails { note, ticket, ready_wall: choose(Part::Time).ready_wall, promise_ms: 0 };
    let requested = row.amendment.requested.as_deref().unwrap_or(&row.body.items);
    (if edited.contains(&Part::Items) { requested } else { items }.to_vec(), details)
}

/// Keeps the earlier content as the original, so that a shop can still send the order again as it was placed.
fn copy_content(row: &mut OrderRow, recalled: &RecalledOrder) {
    if !are_same_items(&row.body.items, &recalled.items) {
        let before = std::mem::replace(&mut row.body.items, recalled.items.clone());
        row.amendment.placed.get_or_insert(before);
    }
    apply_details(row, &read_details(recalled), row.placed_wall);
}

/// Omits a time that can't be written as a date.
pub(super) fn read_details(recalled: &RecalledOrder) -> OrderDetails {
    let is_date = |wall: &u64| brigade_api::parse_rfc3339(&brigade_api::rfc3339(*wall)) == Some(*wall);
    OrderDetails { ready_wall: recalled.details.ready_wall.filter(is_date), ..recalled.details.clone() }
}
