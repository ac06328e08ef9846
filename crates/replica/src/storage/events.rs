//! Keeps recent events in a ring buffer in the database. This lets a client resume an interrupted event stream on any replica.
//!
//! An entry's events are written in the same batch as its other changes. Snapshots contain no events. On a replica that installed a
//! snapshot, the ring starts at the snapshot's index, and requests for earlier events fail with `EventsError::Gone`. Events are only for
//! observers, and no decision depends on them.

use std::io;

use rocksdb::WriteBatch;

use brigade_kitchen::Event;

use super::log_store::log_key;
use super::store::{EVENTS, Store, key};
use crate::codec::{decode, encode};
use crate::error::EventsError;
use crate::types::Observed;

/// Events are retained for at least this many log entries.
pub(crate) const RING_INDICES: u64 = 50_000;

/// Pruning interval, in log indices. Each pruning pass leaves one RocksDB tombstone.
const PRUNE_EVERY: u64 = 2_048;

/// Adds an entry's events to the write batch, and periodically prunes the ring buffer. Pruning depends only on the log index, so all
/// replicas prune at the same points.
pub(crate) fn put(store: &Store, batch: &mut WriteBatch, observed: &Observed) {
    if !observed.events.is_empty() {
        batch.put_cf(store.cf(EVENTS), log_key(observed.index), encode(observed));
    }
    if observed.index.is_multiple_of(PRUNE_EVERY) && observed.index > RING_INDICES {
        let floor = observed.index - RING_INDICES;
        let from = floor.saturating_sub(2 * PRUNE_EVERY);
        batch.delete_range_cf(store.cf(EVENTS), log_key(from), log_key(floor + 1));
        store.put_meta(batch, key::EVENTS_FLOOR, &floor);
    }
}

/// Removes all guests from the ring buffer. No reader needs them there.
pub(super) fn erase_guests(store: &Store) -> io::Result<()> {
    let mut batch = WriteBatch::default();
    for row in store.scan(EVENTS, Vec::new(), None) {
        let (key, value) = row?;
        let observed: Observed = decode(&value)?;
        let events: Vec<Event> = observed.events.iter().map(Event::without_guest).collect();
        if events != observed.events {
            batch.put_cf(store.cf(EVENTS), key, encode(&Observed { events, ..observed }));
        }
    }
    store.write(batch)
}

/// Empties the ring buffer, and records that it now starts after index `floor`.
pub(crate) fn clear(store: &Store, batch: &mut WriteBatch, floor: u64) {
    batch.delete_range_cf(store.cf(EVENTS), log_key(0), log_key(u64::MAX));
    store.put_meta(batch, key::EVENTS_FLOOR, &floor);
}

/// Returns the events of the log entries after `index`, for at most `limit` entries. Entries without events are skipped.
pub(crate) fn after(store: &Store, index: u64, limit: usize) -> Result<Vec<Observed>, EventsError> {
    let rows = store.scan(EVENTS, log_key(index.saturating_add(1)).to_vec(), None).take(limit);
    let events = rows.map(|row| decode(&row?.1)).collect::<io::Result<_>>()?;
    // Read the ring buffer's lower bound only now that the scan has finished. This detects events that were pruned while the scan was
    // running.
    match store.meta(key::EVENTS_FLOOR)? {
        Some(floor) if index < floor => Err(EventsError::Gone { floor }),
        _ => Ok(events),
    }
}
