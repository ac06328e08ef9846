//! The results of a server's backups. They are kept in its data directory, where `brigade doctor` reads them.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::forecast::History;
use super::mounts::Place;
use crate::{files, secret};

pub(super) const FILE: &str = "backups.json";

/// The state of one server's backups and copies.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Status {
    pub newest: Option<Backup>,
    /// The newest backup that has been copied to another place.
    pub copy: Option<Backup>,
    /// Why no backup can be taken at present.
    pub failure: Option<String>,
    /// Why the last attempt to copy a backup failed.
    pub copy_failure: Option<String>,
    pub has_copy_command: bool,
    /// True until the command has ended for the newest backup.
    pub is_copying: bool,
    /// The last request for which a backup was attempted.
    pub request: u64,
    /// Days until the disk with the server's data is full, if that is within a month.
    pub full_in_days: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Backup {
    pub name: String,
    /// When it was written, in milliseconds since 1970.
    pub wall: u64,
    /// None if the file could not be read.
    pub contents: Option<Contents>,
}

/// Enough of a server's state to tell how far a backup is behind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Contents {
    /// A hash of each part of the setup, such as the menu. A change of any causes a backup.
    pub digests: BTreeMap<String, String>,
    /// The number of pizzas or orders so far.
    pub work: u64,
}

impl Contents {
    pub fn new(work: u64) -> Self {
        Self { digests: BTreeMap::new(), work }
    }

    pub fn with_part(mut self, name: &str, text: &str) -> Self {
        self.digests.insert(name.to_owned(), secret::digest(text));
        self
    }
}

impl Backup {
    /// Returns the parts of the setup that have changed since this backup. If its contents are unknown, these are all parts.
    pub fn list_changes(&self, present: &Contents) -> Vec<String> {
        let own = |part: &String| self.contents.as_ref()?.digests.get(part);
        let changed = present.digests.iter().filter(|(part, digest)| own(part) != Some(digest));
        changed.map(|(part, _)| part.clone()).collect()
    }

    pub(super) fn lacks_changes(&self, present: &Contents) -> bool {
        !self.list_changes(present).is_empty()
    }

    /// Returns the pizzas or orders that have come since this backup.
    pub fn count_later_work(&self, present: &Contents) -> Option<u64> {
        Some(present.work.saturating_sub(self.contents.as_ref()?.work))
    }
}

impl Status {
    /// Returns what the server with this data directory has last stored.
    pub fn read(data_dir: &Path) -> Self {
        Memory::read(data_dir).status
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Memory {
    pub status: Status,
    pub place: Option<Place>,
    pub history: History,
}

impl Memory {
    pub(crate) fn read(data_dir: &Path) -> Self {
        let bytes = std::fs::read(data_dir.join(FILE)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// A full disk must not stop the reports about it, so a failure is only logged.
    pub(crate) fn write(&self, data_dir: &Path) {
        let json = serde_json::to_vec(self).map_err(std::io::Error::from);
        if let Err(error) = json.and_then(|json| files::replace(&data_dir.join(FILE), json, files::PRIVATE)) {
            tracing::debug!(%error, "Could not store the state of the backups: {error}");
        }
    }
}
