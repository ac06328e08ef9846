//! Edits the time, the note, the labels and the items of an order in one step.
//!
//! Everything is checked before anything changes, so a refused edit leaves the order as it was.

use serde::{Deserialize, Serialize};

use brigade_types::booking;

use super::changes::{self, refuse};
use super::correcting::{self, Contact, Previous};
use super::{later, opening, placing};
use crate::dish::RESERVE_AHEAD_MS;
use crate::message::{Denial, Ending, Hint};
use crate::orders::cooking::overdue;
use crate::orders::{allergies, counter};
use crate::ticket::{OrderDetails, are_same_items};
use crate::{Archive, Delay, Event, Item, Kitchen, Millis, Order, OrderStatus, Reply, Source, Ticket, menu, people};

/// The new values of an order. A part that is None stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    pub items: Option<Vec<Item>>,
    pub note: Option<String>,
    pub ticket: Option<Ticket>,
    pub time: Option<Timing>,
    /// Allergens and decisions to add to the guest's allergy.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergy: crate::allergens::Allergy,
    /// The caller's decision to accept all conflicts with the allergy.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub consent: Option<crate::orders::order::RemakeRequest>,
    /// If not empty, `consent` covers only these conflicts.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub shown_conflicts: std::collections::BTreeSet<crate::allergens::Conflict>,
    /// For each of `items`, the allergens that its guest avoids.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub avoid_by_item: Vec<crate::dish::Allergens>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<Box<Contact>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<Box<Previous>>,
}

/// The time of an order. The fields have the same meaning as in `NewOrder`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    pub ready_wall: Option<u64>,
    pub promise_ms: Option<Millis>,
}

impl Order {
    /// Returns the order's editable details at the kitchen time `now`.
    pub fn describe_details(&self, now: Millis) -> OrderDetails {
        let (note, ticket) = (self.note.clone(), self.ticket.clone());
        OrderDetails { note, ticket, ready_wall: self.ready_wall, promise_ms: self.promised_at.saturating_sub(now) }
    }
}

/// Applies the edit of a shop or of staff, with its allergy.
pub(super) fn edit_locally(
    kitchen: &mut Kitchen,
    order: &Order,
    edit: &Edit,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    correcting::check_correction(order, edit)?;
    allergies::check_edit(kitchen, order, edit)?;
    let reply = edit_order(kitchen, order, edit, Source::Local, archive)?;
    let is_corrected = edit.contact.as_ref().is_some_and(|new| correcting::correct_order(kitchen, order, new, archive));
    let restated =
        Some(allergies::restate_allergy(order, edit)).filter(|new| new.exemptions != order.allergy.exemptions);
    let mut added = restated.unwrap_or_else(|| edit.allergy.clone());
    added.avoid.extend(edit.avoid_by_item.iter().flatten().cloned());
    let is_added = allergies::add_allergy(kitchen, &order.id, &added, archive);
    let record = |word| allergies::record_consent(kitchen, &order.id, (word, &edit.shown_conflicts), archive);
    let is_accepted = edit.consent.as_ref().is_some_and(record);
    Ok(if is_added || is_accepted || is_corrected { Reply::Done } else { reply })
}

/// Applies everything but the edit's allergy.
pub(super) fn edit_order(
    kitchen: &mut Kitchen,
    order: &Order,
    edit: &Edit,
    source: Source,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let present = order.list_items();
    let items = edit.items.as_ref().unwrap_or(&present);
    let (note, ticket) = (edit.note.as_ref().unwrap_or(&order.note), edit.ticket.as_ref().unwrap_or(&order.ticket));
    let time = edit.time.filter(|time| time.ready_wall != order.ready_wall);
    if time.is_none() && (note, ticket) == (&order.note, &order.ticket) {
        return changes::replace_items(kitchen, order, items, None);
    }
    if !(time.is_none() && *ticket == order.ticket && order.awaits_hand_out()) {
        changes::check_open(order)?;
        if order.status != OrderStatus::Accepted {
            return Err(refuse(order, Hint::TimeFixed));
        }
    }
    crate::item::validate_note(note)?;
    ticket.validate()?;
    match time {
        Some(time) => move_order(kitchen, order, items, time, source)?,
        None => drop(changes::replace_items(kitchen, order, items, None)?),
    }
    let is_local = source == Source::Local && order.assignment.is_some();
    counter::update_order(kitchen, &order.id, archive, |edited| {
        if *note != order.note {
            edited.changes.is_note_local = is_local;
        }
        edited.changes.placed_details.get_or_insert_with(|| Box::new(order.describe_details(order.placed_at)));
        (edited.note, edited.ticket) = (note.clone(), ticket.clone());
    });
    if are_same_items(items, &present) {
        kitchen.event(Event::OrderAmended { order: order.id.clone(), pizzas: order.items.len() as u32 });
    }
    Ok(Reply::Done)
}

