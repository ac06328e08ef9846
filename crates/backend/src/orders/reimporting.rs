//! Turns a platform's further message about an order into an edit. Only what has changed since its last message is applied, so that the
//! changes by staff stay.

use serde::{Deserialize, Serialize};

use brigade_protocol::allergens::Allergy;
use brigade_protocol::dish::Allergens;
use brigade_protocol::{Id, Item};
use brigade_types::booking::SOON_MS;
use brigade_types::handover::Handover;
use brigade_types::ticket::{OrderDetails, Ticket};

use super::amendment::OrderEdit;
use super::new_order::NewOrder;
use crate::store::{self, Connection, Error, OrderRow};

/// The parts of a platform's message that staff can also change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Message {
    items: Vec<Item>,
    details: OrderDetails,
    avoid: Allergens,
    #[serde(default, skip_serializing_if = "Handover::is_empty")]
    handover: Handover,
}

impl Message {
    pub(super) fn of(body: &NewOrder) -> Self {
        Self {
            items: body.items.clone(),
            details: body.to_details(0),
            avoid: body.avoid_allergens.allergens.clone(),
            handover: body.to_handover(),
        }
    }

    /// The first message is not stored a second time, because the order keeps its original values.
    pub(super) fn find_last(row: &OrderRow) -> Self {
        let amendment = &row.amendment;
        amendment.last_message.clone().unwrap_or_else(|| {
            let mut details = amendment.placed_details.clone().unwrap_or_else(|| row.body.to_details(0));
            details.note = amendment.client_note.clone().unwrap_or(details.note);
            details.promise_ms = 0;
            let items = amendment.placed.clone().unwrap_or_else(|| row.body.items.clone());
            let first = Self { items, details, avoid: Allergens::new(), handover: amendment.handover.clone() };
            Self { avoid: first.read_notes().avoid, ..first }
        })
    }

    /// Returns the allergens that this message adds. Any other may have been limited to one dish by staff.
    fn list_new_allergens(&self, row: &OrderRow) -> Allergens {
        let last = Self::find_last(row);
        let is_new = |allergen: &&_| !last.avoid.contains(*allergen) || !row.avoids_all(&[(*allergen).clone()].into());
        self.avoid.iter().filter(is_new).cloned().collect()
    }

    /// Returns the edit with only this message's news about an allergy.
    pub(super) fn plan_allergy(&self, row: &OrderRow) -> OrderEdit {
        let unread = &self.read_notes().unread - &Self::find_last(row).read_notes().unread;
        OrderEdit { avoid_allergens: self.list_new_allergens(row), unread, ..OrderEdit::default() }
    }

    /// An order's handover is fixed, so staff learn of a change from a note.
    fn describe_new_handover(&self, last: &Self) -> Option<String> {
        last.handover.find_difference(&self.handover).filter(|_| !self.handover.is_empty())?;
        let Handover { destination, table, phone, .. } = &self.handover;
        let parts = [destination.map_or("", |it| it.as_str()), table, phone.reveal()]
            .into_iter()
            .filter(|part| !part.is_empty());
        Some(format!("The platform now says: {}", Vec::from_iter(parts).join(" ")))
    }

    fn read_notes(&self) -> Allergy {
        let mut said = Allergy::default();
        said.read_notes(&self.details.note, &self.items);
        said
    }

    /// Returns None if the platform and staff have changed the same dish in different ways. If `is_forced`, the platform's dishes then hold.
    pub(super) fn plan_edit(&self, row: &OrderRow, wall: u64, is_forced: bool) -> Option<OrderEdit> {
        let last = Self::find_last(row);
        let (present, details) = row.find_target();
        let items =
            merge_items(&last.items, &present, &self.items).or_else(|| is_forced.then(|| self.items.clone()))?;
        let choose = |field: fn(&Ticket) -> &str| {
            let is_changed = field(&self.details.ticket) != field(&last.details.ticket);
            field(if is_changed { &self.details.ticket } else { &details.ticket }).to_owned()
        };
        let ticket = Ticket {
            display_number: choose(|ticket| &ticket.display_number),
            guest_name: choose(|ticket| ticket.guest_name.reveal()).into(),
            reference: choose(|ticket| &ticket.reference),
        };
        // An order that was due soon may have been stored as an order for now. A new time that has already passed also means now.
        let margin_ms = if last.details.ready_wall.is_none() { SOON_MS } else { 0 };
        let ready_wall = self.details.ready_wall.filter(|ready_wall| *ready_wall > wall + margin_ms);
        let is_moved = ![self.details.ready_wall, ready_wall].contains(&last.details.ready_wall);
        let note = merge_notes(&last.details.note, &details.note, &self.details.note);
        let items = Some(items).filter(|items| *items != present);
        Some(OrderEdit {
            // The kitchen's staff may have made a change that it has yet to report.
            previous_items: items.is_some().then_some(present),
            items,
            note: Some(note).filter(|note| *note != details.note),
            ticket: Some(ticket).filter(|ticket| *ticket != details.ticket),
            ready_wall: is_moved.then_some(ready_wall),
            staff_note: self.describe_new_handover(&last).filter(|_| row.standing.awaits_hand_out()),
            avoid_allergens: self.list_new_allergens(row),
            ..OrderEdit::default()
        })
    }
}

