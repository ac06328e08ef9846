//! Handles changes to an accepted order: replacing its items, cancelling one pizza, or reverting it from COLLECTED to READY.
//!
//! An item keeps its number for the life of the order, and numbers are never reused. A pizza ID therefore always refers to the same dish.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::editing::{self, Edit};
use super::{announcing, cancelling, closing, identity, later, opening, placing};
use crate::backend::feed::News;
use crate::message::{Denial, Hint, Message, OrderReason};
use crate::orders::cooking::lifecycle;
use crate::orders::counter::{self, holding, sides};
use crate::orders::order::archive_key;
use crate::orders::order::archived_order;
use crate::orders::{allergies, doubts};
use crate::state::rows::encode;
use crate::ticket::{OrderDetails, are_same_items};
use crate::{
    Archive, Custody, DiscardReason, Event, Item, Kitchen, Millis, Order, OrderId, OrderStatus, Pizza, PizzaId,
    Question, Refusal, Reply, Row, Source, menu, people,
};

/// Time limit for reverting a COLLECTED order to READY.
pub const UNDO_MS: Millis = 10 * 60_000;
/// Once this many items have been removed from an order, no new items can be added to it. The limit is needed because removed items are
/// still stored in the order's row.
const REMOVED_MAX: usize = 200;

/// A requested change. Repeating it has no further effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderChange {
    /// Replaces the list of items. If `previous` is given, the order must currently have those items.
    Items { items: Vec<Item>, previous: Option<Vec<Item>> },
    /// Replaces the list of items at the main backend's request, and reports the result. `number` increases with each request. If
    /// `revision` is given, it must equal the result of `Order::count_edits`.
    BackendItems { assignment: u64, number: u64, items: Vec<Item>, revision: Option<u64> },
    /// Edits an order. Its time and its labels are fixed once it has started.
    Edit(Edit),
    /// Like `BackendItems`, but for an edit.
    BackendEdit { assignment: u64, number: u64, edit: Edit, revision: Option<u64> },
    /// Removes one item, even if its pizza has been started or remade.
    CancelPizza { pizza: PizzaId },
    /// Reverts a COLLECTED order to READY.
    UndoCollection,
    /// Records that a person has read the guest's notes, or has asked about allergies. Since rules version 12.
    Confirm(doubts::Confirmation),
}

/// A record of the changes to an order's items.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// The order's original items. None if the items have never changed.
    pub placed: Option<Vec<Item>>,
    /// Removed items, by number.
    pub removed: BTreeMap<u16, Item>,
    /// Sequence number of the last backend request that the kitchen has answered.
    pub answered: u64,
    /// The order's original note, labels and time. None if they have never changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placed_details: Option<Box<OrderDetails>>,
    /// Number of sides that have been removed.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub removed_sides: u64,
    /// True if the note of a backend's order was last edited in the kitchen.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_note_local: bool,
    /// True if the destination or the phone number has been corrected in the kitchen.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_handover_corrected: bool,
}

impl Order {
    /// Returns the total number of item additions and removals. The original items count as additions, so the result is never 0.
    pub fn count_edits(&self) -> u64 {
        (self.items.len() + self.sides.len() + 2 * self.changes.removed.len()) as u64 + 2 * self.changes.removed_sides
    }

    /// Returns the position of a pizza's item in `items` and `pizzas`. A pizza and its remakes all have the same position.
    pub fn find_position(&self, pizza: PizzaId) -> Option<usize> {
        self.pizzas.iter().position(|current| current.item == pizza.item)
    }

    /// Returns a pizza's item, even if it has been removed from the order.
    pub fn find_item(&self, pizza: PizzaId) -> Option<&Item> {
        self.find_position(pizza).and_then(|at| self.items.get(at)).or_else(|| self.changes.removed.get(&pizza.item))
    }
}

