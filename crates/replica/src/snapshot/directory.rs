//! The snapshot directory. It contains the current snapshot, snapshots that are being written or received, and files left over from a
//! crash.
//!
//! A file gets its final name only once it is complete and on disk (write, fsync, rename, fsync of the directory). The current snapshot is
//! tracked in memory, because a directory listing taken while a snapshot is being replaced can miss both the old and the new file. This
//! module does not use the database.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

use brigade_host::files::sync_directory;
use brigade_kitchen::Rules;

use super::SnapshotFile;
use super::file::{self, SnapshotReader};
use crate::error::Error;
use crate::types::{SnapshotMeta, Types};

const SUFFIX: &str = "snapshot";

/// The snapshots of one replica.
pub(crate) struct Shelf {
    dir: PathBuf,
    cluster: String,
    rules_max: Rules,
    /// The newest complete snapshot. The lock is held while files are renamed, opened or removed.
    current: Mutex<Option<SnapshotMeta>>,
    temporaries: AtomicU64,
}

impl Shelf {
    /// Opens the directory, and removes snapshots that are unfinished or have an invalid header or end frame. This loses no data, because
    /// the rows are also in the database, and openraft will request a new snapshot.
    ///
    /// A full check of the current snapshot is left to `scrub`, because the file contains the whole archive and is slow to read. `keep` is
    /// the name of the snapshot that is being installed, if any. The file named by `keep` is fully verified before this function returns,
    /// and is never removed.
    pub(crate) fn open(dir: PathBuf, cluster: &str, rules_max: Rules, keep: Option<&str>) -> io::Result<Self> {
        let is_new = !dir.exists();
        fs::create_dir_all(&dir)?;
        // Sync the parent directory. Otherwise, a power failure could remove the new directory, along with any snapshot that is being
        // installed.
        dir.parent().filter(|_| is_new).map_or(Ok(()), sync_directory)?;
        let (current, temporaries) = (Mutex::new(None), AtomicU64::new(0));
        let shelf = Self { dir, cluster: cluster.to_owned(), rules_max, current, temporaries };
        let mut whole: Vec<SnapshotMeta> = vec![];
        for entry in fs::read_dir(&shelf.dir)? {
            let (path, name) = entry.map(|e| (e.path(), e.file_name().to_string_lossy().into_owned()))?;
            let checked = if keep == Some(&name) { shelf.check(&path) } else { shelf.check_header_and_end(&path) };
            match checked {
                Ok(meta) => whole.push(meta),
                Err(error) if keep == Some(&name) => return Err(error),
                Err(error) => {
                    tracing::warn!(path = %path.display(), %error, "Removing snapshot {name}: {error}");
                    fs::remove_file(&path)?;
                }
            }
        }
        whole.sort_by_key(|meta| meta.last_log_id);
        let newest = whole.pop();
        for old in whole.iter().map(name).filter(|old| keep != Some(old)) {
            fs::remove_file(shelf.dir.join(old))?;
        }
        *shelf.lock() = newest;
        Ok(shelf)
    }

    /// Returns the cluster that these snapshots belong to.
    pub(crate) fn cluster(&self) -> &str {
        &self.cluster
    }

    /// Opens the newest complete snapshot. The open file remains readable even if a newer snapshot replaces it.
    pub(crate) fn current(&self) -> io::Result<Option<openraft::alias::SnapshotOf<Types, SnapshotFile>>> {
        let current = self.lock();
        let Some(meta) = current.clone() else { return Ok(None) };
        let snapshot = SnapshotFile::kept(self.dir.join(name(&meta)))?;
        Ok(Some(openraft::Snapshot { meta, snapshot }))
    }

    /// Creates a file for a snapshot that is being built or received. Dropping the returned value removes the file, unless `put` has
    /// already renamed it to its final name.
    pub(crate) fn temporary(&self) -> io::Result<SnapshotFile> {
        let n = self.temporaries.fetch_add(1, Ordering::Relaxed);
        SnapshotFile::temporary(self.dir.join(format!("{n}.tmp")))
    }

    /// Stores a complete, synced snapshot file under its final name, and removes the previous snapshot. Ignores a file that is older than
    /// the current snapshot. Returns the name.
    pub(crate) fn put(&self, meta: &SnapshotMeta, file: &SnapshotFile) -> io::Result<String> {
        let mut current = self.lock();
        let path = self.dir.join(name(meta));
        if current.as_ref().is_some_and(|c| c.last_log_id > meta.last_log_id) {
            return Ok(name(meta));
        }
        if file.is_temporary() {
            fs::rename(file.path(), &path)?;
        } else if file.path() != path {
            fs::copy(file.path(), &path)?;
            File::open(&path)?.sync_all()?;
        }
        sync_directory(&self.dir)?;
        match current.replace(meta.clone()).map(|old| self.dir.join(name(&old))) {
            Some(old) if old != path => fs::remove_file(old)?,
            _ => {}
        }
        Ok(name(meta))
    }

    /// Opens a snapshot by name.
    pub(crate) fn open_named(&self, name: &str) -> io::Result<SnapshotReader> {
        SnapshotReader::open(File::open(self.dir.join(name))?)
    }

    /// Verifies an entire snapshot file, which must be complete and belong to this cluster.
    pub(crate) fn check(&self, path: &Path) -> io::Result<SnapshotMeta> {
        if path.extension().is_none_or(|e| e != SUFFIX) {
            return Err(io::Error::other("it is incomplete"));
        }
        self.check_content(path)
    }

    /// Checks only the header and end frame of a snapshot file.
    fn check_header_and_end(&self, path: &Path) -> io::Result<SnapshotMeta> {
        if path.extension().is_none_or(|e| e != SUFFIX) {
            return Err(io::Error::other("it is incomplete"));
        }
        let reader = self.open_compatible(path)?;
        file::check_end(&mut File::open(path)?)?;
        Ok(reader.meta)
    }

    /// Verifies the entire current snapshot. If a newer snapshot replaces the file in the meantime, verification of the old file continues.
    pub(crate) fn check_current(&self) -> io::Result<()> {
        let Some(current) = self.current()? else { return Ok(()) };
        SnapshotReader::open(current.snapshot.into_file()?)?.verify().map(drop)
    }

    fn open_compatible(&self, path: &Path) -> io::Result<SnapshotReader> {
        let reader = SnapshotReader::open(File::open(path)?)?;
        if reader.cluster != self.cluster {
            return Err(crate::codec::invalid(format!("it was created in cluster {:?}", reader.cluster)));
        }
        let (found, known) = (reader.rules, self.rules_max);
        if found > known {
            return Err(io::Error::other(Error::NewerRules { found, known }));
        }
        Ok(reader)
    }

    /// Like `check`, but for a file that does not have its final name yet.
    pub(crate) fn check_content(&self, path: &Path) -> io::Result<SnapshotMeta> {
        self.open_compatible(path)?.verify()
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, Option<SnapshotMeta>> {
        self.current.lock()
    }
}

fn name(meta: &SnapshotMeta) -> String {
    let (index, term, node) = meta.last_log_id.map_or((0, 0, 0), |id| {
        let leader = id.leader_id;
        (id.index, leader.term, leader.node_id)
    });
    format!("{index:020}-{term:010}-{node:010}.{SUFFIX}")
}
