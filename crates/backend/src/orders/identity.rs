//! Handles duplicate and out-of-order requests: retries, reused IDs, and cancellations that arrive before their orders.

use brigade_protocol::Id;
use brigade_types::handover::Handover;
use brigade_types::ticket::{OrderContent, RETRY_MS, Ticket};

use super::Orders;
use super::changes::Amendment;
use super::new_order::NewOrder;
use super::refusals::{CancelError, PlaceError};
use crate::store::{self, AuditEntry, Holder, OrderRow};

impl Orders {
    /// Returns the order if `body` is a retry of the request that placed it.
    pub(crate) fn check_retry(&self, row: OrderRow, body: &NewOrder, client: &str) -> Result<OrderRow, PlaceError> {
        let (wall, order, state) = (self.core.now().wall, row.id.clone(), row.standing.state);
        if row.client != client {
            return Err(PlaceError::Reused(order));
        }
        if !state.is_open() && wall.saturating_sub(row.changed_wall) > RETRY_MS {
            return Err(PlaceError::Ended { order, state });
        }
        match find_difference(&row, body, wall.saturating_sub(row.placed_wall)) {
            Some(field) => Err(PlaceError::Differs { order, state, field }),
            None => Ok(row),
        }
    }

    /// Cancels an order on behalf of a caller. If the order does not exist or is not visible to the caller, stores the cancellation and
    /// fails with `Unknown`.
    pub async fn cancel_for(&self, caller: &Holder, order: &Id, entry: AuditEntry) -> Result<OrderRow, CancelError> {
        let scope = caller.scope();
        let is_visible = |row: OrderRow| scope.as_ref().is_none_or(|owner| *owner == row.client);
        if !self.core.store().order(order).await?.is_some_and(is_visible) {
            let (client, id) = (scope.clone().unwrap_or_default(), order.clone());
            let (reason, wall) = (describe_cancellation(&entry), self.core.now().wall);
            self.core
                .store()
                .write(move |c| {
                    Box::pin(async move { store::add_early_cancellation(c, &client, &id, &reason, wall).await })
                })
                .await?;
            // Look for the order again, because a concurrent request may have stored it just before this cancellation was stored.
            if !self.core.store().order(order).await?.is_some_and(is_visible) {
                return Err(CancelError::Unknown(order.clone()));
            }
        }
        self.cancel(order, entry).await
    }
}

pub(crate) fn describe_cancellation(entry: &AuditEntry) -> String {
    if entry.reason.is_empty() { format!("cancelled by {}", entry.actor) } else { entry.reason.clone() }
}

fn find_difference(row: &OrderRow, retry: &NewOrder, age_ms: u64) -> Option<&'static str> {
    let erased = row.amendment.is_erased.then(|| brigade_types::personal::erase_guest(retry).ok()).flatten();
    let retry = erased.as_ref().unwrap_or(retry);
    let tickets = (row.body.ticket(), retry.ticket());
    let Amendment { placed, placed_details, handover, .. } = &row.amendment;
    let retry_handover = retry.to_handover();
    let handover = if row.amendment.is_handover_corrected { &retry_handover } else { handover };
    let again = extract_content(retry, &tickets.1, &retry_handover);
    extract_content(&row.body, &tickets.0, handover)
        .find_difference(again, placed.as_deref(), placed_details.as_ref(), age_ms)
        .or((row.body.place != retry.place).then_some("place"))
        .or((row.body.kitchen != retry.kitchen).then_some("kitchen"))
        .or((!row.includes_allergy_of(retry)).then_some("avoid_allergens"))
}

fn extract_content<'a>(body: &'a NewOrder, ticket: &'a Ticket, handover: &'a Handover) -> OrderContent<'a> {
    let NewOrder { items, note, priority, .. } = body;
    OrderContent { items, note, priority: *priority, ticket, ready_wall: body.ready_wall(), handover }
}
