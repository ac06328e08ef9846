//! The doubts that a person settles at the hand-out: the guest's notes, and "Any allergy?" after a restore. Since rules version 12.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::message::{Denial, Hint};
use crate::orders::intake::changes;
use crate::orders::{Orders, counter};
use crate::state::table::{Table, owns_rows};
use crate::{Archive, Kitchen, Order, OrderId, Reply};

/// A person's word about an order. The audit log records who gave it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    /// The notes as the person has read them. One that has changed since stays unread. Words that may be about an allergy
    /// have a question of their own.
    pub words: BTreeSet<String>,
    /// True if the person has asked the guest about allergies.
    pub has_asked: bool,
}

/// The confirmations that an order has, and the restore that calls for one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Confirmed {
    /// The notes that a person has read.
    pub words: BTreeSet<String>,
    /// Index of the log entry at which the guest was last asked about allergies, or 0.
    pub asked_index: u64,
    /// True if the backend took the order from a backup of its database.
    pub is_restored: bool,
}

/// Has a row with the last order number that comes from a backup. The READY orders are in the archive, which a restore only copies.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LastRestore {
    rows: Table<u8, u64>,
}

owns_rows!(LastRestore, u8, u64);

/// Makes every order so far ask "Any allergy?".
pub(crate) fn doubt_restored_orders(kitchen: &mut Kitchen) {
    if kitchen.rules().settles_doubts() {
        kitchen.last_restore.rows.insert(0, kitchen.index());
    }
}

impl Orders {
    /// Makes an order from the backend's backup ask "Any allergy?".
    pub(crate) fn note_restored(&mut self, id: &OrderId) {
        self.get_mut(id).into_iter().for_each(|order| order.confirmed.is_restored = true);
    }
}

impl Order {
    pub(in crate::orders) fn list_notes(&self) -> impl Iterator<Item = &String> {
        let items = self.items.iter().chain(self.sides.iter().map(|side| &side.item));
        items.map(|item| &item.note).chain([&self.note]).filter(|note| !note.trim().is_empty())
    }
}

impl Kitchen {
    /// Returns the guest's notes that a person must read before the hand-out.
    pub fn list_unread_notes<'o>(&self, order: &'o Order) -> BTreeSet<&'o String> {
        let is_asked = self.rules().settles_doubts() && order.awaits_hand_out();
        let is_read = |note: &String| order.confirmed.words.contains(note) || order.allergy.is_settled(note);
        order.list_notes().filter(|note| is_asked && !is_read(note)).collect()
    }

    pub(super) fn must_ask_for_allergy(&self, order: &Order) -> bool {
        let restored_upto = self.last_restore.get(&0).copied().unwrap_or(0);
        let Confirmed { asked_index, is_restored, .. } = order.confirmed;
        (is_restored && asked_index == 0) || order.number.max(asked_index) <= restored_upto
    }
}

pub(in crate::orders) fn confirm_order(
    kitchen: &mut Kitchen,
    order: &Order,
    Confirmation { words, has_asked }: &Confirmation,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    if !order.awaits_hand_out() {
        // The hand-out that follows answers a repeated request.
        return if order.collected.is_some() {
            Ok(Reply::Unchanged)
        } else {
            Err(changes::refuse(order, Hint::OrderClosed))
        };
    }
    let mut confirmed = order.confirmed.clone();
    confirmed.words =
        order.list_notes().filter(|note| words.contains(*note) || confirmed.words.contains(*note)).cloned().collect();
    if *has_asked && kitchen.must_ask_for_allergy(order) {
        confirmed.asked_index = kitchen.index();
    }
    if confirmed == order.confirmed {
        return Ok(Reply::Unchanged);
    }
    counter::update_order(kitchen, &order.id, archive, |own| own.confirmed = confirmed);
    kitchen.event(crate::Event::OrderAmended { order: order.id.clone(), pizzas: order.items.len() as u32 });
    Ok(Reply::Done)
}
