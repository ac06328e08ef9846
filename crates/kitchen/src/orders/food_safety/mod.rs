//! Food-safety records: one line for every pizza that was packed or discarded, for every cleaning, and for every late hand-out.
//! Each line contains the SHA-256 hash of the previous line.
//!
//! The lines for an order's pizzas are written while applying the log entry that archives the order, so all replicas write the same bytes.
//! The head of the hash chain is part of the replicated state. Lines are never changed. If `food_safety_records_max` is set, the oldest
//! lines are deleted (see `retention`).
//!
//! `record` defines the content of a line, and `text` defines its format. See docs/operate/food-safety.md. SHA-256 is a pure function, so
//! `apply` may use it.

mod events;
mod record;
pub mod text;

use serde::{Deserialize, Serialize};

use super::order::ArchivedOrder;
use crate::orders::Orders;
use crate::state::rows::{Row, decode, encode};
use crate::{Incident, Kitchen, Millis, is_zero};

pub(crate) use events::record_cleaning;
pub(super) use events::record_late_hand_out;
pub use record::{COLUMNS, FORMAT};

/// The `format` of a record that describes a cleaning or a late hand-out instead of the making of a pizza. It has the same columns.
pub(crate) const CLEANING_FORMAT: u32 = 3;

/// The value that the first record stores as the hash of its predecessor.
pub const GENESIS: &str = "0000000000000000000000000000000000000000000000000000000000000000";

/// Head of the chain. Part of the replicated state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chain {
    /// Name of the kitchen, as configured on the last node that took charge.
    pub kitchen: String,
    /// Total number of records written, which is also the latest sequence number.
    pub records: u64,
    /// Hash of the last record. Empty if there is none.
    pub last: String,
    /// All records up to and including this sequence number have been deleted.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub let_go: u64,
}

impl Chain {
    /// Returns the hash of the last record, which the next record must contain.
    pub fn head(&self) -> &str {
        if self.last.is_empty() { GENESIS } else { &self.last }
    }
}

/// A record in the archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptRecord {
    /// Wall-clock time when the record was written, in milliseconds since 1970. The API filters by this field.
    pub wall: u64,
    /// The line, without a line break. Its last two fields are the hash of the previous record and its own hash.
    pub line: String,
}

impl KeptRecord {
    /// Decodes a row of the archive.
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        decode(bytes)
    }
}

/// Returns the archive key of a record. These keys sort by number.
pub fn archive_key(number: u64) -> Vec<u8> {
    [b"f/".as_slice(), &number.to_be_bytes()].concat()
}

/// Extracts the record number from a key returned by `archive_key`. Returns None for other keys.
pub fn number_of(key: &[u8]) -> Option<u64> {
    Some(u64::from_be_bytes(key.strip_prefix(b"f/")?.try_into().ok()?))
}

impl Orders {
    /// Sets the kitchen's name, as configured on the node that is taking charge.
    pub(crate) fn name_kitchen(&mut self, name: &str) {
        if !name.is_empty() {
            name.clone_into(&mut self.food.kitchen);
        }
    }
}

/// Writes a record for each pizza of a closed order. Discarded pizzas come first, in the order in which they were discarded. Pizzas
/// that were never started are skipped, because no food was produced.
pub(super) fn record_pizzas(kitchen: &mut Kitchen, ended: &ArchivedOrder) {
    for pizza in record::recorded_pizzas(ended) {
        // A record can never be erased, and a typed reason may name the guest.
        let copy = |it: &Incident| if kitchen.rules().erases_traces() { it.without_guest() } else { it.clone() };
        let incidents: Vec<_> =
            kitchen.incidents.values().filter(|i| record::is_about(i, pizza.id)).map(copy).collect();
        let chain = &kitchen.orders.food;
        let wall = kitchen.wall();
        let fields = pizza.fields(chain, wall, &ended.order, &incidents);
        let line = text::seal(&escape_fields(&fields), chain.head());
        append_record(kitchen, KeptRecord { wall, line });
    }
}

fn append_record(kitchen: &mut Kitchen, record: KeptRecord) {
    let chain = &mut kitchen.orders.food;
    chain.records += 1;
    chain.last = text::hash_of(&record.line).unwrap_or_default().to_owned();
    let key = archive_key(chain.records);
    kitchen.scratch.archive.push(Row { key, value: Some(encode(&record)) });
}

/// Converts a kitchen time to wall-clock time. `known` and `known_wall` give the same reference point on both clocks.
fn wall_of(moment: Millis, known: Millis, known_wall: u64) -> u64 {
    known_wall.saturating_add(moment).saturating_sub(known)
}

/// The hash covers the text of a record, so a formula must be escaped now and not in an export.
fn escape_fields(fields: &[String]) -> Vec<String> {
    fields.iter().map(|field| crate::formula::escape_cell(field)).collect()
}
