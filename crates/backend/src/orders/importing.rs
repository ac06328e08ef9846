//! Places an order that was translated from a platform in the kitchen of its location, or edits it if it has been imported before.

use brigade_protocol::Id;
use brigade_types::booking::SOON_MS;

use super::Orders;
use super::amendment::{ChangeError, OrderEdit};
use super::new_order::{NewOrder, PROMISE_MS, PROMISE_MS_MAX};
use super::refusals::PlaceError;
use super::reimporting::{Message, keep_message};
use crate::import::{Mapping, Origin, Platform};
use crate::input::make_printable;
use crate::store::{self, AuditEntry, Error, OrderRow};

/// If a pre-order is due within this time, the kitchen starts it immediately. Platforms often send pre-orders only shortly before they are
/// due.
const IMMINENT_MS: u64 = 15 * 60_000;
/// Default of `Mapping::overdue_ms_max`.
const OVERDUE_MS_MAX: u64 = 2 * 3_600_000;
/// Minimum `promise_ms` for a pre-order that is started immediately. With a tighter deadline, the order could be refused because no kitchen
/// can meet it.
const PROMISE_MS_MIN: u64 = 10 * 60_000;

const DISPUTED: &str = "the platform has changed a dish that staff had changed: compare them, then retry the import to take the platform's dishes";

/// The sender of an order.
pub(crate) struct Source<'a> {
    pub platform: Platform,
    pub mapping: &'a Mapping,
    /// See `Holder::owner`.
    pub owner: &'a str,
    pub origin: Origin,
    /// When the food is picked up, even if the order is for now.
    pub due_wall: Option<u64>,
    /// True if an operator has asked for the import, and so wants the order however late it is.
    pub is_retry: bool,
}

pub(crate) enum Imported {
    Placed(OrderRow),
    /// The order existed. Any difference has been passed on as an edit.
    Known(OrderRow),
    /// The order has only ignored products.
    Nothing,
    /// An edit has left no dish in the order, so it must be cancelled.
    Emptied,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ImportRefusal {
    #[error("{0}")]
    Invalid(String),
    #[error("{0}")]
    Unmapped(String),
    #[error(transparent)]
    Place(#[from] PlaceError),
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error(transparent)]
    Store(#[from] Error),
}

impl Source<'_> {
    /// Refuses a pre-order whose guest has probably given up.
    fn check_delay(&self, ready_wall: Option<u64>, wall: u64) -> Result<(), ImportRefusal> {
        let late_ms = ready_wall.map_or(0, |ready_wall| wall.saturating_sub(ready_wall));
        if late_ms > self.mapping.overdue_ms_max.unwrap_or(OVERDUE_MS_MAX) && !self.is_retry {
            return Err(ImportRefusal::Invalid(
                "its time is long past: retry the import if the guest still wants it".to_owned(),
            ));
        }
        Ok(())
    }
}

impl Orders {
    pub(crate) async fn import(
        &self,
        source: &Source<'_>,
        id: Id,
        body: NewOrder,
        entry: AuditEntry,
    ) -> Result<Imported, ImportRefusal> {
        let known = self.core.store().order(&id).await?.filter(|row| row.client == source.owner);
        if body.items.is_empty() {
            let Some(row) = known else { return Ok(Imported::Nothing) };
            let is_latest = self.note_revision(&row.id, source).await?;
            return Ok(if is_latest { Imported::Emptied } else { Imported::Known(row) });
        }
        if let Some(fault) = body.fault() {
            return Err(ImportRefusal::Invalid(fault));
        }
        if let Some(row) = known {
            return self.import_again(source, row, body, entry).await.map(Imported::Known);
        }
        let body = NewOrder { kitchen: self.locate(source).await?, ..body };
        source.check_delay(body.ready_wall(), self.core.now().wall)?;
        let (row, is_new) = self.place_import(id, body, source, entry).await?;
        self.note_revision(&row.id, source).await?;
        Ok(if is_new { Imported::Placed(row) } else { Imported::Known(row) })
    }

