//! Places, changes and cancels orders. The `order` module decides on each change, and this module stores it with a compare-and-set.

use brigade_api::backend::order::Failure;
use brigade_protocol::Id;

use super::Orders;
use super::allergy::NAMED_MAX;
use super::capacity::Claim;
use super::explain::Explanation;
use super::new_order::NewOrder;
use super::order::{Input, Standing, Verdict, Why};
use super::refusals::{CancelError, PlaceError, check_ready_time};
use super::serving::Demand;
use crate::input::check_new_id;
use crate::store::{self, AuditEntry, Change, Connection, Error, OrderRow};

/// Maximum number of attempts to update an order when writes conflict.
const TRIES_MAX: usize = 16;

/// Extra details about a change, to be recorded in the order's history.
#[derive(Clone, Debug, Default)]
pub(crate) struct Note {
    pub what: String,
    pub reason: Option<String>,
    pub why: Option<Explanation>,
    /// The request that caused the change. None if the backend made the decision.
    pub entry: Option<AuditEntry>,
    /// Stock or capacity that must still be free for the change to happen.
    pub(super) claim: Option<Claim>,
    /// Why the backend gives the order up.
    pub failure: Option<Failure>,
}

impl Note {
    /// Builds a note that describes how an order ended. The text names the actor before the reason, so that a crafted reason can't be used
    /// to spoof the actor.
    pub(super) fn of_ending(what: &str, reason: &str, entry: Option<AuditEntry>) -> Self {
        let what = match &entry {
            None => format!("{what}: {reason}"),
            Some(entry) if entry.reason.is_empty() => format!("{what} by {}", entry.actor),
            Some(entry) => format!("{what} by {} ({})", entry.actor, entry.reason),
        };
        Self { what, reason: Some(reason.to_owned()), entry, ..Self::default() }
    }
}

impl Orders {
    /// Places an order idempotently. Returns the row, and whether this call created it.
    pub async fn place(
        &self,
        id: Id,
        body: NewOrder,
        client: &str,
        entry: AuditEntry,
    ) -> Result<(OrderRow, bool), PlaceError> {
        for _ in 0..TRIES_MAX {
            // A concurrent request may have placed the same order.
            if let Some(row) = self.core.store().order(&id).await? {
                let row = self.claim_orphan(row, &body, client).await?;
                return Ok((self.check_retry(row, &body, client)?, false));
            }
            check_new_id(&id)?;
            if let Some(row) = self.try_to_place(&id, &body, client, entry.clone()).await? {
                return Ok((row, true));
            }
        }
        Err(Error::Contention.into())
    }

    /// Chooses a kitchen and stores the order. Returns None if a concurrent request has taken the ID, or the kitchen's last stock or room.
    async fn try_to_place(
        &self,
        id: &Id,
        body: &NewOrder,
        client: &str,
        entry: AuditEntry,
    ) -> Result<Option<OrderRow>, PlaceError> {
        let wall = self.core.now().wall;
        check_ready_time(body.ready_wall(), wall)?;
        let pick = self.routing.find_kitchen(Demand::new(Some(id), body, wall)).await?;
        let (kitchen, claim) = (&pick.choice.kitchen, pick.claim.clone());
        let mut row =
            OrderRow::new(id.clone(), body.to_stored(), client.to_owned(), Standing::new(Some(kitchen.clone())), wall);
        let mut allergy = body.to_allergy();
        allergy.accept(pick.conflicts.iter().take(NAMED_MAX).cloned(), &entry.actor, &entry.reason, wall);
        row.keep_allergy(allergy);
        row.amendment.handover = body.to_handover();
        row.amendment.placed_after_recovery = self.core.state.lock().recovered_wall;
        row.amendment.keep_prices(&[], self.routing.list_prices(Some(kitchen), &row.body.items));
        let why = pick.choice.why.clone();
        let created = self.core.store().write(move |c| Box::pin(insert_in(c, row, why, claim, entry, wall))).await?;
        if created.is_none() {
            self.routing.withdraw_pick(&pick);
            return Ok(None);
        }
        self.signal_change(id, [Some(kitchen), None]);
        tracing::debug!(order.id = %id, %kitchen, "Assigned order {id} to kitchen {kitchen}");
        Ok(created)
    }

    /// Cancels an order immediately if it has not been started. Otherwise, asks its kitchen to cancel it.
    pub(crate) async fn cancel(&self, order: &Id, entry: AuditEntry) -> Result<OrderRow, CancelError> {
        let reason = super::identity::describe_cancellation(&entry);
        let note = Note::of_ending("cancellation", &reason, Some(entry));
        let changed = self.change(order, None, Input::Cancel, note).await?;
        let (row, verdict) = changed.ok_or_else(|| CancelError::Unknown(order.clone()))?;
        match verdict {
            Verdict::Change(_) | Verdict::Unchanged(Why::SameState) => Ok(row),
            Verdict::Unchanged(
                Why::Closed | Why::Outdated | Why::NotAssigned | Why::NotWaiting | Why::Started | Why::NotStarted,
            ) => Err(CancelError::TooLate(Box::new(row))),
        }
    }

    /// Abandons a started order whose kitchen is unreachable.
    pub(crate) async fn fail(
        &self,
        order: &Id,
        reason: &str,
        entry: Option<AuditEntry>,
    ) -> Result<Option<(OrderRow, Verdict)>, Error> {
        let note = Note::of_ending("given up", reason, entry);
        self.change(order, None, Input::Fail, note).await
    }