pub(crate) fn change_order(
    kitchen: &mut Kitchen,
    id: &OrderId,
    change: &OrderChange,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let order = kitchen.orders.find_known(id, archive).ok_or_else(|| Refusal::UnknownOrder { order: id.clone() })?;
    let reply = match change {
        OrderChange::Items { items, previous } => {
            allergies::check_edit(kitchen, &order, &Edit { items: Some(items.clone()), ..Edit::default() })?;
            replace_items(kitchen, &order, items, previous.as_deref())
        }
        OrderChange::BackendItems { assignment, number, items, revision } => {
            let edit = Edit { items: Some(items.clone()), ..Edit::default() };
            return edit_for_backend(kitchen, &order, *assignment, *number, &edit, *revision, archive);
        }
        OrderChange::Edit(edit) => editing::edit_locally(kitchen, &order, edit, archive),
        OrderChange::BackendEdit { assignment, number, edit, revision } => {
            return edit_for_backend(kitchen, &order, *assignment, *number, edit, *revision, archive);
        }
        OrderChange::CancelPizza { pizza } => cancel_pizza(kitchen, &order, *pizza, archive),
        OrderChange::UndoCollection => return undo_collection(kitchen, &order, archive),
        OrderChange::Confirm(confirmation) => return doubts::confirm_order(kitchen, &order, confirmation, archive),
    }?;
    if reply == Reply::Done {
        allergies::follow_notes(kitchen, id, archive);
        finish_order_change(kitchen, id, None);
    }
    Ok(reply)
}

fn edit_for_backend(
    kitchen: &mut Kitchen,
    order: &Order,
    assignment: u64,
    number: u64,
    edit: &Edit,
    revision: Option<u64>,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let is_new = order.is_assigned(assignment) && number > order.changes.answered;
    if !is_new || !counter::update_order(kitchen, &order.id, archive, |order| order.changes.answered = number) {
        return Ok(Reply::Unchanged);
    }
    let is_stale = revision.is_some_and(|revision| revision != order.count_edits());
    let result = if is_stale && edit.items.as_ref().is_some_and(|items| !are_same_items(&order.list_items(), items)) {
        Err(refuse(order, Hint::StaleItems))
    } else {
        editing::edit_order(kitchen, order, edit, Source::Backend, archive)
    };
    // The guest has the allergy, and has written their words, even if the rest of the edit is refused.
    let mut allergy = edit.allergy.clone();
    if result.is_err() {
        let items = edit.items.as_deref().unwrap_or_default();
        allergies::read_notes(kitchen, &mut allergy, edit.note.as_deref().unwrap_or_default(), items);
        if kitchen.rules().settles_doubts() {
            // The order will lack these notes, so nobody would read them at the hand-out.
            let is_new = |note: &&String| !note.is_empty() && order.list_notes().all(|own| own != *note);
            allergy.unread.extend(items.iter().map(|item| &item.note).chain(&edit.note).filter(is_new).cloned());
        }
    }
    let is_added = allergies::add_allergy(kitchen, &order.id, &allergy, archive);
    if result.is_ok() && edit.note.as_ref().is_some_and(|note| *note != order.note) {
        allergies::add_allergy(kitchen, &order.id, &allergies::keep_staff_note(order), archive);
    }
    allergies::follow_notes(kitchen, &order.id, archive);
    finish_order_change(kitchen, &order.id, result.as_ref().err());
    result.map(|reply| if is_added { Reply::Done } else { reply })
}

/// Reports the order's current items to the backend, and then closes the order if all its remaining pizzas are packed.
pub(in crate::orders) fn finish_order_change(kitchen: &mut Kitchen, id: &OrderId, refusal: Option<&Denial>) {
    let Some(order) = kitchen.orders.get(id).cloned().or_else(|| counter::find_just_changed(kitchen, id)) else {
        return;
    };
    kitchen.scratch.allergies.request_review(&order);
    report_items(kitchen, &order, refusal);
    closing::end_order_if_ready(kitchen, id);
}

/// Reports the items, the details and the allergy of a backend's order.
pub(in crate::orders) fn report_items(kitchen: &mut Kitchen, order: &Order, refusal: Option<&Denial>) {
    if let Some(assignment) = order.assignment.map(|a| a.number) {
        let (status, items, answered) = (order.status, order.list_items(), order.changes.answered);
        let refusal = refusal.map(|denial| kitchen.store_text(Message::Refusal(denial.clone())));
        let details = Some(Box::new(order.describe_details(kitchen.now())));
        let news = News::Items {
            order: order.id.clone(),
            assignment,
            status,
            items,
            answered,
            refusal,
            details,
            allergy: Box::new(order.allergy.clone()),
            handover: order.changes.is_handover_corrected.then(|| Box::new(order.handover.clone())),
            prices: if kitchen.rules().keeps_books() { kitchen.list_prices(order) } else { Vec::new() },
        };
        kitchen.feed.push(news, &kitchen.clock);
    }
}

