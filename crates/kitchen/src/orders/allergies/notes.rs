//! Reads the guest's notes, and asks staff about the words that are not understood. Since rules version 11.

use std::collections::BTreeSet;

use crate::allergens::Allergy;
use crate::incident::Subject;
use crate::message::Ending;
use crate::order::RemakeRequest;
use crate::orders::counter::{self, holding};
use crate::orders::intake::changes;
use crate::{Archive, Incident, Kitchen, Order, OrderId, Question, people};

/// Maximum number of texts in a question, so that its row stays small. A later question has the others.
const TEXTS_MAX: usize = 3;

impl Order {
    /// Returns the notes by staff, without one that the guest's note repeats.
    pub fn list_staff_notes(&self) -> Vec<String> {
        self.allergy.staff_notes.iter().filter(|note| **note != self.note).cloned().collect()
    }

    /// Brings the allergy up to date with the items and the notes. Words that were once read stay, whatever becomes of their note.
    fn follow_notes(&mut self) {
        let items = self.list_items();
        if self.allergy == Allergy::default() && self.note.is_empty() && items.iter().all(|item| item.note.is_empty()) {
            return;
        }
        self.allergy.align(&items);
        self.allergy.read_notes(&self.note, &items);
    }
}

pub(crate) fn follow_notes(kitchen: &mut Kitchen, id: &OrderId, archive: &dyn Archive) {
    if !kitchen.rules().reads_notes() {
        return;
    }
    if let Some(order) = kitchen.orders.get_mut(id) {
        return order.follow_notes();
    }
    let Some(mut order) = counter::find_ready(kitchen, id, archive).map(|ready| ready.order) else { return };
    let before = order.allergy.clone();
    order.follow_notes();
    if order.allergy != before {
        counter::update_order(kitchen, id, archive, |own| own.allergy = order.allergy);
    }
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
    let wall = kitchen.wall();
    counter::update_order(kitchen, id, archive, |order| {
        order.allergy.settle_words(words, &word.actor, &word.reason, wall);
        order.follow_notes();
    });
    changes::finish_order_change(kitchen, id, None);
}
