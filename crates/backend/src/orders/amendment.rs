//! Handles changes to an order's items, note, allergy and time. Only the kitchen knows which pizzas it has started, so the backend stores each
//! request and resends it in every exchange. The order is updated only when the kitchen reports the result (`confirming`).

use std::collections::BTreeSet;

use brigade_api::Timestamp;
use brigade_protocol::allergens::{Allergy, Conflict};
use brigade_protocol::dish::{Allergens, Price};
use brigade_protocol::exchange::ItemChange;
use brigade_protocol::{Id, Item};
use brigade_types::booking::Booking;
use brigade_types::ticket::{OrderDetails, Ticket, are_same_items};

use super::Orders;
use super::capacity::Claim;
use super::changes::{Amendment, OUTDATED, Part, STALE};
use super::explain::Exclusion;
use super::new_order::{NewOrder, PROMISE_MS};
use super::offers::check_offers;
use super::order::State;
use super::refusals::{PlaceError, check_ready_time, check_recipes};
use super::serving::{Demand, Setting, check_hours};
use crate::store::{self, AuditEntry, Connection, Error, OrderRow};

/// Maximum number of change requests per order, because each request makes the order's history longer.
const REQUESTS_MAX: u64 = 200;

/// The new values of an order. A part that is None stays as it is.
#[derive(Clone, Debug, Default)]
pub struct OrderEdit {
    pub items: Option<Vec<Item>>,
    /// The edit is refused unless the order has these items.
    pub previous_items: Option<Vec<Item>>,
    pub note: Option<String>,
    pub ticket: Option<Ticket>,
    /// The new ready time, in milliseconds since 1970. `Some(None)` means as soon as possible.
    pub ready_wall: Option<Option<u64>>,
    /// Allergens to add to those that the guest avoids.
    pub avoid_allergens: Allergens,
    /// Accept all conflicts that the order has after this edit.
    pub accept_allergen_conflicts: bool,
    /// For each of `items`, the allergens that its guest avoids.
    pub avoid_by_item: Vec<Allergens>,
    /// Accept only these conflicts.
    pub accepted_conflicts: BTreeSet<Conflict>,
    /// A note to add to those by staff.
    pub staff_note: Option<String>,
    /// A guest's words about an allergy that staff must read, although their note is not part of this edit.
    pub unread: BTreeSet<String>,
}