pub(super) fn replace_items(
    kitchen: &mut Kitchen,
    order: &Order,
    items: &[Item],
    previous: Option<&[Item]>,
) -> Result<Reply, Denial> {
    if are_same_items(&order.list_items(), items) {
        return Ok(Reply::Unchanged);
    }
    check_open(order)?;
    if previous.is_some_and(|previous| !are_same_items(previous, &order.list_items())) {
        return Err(refuse(order, Hint::StaleItems));
    }
    placing::check_item_count(kitchen, items)?;
    let (removed, added) = compare_items(kitchen, order, items);
    if let Some(pizza) = removed.iter().find(|pizza| kitchen.pizzas.has_started(**pizza)) {
        return Err(refuse(order, Hint::PizzaStarted { pizza: *pizza }));
    }
    if !added.is_empty() {
        admit_additions(kitchen, order, items, &added, &removed)?;
    }
    edit_items(kitchen, &order.id, items, &removed, added);
    Ok(Reply::Done)
}

/// Returns the pizzas to remove and the items to add. If several items are identical, prefers to keep those that have already been
/// started.
pub(in crate::orders) fn compare_items(kitchen: &Kitchen, order: &Order, items: &[Item]) -> (Vec<PizzaId>, Vec<Item>) {
    let mut current: Vec<_> = order.pizzas.iter().zip(&order.items).collect();
    current.sort_by_key(|(pizza, _)| !kitchen.pizzas.has_started(**pizza));
    let (mut removed, mut added) = (Vec::new(), items.to_vec());
    for (pizza, item) in current {
        match added.iter().position(|wanted| wanted == item) {
            Some(at) => drop(added.remove(at)),
            None => removed.push(*pizza),
        }
    }
    for side in &order.sides {
        added.iter().position(|wanted| *wanted == side.item).map(|at| added.remove(at));
    }
    (removed, added)
}

fn admit_additions(
    kitchen: &Kitchen,
    order: &Order,
    all: &[Item],
    added: &[Item],
    removed: &[PizzaId],
) -> Result<(), Denial> {
    check_edit_count(order)?;
    let due_in_ms = if order.is_scheduled { order.promised_at.saturating_sub(kitchen.now()) } else { 0 };
    menu::admit_items(kitchen, added, removed, due_in_ms)?;
    let more = kitchen.recipes.count_pizzas(added).saturating_sub(removed.len());
    if more == 0 {
        return Ok(());
    }
    opening::check_draining(kitchen, order.is_scheduled.then_some(due_in_ms))?;
    match order.is_scheduled {
        true => later::check_room(kitchen, all, order.promised_at, Some(&order.id)),
        false => placing::check_open_pizzas(kitchen, more),
    }
}

pub(super) fn check_edit_count(order: &Order) -> Result<(), Denial> {
    if order.changes.removed.len() < REMOVED_MAX { Ok(()) } else { Err(refuse(order, Hint::ChangedTooOften)) }
}

fn cancel_pizza(kitchen: &mut Kitchen, order: &Order, pizza: PizzaId, archive: &dyn Archive) -> Result<Reply, Denial> {
    let has_existed = order.pizzas.contains(&pizza) || order.discarded.iter().any(|d| d.pizza == pizza);
    if !has_existed {
        return Err(Refusal::UnknownPizza { pizza }.into());
    }
    let position = order.find_position(pizza).filter(|_| order.status != OrderStatus::Cancelled);
    let Some(current) = position.map(|at| order.pizzas[at]) else { return Ok(Reply::Unchanged) };
    check_open(order)?;
    if order.pizzas.len() == 1 && order.sides.is_empty() {
        return cancelling::cancel_with_reason(kitchen, &order.id, OrderReason::LastPizzaCancelled.into(), archive);
    }
    // If the cancelled pizza is already on the counter, staff must remove it, so that it is not handed over with the rest of the order.
    let is_on_counter = kitchen.pizzas.get(&current).is_some_and(|pizza| pizza.custody == Custody::Counter);
    edit_items(kitchen, &order.id, &order.list_items(), &[current], Vec::new());
    if is_on_counter {
        people::raise_incident(kitchen, Question::RemoveFromCounter { pizza: current }, None);
    }
    Ok(Reply::Done)
}

