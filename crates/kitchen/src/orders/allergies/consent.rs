//! Refuses a local order or edit with a conflict, and records its caller's consent.
//!
//! A refusal names every conflict that consent would cover, so a person sees each conflict before accepting it.

use std::collections::BTreeSet;

use super::{NAMED_MAX, accept_conflicts, list_undecided, refuse_conflicts};
use crate::allergens::{Allergy, Conflict, Statement};
use crate::message::{Denial, Hint};
use crate::orders::counter;
use crate::orders::intake::changes;
use crate::orders::order::RemakeRequest;
use crate::{Archive, Edit, Item, Kitchen, NewOrder, Order, OrderId};

/// Returns true unless the consent is limited to other conflicts.
fn covers(shown: &BTreeSet<Conflict>, conflict: &Conflict) -> bool {
    shown.is_empty() || shown.iter().any(|known| known.covers(conflict))
}

/// `items` are those of the order as it would be. An item that the order has already comes with the allergens that it was made with.
fn check_items(
    kitchen: &Kitchen,
    allergy: &Allergy,
    items: &[(Item, Option<Statement>)],
    consent: Option<&BTreeSet<Conflict>>,
) -> Result<(), Denial> {
    let mut named = BTreeSet::new();
    let mut is_refused = false;
    for ((item, made), avoided) in items.iter().zip(allergy.list_avoided(items.iter().map(|(item, _)| item))) {
        let mut conflicts = kitchen.list_item_conflicts(&Allergy::new(avoided), item, made.clone().unwrap_or_default());
        conflicts.retain(|conflict| !allergy.has_accepted(conflict));
        let is_covered = |conflict| consent.is_some_and(|shown| covers(shown, conflict));
        is_refused |= made.is_none() && !conflicts.iter().all(is_covered);
        named.extend(conflicts);
    }
    if is_refused { Err(refuse_conflicts(named, false)) } else { Ok(()) }
}

/// Refuses a local order whose conflicts its caller does not accept.
pub(in crate::orders) fn check_new_order(kitchen: &Kitchen, new: &NewOrder) -> Result<(), Denial> {
    let items = new.items.iter().filter(|_| !new.allergy.is_empty()).map(|item| (item.clone(), None));
    check_items(kitchen, &new.allergy, &Vec::from_iter(items), new.consent.as_ref().map(|_| &new.shown_conflicts))
}

/// Returns the order's allergy with that of a local edit.
pub(in crate::orders) fn restate_allergy(order: &Order, edit: &Edit) -> Allergy {
    let mut allergy = order.allergy.clone();
    allergy.merge(&edit.allergy);
    allergy.restate(&edit.allergy.avoid, edit.items.as_deref().unwrap_or_default(), &edit.avoid_by_item);
    allergy
}

/// Refuses a local edit that adds an item with a conflict. A new allergy alone is a fact, and is refused only if it comes too late.
pub(in crate::orders) fn check_edit(kitchen: &Kitchen, order: &Order, edit: &Edit) -> Result<(), Denial> {
    if !edit.allergy.staff_notes.iter().all(|note| order.allergy.has_room_for(note)) {
        return Err(changes::refuse(order, Hint::ChangedTooOften));
    }
    let mut allergy = restate_allergy(order, edit);
    if allergy != order.allergy && !order.awaits_hand_out() {
        return Err(changes::refuse(order, Hint::TooLateForAllergy));
    }
    let Some(items) = edit.items.as_ref().filter(|_| !allergy.is_empty() && order.status.is_open()) else {
        return Ok(());
    };
    allergy.align(items);
    let (removed, added) = changes::compare_items(kitchen, order, items);
    let mut sides = order.clone();
    sides.keep_sides(items);
    let pizzas = order.pizzas.iter().zip(&order.items).filter(|(id, _)| !removed.contains(id));
    let pizzas = pizzas.map(|(id, item)| (item.clone(), kitchen.pizzas.get(id).map(|own| own.state_allergens())));
    let kept = pizzas.chain(sides.sides.iter().map(|side| (side.item.clone(), Some(side.state_allergens()))));
    let kept = kept.map(|(item, made)| (item, made.or(Some(Statement::default()))));
    let all = Vec::from_iter(kept.chain(added.into_iter().map(|item| (item, None))));
    check_items(kitchen, &allergy, &all, edit.consent.as_ref().map(|_| &edit.shown_conflicts))
}

/// Accepts the order's conflicts that were shown, or else those that a refusal would name. Returns true if any had no decision yet.
pub(in crate::orders) fn record_consent(
    kitchen: &mut Kitchen,
    id: &OrderId,
    (word, shown): (&RemakeRequest, &BTreeSet<Conflict>),
    archive: &dyn Archive,
) -> bool {
    let waiting = counter::copy_waiting(kitchen, id, archive);
    let undecided = waiting.iter().flat_map(|waiting| list_undecided(kitchen, waiting));
    let max = if shown.is_empty() { NAMED_MAX } else { usize::MAX };
    let conflicts: BTreeSet<_> = undecided.filter(|conflict| covers(shown, conflict)).take(max).collect();
    !conflicts.is_empty() && accept_conflicts(kitchen, id, conflicts, word, archive)
}
