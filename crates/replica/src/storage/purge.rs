//! Removes erased guests from a replica's own files: the log, the snapshot, the events, and the old versions of rows in RocksDB.

use std::io;
use std::time::Duration;

use rocksdb::{BottommostLevelCompaction, CompactOptions, properties};
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use super::events;
use super::store::{FAMILIES, Store, key};
use crate::node::RaftNode;

/// How often the progress is checked.
const CHECK_EVERY: Duration = Duration::from_millis(200);

impl RaftNode {
    /// Returns once no file of this replica has the state from before the applied index `upto`. A follower that lacks that entry then
    /// needs a snapshot. The work is done only once for each index, also across restarts.
    pub async fn purge_history(&self, upto: u64) -> io::Result<()> {
        if self.store()?.meta(key::HISTORY_FROM)?.unwrap_or(0) >= upto {
            return Ok(());
        }
        while !self.advance_purge(upto).await? {
            sleep(CHECK_EVERY).await;
        }
        let store = self.store()?;
        spawn_blocking(move || events::erase_guests(&store)).await??;
        // A compaction keeps the old rows for the view of a backup or a snapshot that is being written.
        while self.store()?.db.property_int_value(properties::NUM_SNAPSHOTS).map_err(io::Error::other)? > Some(0) {
            sleep(CHECK_EVERY).await;
        }
        let store = self.store()?;
        spawn_blocking(move || rewrite_files(&store).and_then(|()| store.put_meta_synced(key::HISTORY_FROM, &upto)))
            .await?
    }

    /// Takes the next step towards a snapshot that includes the index `upto`, and a log that begins after it. Returns true if both exist.
    pub(crate) async fn advance_purge(&self, upto: u64) -> io::Result<bool> {
        let [snapshot, purged] = self.with_metrics(|now| [now.snapshot, now.purged].map(|id| id.map(|id| id.index)));
        if snapshot < Some(upto) {
            // A snapshot that fills the disk would stop the replica.
            if !self.cached_space().is_low() {
                self.trigger_snapshot().await.map_err(io::Error::other)?;
            }
        } else if purged < Some(upto) {
            self.raft().trigger().purge_log(upto).await.map_err(io::Error::other)?;
        } else {
            // The metrics show a purge as soon as it is decided.
            let stored: Option<crate::types::LogId> = self.store()?.meta(key::PURGED)?;
            return Ok(stored.is_some_and(|id| id.index >= upto));
        }
        Ok(false)
    }
}

/// RocksDB deletes its write-ahead log once every column family has been flushed, and a table once it has been compacted.
fn rewrite_files(store: &Store) -> io::Result<()> {
    let mut options = CompactOptions::default();
    options.set_exclusive_manual_compaction(false);
    options.set_bottommost_level_compaction(BottommostLevelCompaction::ForceOptimized);
    for family in FAMILIES {
        store.db.flush_cf(store.cf(family)).map_err(io::Error::other)?;
    }
    for family in FAMILIES {
        store.db.compact_range_cf_opt(store.cf(family), None::<&[u8]>, None::<&[u8]>, &options);
    }
    Ok(())
}
