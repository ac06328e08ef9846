//! Handles changes to an order's items. Only the kitchen knows which pizzas it has started, so the backend stores each change request and
//! resends it in every exchange. The order is updated only when the kitchen reports the new items.

use serde::{Deserialize, Serialize};

use brigade_protocol::exchange::{ItemChange, ItemReport};
use brigade_protocol::{Id, Item, item};
use brigade_types::ticket::are_same_items;

use super::offers::find_menu_error;
use super::order::State;
use super::placing::check_recipes;
use super::routing::Wanted;
use crate::input::make_printable;
use crate::store::{self, AuditEntry, Connection, Error, OrderRow};
use crate::{Backend, PlaceError};

/// Maximum number of change requests per order, because each request makes the order's history longer.
const REQUESTS_MAX: u64 = 200;
const STALE: &str = "its items differ from previous_items, so read the order again";

/// A record of the changes to an order's items.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Amendment {
    /// The order's original items. None if they have never changed.
    pub placed: Option<Vec<Item>>,
    /// Sequence number of the client's last change request.
    pub number: u64,
    /// Items in the client's last change request. None once the kitchen has responded to that request.
    pub requested: Option<Vec<Item>>,
    /// Precondition for the request: the order's current items must match one of these lists. Empty if the request is unconditional.
    pub previous: Vec<Vec<Item>>,
    /// The kitchen's reason for refusing the client's last request.
    pub refusal: Option<String>,
}

impl OrderRow {
    /// Returns the request that the kitchen has yet to answer.
    pub(crate) fn find_pending_change(&self) -> Option<ItemChange> {
        let items = self.amendment.requested.clone().filter(|_| self.standing.state.is_open())?;
        let (assignment, number) = (self.standing.assignment, self.amendment.number);
        Some(ItemChange {
            order: self.id.clone(),
            assignment,
            number,
            items,
            previous: self.amendment.previous.clone(),
        })
    }

    /// Returns the reason why the last request was not carried out.
    pub(crate) fn find_change_refusal(&self) -> Option<String> {
        let was_overtaken = self.amendment.requested.is_some() && !self.standing.state.is_open();
        was_overtaken
            .then(|| "the order was closed before the change arrived".to_owned())
            .or(self.amendment.refusal.clone())
    }
}

impl Backend {
    /// Checks the new items against the latest menu that the order's kitchen has reported. The kitchen also performs its own check.
    pub(crate) fn check_added_items(&self, row: &OrderRow, items: &[Item]) -> Result<(), PlaceError> {
        let items = &items.iter().filter(|item| !row.body.items.contains(item)).cloned().collect::<Vec<_>>();
        let directory = self.directory();
        check_recipes(&directory, items)?;
        let (due_wall, promise_ms) = (row.body.ready_wall(), row.due_wall().saturating_sub(self.now().wall));
        let wanted = Wanted { items, note: "", due_wall, promise_ms, late_ms_max: None, returned_by: None };
        let mut kitchens = directory.candidates(None, self.options(), self.now());
        kitchens.retain(|kitchen| row.standing.owner().is_none_or(|owner| owner == kitchen.id));
        find_menu_error(&wanted, &kitchens).map_or(Ok(()), Err)
    }

    /// Applies a pending change request to an unassigned order. No kitchen has to confirm the change. Returns the updated order.
    pub(crate) async fn amend_waiting_order(&self, row: OrderRow) -> Result<OrderRow, Error> {
        if row.amendment.requested.is_none() {
            return Ok(row);
        }
        let (wall, id) = (self.now().wall, row.id);
        let row = self.store().write(move |c| Box::pin(amend_waiting_in(c, id, wall))).await?;
        self.signals().signal_order(row.id.as_str());
        Ok(row)
    }

    /// Asks the order's kitchen to replace the order's items. Returns the order. If the request is refused immediately, also returns the
    /// reason.
    pub(crate) async fn request_items(
        &self,
        id: &Id,
        items: Vec<Item>,
        previous: Option<Vec<Item>>,
        entry: AuditEntry,
    ) -> Result<(OrderRow, Option<&'static str>), Error> {
        let (wall, id) = (self.now().wall, id.clone());
        let (row, refusal) =
            self.store().write(move |c| Box::pin(request_in(c, id, items, previous, entry, wall))).await?;
        self.signal_change(&row.id, [row.standing.kitchen.as_ref(), None]);
        Ok((row, refusal))
    }
}

