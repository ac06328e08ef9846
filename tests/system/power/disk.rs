//! Computes the contents of a disk after a power cut, based on the journal that powerloss.c writes. This module does not read files or use
//! random numbers.
//!
//! A file's contents are durable up to the size that the file had when it was last synced. A name change (create, rename or unlink) is
//! durable once its directory has been synced. The model assumes a journalling file system, so name changes after the last sync reach the
//! disk in order. Any number of these changes may be lost. If a file is truncated, the model assumes the worst case: the removed data is
//! lost immediately.

use std::collections::{BTreeMap, BTreeSet};

/// A file that survives the power cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeptFile {
    /// Inode number. It is also the name of the file's hard link in the vault directory (see `SimulatedDisk::new`).
    pub ino: u64,
    /// Number of bytes guaranteed to be on disk.
    pub synced: u64,
}

/// A name change that is not durable until its directory is synced.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Change {
    Made { path: String, ino: u64 },
    Renamed { from: String, to: String, ino: u64 },
    Unlinked { path: String },
    DirectoryMade { path: String },
    DirectoryRemoved { path: String },
}

/// The disk's durable content, plus pending name changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disk {
    files: BTreeMap<String, u64>,
    directories: BTreeSet<String>,
    synced: BTreeMap<u64, u64>,
    pending: Vec<Change>,
}

/// Returns the parent directory of a path, relative to the root. The root itself is "".
fn directory(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(directory, _)| directory)
}

impl Change {
    fn directory(&self) -> &str {
        match self {
            Self::Made { path, .. }
            | Self::Unlinked { path }
            | Self::DirectoryMade { path }
            | Self::DirectoryRemoved { path } => directory(path),
            Self::Renamed { from, to, .. } => {
                assert_eq!(directory(from), directory(to), "renaming a file into another directory is not supported");
                directory(to)
            }
        }
    }
}

impl Disk {
    /// Reads a journal from its beginning. An incomplete last line is ignored.
    pub fn of(journal: &str) -> Self {
        let mut disk = Self::default();
        let whole = journal.rfind('\n').map_or("", |end| &journal[..end]);
        for line in whole.lines() {
            disk.read(line).unwrap_or_else(|| panic!("invalid line in the journal: {line:?}"));
        }
        disk
    }

    fn read(&mut self, line: &str) -> Option<()> {
        let (verb, rest) = line.split_once(' ')?;
        let path = || rest.to_owned();
        match verb {
            "S" | "T" => {
                let (ino, size) = rest.split_once(' ')?;
                self.resize(verb == "S", ino.parse().ok()?, size.parse().ok()?);
            }
            "C" => {
                let (ino, path) = rest.split_once(' ')?;
                self.pending.push(Change::Made { path: path.to_owned(), ino: ino.parse().ok()? });
            }
            "R" => {
                let (ino, names) = rest.split_once(' ')?;
                let (from, to) = names.split_once('\t')?;
                let (from, to) = (from.to_owned(), to.to_owned());
                self.pending.push(Change::Renamed { from, to, ino: ino.parse().ok()? });
            }
            "U" => self.pending.push(Change::Unlinked { path: path() }),
            "M" => self.pending.push(Change::DirectoryMade { path: path() }),
            "X" => self.pending.push(Change::DirectoryRemoved { path: path() }),
            "D" => self.sync_directory(rest),
            _ => return None,
        }
        Some(())
    }

    fn resize(&mut self, synced: bool, ino: u64, size: u64) {
        let known = self.synced.entry(ino).or_default();
        *known = if synced { size.max(*known) } else { size.min(*known) };
    }

