//! Opens a data directory: reads the identity file, opens the database, and checks that the two are consistent. The replica does not serve
//! requests until this check has passed.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;

use brigade_host::files::sync_directory;
use brigade_kitchen::Rules;
use brigade_kitchen::state::rows;

use super::identity::{DatabaseContent, Identity, IdentityFile, VoteSeen};
use super::log_store::{LogStore, last_log_id};
use super::manifest::TornManifest;
use super::state_machine::StateMachine;
use super::store::{STATE, Store, is_damage, key};
use super::writer::Writer;
use crate::codec;
use crate::conversion::Conversion;
use crate::elections::Elections;
use crate::error::Error;
use crate::fatal::Fatal;
use crate::membership::disks::{DiskIdentity, Disks};
use crate::options::Options;
use crate::replica::Replica;
use crate::snapshot::directory::Shelf;
use crate::snapshot::install;
use crate::types::{LogId, Vote};

/// Everything that openraft and `RaftNode` need from the disk.
pub(crate) struct Opened {
    pub store: Arc<Store>,
    pub replica: Arc<Replica>,
    pub shelf: Arc<Shelf>,
    pub log: LogStore,
    pub state_machine: StateMachine,
    pub writer: JoinHandle<()>,
    pub disks: Arc<Disks>,
    pub elections: Arc<Elections>,
}

/// Opens the configured data directory, or creates it.
pub(crate) fn open(options: &Options, fatal: &Fatal) -> Result<Opened, Error> {
    open_directory(options, fatal).map_err(|error| error.or_missing_resource(&options.data_dir))
}

fn open_directory(options: &Options, fatal: &Fatal) -> Result<Opened, Error> {
    let dir = options.data_dir.as_path();
    fs::create_dir_all(dir).map_err(|source| Error::File { path: dir.into(), source })?;
    let db = dir.join("db");
    let database = db.join("CURRENT").exists();
    let mut identity = IdentityFile::open(dir, database, &options.cluster, options.node_id)?;
    if identity.identity().fresh {
        create(dir, &db, &mut identity, fatal).map_err(|source| Error::Database { path: db.clone(), source })?;
    }
    let damaged = |source| Error::Database { path: db.clone(), source };
    let store = open_database(&db, identity.identity(), fatal).map_err(damaged)?;
    let found = read_database_content(&store).map_err(damaged)?;
    identity.identity().verify(&found)?;
    let (rules, known) = (read_rules(&store).map_err(damaged)?, options.rules_max);
    if rules > known {
        return Err(Error::NewerRules { found: rules, known });
    }
    load(options, Arc::new(store), identity).map_err(damaged)
}

/// Returns the rules version of the kitchen in this database.
pub(crate) fn read_rules(store: &Store) -> io::Result<Rules> {
    let meta = store.get(STATE, &rows::meta_key())?;
    rows::rules_in(meta.as_deref()).map_err(codec::invalid)
}

/// Opens the database. If the write-ahead log is damaged near its end, drops the damaged part, provided that it contains no acknowledged
/// data.
///
/// After a power failure, the last record may have the right length but the wrong contents, because it was written but not synced. This can
/// happen on all replicas at the same time.
///
/// The identity file records a floor: the index up to which the log must be complete. The damaged part is dropped only if the remaining
/// data includes every acknowledged vote and all entries up to the floor. Synced entries above the floor can be damaged only if the disk
/// falsely reported them as synced (see docs/develop/decisions.md).
fn open_database(db: &Path, identity: &Identity, fatal: &Fatal) -> io::Result<Store> {
    let damage = match Store::open(db, false, fatal.clone()) {
        Err(error) if is_damage(&error) => error,
        other => return other,
    };
    if let Ok(Some(torn)) = TornManifest::find(db) {
        cut_manifest(&torn, identity, damage)?;
        return open_database(db, identity, fatal);
    }
    let Ok(whole) = Store::peek_before_damage(db).and_then(|store| read_database_content(&store)) else {
        return Err(damage);
    };
    if let Err(lost) = identity.verify(&whole) {
        tracing::error!(%damage, "Can't repair the database, because acknowledged data would be lost: {lost}");
        return Err(damage);
    }
    let last = whole.last_log.unwrap_or(0);
    tracing::warn!(last, %damage, "The end of the write-ahead log is damaged, probably by a power failure. Dropping the data after entry {last}, which was never acknowledged");
    Store::open_before_damage(db, fatal.clone())
}

