//! Converts the kitchen's state to and from key-value rows, as stored in RocksDB and in snapshots.
//!
//! Each value is a version byte followed by a MessagePack payload with named fields. This keeps values readable by later releases, and
//! ensures that decoding a value as the wrong type fails.
//!
//! The generic encoder and decoder are `#[inline(never)]`. Other crates then call this crate's instances, instead of compiling their own.

use std::collections::BTreeMap;
use std::ops::Bound;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::table::Stored;
use crate::state::meta::KeptInMeta;
use crate::{Kitchen, Meta, Rules, orders};

/// Version of the encoding.
const VERSION: u8 = 1;

/// The first byte of the metadata row's key. `each_table` has the bytes of all other rows.
const META: u8 = b'm';

/// Maximum nesting depth when decoding. The kitchen's own data is nested fewer than 20 levels deep.
const DEPTH_MAX: usize = 200;

/// Most keys and values fit into buffers of these sizes, which then need not grow.
const KEY_BYTES: usize = 48;
const VALUE_BYTES: usize = 512;

/// A row to be written, or to be deleted if `value` is None.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// A prefix that identifies the table, followed by the encoded key.
    pub key: Vec<u8>,
    /// A version byte followed by a MessagePack payload with named fields.
    pub value: Option<Vec<u8>>,
}

/// Read access to the archive. All replicas have the same archive at the same log index.
pub trait Archive {
    /// Returns the value of the archived row with this key.
    fn get(&self, key: &[u8]) -> Option<Vec<u8>>;

    /// Returns the key and the value of the first archived row after this key.
    fn next(&self, after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)>;
}

/// In-memory row store for an archive or a saved state. Used by simulations and tests.
pub type InMemory = BTreeMap<Vec<u8>, Vec<u8>>;

/// Applies a log entry's row changes to an in-memory row store.
pub fn write(archive: &mut InMemory, rows: &[Row]) {
    for Row { key, value } in rows {
        match value {
            Some(value) => archive.insert(key.clone(), value.clone()),
            None => archive.remove(key),
        };
    }
}

impl Archive for InMemory {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        BTreeMap::get(self, key).cloned()
    }

    fn next(&self, after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
        let (key, value) = self.range::<[u8], _>((Bound::Excluded(after), Bound::Unbounded)).next()?;
        Some((key.clone(), value.clone()))
    }
}

/// Error returned when a row can't be loaded.
#[derive(Debug, thiserror::Error)]
#[error("row {key} can't be read: {why}")]
pub struct BadRow {
    /// First characters of the key, with non-printable bytes escaped.
    pub key: String,
    pub why: String,
}

/// Encodes a value for a row.
#[inline(never)]
pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(VALUE_BYTES);
    bytes.push(VERSION);
    rmp_serde::encode::write_named(&mut bytes, value).expect("the kitchen's types can be encoded");
    bytes
}

/// Decodes a value from a row.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match bytes.split_first() {
        Some((&VERSION, body)) => from_message_pack(body).map_err(|e| e.to_string()),
        Some((version, _)) => Err(format!("it has version {version}, this release reads {VERSION}")),
        None => Err("it is empty".to_owned()),
    }
}

/// Decodes MessagePack. Deeply nested input is rejected, because each level uses stack space, and a stack overflow would crash
/// the process.
#[inline(never)]
pub fn from_message_pack<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, rmp_serde::decode::Error> {
    let mut deserializer = rmp_serde::Deserializer::from_read_ref(bytes);
    deserializer.set_max_depth(DEPTH_MAX);
    T::deserialize(&mut deserializer)
}

fn key<K: Serialize>(table: u8, key: &K) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(KEY_BYTES);
    bytes.push(table);
    rmp_serde::encode::write_named(&mut bytes, key).expect("the kitchen's keys can be encoded");
    bytes
}

/// Returns the key of the metadata row, which is stored first and contains the rules version.
pub fn meta_key() -> Vec<u8> {
    key(META, &0u8)
}

/// Reads the active rules version from the metadata row. A new kitchen does not have this row yet.
pub fn rules_in(meta: Option<&[u8]>) -> Result<Rules, String> {
    #[derive(Deserialize)]
    struct RulesField {
        #[serde(default)]
        rules: Rules,
    }
    meta.map_or(Ok(Rules::default()), |meta| decode::<RulesField>(meta).map(|meta| meta.rules))
}