    /// Returns the kitchen of the order's location. A location needs no mapping as long as there is only one kitchen.
    async fn locate(&self, source: &Source<'_>) -> Result<Option<Id>, ImportRefusal> {
        let (platform, kitchen) = (source.platform.as_str(), source.mapping.find_kitchen(source.owner, &source.origin));
        let problem = match kitchen {
            Some(kitchen) if self.core.store().kitchen(kitchen).await?.is_none() => {
                format!("is mapped to the unknown kitchen {kitchen}")
            }
            None if self.routing.directory().rows().nth(1).is_some() => "is not mapped to a kitchen".to_owned(),
            _ => return Ok(kitchen.cloned()),
        };
        let location = make_printable(source.origin.location.as_deref().unwrap_or_default(), 100);
        let why = format!(
            "The location \"{location}\" {problem}: correct imports.{platform}.locations, and retry the import"
        );

        Err(ImportRefusal::Unmapped(why))
    }

    /// Places an order with the first of its timings that a kitchen can meet. If there is none, returns the first refusal.
    async fn place_import(
        &self,
        id: Id,
        body: NewOrder,
        source: &Source<'_>,
        entry: AuditEntry,
    ) -> Result<(OrderRow, bool), PlaceError> {
        let mut first = None;
        for timed in list_timings(body, source.due_wall, self.core.now().wall) {
            match self.place(id.clone(), timed, source.owner, entry.clone()).await {
                Err(
                    error @ (PlaceError::Closed { .. }
                    | PlaceError::TooLate { .. }
                    | PlaceError::FullyBooked
                    | PlaceError::NoKitchen(_)),
                ) => first.get_or_insert(error),
                placed => return placed,
            };
        }
        Err(first.expect("every order has a timing"))
    }

    async fn import_again(
        &self,
        source: &Source<'_>,
        row: OrderRow,
        body: NewOrder,
        entry: AuditEntry,
    ) -> Result<OrderRow, ImportRefusal> {
        // The message would otherwise be kept as a refused import, with the guest in it.
        if row.amendment.is_erased {
            return Ok(row);
        }
        let (order, state) = (row.id.clone(), row.standing.state);
        if row
            .body
            .kitchen
            .as_ref()
            .zip(source.mapping.find_kitchen(source.owner, &source.origin))
            .is_some_and(|(before, now)| before != now)
        {
            return Err(PlaceError::Differs { order, state, field: "kitchen" }.into());
        }
        // Platforms deliver their messages in any order, and an older one must not undo an edit.
        if !self.note_revision(&order, source).await? {
            return Ok(row);
        }
        let message = Message::of(&body);
        let edited = match message.plan_edit(&row, self.core.now().wall, source.is_retry) {
            Some(edit) => {
                let NewOrder { accept_allergen_conflicts, accepted_conflicts, .. } = body;
                self.edit_order(
                    &row,
                    OrderEdit { accept_allergen_conflicts, accepted_conflicts, ..edit },
                    entry.clone(),
                )
                .await
            }
            None => Err(ChangeError::State { order: order.clone(), state, hint: DISPUTED }),
        };
        // The allergy must not wait until a person has settled the rest of the edit.
        let allergy = message.plan_allergy(&row);
        if edited.is_err() && allergy.names_allergy() {
            self.edit_order(&row, allergy, entry).await?;
        }
        let edited = edited?;
        if message != Message::find_last(&row) {
            let is_requested = edited.has_pending_change();
            self.core.store().write(move |c| Box::pin(keep_message(c, order, message, is_requested))).await?;
        }
        Ok(edited)
    }

    /// Returns false if a later revision of the order has already been imported.
    async fn note_revision(&self, order: &Id, source: &Source<'_>) -> Result<bool, Error> {
        let (order, Some(revision)) = (order.clone(), source.origin.revision) else { return Ok(true) };
        self.core.store().write(move |c| Box::pin(async move { store::note_import(c, &order, revision).await })).await
    }
}

/// Returns the ways to place an order, best first. The order is paid, so a late one is better than none.
fn list_timings(body: NewOrder, due_wall: Option<u64>, wall: u64) -> Vec<NewOrder> {
    let due_in_ms = due_wall.map_or(PROMISE_MS, |due_wall| due_wall.saturating_sub(wall));
    let promises = [due_in_ms.clamp(PROMISE_MS_MIN, PROMISE_MS_MAX), PROMISE_MS];
    let [punctual, usual] = promises.map(|promise_ms| NewOrder { ready_at: None, promise_ms, ..body.clone() });
    match due_in_ms {
        _ if body.ready_at.is_none() || due_in_ms == 0 => vec![punctual, usual],
        // The kitchen may have yet to open.
        ..=IMMINENT_MS => vec![punctual, body, usual],
        _ if due_in_ms <= SOON_MS => vec![body, punctual, usual],
        _ => vec![body],
    }
}
