//! A guest's allergy. No order leaves the kitchen with a conflict, unless staff have accepted it.
//!
//! Conflicts are computed, never stored with the order. They are among its doubts (`orders::doubts`).

mod additions;
mod consent;
mod contents;
mod notes;
mod previous_reading;
mod questions;

pub use additions::AddedAllergens;
pub use contents::{AllergenRemarks, JudgedItem};

pub(super) use additions::note_contents;
pub(crate) use additions::{note_recipe, spread_added_allergens};
pub(super) use consent::{check_edit, check_new_order, record_consent, restate_allergy};
pub(crate) use notes::{follow_notes, settle_words};
pub(super) use notes::{keep_staff_note, read_notes};
pub(crate) use questions::{check_decision, follow_decision, review_allergies};

use std::collections::BTreeSet;

use super::counter;
use super::order::RemakeRequest;
use crate::allergens::{Allergy, Conflict};
use crate::message::Denial;
use crate::{Archive, ArchivedOrder, Event, Kitchen, Order, OrderId, Pizza, RecipeId, Refusal};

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

impl Kitchen {
    /// Returns the conflicts of an order that nobody has accepted.
    pub(super) fn list_undecided<'a>(
        &self,
        order: &Order,
        pizzas: impl IntoIterator<Item = &'a Pizza>,
    ) -> BTreeSet<Conflict> {
        let mut conflicts = self.list_conflicts(order, pizzas);
        conflicts.retain(|conflict| !order.allergy.has_accepted(conflict));
        conflicts
    }
}

fn list_undecided(kitchen: &Kitchen, ArchivedOrder { order, pizzas }: &ArchivedOrder) -> BTreeSet<Conflict> {
    kitchen.list_undecided(order, pizzas)
}

pub(super) fn refuse_conflicts(conflicts: BTreeSet<Conflict>, is_hand_out: bool) -> Denial {
    Refusal::AllergenConflict { conflicts: conflicts.into_iter().take(NAMED_MAX).collect(), is_hand_out }.into()
}

/// Adds allergens and decisions to an order that has not been handed out. Returns true if any was new.
pub(crate) fn add_allergy(kitchen: &mut Kitchen, id: &OrderId, allergy: &Allergy, archive: &dyn Archive) -> bool {
    let mut pizzas = None;
    if !allergy.is_empty() {
        counter::update_order(kitchen, id, archive, |order| {
            pizzas = order.allergy.merge(allergy).then_some(order.items.len());
            order.allergy.align(&order.list_items());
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
