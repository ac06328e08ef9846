//! Corrects an order's guest and destination, and refuses an edit that would overwrite another person's. Since rules version 12.

use serde::{Deserialize, Serialize};

use super::changes::refuse;
use super::editing::Edit;
use crate::handover::Handover;
use crate::message::{Denial, Hint};
use crate::orders::counter;
use crate::personal::Personal;
use crate::ticket::are_same_items;
use crate::{Archive, Event, Item, Kitchen, Order};

/// An order's guest and destination. A part that is None stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contact {
    pub guest_name: Option<Personal>,
    pub phone: Option<Personal>,
    /// The destination and the table. Its phone number is ignored.
    pub destination: Option<Handover>,
}

/// The values that the writer of an edit has seen. A part that is None is not compared.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Previous {
    pub items: Option<Vec<Item>>,
    pub note: Option<String>,
    pub contact: Contact,
}

impl Contact {
    fn apply_to(&self, order: &mut Order) {
        if let Some(name) = &self.guest_name {
            order.ticket.guest_name = name.clone();
        }
        if let Some(phone) = &self.phone {
            order.handover.phone = phone.clone();
        }
        if let Some(new) = &self.destination {
            order.handover.destination = new.destination;
            order.handover.table.clone_from(&new.table);
        }
    }

    fn describes(&self, order: &Order) -> bool {
        let is_own = |it: &Handover| (it.destination, &it.table) == (order.handover.destination, &order.handover.table);
        self.guest_name.as_ref().is_none_or(|name| *name == order.ticket.guest_name)
            && self.phone.as_ref().is_none_or(|phone| *phone == order.handover.phone)
            && self.destination.as_ref().is_none_or(is_own)
    }
}

/// A part passes if the order has its previous value or its new one, so that a request can be repeated.
pub(super) fn check_correction(order: &Order, edit: &Edit) -> Result<(), Denial> {
    let is_corrected = edit.contact.as_ref().map(|contact| contact.describes(order));
    if is_corrected == Some(false) && !order.awaits_hand_out() {
        return Err(refuse(order, Hint::NoLongerChangeable));
    }
    let Some(Previous { items, note, contact }) = edit.previous.as_deref() else { return Ok(()) };
    let has_items = |items: &Vec<Item>| are_same_items(items, &order.list_items());
    let is_current = (items.as_ref().is_none_or(has_items) || edit.items.as_ref().is_some_and(has_items))
        && (note.as_ref().is_none_or(|note| *note == order.note) || edit.note.as_ref() == Some(&order.note))
        && (contact.describes(order) || is_corrected == Some(true));
    if is_current { Ok(()) } else { Err(refuse(order, Hint::StaleValues)) }
}

/// Returns false if the order already has these values. `order` is the order before its edit.
pub(super) fn correct_order(kitchen: &mut Kitchen, order: &Order, contact: &Contact, archive: &dyn Archive) -> bool {
    if contact.describes(order) {
        return false;
    }
    counter::update_order(kitchen, &order.id, archive, |edited| {
        edited.changes.placed_details.get_or_insert_with(|| Box::new(order.describe_details(order.placed_at)));
        contact.apply_to(edited);
        edited.changes.is_handover_corrected |= edited.handover != order.handover;
    });
    kitchen.event(Event::OrderAmended { order: order.id.clone(), pizzas: order.items.len() as u32 });
    true
}