/// Why an edit was refused. Nothing has changed.
#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    #[error("order {order} is {state}: {hint}")]
    State { order: Id, state: State, hint: &'static str },
    /// The order's kitchen could not serve the edited order.
    #[error(transparent)]
    Place(#[from] PlaceError),
}

impl OrderRow {
    /// Returns the request that the kitchen has yet to answer.
    pub(crate) fn find_pending_change(&self, wall: u64) -> Option<ItemChange> {
        let Amendment { number, requested, requested_details, previous, .. } = &self.amendment;
        let items = requested.clone().filter(|_| self.has_pending_change())?;
        let count_down = |details: OrderDetails| OrderDetails {
            promise_ms: details.ready_wall.map_or(PROMISE_MS, |ready_wall| ready_wall.saturating_sub(wall)),
            ..details
        };
        let (order, assignment, details) =
            (self.id.clone(), self.standing.assignment, requested_details.clone().map(count_down));
        Some(ItemChange { order, assignment, number: *number, items, previous: previous.clone(), details })
    }

    /// Returns the reason why the last request was not carried out.
    pub fn find_change_refusal(&self) -> Option<String> {
        let was_overtaken = self.amendment.requested.is_some() && !self.has_pending_change();
        was_overtaken
            .then(|| "the order was closed before the change arrived".to_owned())
            .or(self.amendment.refusal.clone())
    }

    /// Returns the items and details that the order has once its pending request is carried out.
    pub(crate) fn find_target(&self) -> (Vec<Item>, OrderDetails) {
        let pending = self.find_pending_change(0).map(|change| (change.items, change.details));
        let (items, details) = pending.unwrap_or_else(|| (self.body.items.clone(), None));
        (items, OrderDetails { promise_ms: 0, ..details.unwrap_or_else(|| self.body.to_details(0)) })
    }

    fn refuse(&self, hint: &'static str) -> ChangeError {
        ChangeError::State { order: self.id.clone(), state: self.standing.state, hint }
    }
}

impl OrderEdit {
    pub(crate) fn names_allergy(&self) -> bool {
        !self.avoid_allergens.is_empty()
            || !self.avoid_by_item.is_empty()
            || self.staff_note.is_some()
            || !self.unread.is_empty()
    }

    fn list_parts(&self) -> BTreeSet<Part> {
        let is_named = |part: &Part| match part {
            Part::Items => self.items.is_some(),
            Part::Note => self.note.is_some(),
            Part::Ticket => self.ticket.is_some(),
            Part::Time => self.ready_wall.is_some(),
            Part::Allergy => self.names_allergy(),
        };
        Part::ALL.into_iter().chain([Part::Allergy]).filter(is_named).collect()
    }

    /// Returns the parts other than the allergy that this edit really changes.
    fn list_changed_parts(&self, row: &OrderRow) -> Vec<Part> {
        let (items, details) = row.find_target();
        let changes = [
            (Part::Items, self.items.as_ref().is_some_and(|new| !are_same_items(new, &items))),
            (Part::Note, self.note.as_ref().is_some_and(|new| *new != details.note)),
            (Part::Ticket, self.ticket.as_ref().is_some_and(|new| *new != details.ticket)),
            (Part::Time, self.ready_wall.is_some_and(|new| new != details.ready_wall)),
        ];
        changes.into_iter().filter_map(|(part, is_changed)| is_changed.then_some(part)).collect()
    }

    /// Returns the lists of items of which the kitchen must have one, for a request of `items`. Without lists, it may have any items.
    fn list_previous(&self, row: &OrderRow, items: &[Item]) -> Vec<Vec<Item>> {
        // An edit that leaves the items alone must not undo a change that the kitchen's staff have just made to them.
        let Some(previous) = self.previous_items.as_deref().or(self.items.is_none().then_some(items)) else {
            return Vec::new();
        };
        // If an earlier request is still unanswered, the kitchen may or may not have applied it. The precondition therefore allows two
        // lists of items: the one from before that request, and the one from after it.
        let mut lists = vec![row.body.items.clone(), previous.to_vec()];
        lists.dedup();
        // A kitchen leaves its items alone if the only list is the requested one. That would drop a request that takes back another.
        let are_items_pending = row.has_pending_change() && row.amendment.list_edited().contains(&Part::Items);
        if are_items_pending && lists == [items] { row.amendment.previous.clone() } else { lists }
    }

    /// Returns the items and details after this edit.
    fn apply_to(&self, (items, details): (Vec<Item>, OrderDetails)) -> (Vec<Item>, OrderDetails) {
        let Self { items: new_items, note, ticket, ready_wall, .. } = self.clone();
        let (note, ticket) = (note.unwrap_or(details.note), ticket.unwrap_or(details.ticket));
        let details =
            OrderDetails { note, ticket, ready_wall: ready_wall.unwrap_or(details.ready_wall), promise_ms: 0 };
        (new_items.unwrap_or(items), details)
    }
}

impl Orders {
    /// Asks the order's kitchen to carry out an edit, and returns the order. An order that is waiting is edited by the keeper's next round.
    pub async fn edit_order(
        &self,
        row: &OrderRow,
        edit: OrderEdit,
        entry: AuditEntry,
    ) -> Result<OrderRow, ChangeError> {
        let late = self.prepare_late_edit(row, &edit, &entry).await?;
        let (claim, is_forced) = match find_obstacle(row, &edit, &late, false) {
            Ok(true) => (self.check_edit(row, &edit)?, false),
            Ok(false) if self.may_differ_in_kitchen(row, &edit, &late).await.map_err(PlaceError::from)? => (None, true),
            Ok(false) => return Ok(row.clone()),
            Err(hint) => return Err(row.refuse(hint)),
        };
        let (wall, id) = (self.core.now().wall, row.id.clone());
        let kitchen = row.standing.kitchen.as_ref().or(row.returned_by.as_ref());
        let prices = self.routing.list_prices(kitchen, edit.items.as_deref().unwrap_or_default());
        let request = Request { edit, late, claim, entry, is_forced, prices };
        let written = self.core.store().write(move |c| Box::pin(request_in(c, id, request, wall))).await;
        let row = written.map_err(PlaceError::from)??;
        self.signal_change(&row.id, [row.standing.kitchen.as_ref(), None]);
        Ok(row)
    }

    async fn prepare_late_edit(
        &self,
        row: &OrderRow,
        edit: &OrderEdit,
        entry: &AuditEntry,
    ) -> Result<LateEdit, ChangeError> {
        if row.has_allergy() || edit.names_allergy() {
            self.routing.load_details().await;
        }
        let now = self.core.now();
        let directory = self.routing.directory();
        let kitchen = row.standing.kitchen.as_ref().filter(|_| row.standing.awaits_hand_out());
        let kitchen = kitchen.and_then(|id| directory.find(id, self.core.options(), now));
        if edit.staff_note.as_ref().is_some_and(|note| !row.amendment.allergy.has_room_for(note)) {
            return Err(row.refuse("it has too many notes by staff: tell its kitchen"));
        }
        let is_kitchen_outdated = kitchen.is_some_and(|kitchen| kitchen.is_outdated());
        Ok(LateEdit { allergy: super::allergy::judge_edit(row, edit, kitchen, entry, now.wall)?, is_kitchen_outdated })
    }

    /// Returns true if an edit that seems to change nothing must be sent all the same. The database may have lost an earlier edit, which
    /// this one takes back.
    async fn may_differ_in_kitchen(&self, row: &OrderRow, edit: &OrderEdit, late: &LateEdit) -> Result<bool, Error> {
        let is_new = !edit.list_parts().is_subset(&row.amendment.list_edited());
        if !is_new || edit.previous_items.is_some() || find_obstacle(row, edit, late, true).is_err() {
            return Ok(false);
        }
        self.core.store().awaits_kitchen(row.standing.kitchen.as_ref()).await
    }

    /// Checks what an edit adds against the latest report of the order's kitchen, which then performs its own check. Returns the stock and
    /// the capacity that the edit needs.
    fn check_edit(&self, row: &OrderRow, edit: &OrderEdit) -> Result<Option<Claim>, ChangeError> {
        let (directory, now) = (self.routing.directory(), self.core.now());
        let (items, details) = edit.apply_to(row.find_target());
        if brigade_types::item::check_order(&items, &details.note).is_err() {
            return Err(row.refuse("its items and its note would be too large together: place another order"));
        }
        // A note or an allergy must not fail because a pending edit would no longer pass.
        let names_only_texts = edit.items.is_none() && edit.ready_wall.is_none();
        let is_moved = !names_only_texts && details.ready_wall != row.body.ready_wall();
        let added = if names_only_texts { Vec::new() } else { subtract_items(&items, &row.body.items) };
        check_recipes(&directory, &added)?;
        check_ready_time(details.ready_wall.filter(|_| is_moved), now.wall)?;
        let Some(kitchen) = row.standing.owner().and_then(|owner| directory.find(owner, self.core.options(), now))
        else {
            return Ok(None);
        };
        let ready_at = details.ready_wall.map(Timestamp);
        let body = NewOrder { items: added, note: String::new(), ready_at, promise_ms: PROMISE_MS, ..row.body.clone() };
        let demand = Demand::new(None, &body, now.wall);
        let setting = Setting { options: self.core.options(), wall: now.wall, has_locations: false };
        let refuse = |why: Exclusion| PlaceError::of(why, Vec::new());
        check_offers(&demand.to_wanted(&setting), &kitchen).map_err(refuse)?;
        if is_moved {
            check_hours(&demand, &kitchen, now.wall).map_err(refuse)?;
        }
        let needs_room = is_moved || (!names_only_texts && items.len() > row.body.items.len());
        let booking = details.ready_wall.filter(|due_at| needs_room && *due_at > now.wall);
        let booking = booking.map(|due_at| Booking { due_at, pizzas: items.len() as u32 });
        Ok(booking.map(|_| Claim {
            kitchen: kitchen.id().clone(),
            order: Some(row.id.clone()),
            items: Vec::new(),
            booking,
        }))
    }
}

/// Returns the items that `all` has in addition to `known`, without further copies of a known item.
pub(super) fn subtract_items(all: &[Item], known: &[Item]) -> Vec<Item> {
    all.iter().filter(|item| !known.contains(item)).cloned().collect()
}

/// Returns true if the edit changes the order, or the reason why the order's state does not allow it. An edit that `is_forced` always
/// counts as a change.
fn find_obstacle(row: &OrderRow, edit: &OrderEdit, late: &LateEdit, is_forced: bool) -> Result<bool, &'static str> {
    let mut changed = edit.list_changed_parts(row);
    let adds_allergen = !row.avoids_all(&late.allergy.avoid);
    if changed.is_empty() && !adds_allergen && !row.to_allergy().merge(&late.allergy) && !is_forced {
        return Ok(false);
    }
    changed.retain(|part| *part != Part::Note);
    let is_late_edit = changed.is_empty() && row.standing.awaits_hand_out() && !is_forced;
    let is_started = row.standing.state == State::InProgress;
    if late.is_kitchen_outdated {
        Err(OUTDATED)
    } else if (adds_allergen || !edit.unread.is_empty()) && row.standing.state == State::Collected {
        Err("the allergy was NOT recorded, and the guest has the food: warn them now")
    } else if !is_late_edit && (!row.standing.state.is_open() || row.standing.cancel_requested) {
        Err("it can no longer be changed, so place a new order")
    } else if is_started && changed.iter().any(|part| *part != Part::Items) {
        Err("it has been started, so its time, name and number can no longer be changed")
    } else if edit.previous_items.as_ref().is_some_and(|previous| !are_same_items(previous, &row.find_target().0)) {
        Err(STALE)
    } else if row.amendment.requests >= REQUESTS_MAX
        && late.allergy.avoid.is_subset(&row.body.avoid_allergens.allergens)
    {
        Err("it has been changed too often, so place a new order")
    } else {
        Ok(true)
    }
}

