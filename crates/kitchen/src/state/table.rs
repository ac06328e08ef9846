//! A table of rows that tracks its changes, so that a commit writes only the changed rows.
//!
//! Changes that bypass this type are not persisted. To catch such changes, a test rebuilds the kitchen from the stored rows after every log
//! entry.

use std::collections::BTreeMap;
use std::ops::RangeBounds;

/// Rows by key, and the keys changed since the last `drain_touched`.
#[derive(Clone, Debug)]
pub struct Table<K, V> {
    /// Rows are boxed, because a B-tree moves its values, and reserves room for up to twice as many as it has.
    rows: BTreeMap<K, Box<V>>,
    /// Unsorted, and with repetitions.
    touched: Vec<K>,
}

impl<K: Ord, V> Default for Table<K, V> {
    fn default() -> Self {
        Self { rows: BTreeMap::new(), touched: Vec::new() }
    }
}

/// Compares the rows only, ignoring change tracking.
impl<K: Ord, V: PartialEq> PartialEq for Table<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.rows == other.rows
    }
}

impl<K: Ord, V: Eq> Eq for Table<K, V> {}

impl<K: Ord + Clone, V> Table<K, V> {
    pub fn get(&self, key: &K) -> Option<&V> {
        self.rows.get(key).map(Box::as_ref)
    }

    /// Returns a mutable reference to a row, and marks the row as changed.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let row = self.rows.get_mut(key)?;
        self.touched.push(key.clone());
        Some(row)
    }

    /// Adds or replaces a row.
    pub fn insert(&mut self, key: K, row: V) {
        self.touched.push(key.clone());
        self.rows.insert(key, Box::new(row));
    }

    pub fn clear(&mut self) {
        self.touched.extend(self.rows.keys().cloned());
        self.rows.clear();
    }

    pub fn remove(&mut self, key: &K) -> Option<V> {
        let row = *self.rows.remove(key)?;
        self.touched.push(key.clone());
        Some(row)
    }

    /// Adds a row from storage, without marking it as changed.
    pub fn load(&mut self, key: K, row: V) {
        self.rows.insert(key, Box::new(row));
    }

    pub fn contains(&self, key: &K) -> bool {
        self.rows.contains_key(key)
    }

    /// Returns all rows in key order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.rows.iter().map(|(key, row)| (key, &**row))
    }

    /// Returns the rows with keys in a range.
    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.rows.range(range).map(|(key, row)| (key, &**row))
    }

    /// Returns all keys in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> {
        self.rows.keys()
    }

    /// Returns all rows in key order, without their keys.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> {
        self.rows.values().map(Box::as_ref)
    }

    pub fn len(&self) -> usize {
        self.rows.len()
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns each changed key with its row (None if deleted), and resets change tracking.
    pub fn drain_touched(&mut self) -> impl Iterator<Item = (K, Option<&V>)> {
        self.touched.sort_unstable();
        self.touched.dedup();
        self.touched.drain(..).map(|key| {
            let row = self.rows.get(&key).map(Box::as_ref);
            (key, row)
        })
    }

    pub(crate) fn is_touched(&self) -> bool {
        !self.touched.is_empty()
    }

    pub(crate) fn forget_touched(&mut self) {
        self.touched.clear();
    }
}

/// Gives direct access to a table. Only the code that loads and writes rows may use this trait. All other code must use the methods of the
/// struct that owns the table.
pub(crate) trait Stored {
    type Key;
    type Row;
    fn stored(&mut self) -> &mut Table<Self::Key, Self::Row>;
}

/// Makes a struct the owner of the table in its `rows` field. Any code can read the table, but only the struct's module can change it.
macro_rules! owns_rows {
    ($part:ident, $key:ty, $row:ty) => {
        impl std::ops::Deref for $part {
            type Target = $crate::state::table::Table<$key, $row>;
            fn deref(&self) -> &Self::Target {
                &self.rows
            }
        }

        impl $crate::state::table::Stored for $part {
            type Key = $key;
            type Row = $row;
            fn stored(&mut self) -> &mut $crate::state::table::Table<$key, $row> {
                &mut self.rows
            }
        }
    };
}
pub(crate) use owns_rows;
