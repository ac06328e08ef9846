//! Finds the notes that may be about an allergy, and asks staff to read them at once.

use std::collections::BTreeSet;

use crate::allergens::{Allergy, Statement, words};
use crate::message::Ending;
use crate::orders::counter::{self, holding};
use crate::orders::intake::changes;
use crate::orders::order::RemakeRequest;
use crate::people::incident::Subject;
use crate::{Archive, ArchivedOrder, Incident, Item, Kitchen, Order, OrderId, Question, people};

/// Maximum number of texts in a question, so that its row stays small. A later question has the others.
const TEXTS_MAX: usize = 3;

impl Order {
    /// Returns the notes by staff, without one that the guest's note repeats.
    pub fn list_staff_notes(&self) -> Vec<String> {
        self.allergy.staff_notes.iter().filter(|note| **note != self.note).cloned().collect()
    }
}

/// Adds what a note and the notes of `items` say about an allergy.
pub(in crate::orders) fn read_notes(kitchen: &Kitchen, allergy: &mut Allergy, note: &str, items: &[Item]) {
    if !kitchen.rules().settles_doubts() {
        return super::previous_reading::read_notes(allergy, note, items);
    }
    allergy.read_notes(note, items);
    // "No nuts" may be a taste, so nothing is recorded. But staff must know before a dish with nuts is cooked.
    let concerns = |text: &str, items: &[Item]| {
        let named = Allergy::new(words::find_named(text));
        !named.is_empty()
            && items.iter().any(|item| !kitchen.list_item_conflicts(&named, item, Statement::default()).is_empty())
    };
    let of_items = items.iter().map(|item| (item.note.as_str(), std::slice::from_ref(item)));
    let mut found = Allergy::default();
    found.unread.extend(
        of_items.chain([(note, items)]).filter(|(text, items)| concerns(text, items)).map(|(text, _)| text.to_owned()),
    );
    allergy.merge(&found);
}

/// Returns the order's allergy as its items and notes now give it. Words that were once read stay, whatever becomes of their note.
fn update_allergy(kitchen: &Kitchen, order: &Order) -> Allergy {
    let items = order.list_items();
    let mut allergy = order.allergy.clone();
    if allergy != Allergy::default() || !order.note.is_empty() || items.iter().any(|item| !item.note.is_empty()) {
        allergy.align(&items);
        read_notes(kitchen, &mut allergy, &order.note, &items);
    }
    allergy
}

pub(crate) fn follow_notes(kitchen: &mut Kitchen, id: &OrderId, archive: &dyn Archive) {
    let allergy = match kitchen.orders.get(id) {
        Some(order) => Some(update_allergy(kitchen, order)),
        None => counter::find_ready(kitchen, id, archive)
            .and_then(|ready| Some(update_allergy(kitchen, &ready.order)).filter(|new| *new != ready.order.allergy)),
    };
    let Some(allergy) = allergy else { return };
    // Staff are asked while the dishes can still be changed.
    if !allergy.is_empty() && kitchen.rules().settles_doubts() {
        kitchen.scratch.allergies.orders.insert(id.clone());
    }
    counter::update_order(kitchen, id, archive, |order| order.allergy = allergy);
}

/// Returns the allergy that keeps a note which staff wrote, and which the backend has just replaced.
pub(in crate::orders) fn keep_staff_note(order: &Order) -> Allergy {
    let mut kept = Allergy::default();
    kept.staff_notes.extend((order.changes.is_note_local && !order.note.is_empty()).then(|| order.note.clone()));
    kept
}

/// Raises, replaces or closes the question about an order's words. `order` is None if it no longer waits.
pub(super) fn review_words(kitchen: &mut Kitchen, id: &OrderId, order: Option<&Order>) {
    let unread = order.iter().flat_map(|order| &order.allergy.unread);
    let words: BTreeSet<String> = unread.take(TEXTS_MAX).cloned().collect();
    let read = |incident: &Incident| match &incident.question {
        Question::AllergyUnread { order, words: asked } if order == id => Some((incident.id, *asked == words)),
        _ => None,
    };
    let asked = kitchen.incidents.open().find_map(read);
    match asked {
        Some((_, true)) => return,
        Some((incident, _)) if order.is_none() => people::close_incident(kitchen, incident, Ending::OrderClosed),
        // An answer to the old question must not settle words that the person has not seen.
        Some((incident, _)) => people::close_incident(kitchen, incident, Ending::Replaced),
        None => {}
    }
    if let Some(order) = order.filter(|_| !words.is_empty()) {
        let closes_at = kitchen.now().max(order.promised_at) + holding::UNANSWERED_MS;
        let question = Question::AllergyUnread { order: id.clone(), words };
        let incident = people::raise_incident(kitchen, question, Some(closes_at));
        kitchen.incidents.set_subject(incident, Subject::of(order, None));
    }
}

pub(crate) fn settle_words(
    kitchen: &mut Kitchen,
    (id, words): (&OrderId, &BTreeSet<String>),
    word: &RemakeRequest,
    archive: &dyn Archive,
) {
    if let Some(ArchivedOrder { mut order, .. }) = counter::copy_waiting(kitchen, id, archive) {
        order.allergy.settle_words(words, &word.actor, &word.reason, kitchen.wall());
        let allergy = update_allergy(kitchen, &order);
        counter::update_order(kitchen, id, archive, |order| order.allergy = allergy);
    }
    changes::finish_order_change(kitchen, id, None);
}