/// Gives an order that has not started a new time, and possibly other items.
fn move_order(
    kitchen: &mut Kitchen,
    order: &Order,
    items: &[Item],
    time: Timing,
    source: Source,
) -> Result<(), Denial> {
    let due_in_ms = find_due_in_ms(kitchen, time)?;
    let later_ms = time.ready_wall.map(|_| due_in_ms);
    let (removed, added) = changes::compare_items(kitchen, order, items);
    placing::check_item_count(kitchen, items)?;
    if !added.is_empty() {
        changes::check_edit_count(order)?;
    }
    // An order that was far ahead has reserved no ingredients, so all its items are checked.
    match order.promised_at > kitchen.now() + RESERVE_AHEAD_MS {
        true => menu::admit_items(kitchen, items, &[], later_ms.unwrap_or(0))?,
        false => menu::admit_items(kitchen, &added, &removed, later_ms.unwrap_or(0))?,
    }
    opening::check_hours(kitchen, source, time.ready_wall, kitchen.wall())?;
    opening::check_draining(kitchen, later_ms)?;
    match later_ms {
        Some(_) if source == Source::Backend => {}
        Some(ms) => later::check_room(kitchen, items, kitchen.now() + ms, Some(&order.id))?,
        None => placing::check_open_pizzas(
            kitchen,
            kitchen.recipes.count_pizzas(if order.is_scheduled { items } else { &added }),
        )?,
    }
    retime_order(kitchen, order, time, due_in_ms);
    if !are_same_items(items, &order.list_items()) {
        changes::edit_items(kitchen, &order.id, items, &removed, added);
    }
    Ok(())
}

fn find_due_in_ms(kitchen: &Kitchen, time: Timing) -> Result<Millis, Denial> {
    match (time.promise_ms, time.ready_wall) {
        (Some(promise_ms), ready_wall) => {
            Ok(booking::validate_time(later::time_assignment(kitchen, ready_wall, promise_ms, 0).0, 0)?)
        }
        (None, Some(ready_wall)) => Ok(booking::validate_time(ready_wall, kitchen.wall())?),
        (None, None) => Ok(kitchen.settings().promise_ms),
    }
}

fn retime_order(kitchen: &mut Kitchen, order: &Order, time: Timing, due_in_ms: Millis) {
    if let Some(incident) = order.delay.incident {
        people::close_incident(kitchen, incident, Ending::OrderMoved);
    }
    let (now, outage_ms) = (kitchen.now(), order.delay.outage_ms);
    let moved = kitchen.orders.get_mut(&order.id).expect("the caller has checked that it is open");
    // Earlier outages still count towards the order's age, but not towards its lateness.
    moved.delay = Delay { outage_ms, moved_ms: outage_ms, ..Delay::default() };
    moved.ready_wall = time.ready_wall.map(|wall| wall.min(u64::MAX / 2));
    (moved.promised_at, moved.quoted_p95_at) = (now + due_in_ms, None);
    let moved = moved.clone();
    later::retime_pizzas(kitchen, &order.id, moved.promised_at, time.ready_wall.is_some());
    if time.ready_wall.is_some() {
        kitchen.orders.review_at = Some(now);
    }
    overdue::watch_order(kitchen, &moved);
}
