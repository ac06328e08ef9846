//! A guest's allergy. No order leaves the kitchen with a conflict, unless staff have accepted it. Since rules version 10.
//!
//! Conflicts are computed, never stored with the order. `check_hand_out` therefore holds even if a question is missing or has expired.

mod additions;
mod contents;
mod questions;

pub use additions::AddedAllergens;
pub use contents::AllergenRemarks;

pub(super) use additions::note_contents;
pub(crate) use additions::{note_recipe, spread_added_allergens};
pub(crate) use questions::{check_decision, follow_decision, review_allergies};

use std::collections::BTreeSet;

use super::{changes, counter};
use crate::allergens::{Allergy, Conflict};
use crate::message::{Denial, Hint};
use crate::order::RemakeRequest;
use crate::{Archive, ArchivedOrder, Edit, Event, Item, Kitchen, NewOrder, Order, OrderId, RecipeId, Refusal};

/// Maximum number of conflicts in a refusal or a question, so that its row stays small. A later question names the others.
const NAMED_MAX: usize = 50;

/// The work that the present entry has left for its end.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Pending {
    /// Orders whose conflicts may have changed.
    orders: BTreeSet<OrderId>,
    /// Recipes whose allergens have changed.
    recipes: BTreeSet<RecipeId>,
    added: AddedAllergens,
    /// The conflicts that were accepted, for the audit log.
    pub(crate) accepted: Option<(OrderId, BTreeSet<Conflict>)>,
}

impl Pending {
    /// Has the order's question brought up to date at the end of the entry.
    pub(super) fn request_review(&mut self, order: &Order) {
        if !order.allergy.is_empty() {
            self.orders.insert(order.id.clone());
        }
    }
}

/// Returns the conflicts without a decision that these items would have if they were made now.
fn list_new_conflicts(kitchen: &Kitchen, allergy: &Allergy, items: &[Item]) -> BTreeSet<Conflict> {
    let items = items.iter().filter(|_| !allergy.is_empty());
    let conflicts = items.flat_map(|item| kitchen.list_item_conflicts(allergy, item, Default::default()));
    conflicts.filter(|conflict| !allergy.has_accepted(conflict)).collect()
}

fn list_undecided(kitchen: &Kitchen, ArchivedOrder { order, pizzas }: &ArchivedOrder) -> BTreeSet<Conflict> {
    let mut conflicts = kitchen.list_conflicts(order, pizzas);
    conflicts.retain(|conflict| !order.allergy.has_accepted(conflict));
    conflicts
}

fn refuse_conflicts(conflicts: BTreeSet<Conflict>, is_hand_out: bool) -> Result<(), Denial> {
    let conflicts: BTreeSet<_> = conflicts.into_iter().take(NAMED_MAX).collect();
    if conflicts.is_empty() { Ok(()) } else { Err(Refusal::AllergenConflict { conflicts, is_hand_out }.into()) }
}

/// Refuses a local order whose conflicts its caller does not accept.
pub(super) fn check_new_order(kitchen: &Kitchen, new: &NewOrder) -> Result<(), Denial> {
    match new.consent {
        Some(_) => Ok(()),
        None => refuse_conflicts(list_new_conflicts(kitchen, &new.allergy, &new.items), false),
    }
}

/// Refuses a local edit that adds an item with a conflict. A new allergy alone is a fact, and is refused only if it comes too late.
pub(super) fn check_edit(kitchen: &Kitchen, order: &Order, edit: &Edit) -> Result<(), Denial> {
    let mut allergy = order.allergy.clone();
    if allergy.merge(&edit.allergy) && !order.awaits_hand_out() {
        return Err(changes::refuse(order, Hint::TooLateForAllergy));
    }
    let is_checked = edit.consent.is_none() && !allergy.is_empty() && order.status.is_open();
    let Some(items) = edit.items.as_ref().filter(|_| is_checked) else { return Ok(()) };
    let (_, added) = changes::compare_items(kitchen, order, items);
    refuse_conflicts(list_new_conflicts(kitchen, &allergy, &added), false)
}

/// Refuses to hand out an order that has a conflict, and has staff asked again if their question has expired.
pub(super) fn check_hand_out(kitchen: &mut Kitchen, ready: &mut ArchivedOrder) -> Result<(), Denial> {
    kitchen.scratch.allergies.request_review(&ready.order);
    kitchen.update_allergens(ready);
    refuse_conflicts(list_undecided(kitchen, ready), true)
}

/// Adds allergens and decisions to an order that has not been handed out. Returns true if any was new.
pub(crate) fn add_allergy(kitchen: &mut Kitchen, id: &OrderId, allergy: &Allergy, archive: &dyn Archive) -> bool {
    let mut pizzas = None;
    if !allergy.is_empty() {
        counter::update_order(kitchen, id, archive, |order| {
            pizzas = order.allergy.merge(allergy).then_some(order.items.len())
        });
    }
    let Some(pizzas) = pizzas else { return false };
    kitchen.scratch.allergies.orders.insert(id.clone());
    let event = Event::OrderAmended { order: id.clone(), pizzas: pizzas as u32 };
    if !kitchen.scratch.events.contains(&event) {
        kitchen.event(event);
    }
    true
}

/// Accepts all conflicts that an order has now. Returns true if any had no decision yet.
pub(super) fn accept_all(kitchen: &mut Kitchen, id: &OrderId, word: &RemakeRequest, archive: &dyn Archive) -> bool {
    let waiting = counter::copy_waiting(kitchen, id, archive);
    let conflicts = waiting.map(|waiting| list_undecided(kitchen, &waiting)).unwrap_or_default();
    !conflicts.is_empty() && accept_conflicts(kitchen, id, conflicts, word, archive)
}

fn accept_conflicts(
    kitchen: &mut Kitchen,
    id: &OrderId,
    conflicts: BTreeSet<Conflict>,
    word: &RemakeRequest,
    archive: &dyn Archive,
) -> bool {
    let wall = kitchen.wall();
    kitchen.scratch.allergies.orders.insert(id.clone());
    kitchen.scratch.allergies.accepted = Some((id.clone(), conflicts.clone()));
    counter::update_order(kitchen, id, archive, |order| {
        order.allergy.accept(conflicts, &word.actor, &word.reason, wall)
    })
}
