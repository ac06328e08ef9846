//! Loads the kitchen from a backup or a stopped replica, without its archive, to say what it contains.

use std::fs::File;
use std::io;
use std::path::Path;

use brigade_kitchen::Kitchen;

use crate::snapshot::file::{Part, SnapshotReader};
use crate::snapshot::install::load_kitchen;
use crate::storage::store::Store;

/// Reads only the beginning of the file, so it does not replace `verify`.
pub fn read_state(backup: &Path) -> io::Result<Kitchen> {
    let mut reader = SnapshotReader::open(File::open(backup)?)?;
    let mut state = Vec::new();
    while let Some((Part::State, rows)) = reader.next()? {
        for row in rows {
            state.push(row?);
        }
    }
    Kitchen::from_rows(state).map_err(io::Error::other)
}

/// Returns the state with which a replica would start in this data directory.
pub fn read_restored_state(data_dir: &Path) -> io::Result<Kitchen> {
    load_kitchen(&Store::peek(&data_dir.join("db"))?)
}