/// Discards the pizzas in `removed`, and changes the order as `rewrite_items` does.
pub(super) fn edit_items(kitchen: &mut Kitchen, id: &OrderId, wanted: &[Item], removed: &[PizzaId], added: Vec<Item>) {
    removed.iter().for_each(|pizza| lifecycle::discard(kitchen, *pizza, DiscardReason::Cancelled, false));
    rewrite_items(kitchen, id, wanted, removed, added);
}

/// Removes the items of the pizzas in `removed`, and the sides that `wanted` lacks. Then adds new items.
pub(in crate::orders) fn rewrite_items(
    kitchen: &mut Kitchen,
    id: &OrderId,
    wanted: &[Item],
    removed: &[PizzaId],
    added: Vec<Item>,
) {
    let more = kitchen.recipes.count_pizzas(&added);
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    order.changes.placed = order.changes.placed.take().or_else(|| Some(order.list_items()));
    order.keep_sides(wanted);
    for pizza in removed {
        let at = order.find_position(*pizza).expect("only current pizzas are removed");
        order.changes.removed.insert(order.pizzas.remove(at).item, order.items.remove(at));
    }
    let pizzas = (order.items.len() + more) as u32;
    if order.is_scheduled {
        kitchen.orders.review_at = Some(kitchen.now());
    }
    added.into_iter().for_each(|item| add_item(kitchen, id, item));
    let prices = kitchen.orders.get(id).map(|order| kitchen.list_prices(order));
    if let Some((order, prices)) = kitchen.orders.get_mut(id).zip(prices) {
        order.prices = prices;
        order.allergy.align(&order.list_items());
    }
    kitchen.orders.index_sides(id);
    kitchen.event(Event::OrderAmended { order: id.clone(), pizzas });
}

fn add_item(kitchen: &mut Kitchen, id: &OrderId, item: Item) {
    let side = sides::build_side(kitchen, &item);
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    if let Some(side) = side {
        return order.sides.push(side);
    }
    let number = (order.items.len() + order.changes.removed.len()) as u16;
    let id = PizzaId { order: order.number, item: number, generation: 0 };
    order.pizzas.push(id);
    order.items.push(item.clone());
    let pizza = Pizza::new(id, order, item, kitchen.clock.now());
    lifecycle::add_pizza(kitchen, pizza);
}

fn undo_collection(kitchen: &mut Kitchen, order: &Order, archive: &dyn Archive) -> Result<Reply, Denial> {
    if order.status == OrderStatus::Ready {
        return Ok(Reply::Unchanged);
    }
    crate::orders::archive::guests::check_guest_is_known(kitchen, order)?;
    let is_recent = order.collected.is_some_and(|(at, wall)| identity::measure_age(kitchen, at, wall) <= UNDO_MS);
    let Some(mut archived) = archived_order(archive, &order.id).filter(|_| is_recent) else {
        return Err(refuse(order, Hint::UndoExpired { minutes: UNDO_MS / 60_000 }));
    };
    (archived.order.status, archived.order.collected) = (OrderStatus::Ready, None);
    crate::orders::archive::status_index::move_order(kitchen, &archived.order, Some(OrderStatus::Collected));
    kitchen.update_allergens(&mut archived);
    kitchen.scratch.archive.push(Row { key: archive_key(&order.id), value: Some(encode(&archived)) });
    let packed = archived.pizzas.iter().filter_map(|pizza| holding::describe_watched(kitchen, &archived.order, pizza));
    holding::watch_pizzas(kitchen, packed.collect::<Vec<_>>());
    announcing::announce_order(kitchen, &archived.order);
    Ok(Reply::Done)
}

pub(super) fn check_open(order: &Order) -> Result<(), Denial> {
    if order.status.is_open() { Ok(()) } else { Err(refuse(order, Hint::NoLongerChangeable)) }
}

pub(in crate::orders) fn refuse(order: &Order, hint: Hint) -> Denial {
    Denial::OrderState { order: order.id.clone(), status: order.status, hint }
}
