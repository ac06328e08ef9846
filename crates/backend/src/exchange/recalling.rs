//! Compares a kitchen's request with the database, and gets back the orders that the database has forgotten.
//!
//! A loss leaves one of three traces: the kitchen has dropped outcomes that the database lacks, names an assignment that the database has
//! never made, or confirms a revocation that the database has never sent. The backend then asks the kitchen for its orders, page by page.

use std::collections::BTreeSet;

use brigade_kitchen::orders::order::is_revocation;
use brigade_protocol::exchange::{Held, News};
use brigade_protocol::recall::{Recall, RecalledOrder};

use super::absorb::Intake;
use super::answer::as_held;
use super::outcomes::list_mentioned;
use crate::orders::adopting::adopt;
use crate::recovery::RECOVERY_MS;
use crate::store::{self, Connection, Error};

/// Maximum number of assignments in one request that are looked up one by one.
const SUSPECTS_MAX: usize = 1_000;
/// The `after` of a recall's second part, which asks for orders that the kitchen had accepted before the loss. It leaves out no order,
/// because the first entries of a log elect a leader.
const OLDER: u64 = 1;

/// Fills `intake.orders`, and leaves `intake.ledger.recall` set if the kitchen must list more orders first.
pub(super) async fn reconcile(connection: &mut Connection, intake: &mut Intake) -> Result<(), Error> {
    let (was_recalling, stored_upto) = (intake.ledger.recall.is_some(), intake.ledger.logs_cursor);
    let is_new_series = begin_series(connection, intake).await?;
    let has_gap = skip_deleted_outcomes(connection, intake).await?;
    take_page(connection, intake).await?;
    let has_forgotten = read_orders(connection, intake).await?;
    // The request that completes a recall starts no new one, whatever it mentions.
    let is_suspect = (has_forgotten || intake.confirms_lost_revocation()) && !was_recalling;
    if is_suspect || has_gap || is_new_series {
        // An order's number is a log index, so any order that the database has missed has a higher number than the last stored log line.
        // That line proves nothing if it is from another series, or was stored while outcomes were waiting for a recall.
        let is_reliable = !is_new_series && !was_recalling && stored_upto > OLDER;
        intake.ledger.recall =
            Some(Recall { after: if is_reliable { stored_upto } else { 0 }, before: i64::MAX as u64 });
    }
    Ok(())
}

/// Starts a new series of outcomes if the kitchen's state was recreated or restored from a backup. Returns true if the new series has
/// outcomes that this database has never seen.
async fn begin_series(connection: &mut Connection, intake: &mut Intake) -> Result<bool, Error> {
    let Intake { kitchen, request, ledger, .. } = intake;
    if ledger.series == request.series.as_str() {
        return Ok(false);
    }
    tracing::warn!(%kitchen, series = %request.series, "Kitchen {kitchen} started a new series of outcomes at number {}", request.first);
    (ledger.series, ledger.cursor, ledger.logs_cursor, ledger.recall) =
        (request.series.to_string(), request.first - 1, 0, None);
    intake.changed.extend(crate::orders::confirming::repeat_changes(connection, kitchen, intake.wall).await?);
    intake.change_erasures(connection, store::Erasures::repeat).await?;
    Ok(intake.request.first > 1)
}

/// Skips outcomes that the kitchen has deleted, because they were acknowledged, although the database lacks them. Returns true if there
/// were any.
async fn skip_deleted_outcomes(connection: &mut Connection, intake: &mut Intake) -> Result<bool, Error> {
    let (kitchen, cursor, deleted) = (&intake.kitchen, intake.ledger.cursor, intake.request.first - 1);
    if deleted <= cursor {
        return Ok(false);
    }
    tracing::warn!(%kitchen, "Kitchen {kitchen} has had its outcomes up to {deleted} acknowledged, but the database has only those up to {cursor}. Unless the database was restored or has failed over, check for a stolen token");
    metrics::counter!("brigade_backend_outcomes_total", "result" => "gap").increment(1);
    intake.ledger.cursor = deleted;
    report_loss(connection, intake).await.map(|()| true)
}

