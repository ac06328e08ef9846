//! The three records of a story: what the shops were told, what the devices made, and what the backend shows.

use std::collections::{BTreeMap, BTreeSet};

use brigade_backend::PlaceError;
use brigade_backend::store::OrderRow;

use crate::losses::Losses;
use crate::story::{Afterthought, GuestOrder};
use crate::towns::MINUTE;

/// A pizza that has waited this long for the rest of its order is thrown away.
pub const STALE_MS: u64 = 15 * MINUTE;

/// A pizza that a device has packed.
#[derive(Debug)]
pub struct Packed {
    pub shop: usize,
    /// Position in the order.
    pub item: u16,
    pub wall: u64,
}

#[derive(Default)]
pub struct Record {
    pub refusals: BTreeMap<String, PlaceError>,
    /// The accepted orders at the end of the story.
    pub rows: BTreeMap<String, OrderRow>,
    /// The afterthoughts that the backend accepted, by order and time.
    pub accepted: BTreeSet<(String, u64)>,
    /// The last time at which a shop read that an edit of the order was refused.
    pub refused_edits: BTreeMap<String, u64>,
    /// The time at which each kitchen last received each order.
    pub arrivals: BTreeMap<(String, usize), u64>,
    /// The minutes in which each kitchen has called the backend.
    pub calls: BTreeSet<(usize, u64)>,
    pub packed: BTreeMap<String, Vec<Packed>>,
    /// The texts of all escalations that head office could read at some time.
    pub escalations: BTreeSet<String>,
    pub losses: Losses,
    /// The packed pizzas that staff threw away: the order, the time, and whether the pizza was made again.
    pub thrown_away: Vec<(String, u64, bool)>,
}

impl Record {
    pub fn list_accepted(&self, order: &GuestOrder) -> impl Iterator<Item = (u64, Afterthought)> {
        order.afterthoughts.iter().copied().filter(|(at, _)| self.accepted.contains(&(order.id.clone(), *at)))
    }

    pub fn note_refused_edit(&mut self, row: &OrderRow, wall: u64) {
        self.refused_edits.extend(row.find_change_refusal().map(|_| (row.id.to_string(), wall)));
    }
}

/// Counts the pizzas that were not replaced for being stale.
pub fn count_kept(packed: &[Packed]) -> usize {
    let is_replaced = |old: &Packed| {
        packed.iter().any(|new| (new.shop, new.item) == (old.shop, old.item) && new.wall > old.wall + STALE_MS)
    };
    packed.iter().filter(|pizza| !is_replaced(pizza)).count()
}
