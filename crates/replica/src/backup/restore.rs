//! Restores a kitchen from a backup as a new cluster. The first replica starts with the state from the backup, and the others start with
//! empty directories.
//!
//! The restored kitchen has no record of what happened after the backup, but devices and clients still remember it. IDs issued after the
//! backup must therefore not be reused. Orders, pizzas and instructions are numbered by log index, so the new log starts far above any
//! index that may have been used. `kitchen::restored` renumbers everything that is still open.
//!
//! The incarnation is increased so that devices obey the new cluster. The cluster also gets a new lineage (an ID for this restore), which
//! it uses to reject data directories that predate the restore.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use openraft::Membership;
use rocksdb::WriteBatch;

use brigade_host::clock::wall_ms;
use brigade_host::files::{create_private_directory, sync_directory};
use brigade_kitchen::orders::guests::Erasure;
use brigade_kitchen::state::invariants;
use brigade_kitchen::{Kitchen, Token};

use super::super::fatal::Fatal;
use super::super::options::Options;
use super::super::types::{LogId, StoredMembership, Vote};
use super::{Error, Summary, verify};
use crate::snapshot::file::{Part, SnapshotReader};
use crate::storage::archive::Overlay;
use crate::storage::events;
use crate::storage::identity::{Identity, IdentityFile, VoteSeen};
use crate::storage::store::{ARCHIVE, STATE, Store, key};

/// Upper bound on the average number of log entries per second since `OLDEST_S`. No kitchen can sustain this rate for years. This rate
/// multiplied by the time since `OLDEST_S` is therefore higher than any log index used so far.
const INDICES_PER_SECOND: u64 = 1_000;
/// 2023-11-14, in seconds since 1970. No kitchen existed before this date.
const OLDEST_S: u64 = 1_700_000_000;
/// Minimum gap between the backup's last index and the first index of the new log. The new index is normally derived from the wall clock,
/// so this is a safeguard in case the clock is wrong.
const INDICES_AHEAD: u64 = 1_000_000;
const BATCH_BYTES_MAX: usize = 1 << 20;
/// Every new ext4 volume has this directory, which belongs to root.
const LOST_AND_FOUND: &str = "lost+found";

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// Summary of the backup.
    pub copy: Summary,
    /// The new incarnation.
    pub incarnation: u32,
    /// Index at which the new log continues.
    pub index: u64,
    /// Lineage of the new cluster.
    pub lineage: String,
    /// The backup's API tokens. They are suspended, because some may have been revoked after the backup was taken.
    pub tokens: Vec<Token>,
}

/// Verifies a backup, and restores it into the data directory specified in `options`. If the directory exists, it must be empty. After an
/// interrupted restore, the replica refuses to start until the directory has been emptied and the backup restored again. The guests
/// of `erasures` do not come back.
pub fn restore(
    from: &Path,
    options: &Options,
    incarnation: Option<u32>,
    erasures: &[Erasure],
) -> Result<Restored, Error> {
    let first = options.peers.keys().next().copied().unwrap_or(options.node_id);
    if first != options.node_id {
        return Err(Error::NotFirst { node: options.node_id, first });
    }
    let dir = options.data_dir.as_path();
    let file = |source| Error::File { path: dir.to_owned(), source };
    is_empty_or_missing(dir).map_err(file)?.then_some(()).ok_or_else(|| Error::NotEmpty { path: dir.to_owned() })?;
    let copy = verify(from)?;
    if copy.kitchen != options.cluster {
        return Err(Error::OtherKitchen { found: copy.kitchen, wanted: options.cluster.clone() });
    }
    let above = copy.incarnation;
    let incarnation = incarnation.unwrap_or(above + 1);
    if incarnation <= above {
        return Err(Error::Incarnation { given: incarnation, above });
    }
    let by_clock = (wall_ms() / 1_000).saturating_sub(OLDEST_S).saturating_mul(INDICES_PER_SECOND);
    let index = by_clock.max(copy.index + INDICES_AHEAD);
    let mut restored =
        Restored { lineage: format!("{incarnation}-{index}"), copy, incarnation, index, tokens: Vec::new() };
    let owner = fs::metadata(dir).ok();
    restored.tokens = fill(from, options, &restored, erasures).map_err(file)?;
    owner.map_or(Ok(()), |owner| change_owner(dir, &owner)).map_err(file)?;
    Ok(restored)
}