/// Declares each kind of row: the first byte of its keys, and the field of `Kitchen` that holds its table. Invokes the given macro once for
/// each kind. The bytes are stored, so they never change, and entries list their changed rows in this order.
macro_rules! each_table {
    ($do:ident) => {
        $do!(b's', settings);
        $do!(b'r', recipes);
        $do!(b'u', marks);
        $do!(b'g', stock);
        $do!(b'n', refills);
        $do!(b'o', orders);
        $do!(b'c', early_cancellations);
        $do!(b'p', pizzas);
        $do!(b'a', attempts);
        $do!(b'd', devices);
        $do!(b'l', learned);
        $do!(b'k', outlook);
        $do!(b'x', outbox);
        $do!(b'i', incidents);
        $do!(b'e', escalations);
        $do!(b'f', feed);
        $do!(b'w', webhooks);
        $do!(b'y', webhooks.deliveries);
        $do!(b't', tokens);
        $do!(b'h', holds);
        $do!(b'I', enrolment.invitations);
        $do!(b'M', enrolment.members);
        $do!(b'P', enrolment.pairings);
        $do!(b'C', enrolment.common);
        $do!(b'H', hours);
        $do!(b'O', originals);
        $do!(b'D', drafts);
        $do!(b'N', numbering);
        $do!(b'K', holding);
        $do!(b'S', sensors);
        $do!(b'U', unproven);
        $do!(b'R', removals);
        $do!(b'L', locks);
        $do!(b'E', escalated);
        $do!(b'Z', pauses);
        $do!(b'J', journal);
        $do!(b'A', availability);
        $do!(b'W', waste);
        $do!(b'B', obstructions);
        $do!(b'Q', counter);
        $do!(b'G', ledger);
        $do!(b'X', index_backlog);
        $do!(b'T', guests);
        $do!(b'V', printing);
        $do!(b'Y', waiting_orders);
        $do!(b'b', last_restore);
        $do!(b'j', wishes);
        $do!(b'q', dropped_toppings);
        $do!(b'F', followed);
    };
}

/// Invokes the given macro with the field names of all parts that have values in the metadata row.
macro_rules! all_meta_parts {
    ($do:ident) => {
        $do!(
            clock, leadership, settings, orders, pizzas, attempts, learned, outlook, replan, status, incidents, holds,
            audit, feed, webhooks, numbering
        )
    };
}

impl Kitchen {
    /// Returns a copy of the state that is not stored in tables.
    pub fn meta(&self) -> Meta {
        let mut meta = Meta::default();
        macro_rules! save {
            ($($part:ident),+) => { $(self.$part.save_to(&mut meta);)+ };
        }
        all_meta_parts!(save);
        meta
    }

    fn load_meta(&mut self, meta: &Meta) {
        macro_rules! load {
            ($($part:ident),+) => { $(self.$part.load_from(meta);)+ };
        }
        all_meta_parts!(load);
    }

    /// Returns the metadata row, which changes with every log entry. It is left out of `Applied::rows`, and is instead written once per
    /// batch of entries.
    pub fn first_row(&self) -> Row {
        Row { key: meta_key(), value: Some(encode(&self.meta())) }
    }

    /// Returns the rows changed by the last log entry, excluding the metadata row.
    pub(crate) fn drain_rows(&mut self) -> Vec<Row> {
        let mut rows = Vec::new();
        macro_rules! drain {
            ($table:literal, $($field:ident).+) => {
                if self.$($field).+.is_touched() {
                    for (k, row) in self.$($field).+.stored().drain_touched() {
                        rows.push(Row { key: key($table, &k), value: row.map(encode) });
                    }
                }
            };
        }
        each_table!(drain);
        rows
    }

    /// Like `drain_rows`, but encodes nothing.
    pub(crate) fn forget_touched_rows(&mut self) {
        macro_rules! forget {
            ($table:literal, $($field:ident).+) => {
                self.$($field).+.stored().forget_touched();
            };
        }
        each_table!(forget);
    }

    /// Returns all rows in snapshot format.
    pub fn rows(&self) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut rows = vec![(meta_key(), encode(&self.meta()))];
        macro_rules! list {
            ($table:literal, $($field:ident).+) => {
                rows.extend(self.$($field).+.iter().map(|(k, row)| (key($table, k), encode(row))));
            };
        }
        each_table!(list);
        rows.sort();
        rows
    }

    /// Builds a kitchen from its rows.
    pub fn from_rows(rows: impl IntoIterator<Item = (Vec<u8>, Vec<u8>)>) -> Result<Self, BadRow> {
        let mut kitchen = Self::default();
        for (key, value) in rows {
            // Truncate the key, because a corrupt one can be arbitrarily long.
            let named = || key.escape_ascii().take(200).map(char::from).collect();
            kitchen.load_row(&key, &value).map_err(|why| BadRow { key: named(), why })?;
        }
        kitchen.derive();
        Ok(kitchen)
    }

    fn load_row(&mut self, row_key: &[u8], value: &[u8]) -> Result<(), String> {
        let (&table, rest) = row_key.split_first().ok_or("its key is empty")?;
        if table == META {
            self.load_meta(&decode(value)?);
            return Ok(());
        }
        macro_rules! load {
            ($table:literal, $($field:ident).+) => {
                if table == $table {
                    let k = from_message_pack(rest).map_err(|e| e.to_string())?;
                    self.$($field).+.stored().load(k, decode(value)?);
                    return Ok(());
                }
            };
        }
        each_table!(load);
        Err("no table has this key".to_owned())
    }

    /// Rebuilds the derived indexes.
    fn derive(&mut self) {
        self.recipes.derive();
        self.orders.derive();
        for pizza in self.pizzas.keys().copied().collect::<Vec<_>>() {
            orders::index_pizza(self, pizza);
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_kind_of_row_has_its_own_byte() {
        let mut bytes = std::collections::BTreeSet::from([super::META]);
        macro_rules! claim {
            ($table:literal, $($field:ident).+) => {
                assert!(bytes.insert($table), "two tables use {}", char::from($table));
            };
        }
        each_table!(claim);
    }
}