async fn amend_waiting_in(connection: &mut Connection, id: Id, wall: u64) -> Result<OrderRow, Error> {
    let mut row = store::lock_order(connection, &id).await?.ok_or(Error::Contention)?;
    if row.standing.state != State::Waiting {
        return Ok(row);
    }
    let Some(items) = row.amendment.requested.take() else { return Ok(row) };
    let previous = std::mem::take(&mut row.amendment.previous);
    let what = if previous.is_empty() || previous.iter().any(|list| are_same_items(list, &row.body.items)) {
        let before = std::mem::replace(&mut row.body.items, items);
        row.amendment.placed.get_or_insert(before);
        "items changed while waiting"
    } else {
        row.amendment.refusal = Some(STALE.to_owned());
        "change of items refused"
    };
    store::amend_order(connection, &mut row, what.to_owned(), wall).await?;
    Ok(row)
}

async fn request_in(
    connection: &mut Connection,
    id: Id,
    items: Vec<Item>,
    previous: Option<Vec<Item>>,
    entry: AuditEntry,
    wall: u64,
) -> Result<(OrderRow, Option<&'static str>), Error> {
    let mut row = store::lock_order(connection, &id).await?.ok_or(Error::Contention)?;
    let current = row.find_pending_change().map_or_else(|| row.body.items.clone(), |change| change.items);
    let refusal = if are_same_items(&current, &items) {
        None
    } else if !row.standing.state.is_open() || row.standing.cancel_requested {
        Some("it can no longer be changed, so place a new order")
    } else if previous.as_ref().is_some_and(|previous| !are_same_items(previous, &current)) {
        Some(STALE)
    } else if row.amendment.number >= REQUESTS_MAX {
        Some("it has been changed too often, so place a new order")
    } else {
        // If an earlier request is still unanswered, the kitchen may or may not have applied it. The precondition therefore allows two
        // lists of items: the one from before that request, and the one from after it.
        row.amendment.previous = previous.map(|previous| vec![row.body.items.clone(), previous]).unwrap_or_default();
        row.amendment.previous.dedup();
        row.amendment.number += 1;
        (row.amendment.requested, row.amendment.refusal) = (Some(items), None);
        store::amend_order(connection, &mut row, format!("change of items requested by {}", entry.actor), wall).await?;
        store::add_audit(connection, &entry).await?;
        None
    };
    Ok((row, refusal))
}

/// Stores the items that a kitchen reports. Returns false if the order is not assigned to that kitchen, or the items are invalid.
pub(crate) async fn record_items(
    connection: &mut Connection,
    kitchen: &Id,
    (order, assignment): (&Id, u64),
    report: &ItemReport,
    wall: u64,
) -> Result<bool, Error> {
    let is_valid = !report.items.is_empty() && item::check_order(&report.items, "").is_ok();
    let row = store::lock_order(connection, order).await?;
    let Some(mut row) = row.filter(|row| is_valid && row.standing.is_owned_by(kitchen, assignment)) else {
        return Ok(false);
    };
    let refusal = report.refusal.as_deref().map(|why| make_printable(why, 1_000));
    let what = match &refusal {
        Some(why) => format!("{kitchen} refused to change the items: {why}"),
        None => format!("{kitchen} changed the items"),
    };
    if report.answered == row.amendment.number && row.amendment.requested.take().is_some() {
        row.amendment.refusal = refusal;
    }
    let before = std::mem::replace(&mut row.body.items, report.items.clone());
    row.amendment.placed.get_or_insert(before);
    store::amend_order(connection, &mut row, what, wall).await?;
    Ok(true)
}

/// Resends item changes to a kitchen that was restored from a backup, because the backup may be older than those changes. Returns the IDs
/// of the affected orders.
pub(crate) async fn repeat_changes(connection: &mut Connection, kitchen: &Id, wall: u64) -> Result<Vec<Id>, Error> {
    let mut open = store::list_open_orders(connection, kitchen).await?;
    open.retain(|row| row.amendment.placed.is_some());
    let mut repeated = Vec::new();
    for listed in open {
        let row = store::lock_order(connection, &listed.id).await?;
        let Some(mut row) = row.filter(|row| row.standing.is_owned_by(kitchen, listed.standing.assignment)) else {
            continue;
        };
        row.amendment.number += 1;
        row.amendment.previous.clear();
        row.amendment.requested.get_or_insert_with(|| row.body.items.clone());
        store::amend_order(connection, &mut row, format!("items requested again: {kitchen} was restored"), wall)
            .await?;
        repeated.push(row.id);
    }
    Ok(repeated)
}