fn is_empty_or_missing(dir: &Path) -> io::Result<bool> {
    match fs::read_dir(dir) {
        Ok(mut entries) => Ok(entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == LOST_AND_FOUND))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error),
    }
}

/// Writes the data directory. Returns the restored tokens.
fn fill(from: &Path, options: &Options, restored: &Restored, erasures: &[Erasure]) -> io::Result<Vec<Token>> {
    let dir = options.data_dir.as_path();
    create_private_directory(dir)?;
    let mut identity = Identity { fresh: false, ..Identity::new(&options.cluster, options.node_id) };
    let db = dir.join("db");
    let store = Store::open(&db, true, Fatal::default())?;
    let mut reader = SnapshotReader::open(File::open(from)?)?;
    // Store a vote whose term is higher than any term in the backup, so that leaders from before the restore are ignored.
    let old = reader.meta.last_log_id.map_or(Vote::new(0, options.node_id).leader_id, |id| id.leader_id);
    let vote = Vote::new(old.term + 1, options.node_id);
    let last = LogId::new(old, restored.index);
    let mut state = vec![];
    let mut batch = WriteBatch::default();
    while let Some((part, rows)) = reader.next()? {
        for row in rows {
            let (key, value) = row?;
            match part {
                Part::State => state.push((key, value)),
                Part::Archive => batch.put_cf(store.cf(ARCHIVE), key, value),
            }
            if batch.size_in_bytes() >= BATCH_BYTES_MAX {
                store.write(std::mem::take(&mut batch))?;
            }
        }
    }
    store.write(batch)?;
    let mut batch = WriteBatch::default();
    let mut kitchen = Kitchen::from_rows(state).map_err(io::Error::other)?;
    let mut archive = Overlay::new(&store);
    if kitchen.is_outdated() {
        archive.add(kitchen.migrate(restored.copy.index + 1, &archive).archive);
    }
    archive.add(kitchen.repeat_erasures(erasures, &archive));
    archive.failure()?;
    for (key, value) in archive.into_changes() {
        store.put_row(&mut batch, ARCHIVE, &key, value.as_deref());
    }
    let kitchen = kitchen.restored(restored.incarnation, restored.index).map_err(io::Error::other)?;
    invariants::check(&kitchen).map_err(io::Error::other)?;
    for (key, value) in kitchen.rows() {
        batch.put_cf(store.cf(STATE), key, value);
    }
    let voters = options.peers.keys().copied().collect();
    let members = Membership::new(vec![voters], options.peers.clone()).map_err(io::Error::other)?;
    store.put_meta(&mut batch, key::DISK, &identity.disk);
    store.put_meta(&mut batch, key::LINEAGE, &restored.lineage);
    store.put_meta(&mut batch, key::VOTE, &vote);
    store.put_meta(&mut batch, key::PURGED, &last);
    store.put_meta(&mut batch, key::APPLIED, &last);
    store.put_meta(&mut batch, key::MEMBERSHIP, &StoredMembership::new(Some(last), members));
    events::clear(&store, &mut batch, restored.index);
    store.write_synced(batch)?;
    drop(store);
    sync_directory(&db)?;
    sync_directory(dir)?;
    // The identity file is written last. A replica does not start without it, so an interrupted restore is never
    // mistaken for a complete one.
    identity.record_vote(VoteSeen::of(&vote));
    identity.floor = Some(restored.index);
    IdentityFile::create(dir, identity)?;
    Ok(kitchen.tokens().cloned().collect())
}

/// Recursively changes the ownership of the files under `path` to match `owner`. This is needed because the restore may run as root, while
/// the replica runs as another user.
fn change_owner(path: &Path, owner: &fs::Metadata) -> io::Result<()> {
    use std::os::unix::fs::{MetadataExt, chown};
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        if entry.file_name() == LOST_AND_FOUND {
            continue;
        }
        if entry.file_type()?.is_dir() {
            change_owner(&entry.path(), owner)?;
        }
        chown(entry.path(), Some(owner.uid()), Some(owner.gid()))?;
    }
    Ok(())
}
