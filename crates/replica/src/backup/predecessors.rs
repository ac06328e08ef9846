//! Finds what this machine still knows of a kitchen that is being restored: the erasures since the backup, and the recovery key.
//!
//! `brigade reset` sets a node's files aside next to the new data directory. Anything unreadable is passed over, because a restore is
//! needed just when files are damaged.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use brigade_kitchen::Kitchen;
use brigade_kitchen::orders::guests::Erasure;

use super::{read_index, read_state};
use crate::snapshot::file::{Part, SnapshotReader};
use crate::snapshot::install::load_kitchen;
use crate::storage::store::{ARCHIVE, Store};

/// The knowledge of this machine's earlier nodes.
#[derive(Debug, Default)]
pub struct Predecessors {
    pub erasures: Vec<Erasure>,
    /// As the recovery sheet shows them.
    pub recovery_keys: Vec<String>,
}

impl Predecessors {
    /// Reads the data directories beside `data_dir`, and the kitchen's newest backup in `backup_dir`.
    pub fn read(kitchen: &str, data_dir: &Path, backup_dir: Option<&Path>) -> Self {
        let mut known = Self::default();
        let siblings = std::path::absolute(data_dir).ok().and_then(|dir| dir.parent().map(list_entries));
        for dir in siblings.into_iter().flatten().flat_map(|dir| [dir.join("data"), dir]) {
            if super::directory::read_identity(&dir).is_ok_and(|identity| identity.cluster == kitchen) {
                known.add_directory(&dir).unwrap_or_else(|error| warn_of(&dir, &error));
            }
        }
        let prefix = format!("{kitchen}-node");
        let is_own = |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix));
        let backups = backup_dir.into_iter().flat_map(list_entries).filter(is_own);
        if let Some((_, newest)) = backups.filter_map(|path| Some((read_index(&path).ok()?, path))).max() {
            known.add_backup(&newest).unwrap_or_else(|error| warn_of(&newest, &error));
        }
        known
    }

    fn add_directory(&mut self, dir: &Path) -> io::Result<()> {
        let store = Store::peek_before_damage(&dir.join("db"))?;
        for row in store.scan(ARCHIVE, Erasure::PREFIX.to_vec(), None) {
            let (key, value) = row?;
            if !self.add_row(&key, &value)? {
                break;
            }
        }
        self.add_key(&load_kitchen(&store)?);
        Ok(())
    }

    fn add_backup(&mut self, path: &Path) -> io::Result<()> {
        self.add_key(&read_state(path)?);
        let mut reader = SnapshotReader::open(File::open(path)?)?;
        while let Some((part, rows)) = reader.next()? {
            for row in rows.filter(|_| part == Part::Archive) {
                let (key, value) = row?;
                if !self.add_row(&key, &value)? && key.as_slice() > Erasure::PREFIX {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Returns false for a row of another kind.
    fn add_row(&mut self, key: &[u8], value: &[u8]) -> io::Result<bool> {
        let erasure = key.starts_with(Erasure::PREFIX).then(|| Erasure::read(value)).transpose();
        Ok(erasure.map_err(crate::codec::invalid)?.map(|erasure| self.erasures.push(erasure)).is_some())
    }

    fn add_key(&mut self, kitchen: &Kitchen) {
        self.recovery_keys.extend(kitchen.enrolment().recovery_key().map(|key| key.text.clone()));
    }
}

fn list_entries(dir: &Path) -> Vec<PathBuf> {
    fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

fn warn_of(path: &Path, error: &io::Error) {
    eprintln!(
        "Warning: repeat any erasure that is newer than the backup, because {} can't be read: {error}",
        path.display()
    );
}
