//! Wraps a replica's RocksDB database: sets up its column families and memory limits, and provides typed access to `meta`.
//!
//! All column families share one write-ahead log, so recovery always restores a prefix of everything written. Only
//! `put_meta_synced` and `write_synced` sync their writes. The `writer` thread syncs the Raft log.

use std::io;
use std::path::Path;
use std::sync::LazyLock;

use rocksdb::{
    BlockBasedOptions, Cache, ColumnFamily, ColumnFamilyDescriptor, DB, DBCompressionType, DBRecoveryMode,
    IteratorMode, LogLevel, Options, ReadOptions, WriteBatch, WriteOptions,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::codec;
use crate::fatal::Fatal;
use crate::progress::Counters;

/// The replica's own records, such as its vote.
pub(crate) const META: &str = "meta";
/// The Raft log, keyed by index.
pub(crate) const LOG: &str = "log";
/// Rows of the kitchen's state.
pub(crate) const STATE: &str = "state";
/// Closed orders, food-safety records and the audit log.
pub(crate) const ARCHIVE: &str = "archive";
/// The ring buffer of recent events, keyed by log index.
pub(crate) const EVENTS: &str = "events";

pub(super) const FAMILIES: [&str; 5] = [META, LOG, STATE, ARCHIVE, EVENTS];

/// Keys in the `meta` column family.
pub(crate) mod key {
    pub(crate) const DISK: &str = "disk";
    pub(crate) const VOTE: &str = "vote";
    pub(crate) const PURGED: &str = "purged";
    pub(crate) const APPLIED: &str = "applied";
    pub(crate) const MEMBERSHIP: &str = "membership";
    pub(crate) const INSTALLING: &str = "installing";
    pub(crate) const EVENTS_FLOOR: &str = "events_floor";
    pub(crate) const PEER_DISKS: &str = "peer_disks";
    pub(crate) const PEER_EDITIONS: &str = "peer_editions";
    pub(crate) const USED_IDS: &str = "used_ids";
    pub(crate) const LINEAGE: &str = "lineage";
    pub(crate) const LOG_RULES: &str = "log_rules";
    pub(crate) const HISTORY_FROM: &str = "history_from";
    pub(crate) const CONVERTER: &str = "converter";
}

/// A key and its value, as RocksDB returns them.
pub(crate) type RawRow = (Box<[u8]>, Box<[u8]>);

/// The open database.
pub(crate) struct Store {
    pub db: DB,
    pub fatal: Fatal,
    pub counters: Counters,
}

impl Store {
    /// Opens the database. If `create` is set, creates it when it is missing.
    pub(crate) fn open(path: &Path, create: bool, fatal: Fatal) -> io::Result<Self> {
        let mut options = database_options();
        options.create_if_missing(create);
        options.create_missing_column_families(create);
        let db = DB::open_cf_descriptors(&options, path, families()).map_err(io::Error::other)?;
        Ok(Self { db, fatal, counters: Counters::default() })
    }

    /// Opens the database read-only. Nothing on disk changes.
    pub(crate) fn peek(path: &Path) -> io::Result<Self> {
        let options = database_options();
        let db = DB::open_cf_descriptors_read_only(&options, path, families(), false).map_err(io::Error::other)?;
        Ok(Self { db, fatal: Fatal::default(), counters: Counters::default() })
    }

    /// Opens the database read-only, replaying the write-ahead log up to the first corrupt record. Nothing on disk changes.
    pub(crate) fn peek_before_damage(path: &Path) -> io::Result<Self> {
        let options = before_damage_options();
        let db = DB::open_cf_descriptors_read_only(&options, path, families(), false).map_err(io::Error::other)?;
        Ok(Self { db, fatal: Fatal::default(), counters: Counters::default() })
    }

    /// Opens the database and truncates the write-ahead log at the first corrupt record. Call `peek_before_damage` first to check which
    /// data would remain.
    pub(crate) fn open_before_damage(path: &Path, fatal: Fatal) -> io::Result<Self> {
        let options = before_damage_options();
        let db = DB::open_cf_descriptors(&options, path, families()).map_err(io::Error::other)?;
        Ok(Self { db, fatal, counters: Counters::default() })
    }

    pub(crate) fn cf(&self, name: &str) -> &ColumnFamily {
        self.db.cf_handle(name).expect("every column family is opened with the database")
    }

    /// Reads a value from any column family.
    pub(crate) fn get(&self, cf: &str, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        static OPTIONS: LazyLock<ReadOptions> = LazyLock::new(ReadOptions::default);
        self.failing("read", self.db.get_cf_opt(self.cf(cf), key, &OPTIONS))
    }

    /// Reads a record from `meta`.
    pub(crate) fn meta<T: DeserializeOwned>(&self, key: &str) -> io::Result<Option<T>> {
        let bytes = self.get(META, key.as_bytes())?;
        let record = bytes.map(|b| codec::decode(&b)).transpose();
        self.fatal.check(&format!("record {key:?} of the database"), record)
    }

    /// Adds a row to a batch. A row without a value is deleted.
    pub(crate) fn put_row(&self, batch: &mut WriteBatch, family: &str, key: &[u8], value: Option<&[u8]>) {
        match value {
            Some(value) => batch.put_cf(self.cf(family), key, value),
            None => batch.delete_cf(self.cf(family), key),
        }
    }

    /// Adds a `meta` record to a batch.
    pub(crate) fn put_meta<T: Serialize>(&self, batch: &mut WriteBatch, key: &str, value: &T) {
        batch.put_cf(self.cf(META), key, codec::encode(value));
    }

    /// Writes a `meta` record and syncs it to disk.
    pub(crate) fn put_meta_synced<T: Serialize>(&self, key: &str, value: &T) -> io::Result<()> {
        let mut batch = WriteBatch::default();
        self.put_meta(&mut batch, key, value);
        self.write_synced(batch)
    }

    /// Writes a batch to memory and to the operating system's cache. The batch survives a process crash, but not a power failure.
    pub(crate) fn write(&self, batch: WriteBatch) -> io::Result<()> {
        brigade_host::task::strike("write");
        self.failing("write", self.db.write(batch))
    }

    /// Writes a batch, and waits until it and all earlier writes are on disk.
    pub(crate) fn write_synced(&self, batch: WriteBatch) -> io::Result<()> {
        let mut options = WriteOptions::default();
        options.set_sync(true);
        self.failing("synced write", self.db.write_opt(batch, &options))
    }

    /// Waits until all earlier writes are on disk.
    pub(crate) fn sync(&self) -> io::Result<()> {
        self.failing("sync", self.db.flush_wal(true))
    }

    /// Iterates over the rows with `from <= key < to`, in key order.
    pub(crate) fn scan(
        &self,
        cf: &str,
        from: Vec<u8>,
        to: Option<Vec<u8>>,
    ) -> impl Iterator<Item = io::Result<RawRow>> + '_ {
        let mut options = ReadOptions::default();
        options.set_iterate_lower_bound(from);
        if let Some(to) = to {
            options.set_iterate_upper_bound(to);
        }
        let rows = self.db.iterator_cf_opt(self.cf(cf), options, IteratorMode::Start);
        rows.map(|row| self.failing("scan", row))
    }

    /// Iterates over the rows with `key < to`, in reverse key order.
    pub(crate) fn scan_back(&self, cf: &str, to: Option<Vec<u8>>) -> impl Iterator<Item = io::Result<RawRow>> + '_ {
        let mut options = ReadOptions::default();
        if let Some(to) = to {
            options.set_iterate_upper_bound(to);
        }
        let rows = self.db.iterator_cf_opt(self.cf(cf), options, IteratorMode::End);
        rows.map(|row| self.failing("scan", row))
    }

    fn failing<T>(&self, doing: &str, result: Result<T, rocksdb::Error>) -> io::Result<T> {
        self.fatal.check(&format!("database {doing}"), result).map_err(io::Error::other)
    }
}