/// The facts about the parts of an edit that are possible until the hand-out: the note and the allergy.
struct LateEdit {
    /// The edit's allergens and its decision.
    allergy: Allergy,
    /// True if the order's kitchen is refused, so that no edit would reach it.
    is_kitchen_outdated: bool,
}

impl LateEdit {
    fn record(&self, row: &mut OrderRow, edit: &OrderEdit) {
        let changed = edit.list_changed_parts(row);
        if changed.contains(&Part::Note) {
            row.amendment.has_late_edit = true;
            row.amendment.is_note_separate = changed == [Part::Note];
            row.amendment.client_note = None;
        }
        row.amendment.has_late_edit |= row.standing.state == State::Ready;
        row.add_allergy(&self.allergy);
    }
}

/// An edit that has passed the checks, and is about to be stored.
struct Request {
    edit: OrderEdit,
    late: LateEdit,
    claim: Option<Claim>,
    entry: AuditEntry,
    is_forced: bool,
    prices: Vec<(Item, Price)>,
}

async fn request_in(
    connection: &mut Connection,
    id: Id,
    Request { edit, late, claim, entry, is_forced, prices }: Request,
    wall: u64,
) -> Result<Result<OrderRow, ChangeError>, Error> {
    if let Some(claim) = claim
        && let Err(why) = claim.lock_and_check(connection, wall).await?
    {
        return Ok(Err(PlaceError::of(why, Vec::new()).into()));
    }
    let mut row = store::lock_order(connection, &id).await?.ok_or(Error::Contention)?;
    match find_obstacle(&row, &edit, &late, is_forced) {
        Ok(true) => {}
        Ok(false) => return Ok(Ok(row)),
        Err(hint) => return Ok(Err(row.refuse(hint))),
    }
    if row.amendment.requested.is_some() && !row.has_pending_change() {
        row.amendment.settle();
    }
    let (items, details) = edit.apply_to(row.find_target());
    let parts = edit.list_parts();
    late.record(&mut row, &edit);
    let forces_details = is_forced && parts.iter().any(|part| !matches!(part, Part::Items | Part::Allergy));
    row.amendment.previous = edit.list_previous(&row, &items);
    row.amendment.edited = &row.amendment.list_edited() | &parts;
    (row.amendment.number, row.amendment.requests) = (wall.max(row.amendment.number + 1), row.amendment.requests + 1);
    let edits_details =
        forces_details || row.amendment.requested_details.is_some() || details != row.body.to_details(0);
    row.amendment.requested_details = edits_details.then_some(details);
    (row.amendment.requested, row.amendment.refusal) = (Some(items), None);
    row.amendment.keep_prices(&row.body.items, prices);
    row.amendment.edited_in_recovery = store::find_open_recovery(connection).await?;
    let what = if edits_details || parts.contains(&Part::Allergy) { "edit" } else { "change of items" };
    store::amend_order(connection, &mut row, format!("{what} requested by {}", entry.actor), wall).await?;
    store::add_audit(connection, &super::allergy::mention_decision(entry, &late.allergy)).await?;
    Ok(Ok(row))
}