    /// Applies an input to an order and stores the result. Returns the updated order, or None if it does not exist.
    ///
    /// If `expected` is set, it contains a kitchen ID and a value of that kitchen's exchange counter. The order is then changed only if the
    /// counter still has that value, and the kitchen's row stays locked until the change is committed.
    pub(crate) async fn change(
        &self,
        order: &Id,
        expected: Option<(Id, u64)>,
        input: Input,
        note: Note,
    ) -> Result<Option<(OrderRow, Verdict)>, Error> {
        let (wall, id) = (self.core.now().wall, order.clone());
        let done = self.core.store().write(move |c| Box::pin(decide_in(c, id, expected, input, note, wall))).await?;
        Ok(done.map(|(before, after, verdict)| {
            if matches!(verdict, Verdict::Change(_)) {
                self.signal_change(order, [before.standing.kitchen.as_ref(), after.standing.kitchen.as_ref()]);
            }
            (after, verdict)
        }))
    }

    /// Wakes any requests waiting on `order` or `kitchens`.
    pub(crate) fn signal_change(&self, order: &Id, kitchens: [Option<&Id>; 2]) {
        self.signals.signal_order(order.as_str());
        kitchens.into_iter().flatten().for_each(|kitchen| self.signals.signal_kitchen(kitchen.as_str()));
    }
}

/// Inserts an order. If a cancellation for it has already arrived, cancels the order immediately. Returns None if the ID is in use, or the
/// claim no longer holds.
async fn insert_in(
    connection: &mut Connection,
    row: OrderRow,
    why: Explanation,
    claim: Option<Claim>,
    entry: AuditEntry,
    wall: u64,
) -> Result<Option<OrderRow>, Error> {
    if !holds(connection, claim.as_ref(), wall).await? {
        return Ok(None);
    }
    let cancellation = store::find_early_cancellation(connection, &row.client, &row.id, wall).await?;
    let Some(row) = store::add_order(connection, row, "placed".to_owned(), Some(why), wall).await? else {
        return Ok(None);
    };
    store::add_audit(connection, &super::allergy::mention_decision(entry, &row.to_allergy())).await?;
    cancel_on_arrival(connection, row, cancellation, wall).await.map(Some)
}

/// Cancels an order that has come back from a kitchen, if its shop cancelled it while the database did not have it.
pub(super) async fn apply_early_cancellation(
    connection: &mut Connection,
    row: OrderRow,
    wall: u64,
) -> Result<OrderRow, Error> {
    let reason = store::find_early_cancellation(connection, &row.client, &row.id, wall).await?;
    cancel_on_arrival(connection, row, reason, wall).await
}

async fn cancel_on_arrival(
    connection: &mut Connection,
    row: OrderRow,
    reason: Option<String>,
    wall: u64,
) -> Result<OrderRow, Error> {
    let Some(reason) = reason else { return Ok(row) };
    let note = Note::of_ending("cancelled before it arrived", &reason, None);
    Ok(decide_in(connection, row.id.clone(), None, Input::Cancel, note, wall).await?.map_or(row, |(_, after, _)| after))
}

/// Returns true if there is no claim, or if the kitchen still has the stock and the room for it.
async fn holds(connection: &mut Connection, claim: Option<&Claim>, wall: u64) -> Result<bool, Error> {
    let Some(claim) = claim else { return Ok(true) };
    Ok(claim.lock_and_check(connection, wall).await?.is_ok())
}

async fn decide_in(
    connection: &mut Connection,
    id: Id,
    expected: Option<(Id, u64)>,
    input: Input,
    note: Note,
    wall: u64,
) -> Result<Option<(OrderRow, OrderRow, Verdict)>, Error> {
    let is_still_silent = match expected {
        Some((kitchen, beat)) => store::lock_at_beat(connection, &kitchen, beat).await?,
        None => true,
    };
    if !is_still_silent || !holds(connection, note.claim.as_ref(), wall).await? {
        // In the meantime, the old kitchen has made contact, or another order has taken the new kitchen's stock.
        let row = store::order_in(connection, &id).await?;
        return Ok(row.map(|row| (row.clone(), row, Verdict::Unchanged(Why::NotAssigned))));
    }
    for _ in 0..TRIES_MAX {
        let Some(row) = store::order_in(connection, &id).await? else { return Ok(None) };
        let standing = match row.standing.decide(&input) {
            Verdict::Change(standing) => standing,
            Verdict::Unchanged(why) => return Ok(Some((row.clone(), row, Verdict::Unchanged(why)))),
        };
        let Note { what, reason, why, entry, failure, claim: _ } = note.clone();
        let returned_by = row.standing.kitchen.clone().filter(|_| standing.kitchen.is_none());
        let change = Change { standing: standing.clone(), what, reason, returned_by, why };
        if store::change_order(connection, &row, &change, wall).await? {
            if let Some(entry) = &entry {
                store::add_audit(connection, entry).await?;
            }
            if let Some(failure) = failure {
                let last = row.standing.kitchen.clone().or_else(|| row.returned_by.clone());
                store::save_failure(connection, &id, Some(failure), &last).await?;
            }
            let after = OrderRow { failure, ..changed(row.clone(), change, wall) };
            return Ok(Some((row, after, Verdict::Change(standing))));
        }
    }
    Err(Error::Contention)
}

/// Applies `change` and returns the updated row.
pub(crate) fn changed(row: OrderRow, change: Change, wall: u64) -> OrderRow {
    OrderRow {
        standing: change.standing,
        reason: change.reason.unwrap_or(row.reason),
        returned_by: change.returned_by.or(row.returned_by),
        revision: row.revision + 1,
        changed_wall: wall,
        ..row
    }
}
