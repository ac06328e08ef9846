//! Builds snapshots from a consistent view of the database. `SnapshotFile` is a snapshot on disk.
//!
//! The view is taken while no entry is being applied. The metadata is read from the same view, so it always matches the
//! rows. Snapshots are built on a separate thread, and never delay new entries.

pub(crate) mod directory;
pub(crate) mod file;
pub(crate) mod install;
pub(crate) mod scrub;

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};

use openraft::RaftSnapshotBuilder;
use openraft::alias::SnapshotOf;
use rocksdb::{IteratorMode, ReadOptions, SnapshotWithThreadMode};
use tokio::sync::oneshot;

use brigade_kitchen::Rules;
use brigade_kitchen::state::rows;

use super::codec;
use super::types::{SnapshotMeta, Types};
use crate::snapshot::directory::Shelf;
use crate::snapshot::file::{Part, SnapshotWriter};
use crate::storage::store::{ARCHIVE, META, STATE, Store, key};

type View<'a> = SnapshotWithThreadMode<'a, rocksdb::DB>;
type Built = io::Result<SnapshotOf<Types, SnapshotFile>>;

/// A snapshot on disk. If it is temporary, the file is removed when this value is dropped.
#[derive(Debug)]
pub(crate) struct SnapshotFile {
    path: PathBuf,
    temporary: bool,
    /// The open file, or None if the snapshot is temporary. Holding the file open keeps it readable even after a newer snapshot has
    /// replaced it.
    file: Option<File>,
}

impl SnapshotFile {
    pub(crate) fn temporary(path: PathBuf) -> io::Result<Self> {
        File::create(&path)?;
        Ok(Self { path, temporary: true, file: None })
    }

    pub(crate) fn kept(path: PathBuf) -> io::Result<Self> {
        let file = Some(File::open(&path)?);
        Ok(Self { path, temporary: false, file })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn is_temporary(&self) -> bool {
        self.temporary
    }

    /// Returns the open file, positioned at its beginning.
    pub(crate) fn into_file(mut self) -> io::Result<File> {
        self.file.take().map_or_else(|| File::open(&self.path), Ok)
    }
}

impl Drop for SnapshotFile {
    fn drop(&mut self) {
        if self.temporary {
            // Ignore errors. The file may be gone because `Shelf::put` has renamed it. A file that can't be removed now is cleaned up at
            // the next startup.
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// A builder that holds a database view until the snapshot is built. Dropping it releases the view.
pub(crate) struct SnapshotBuilder {
    start: Sender<oneshot::Sender<Built>>,
}

impl SnapshotBuilder {
    /// Captures a consistent view of the database, and waits until the view is ready. A dedicated thread holds the view, because the view
    /// borrows the database.
    pub(crate) async fn take_view(store: Arc<Store>, shelf: Arc<Shelf>) -> Self {
        let (start, started) = channel::<oneshot::Sender<Built>>();
        let (taken, view_taken) = oneshot::channel();
        let work = move || {
            let view = store.db.snapshot();
            let _ = taken.send(());
            if let Ok(done) = started.recv() {
                let built = build(&store, &view, &shelf);
                let _ = done.send(store.fatal.check("snapshot", built));
            }
        };
        let thread = std::thread::Builder::new().name("raft-snapshot".to_owned()).spawn(work);
        thread.expect("the system can start a thread");
        // This fails only if the snapshot thread has exited. `build_snapshot` will then report the error.
        let _ = view_taken.await;
        Self { start }
    }
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> Built {
        let (done, built) = oneshot::channel();
        let gone = |_| io::Error::other("the snapshot thread has exited");
        self.start.send(done).map_err(|_| gone(()))?;
        built.await.map_err(|_| gone(()))?
    }
}

fn build(store: &Store, view: &View<'_>, shelf: &Shelf) -> Built {
    let file = shelf.temporary()?;
    let (meta, written) = write(store, view, shelf.cluster(), File::create(file.path())?)?;
    written.sync_all()?;
    // openraft uses only the metadata of the returned snapshot. When it needs to send a snapshot, it requests the current one separately.
    let built = SnapshotFile { temporary: false, path: file.path.clone(), file: Some(File::open(&file.path)?) };
    shelf.put(&meta, &file)?;
    Ok(openraft::Snapshot { meta, snapshot: built })
}

/// Writes all state and archive rows in `view` as a snapshot.
pub(crate) fn write<W: Write>(store: &Store, view: &View<'_>, cluster: &str, to: W) -> io::Result<(SnapshotMeta, W)> {
    let (meta, rules) = (meta(store, view)?, rules(store, view)?);
    let mut writer = SnapshotWriter::new(to, cluster, &meta, rules)?;
    for (part, family) in [(Part::State, STATE), (Part::Archive, ARCHIVE)] {
        // This scan reads each block only once. Bypass the cache, to avoid evicting blocks that order processing needs.
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        for row in view.iterator_cf_opt(store.cf(family), options, IteratorMode::Start) {
            let (key, value) = row.map_err(io::Error::other)?;
            writer.row(part, &key, &value)?;
        }
    }
    Ok((meta, writer.finish()?))
}

/// Reads the last applied log ID and the membership from `view`.
fn meta(store: &Store, view: &View<'_>) -> io::Result<SnapshotMeta> {
    let record = |key: &str| view.get_cf(store.cf(META), key).map_err(io::Error::other);
    let applied = record(key::APPLIED)?.map(|bytes| codec::decode(&bytes)).transpose()?;
    let membership = record(key::MEMBERSHIP)?.map(|bytes| codec::decode(&bytes)).transpose()?;
    Ok(SnapshotMeta { last_log_id: applied, last_membership: membership.unwrap_or_default() })
}

/// Reads the kitchen's rules version from `view`.
fn rules(store: &Store, view: &View<'_>) -> io::Result<Rules> {
    let row = view.get_cf(store.cf(STATE), rows::meta_key()).map_err(io::Error::other)?;
    rows::rules_in(row.as_deref()).map_err(codec::invalid)
}
