//! Backs up the data directory of a stopped replica, for example when only one disk has survived.
//!
//! The directory is not modified. The log may contain entries that this replica had not yet applied. The backup includes their effects,
//! because the lost replicas may already have acknowledged them to clients. As a result, some entries that were never acknowledged may also
//! take effect. To a client, this looks like a request that timed out but still succeeded.

use std::fs;
use std::io;
use std::path::Path;

use super::{CopyFile, Error};
use crate::storage::identity::{FILE, Identity};
use crate::storage::open::read_database_content;
use crate::storage::replay::Replay;
use crate::storage::store::{Store, is_damage, key};

/// Writes a backup of the kitchen stored in `data_dir` to the file `to`. Returns notes for the operator about missing data.
///
/// Omits the log entry with the index `end` and all later ones. The replica must not have applied that entry.
pub fn of_directory(data_dir: &Path, to: &Path, end: Option<u64>) -> Result<Vec<String>, Error> {
    let failed = |why: String| Error::Directory { path: data_dir.to_owned(), why };
    let identity = read_identity(data_dir).map_err(|e| failed(format!("{FILE}: {e}")))?;
    let (store, mut notes) = open_readable_part(&data_dir.join("db")).map_err(|e| failed(e.to_string()))?;
    let found = read_database_content(&store).map_err(|e| failed(e.to_string()))?;
    notes.extend(
        identity
            .verify(&found)
            .err()
            .map(|lost| format!("The directory is missing data that this replica had acknowledged: {lost}")),
    );
    if let Some(name) = store.meta::<String>(key::INSTALLING).map_err(|e| failed(e.to_string()))? {
        let why = format!(
            "the replica stopped while it was installing a snapshot. That snapshot is a complete backup: use snapshots/{name}"
        );
        return Err(failed(why));
    }
    let replayed = Replay::run(&store, end).map_err(|e| e.downcast().unwrap_or_else(|e| failed(e.to_string())))?;
    if let Some(end) = end {
        notes.push(format!("Log entries omitted from the backup, starting at entry {end}: {}", replayed.omitted));
    }
    let unwritten = |source| Error::File { path: to.to_owned(), source };
    let file = CopyFile::create(to).map_err(unwritten)?;
    replayed.write(&identity.cluster, file).and_then(|file| file.sync_all()).map_err(unwritten)?;
    Ok(notes)
}

pub(super) fn read_identity(data_dir: &Path) -> io::Result<Identity> {
    Ok(serde_json::from_slice(&fs::read(data_dir.join(FILE))?)?)
}

fn open_readable_part(db: &Path) -> io::Result<(Store, Vec<String>)> {
    match Store::peek(db) {
        Err(error) if is_damage(&error) => {
            let note =
                format!("The database is damaged. Data after the point of damage is missing from the backup: {error}");
            Ok((Store::peek_before_damage(db)?, vec![note]))
        }
        other => Ok((other?, vec![])),
    }
}