/// Makes a message the last one. If the kitchen refuses its edit, the platform's next message asks for that edit again.
pub(super) async fn keep_message(
    connection: &mut Connection,
    order: Id,
    message: Message,
    is_requested: bool,
) -> Result<(), Error> {
    let mut row = store::lock_order(connection, &order).await?.ok_or(Error::Contention)?;
    if is_requested && row.has_pending_change() {
        row.amendment.earlier_message = row.amendment.earlier_message.take().or_else(|| Some(Message::find_last(&row)));
    } else if is_requested && row.amendment.refusal.is_some() {
        return Ok(());
    }
    row.amendment.last_message = Some(message);
    store::save_amendment(connection, &row).await
}

/// Staff may have written in the guest's note, as earlier releases advised. Only the guest's part of it is replaced.
fn merge_notes(last: &str, present: &str, new: &str) -> String {
    if new == last || (present != last && present.starts_with(new) && !new.is_empty() && !last.starts_with(new)) {
        return present.to_owned();
    }
    match present.strip_prefix(last).filter(|own| own.is_empty() || !last.is_empty()) {
        Some(own) => format!("{new}{own}").trim().to_owned(),
        None => Vec::from_iter([new, present].into_iter().filter(|part| !part.is_empty())).join(" · "),
    }
}

/// Applies the platform's change from `last` to `new` to the present items. Applying it twice changes nothing more.
fn merge_items(last: &[Item], present: &[Item], new: &[Item]) -> Option<Vec<Item>> {
    let count = |items: &[Item], item: &Item| items.iter().filter(|own| *own == item).count();
    let is_changed = |item: &Item| count(last, item) != count(new, item);
    let is_changed_by_both = |item: &Item| is_changed(item) && count(present, item) != count(last, item);
    let has_own = present.iter().any(|item| count(present, item) > count(last, item).max(count(new, item)));
    // If both have removed a dish, the one that staff have added may be its replacement.
    let is_disputed = |item: &Item| {
        is_changed_by_both(item)
            && (count(present, item) != count(new, item) || (has_own && count(new, item) < count(last, item)))
    };
    if last.iter().chain(new).any(is_disputed) {
        return None;
    }
    if brigade_types::ticket::are_same_items(last, present) && last.iter().chain(new).any(is_changed) {
        return Some(new.to_vec());
    }
    let kept = present.iter().filter(|item| !is_changed(item));
    Some(Vec::from_iter(kept.chain(new.iter().filter(|item| is_changed(item))).cloned())).filter(|all| !all.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn merge(lists: [&str; 3]) -> Option<String> {
        let [last, present, new] = lists.map(|list| Vec::from_iter(list.split(' ').map(|id| id.parse().unwrap())));
        Some(Vec::from_iter(merge_items(&last, &present, &new)?.iter().map(Item::to_string)).join(" "))
    }

    #[test]
    fn changes_of_staff_and_platform_are_both_kept() {
        assert_eq!(merge(["a", "b", "a"]).unwrap(), "b");
        assert_eq!(merge(["a", "b", "a c"]).unwrap(), "b c");
        assert_eq!(merge(["a", "b c", "a c"]).unwrap(), "b c");
        assert_eq!(merge(["a c", "a c d", "a"]).unwrap(), "a d");
    }

    #[test]
    fn note_keeps_words_of_staff() {
        for (notes, merged) in [
            (["ring", "ring · GARLIC", "ring twice"], "ring twice · GARLIC"),
            (["ring", "ring twice · GARLIC", "ring twice"], "ring twice · GARLIC"),
            (["ring", "GARLIC", "knock"], "knock · GARLIC"),
            (["", "GARLIC", "knock"], "knock · GARLIC"),
            (["ring twice", "ring twice", "ring"], "ring"),
            (["ring", "ring", ""], ""),
        ] {
            assert_eq!(merge_notes(notes[0], notes[1], notes[2]), merged);
        }
    }

    #[test]
    fn dish_that_both_have_changed_needs_a_person() {
        assert_eq!([["a", "b", "c"], ["a", "a a", "a a a"], ["a b", "a", "b"]].map(merge), [None, None, None]);
    }
}