/// One loss shows in many kitchens, and a stolen token could feign one. Kitchens therefore cause at most one recovery a day.
async fn report_loss(connection: &mut Connection, intake: &Intake) -> Result<(), Error> {
    let cause = format!("kitchen {} is ahead of it", intake.kitchen);
    store::begin_recovery(connection, &cause, Some(intake.wall.saturating_sub(RECOVERY_MS)), intake.wall).await
}

async fn take_page(connection: &mut Connection, intake: &mut Intake) -> Result<(), Error> {
    let Some(page) = intake.request.recalled.take().filter(|page| Some(page.recall) == intake.ledger.recall) else {
        return Ok(());
    };
    adopt_all(connection, intake, &page.orders).await?;
    let Recall { after, before } = page.recall;
    intake.ledger.recall = match page.next.filter(|next| (1..before).contains(next)) {
        Some(_) if after == OLDER && holds_all_open_orders(connection, intake).await? => None,
        Some(before) => Some(Recall { after, before }),
        // An older order may have been edited, closed or collected since the database last heard of it.
        None => (after > OLDER).then_some(Recall { after: OLDER, before: after + 1 }),
    };
    Ok(())
}

/// Returns true if the kitchen still holds every order that the database has as open. Its archive then need not be read any further.
async fn holds_all_open_orders(connection: &mut Connection, intake: &Intake) -> Result<bool, Error> {
    let open = store::list_open_orders(connection, &intake.kitchen).await?;
    Ok(open.iter().all(|row| intake.request.held.contains(&as_held(row))))
}

/// Reads the kitchen's open orders, and any others that it names. Returns true if it names an assignment that the database has never made.
async fn read_orders(connection: &mut Connection, intake: &mut Intake) -> Result<bool, Error> {
    let open = store::list_active_orders(connection, &intake.kitchen).await?;
    intake.orders = intake.exchange.core.note_recovery(open).into_iter().map(|row| (row.id.clone(), row)).collect();
    let mentioned = list_mentioned(&intake.request).map(|(held, _)| held);
    let mut named: BTreeSet<Held> = intake.request.held.iter().cloned().chain(mentioned).collect();
    named.retain(|held| !intake.has_assignment(held));
    let mut has_forgotten = false;
    for held in named.into_iter().take(SUSPECTS_MAX) {
        intake.read_order(connection, &held.order).await?;
        has_forgotten |=
            !intake.has_assignment(&held) && !store::knows_assignment(connection, &intake.kitchen, &held).await?;
    }
    Ok(has_forgotten)
}

async fn adopt_all(connection: &mut Connection, intake: &mut Intake, orders: &[RecalledOrder]) -> Result<(), Error> {
    if orders.is_empty() {
        return Ok(());
    }
    let state = store::state_in(connection).await?;
    // A receipt proves that the backend made the assignment. Without one, the kitchen is believed only after a known loss.
    let mut is_believed = state.recovered_wall > 0 && intake.wall.abs_diff(state.recovered_wall) < RECOVERY_MS;
    for order in orders {
        let origin = crate::orders::receipt::open(&state.receipt_key, &intake.kitchen, order);
        let adoption = adopt(connection, &intake.kitchen, order, origin, is_believed, intake.wall).await?;
        if adoption.was_forgotten && !std::mem::replace(&mut is_believed, true) {
            report_loss(connection, intake).await?;
        }
        if adoption.is_changed {
            intake.read_order(connection, &order.order).await?;
            intake.changed.insert(order.order.clone());
        }
        intake
            .take_allergy(connection, Held { order: order.order.clone(), assignment: order.assignment }, true)
            .await?;
        intake.take_handover(connection, &order.order).await?;
    }
    Ok(())
}

impl Intake {
    fn confirms_lost_revocation(&self) -> bool {
        let is_open = |held: &Held| self.has_assignment(held) && self.orders[&held.order].standing.state.is_open();
        self.request.outcomes.iter().any(|outcome| match &outcome.news {
            News::Order { order, assignment, reason: Some(reason), .. } => {
                is_revocation(reason) && is_open(&Held { order: order.clone(), assignment: *assignment })
            }
            News::Order { .. } | News::Kitchen { .. } | News::Escalation { .. } => false,
        })
    }

    fn has_assignment(&self, held: &Held) -> bool {
        let row = self.orders.get(&held.order);
        row.is_some_and(|row| row.standing.kitchen.as_ref() == Some(&self.kitchen) && as_held(row) == *held)
    }
}