/// Removes the torn record from the MANIFEST, provided that no acknowledged data is lost. Otherwise, returns `damage` as the error.
///
/// Removing the record is safe, because it was never synced. RocksDB deletes obsolete files only after it has synced the record that lists
/// their replacements. Any files that the torn record would have replaced are therefore still on disk.
fn cut_manifest(torn: &TornManifest, identity: &Identity, damage: io::Error) -> io::Result<()> {
    let Ok(whole) = torn.inspect_without_torn_record(|db| {
        Store::peek_before_damage(db).and_then(|store| read_database_content(&store))
    }) else {
        return Err(damage);
    };
    if let Err(lost) = identity.verify(&whole) {
        tracing::error!(%damage, "Can't remove the torn record from the MANIFEST, because acknowledged data would be lost: {lost}");
        return Err(damage);
    }
    let kept = torn.cut()?;
    tracing::warn!(bytes = torn.behind, kept = %kept.display(), %damage, "The MANIFEST ends in zeros, probably because of a power failure. Its last record, which was never synced, has been removed");
    Ok(())
}

/// Creates the database when a directory is first used. `fresh` remains set in the identity file until the database is
/// on disk. If the process crashes before that, the next start creates the database again. This is safe, because
/// nothing has been acknowledged yet.
fn create(dir: &Path, db: &Path, identity: &mut IdentityFile, fatal: &Fatal) -> io::Result<()> {
    if db.exists() {
        fs::remove_dir_all(db)?;
    }
    let store = Store::open(db, true, fatal.clone())?;
    store.put_meta_synced(key::DISK, &identity.identity().disk)?;
    drop(store);
    sync_directory(db)?;
    sync_directory(dir)?;
    identity.update(|identity| identity.fresh = false)
}

pub(crate) fn read_database_content(store: &Store) -> io::Result<DatabaseContent> {
    let vote: Option<Vote> = store.meta(key::VOTE)?;
    let (_, last) = last_log_id(store)?;
    let disk = store.meta(key::DISK)?;
    Ok(DatabaseContent { disk, vote: vote.as_ref().map(VoteSeen::of), last_log: last.map(|id| id.index) })
}

fn load(options: &Options, store: Arc<Store>, identity: IdentityFile) -> io::Result<Opened> {
    let installing: Option<String> = store.meta(key::INSTALLING)?;
    let shelf =
        Shelf::open(options.data_dir.join("snapshots"), &options.cluster, options.rules_max, installing.as_deref())?;
    install::resume(&store, &shelf)?;
    let applied: Option<LogId> = store.meta(key::APPLIED)?;
    let kitchen = install::load_kitchen(&store)?;
    let conversion = Conversion::load(&store, &kitchen, &options.data_dir)?;
    let replica = Arc::new(Replica::new(kitchen, applied.map_or(0, |id| id.index), conversion));
    let shelf = Arc::new(shelf);
    let state_machine = StateMachine::new(store.clone(), replica.clone(), shelf.clone(), options)?;
    let own =
        DiskIdentity { node: options.node_id, disk: identity.identity().disk.clone(), edition: identity.edition() };
    let disks = Arc::new(Disks::load(&store, own)?);
    let (handle, writer) = Writer::start(store.clone(), identity);
    let elections = Arc::new(Elections::new(options));
    let log = LogStore::new(store.clone(), handle, elections.clone())?;
    Ok(Opened { store, replica, shelf, log, state_machine, writer, disks, elections })
}