    fn sync_directory(&mut self, directory: &str) {
        let pending = std::mem::take(&mut self.pending);
        let (durable, pending) = pending.into_iter().partition(|change| change.directory() == directory);
        self.pending = pending;
        Vec::into_iter(durable).for_each(|change| self.apply(change));
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::Made { path, ino } => drop(self.files.insert(path, ino)),
            Change::Renamed { from, to, ino } => {
                self.files.remove(&from);
                self.files.insert(to, ino);
            }
            Change::Unlinked { path } => drop(self.files.remove(&path)),
            Change::DirectoryMade { path } => drop(self.directories.insert(path)),
            Change::DirectoryRemoved { path } => drop(self.directories.remove(&path)),
        }
    }

    /// Returns the number of pending name changes, which a power cut may undo.
    pub fn changes_pending(&self) -> usize {
        self.pending.len()
    }

    /// Returns the disk state after a power cut that preserves only the first `kept` pending name changes.
    pub fn after_cut(mut self, kept: usize) -> Self {
        let pending = std::mem::take(&mut self.pending);
        pending.into_iter().take(kept).for_each(|change| self.apply(change));
        self
    }

    /// Returns the directories reachable from the root, parents first.
    pub fn directories(&self) -> impl Iterator<Item = &str> {
        self.directories.iter().map(String::as_str).filter(|path| self.is_reachable(path))
    }

    /// Returns the files reachable from the root.
    pub fn files(&self) -> impl Iterator<Item = (&str, KeptFile)> {
        let kept = |ino: &u64| KeptFile { ino: *ino, synced: self.synced.get(ino).copied().unwrap_or(0) };
        self.files.iter().filter(|(path, _)| self.is_reachable(path)).map(move |(path, ino)| (path.as_str(), kept(ino)))
    }

    fn is_reachable(&self, path: &str) -> bool {
        let parent = directory(path);
        parent.is_empty() || (self.directories.contains(parent) && self.is_reachable(parent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(journal: &str, kept: usize) -> Vec<(String, u64, u64)> {
        let disk = Disk::of(journal).after_cut(kept);
        disk.files().map(|(path, kept)| (path.to_owned(), kept.ino, kept.synced)).collect()
    }

    fn file(path: &str, ino: u64, synced: u64) -> (String, u64, u64) {
        (path.to_owned(), ino, synced)
    }

    #[test]
    fn file_is_durable_up_to_its_last_sync() {
        assert_eq!(files("C 7 a\nD \nS 7 10\n", 0), [file("a", 7, 10)]);
        assert_eq!(files("C 7 a\nD \n", 0), [file("a", 7, 0)], "the file exists, but its content is lost");
        assert_eq!(files("C 7 a\nD \nS 7 10\nT 7 4\nS 7 6\n", 0), [file("a", 7, 6)]);
        assert_eq!(files("C 7 a\nD \nS 7 10\nS 7 9\n", 0), [file("a", 7, 10)], "syncs may finish out of order");
    }

    #[test]
    fn file_name_is_durable_once_directory_is_synced() {
        assert_eq!(files("C 7 a\nS 7 10\n", 0), []);
        assert_eq!(files("C 7 a\nS 7 10\n", 1), [file("a", 7, 10)], "the change may reach the disk without a sync");
        assert_eq!(files("C 7 a\nD b\n", 0), [], "syncing another directory has no effect");
    }

    #[test]
    fn rename_can_be_lost_if_directory_is_not_synced() {
        let journal = "C 1 id\nS 1 5\nD \nC 2 id.tmp\nS 2 6\nR 2 id.tmp\tid\n";
        assert_eq!(files(journal, 0), [file("id", 1, 5)]);
        assert_eq!(files(journal, 1), [file("id", 1, 5), file("id.tmp", 2, 6)]);
        assert_eq!(files(journal, 2), [file("id", 2, 6)]);
        assert_eq!(files(&format!("{journal}D \n"), 0), [file("id", 2, 6)]);
    }

    #[test]
    fn deletion_can_be_lost_if_directory_is_not_synced() {
        assert_eq!(files("C 7 a\nS 7 3\nD \nU a\n", 0), [file("a", 7, 3)]);
        assert_eq!(files("C 7 a\nS 7 3\nD \nU a\nD \n", 0), []);
    }

    #[test]
    fn files_in_unsynced_directory_are_lost() {
        let journal = "M db\nC 7 db/a\nS 7 3\nD db\n";
        assert_eq!(files(journal, 0), []);
        assert_eq!(files(&format!("{journal}D \n"), 0), [file("db/a", 7, 3)]);
        let disk = Disk::of(&format!("{journal}D \n"));
        assert_eq!(disk.directories().collect::<Vec<_>>(), ["db"]);
    }

    #[test]
    fn incomplete_last_line_is_ignored() {
        assert_eq!(files("C 7 a\nD \nS 7 1", 0), [file("a", 7, 0)]);
    }
}
