//! Remembers the erasures that guests have asked for, so that no backup keeps such a guest, and no restore brings one back.

use serde::{Deserialize, Serialize};

use super::{erase_closed, erase_tables, request_sweep};
use crate::orders::counter;
use crate::state::rows::{decode, encode};
use crate::{Archive, ArchivedOrder, Kitchen, Order, OrderId, Row};

/// An erasure on request, as a row of the archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erasure {
    order: OrderId,
    /// Tells the order from another kitchen's with the same ID.
    placed_wall: u64,
    /// The order's number. The state has had the guest from this index on.
    first_index: u64,
    pub(super) erased_index: u64,
    /// The index from which the state has no trace of the guest. 0 until the sweep has ended.
    pub(super) clean_index: u64,
}

impl Erasure {
    /// The start of the rows' keys.
    pub const PREFIX: &[u8] = b"e/";

    pub(super) fn of(order: &Order) -> Self {
        let Order { id, placed_wall, number, .. } = order;
        Self { order: id.clone(), placed_wall: *placed_wall, first_index: *number, erased_index: 0, clean_index: 0 }
    }

    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        decode(bytes)
    }

    pub(super) fn key(order: &OrderId) -> Vec<u8> {
        [Self::PREFIX, order.as_str().as_bytes()].concat()
    }

    pub(super) fn is_of(&self, order: &Order) -> bool {
        self.order == order.id && self.placed_wall == order.placed_wall
    }

    /// Returns the log indices at which a backup has the guest. The range is empty until the sweep has ended.
    pub fn find_span(&self) -> std::ops::Range<u64> {
        self.first_index..self.clean_index
    }
}

pub(super) fn remember(kitchen: &mut Kitchen, erasure: Erasure, archive: &dyn Archive) {
    let key = Erasure::key(&erasure.order);
    let erasure = Erasure { erased_index: kitchen.index(), clean_index: 0, ..erasure };
    // A repeated request must not cost the backups that were taken since the first.
    let known = archive.get(&key).and_then(|bytes| Erasure::read(&bytes).ok());
    if known.is_none_or(|known| known.placed_wall != erasure.placed_wall) {
        kitchen.scratch.archive.push(Row { key, value: Some(encode(&erasure)) });
    }
    request_sweep(kitchen);
}

impl Kitchen {
    /// Erases the guests of a backup again, before it is restored. Returns the changes to the archive.
    ///
    /// An order that is open in the backup stays open, and asks "Any allergy?" like every restored order.
    pub fn repeat_erasures(&mut self, erasures: &[Erasure], archive: &dyn Archive) -> Vec<Row> {
        let mut rows = Vec::new();
        for erasure in erasures.iter().filter(|erasure| archive.get(&Erasure::key(&erasure.order)).is_none()) {
            match self.orders.find_known(&erasure.order, archive).filter(|order| erasure.is_of(order)) {
                Some(order) if self.orders.contains(&order.id) => erase_open(self, order),
                Some(order) => {
                    self.incidents.remove_about(&order);
                    if let Some(closed) = counter::find_closed(self, &order.id, archive) {
                        erase_closed(self, &closed);
                    }
                }
                None => {}
            }
            remember(self, erasure.clone(), archive);
            rows.append(&mut self.scratch.archive);
        }
        rows
    }
}

fn erase_open(kitchen: &mut Kitchen, order: Order) {
    kitchen.incidents.remove_about(&order);
    erase_tables(kitchen, &order);
    let pizzas = order.pizzas.iter().filter_map(|id| kitchen.pizzas.get(id)).cloned().collect();
    let ArchivedOrder { order, pizzas } = ArchivedOrder { order, pizzas }.without_guest();
    for erased in pizzas {
        kitchen.pizzas.get_mut(&erased.id).into_iter().for_each(|pizza| pizza.custom.clone_from(&erased.custom));
    }
    if let Some(open) = kitchen.orders.get_mut(&order.id) {
        *open = order;
    }
}
