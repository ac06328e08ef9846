//! Asks staff about an order's conflicts, and follows their decision. An order has at most one such question.

use std::collections::{BTreeMap, BTreeSet};

use super::{NAMED_MAX, accept_conflicts, list_undecided, notes};
use crate::allergens::{Allergy, Conflict, Statement};
use crate::item::Choice;
use crate::message::{Denial, Ending, Hint, OrderReason};
use crate::orders::cooking::lifecycle;
use crate::orders::counter::{self, holding, reopening};
use crate::orders::intake::{changes, closing, handing_out};
use crate::orders::order::RemakeRequest;
use crate::people::incident::Subject;
use crate::{
    Archive, ArchivedOrder, Decision, DiscardReason, Incident, Item, Kitchen, OrderId, OrderStatus, PizzaId, Question,
    people,
};

/// Raises, replaces or closes the question of each order that the entry has changed.
pub(crate) fn review_allergies(kitchen: &mut Kitchen, archive: &dyn Archive) {
    for id in std::mem::take(&mut kitchen.scratch.allergies.orders) {
        let waiting = counter::copy_waiting(kitchen, &id, archive);
        notes::review_words(kitchen, &id, waiting.as_ref().map(|waiting| &waiting.order));
        let undecided = waiting.iter().flat_map(|waiting| list_undecided(kitchen, waiting));
        let conflicts: BTreeSet<_> = undecided.take(NAMED_MAX).collect();
        match find_question(kitchen, &id) {
            Some((_, asked)) if *asked == conflicts => continue,
            Some((incident, _)) if waiting.is_none() => people::close_incident(kitchen, incident, Ending::OrderClosed),
            Some((incident, _)) if conflicts.is_empty() => {
                people::close_incident(kitchen, incident, Ending::NoConflict)
            }
            // An answer to the old question must not accept a conflict that the person has not seen.
            Some((incident, _)) => people::close_incident(kitchen, incident, Ending::Replaced),
            None => {}
        }
        if let Some(ArchivedOrder { order, .. }) = waiting.filter(|_| !conflicts.is_empty()) {
            let closes_at = kitchen.now().max(order.promised_at) + holding::UNANSWERED_MS;
            let question = Question::AllergyConflict { order: id, conflicts };
            let incident = people::raise_incident(kitchen, question, Some(closes_at));
            kitchen.incidents.set_subject(incident, Subject::of(&order, None));
        }
    }
}

fn find_question<'k>(kitchen: &'k Kitchen, id: &OrderId) -> Option<(u64, &'k BTreeSet<Conflict>)> {
    kitchen.incidents.open().find_map(|incident: &Incident| match &incident.question {
        Question::AllergyConflict { order, conflicts } if order == id => Some((incident.id, conflicts)),
        _ => None,
    })
}

/// Returns the items that have a conflict without a decision, each with its position and the allergy of its guest.
fn list_conflicting(kitchen: &Kitchen, ArchivedOrder { order, pizzas }: &ArchivedOrder) -> BTreeMap<usize, Allergy> {
    let is_open = |conflict: &Conflict| !order.allergy.has_accepted(conflict);
    let judged = kitchen.judge_items(order, pizzas).into_iter().enumerate();
    judged
        .filter(|(_, own)| own.conflicts.iter().any(is_open))
        .map(|(at, own)| (at, Allergy::new(own.avoided)))
        .collect()
}

/// Returns the pizzas whose conflicts a remake would end, each with its item without the conflicting toppings.
fn plan_remakes(kitchen: &Kitchen, waiting: &ArchivedOrder) -> Vec<(PizzaId, Item)> {
    let order = &waiting.order;
    let are_accepted = |conflicts: Vec<Conflict>| conflicts.iter().all(|own| order.allergy.has_accepted(own));
    let plan = |(at, allergy): (usize, Allergy)| {
        let old = order.items.get(at)?;
        let recipe = kitchen.recipes.get(&old.recipe)?;
        let stays = |choice: &&Choice| {
            let own = recipe.state_option_allergens(&choice.id).filter(|_| choice.is_added()).unwrap_or_default();
            are_accepted(allergy.list_conflicts(old, &own))
        };
        let new = Item { options: old.options.iter().filter(stays).cloned().collect(), ..old.clone() };
        are_accepted(kitchen.list_item_conflicts(&allergy, &new, Statement::default()))
            .then_some((order.pizzas[at], new))
    };
    list_conflicting(kitchen, waiting).into_iter().filter_map(plan).collect()
}

pub(crate) fn check_decision(
    kitchen: &Kitchen,
    id: &OrderId,
    decision: &Decision,
    archive: &dyn Archive,
) -> Result<(), Denial> {
    let Some(waiting) = counter::copy_waiting(kitchen, id, archive) else { return Ok(()) };
    holding::check_holding_decision(kitchen, id, decision, archive)?;
    if *decision == Decision::Remake && plan_remakes(kitchen, &waiting).is_empty() {
        return Err(changes::refuse(&waiting.order, Hint::RemakeWouldConflict));
    }
    Ok(())
}

pub(crate) fn follow_decision(
    kitchen: &mut Kitchen,
    (id, conflicts): (&OrderId, &BTreeSet<Conflict>),
    decision: &Decision,
    word: &RemakeRequest,
    archive: &dyn Archive,
) {
    let Some(waiting) = counter::copy_waiting(kitchen, id, archive) else { return };
    if *decision == Decision::HandOut {
        accept_conflicts(kitchen, id, conflicts.clone(), word, archive);
        changes::finish_order_change(kitchen, id, None);
        // The guest of an order that was not READY has yet to be called. Another doubt may also hold the order back.
        if waiting.order.status == OrderStatus::Ready {
            drop(handing_out::collect_order(kitchen, id, archive));
        }
        return;
    }
    let order = &waiting.order;
    let is_remade = *decision == Decision::Remake;
    let conflicting = list_conflicting(kitchen, &waiting);
    let (removed, added): (Vec<PizzaId>, Vec<Item>) = match is_remade {
        true => plan_remakes(kitchen, &waiting).into_iter().unzip(),
        false => (conflicting.keys().filter_map(|at| order.pizzas.get(*at)).copied().collect(), Vec::new()),
    };
    let sides =
        order.sides.iter().zip(order.pizzas.len()..).filter(|(_, at)| is_remade || !conflicting.contains_key(at));
    let sides: Vec<Item> = sides.map(|(side, _)| side.item.clone()).collect();
    if order.status == OrderStatus::Ready {
        reopening::reopen_order(kitchen, waiting.clone());
    }
    removed.iter().for_each(|pizza| discard_pizza(kitchen, id, *pizza, word));
    if !is_remade && sides.is_empty() && removed.len() == order.pizzas.len() {
        return closing::end_order(kitchen, id, OrderStatus::Failed, Some(OrderReason::WrittenOff.into()));
    }
    changes::rewrite_items(kitchen, id, &sides, &removed, added);
    changes::finish_order_change(kitchen, id, None);
}

/// If the pizza is packed, `discard` asks staff to take its box from the counter.
fn discard_pizza(kitchen: &mut Kitchen, order: &OrderId, id: PizzaId, word: &RemakeRequest) {
    let reason = if kitchen.pizzas.has_started(id) { DiscardReason::JudgedBad } else { DiscardReason::Cancelled };
    lifecycle::discard(kitchen, id, reason, false);
    if let Some(record) = kitchen.orders.get_mut(order).and_then(|order| order.discarded.last_mut()) {
        record.word = Some(word.clone());
    }
}
