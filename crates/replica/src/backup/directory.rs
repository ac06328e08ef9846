//! Backs up the data directory of a stopped replica, for example when only one disk has survived.
//!
//! The directory is not modified. The log may contain entries that this replica had not yet applied. The backup includes their effects,
//! because the lost replicas may already have acknowledged them to clients. As a result, some entries that were never acknowledged may also
//! take effect. To a client, this looks like a request that timed out but still succeeded.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use openraft::EntryPayload;

use brigade_kitchen::{Command, Kitchen, Row, Rules};

use super::super::codec::{decode, invalid};
use super::super::types::{LogEntry, LogId, SnapshotMeta};
use super::{CopyFile, Error};
use crate::snapshot::file::{Part, SnapshotWriter};
use crate::snapshot::install::load_kitchen;
use crate::storage::archive::Overlay;
use crate::storage::identity::{FILE, Identity};
use crate::storage::log_store::log_key;
use crate::storage::open::read_database_content;
use crate::storage::store::{ARCHIVE, LOG, Store, is_damage, key};

/// Writes a backup of the kitchen stored in `data_dir` to the file `to`. Returns notes for the operator about missing data.
pub fn of_directory(data_dir: &Path, to: &Path) -> Result<Vec<String>, Error> {
    of_directory_before(data_dir, to, None)
}

/// Like `of_directory`, but omits the log entry with the index `end` and all later ones. The replica must not have applied that entry.
pub fn of_directory_before(data_dir: &Path, to: &Path, end: Option<u64>) -> Result<Vec<String>, Error> {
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
    replayed.write(&store, &identity.cluster, file).and_then(|file| file.sync_all()).map_err(unwritten)?;
    Ok(notes)
}

fn read_identity(data_dir: &Path) -> io::Result<Identity> {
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

fn refuse_entry(index: u64, why: &str) -> io::Error {
    io::Error::other(Error::Entry { index, why: why.to_owned() })
}

/// The kitchen after all log entries have been applied.
struct Replay {
    kitchen: Kitchen,
    meta: SnapshotMeta,
    /// Changes that the replayed entries made to the archive.
    archive: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// Number of entries that were not applied, at the operator's request.
    omitted: u64,
}

impl Replay {
    fn run(store: &Store, end: Option<u64>) -> io::Result<Self> {
        let (kitchen, applied) = (load_kitchen(store)?, store.meta::<LogId>(key::APPLIED)?);
        if let Some(last) = applied.map(|id| id.index).filter(|last| end.is_some_and(|end| end <= *last)) {
            return Err(invalid(format!("the entries up to {last} have been applied, and can't be omitted")));
        }
        let last_membership = store.meta(key::MEMBERSHIP)?.unwrap_or_default();
        let mut this = Self {
            kitchen,
            meta: SnapshotMeta { last_log_id: applied, last_membership },
            archive: BTreeMap::new(),
            omitted: 0,
        };
        let mut overlay = Overlay::new(store);
        for row in store.scan(LOG, log_key(applied.map_or(0, |id| id.index + 1)).to_vec(), None) {
            let (key, value) = row?;
            match end.is_some_and(|end| key[..] >= log_key(end)[..]) {
                true => this.omitted += 1,
                false => this.apply(decode(&value)?, &mut overlay)?,
            }
        }
        Ok(this)
    }

    fn apply(&mut self, entry: LogEntry, overlay: &mut Overlay<'_>) -> io::Result<()> {
        let index = entry.log_id.index;
        if self.meta.last_log_id.is_some_and(|last| last.index + 1 != index) {
            return Err(invalid(format!("the log has a gap before entry {index}")));
        }
        self.meta.last_log_id = Some(entry.log_id);
        let EntryPayload::Normal(proposal) = entry.payload else { return Ok(()) };
        if let Command::RaiseRules { to } = proposal.0.command
            && to > Rules::NEWEST
        {
            return Err(refuse_entry(index, "needs a newer release"));
        }
        // After a panic, the kitchen may be half changed. The error ends the replay, so that state is never written.
        let applied = catch_unwind(AssertUnwindSafe(|| self.kitchen.apply(index, &proposal.0, overlay)));
        let applied = applied.map_err(|_| refuse_entry(index, "crashes this release"))?;
        overlay.failure()?;
        let changed = applied.archive.iter().map(|Row { key, value }| (key.clone(), value.clone()));
        self.archive.extend(changed);
        overlay.add(applied.archive);
        Ok(())
    }

    /// Writes the state, followed by the archive with the replayed changes merged in. Both are written in key order.
    fn write<W: Write>(self, store: &Store, cluster: &str, to: W) -> io::Result<W> {
        let mut writer = SnapshotWriter::new(to, cluster, &self.meta, self.kitchen.rules())?;
        for (key, value) in self.kitchen.rows() {
            writer.row(Part::State, &key, &value)?;
        }
        let mut changed = self.archive.into_iter().peekable();
        for stored in store.scan(ARCHIVE, vec![], None) {
            let (key, value) = stored?;
            while let Some((before, value)) = changed.next_if(|(changed, _)| **changed < *key) {
                value.map_or(Ok(()), |value| writer.row(Part::Archive, &before, &value))?;
            }
            match changed.next_if(|(changed, _)| **changed == *key) {
                Some((key, value)) => value.map_or(Ok(()), |value| writer.row(Part::Archive, &key, &value))?,
                None => writer.row(Part::Archive, &key, &value)?,
            }
        }
        for (key, value) in changed {
            value.map_or(Ok(()), |value| writer.row(Part::Archive, &key, &value))?;
        }
        writer.finish()
    }
}