fn families() -> [ColumnFamilyDescriptor; FAMILIES.len()] {
    let cache = Cache::new_lru_cache(4 << 20);
    FAMILIES.map(|name| ColumnFamilyDescriptor::new(name, family_options(name, &cache)))
}

/// Returns true if the error indicates database corruption.
pub(crate) fn is_damage(error: &io::Error) -> bool {
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<rocksdb::Error>());
    inner.is_some_and(|error| error.kind() == rocksdb::ErrorKind::Corruption)
}

fn before_damage_options() -> Options {
    let mut options = database_options();
    options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    options
}

/// Returns the database options. The resource limits are low, because the kitchen's state is held in memory, and RocksDB is only needed to
/// recover that state.
fn database_options() -> Options {
    let mut options = Options::default();
    // The default (PointInTime) silently drops everything after a corrupt byte, including votes and entries.
    options.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
    options.set_paranoid_checks(true);
    options.set_db_write_buffer_size(12 << 20);
    options.set_max_total_wal_size(64 << 20);
    options.set_max_open_files(64);
    options.set_max_background_jobs(2);
    options.set_keep_log_file_num(2);
    options.set_max_log_file_size(1 << 20);
    options.set_log_level(LogLevel::Warn);
    options.set_stats_dump_period_sec(0);
    options
}

fn family_options(name: &str, cache: &Cache) -> Options {
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(cache);
    table.set_cache_index_and_filter_blocks(true);
    if name == ARCHIVE {
        // Every new order's ID is looked up in the archive, and is almost never found. The Bloom filter avoids decompressing a block on a
        // miss.
        table.set_bloom_filter(10.0, false);
    }
    let mut options = Options::default();
    options.set_block_based_table_factory(&table);
    options.set_write_buffer_size(4 << 20);
    options.set_max_write_buffer_number(2);
    options.set_target_file_size_base(16 << 20);
    // Only the archive is compressed. All other data is soon overwritten or purged, so compressing it costs more than it saves.
    let is_archive = name == ARCHIVE;
    options.set_compression_type(if is_archive { DBCompressionType::Lz4 } else { DBCompressionType::None });
    options
}
