//! Provides paginated reads of the archive. Also provides an overlay, which is used while entries are being applied and exposes changes
//! that are not on disk yet. The archive contains closed orders, food-safety records and the audit log.
//!
//! Rows change only through log entries, so all replicas store the same archive. At most one batch of rows is held in memory.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;

use brigade_kitchen::{Archive, Row};

use super::store::{ARCHIVE, Store};

/// A row of the archive: key and value.
pub type ArchiveRow = (Vec<u8>, Vec<u8>);

/// View of the archive used while applying entries. Overlays the current batch's changes on the stored rows.
pub(crate) struct Overlay<'a> {
    store: &'a Store,
    rows: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// Deferred read error. `Archive::get` and `next` can't return errors, so the error is kept here, and checked before anything is
    /// written.
    failed: RefCell<Option<io::Error>>,
}

impl<'a> Overlay<'a> {
    pub(crate) fn new(store: &'a Store) -> Self {
        Self { store, rows: BTreeMap::new(), failed: RefCell::new(None) }
    }

    /// Makes these rows visible to later entries of the batch.
    pub(crate) fn add(&mut self, rows: Vec<Row>) {
        self.rows.extend(rows.into_iter().map(|row| (row.key, row.value)));
    }

    /// Returns the changed rows by key. A deleted row has no value.
    pub(crate) fn into_changes(self) -> BTreeMap<Vec<u8>, Option<Vec<u8>>> {
        self.rows
    }

    /// Returns an error if an earlier read failed.
    pub(crate) fn failure(&self) -> io::Result<()> {
        self.failed.take().map_or(Ok(()), Err)
    }
}

impl Archive for Overlay<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        if let Some(value) = self.rows.get(key) {
            return value.clone();
        }
        self.store.get(ARCHIVE, key).unwrap_or_else(|error| {
            self.failed.replace(Some(error));
            None
        })
    }

    fn next(&self, after: &[u8]) -> Option<ArchiveRow> {
        let mut after = after.to_vec();
        loop {
            let stored = self.stored_next(&after);
            let later = (Bound::Excluded(after.as_slice()), Bound::Unbounded);
            let changed = self.rows.range::<[u8], _>(later).next();
            match (stored, changed) {
                (Some(stored), Some((key, _))) if stored.0 < *key => return Some(stored),
                (_, Some((key, Some(value)))) => return Some((key.clone(), value.clone())),
                // The row was deleted in this batch, so skip it.
                (_, Some((key, None))) => after.clone_from(key),
                (stored, None) => return stored,
            }
        }
    }
}

impl Overlay<'_> {
    /// Returns the first stored row whose key is greater than `after`.
    fn stored_next(&self, after: &[u8]) -> Option<ArchiveRow> {
        page(self.store, Some(after), 1).map(|rows| rows.into_iter().next()).unwrap_or_else(|error| {
            self.failed.replace(Some(error));
            None
        })
    }
}

/// Returns at most `limit` rows after key `after`, in key order.
pub(crate) fn page(store: &Store, after: Option<&[u8]>, limit: usize) -> io::Result<Vec<ArchiveRow>> {
    let from = after.map_or(vec![], |key| [key, &[0]].concat());
    let rows = store.scan(ARCHIVE, from, None).take(limit);
    rows.map(|row| row.map(|(key, value)| (key.into_vec(), value.into_vec()))).collect()
}

/// Returns at most `limit` rows before key `before`, in reverse key order.
pub(crate) fn page_back(store: &Store, before: Option<&[u8]>, limit: usize) -> io::Result<Vec<ArchiveRow>> {
    let rows = store.scan_back(ARCHIVE, before.map(<[u8]>::to_vec)).take(limit);
    rows.map(|row| row.map(|(key, value)| (key.into_vec(), value.into_vec()))).collect()
}

#[cfg(test)]
mod tests {
    use rocksdb::WriteBatch;

    use super::*;
    use crate::fatal::Fatal;

    #[test]
    fn next_merges_batch_and_skips_deleted_rows() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(&dir.path().join("db"), true, Fatal::default()).unwrap();
        let mut stored = WriteBatch::default();
        for key in ["b", "d", "f"] {
            stored.put_cf(store.cf(ARCHIVE), key, "stored");
        }
        store.write(stored).unwrap();
        let mut overlay = Overlay::new(&store);
        let row = |key: &str, value: Option<&str>| Row { key: key.into(), value: value.map(|v| v.as_bytes().to_vec()) };
        overlay.add(vec![row("b", None), row("c", Some("changed")), row("d", Some("changed")), row("f", None)]);
        let next = |after: &str| overlay.next(after.as_bytes());
        let is = |key: &str, value: &str| Some((key.as_bytes().to_vec(), value.as_bytes().to_vec()));
        assert_eq!(next("a"), is("c", "changed"), "b is deleted in this batch");
        assert_eq!(next("c"), is("d", "changed"), "a row in the batch replaces the one in the database");
        assert_eq!(next("d"), None, "f is deleted in this batch");
        drop(overlay);
        assert_eq!(Overlay::new(&store).next(b"a"), is("b", "stored"));
    }
}
