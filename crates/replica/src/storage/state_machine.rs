//! Applies committed entries to the kitchen, writes the changed rows and the applied index in one batch, and then returns the replies to
//! the proposers.
//!
//! The batch does not need to be synced to disk. If it is lost in a power failure, its entries are applied again from the Raft log. The
//! batch and the Raft log use the same write-ahead log.
//!
//! This module never calls Raft and never waits for an observer. Only openraft's worker calls this module.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use futures::{Stream, StreamExt};
use openraft::storage::{ApplyResponder, EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use rocksdb::WriteBatch;

use brigade_kitchen::{Applied, Command, Entry, Epoch, Kitchen, Row, Rules};

use super::archive::Overlay;
use super::events;
use super::store::{ARCHIVE, STATE, Store, key};
use crate::clock::Stamp;
use crate::error::Error;
use crate::fatal::PanicGuard;
use crate::observer::{self, Digest, Observer};
use crate::options::Options;
use crate::replica::Replica;
use crate::snapshot::directory::Shelf;
use crate::snapshot::install;
use crate::snapshot::{SnapshotBuilder, SnapshotFile};
use crate::types::{ApplyResult, LogEntry, LogId, Observed, SnapshotMeta, StoredMembership, Types};

/// A batch is written once it contains this many bytes, even if more entries are waiting.
const BATCH_BYTES_MAX: usize = 1 << 20;

/// The state machine that openraft calls.
pub(crate) struct StateMachine {
    store: Arc<Store>,
    replica: Arc<Replica>,
    shelf: Arc<Shelf>,
    applied: Option<LogId>,
    membership: StoredMembership,
    observer: Option<Arc<dyn Observer>>,
    rules_max: Rules,
}

/// Changes from applied entries that have not been written yet.
struct Batch<'a> {
    rows: WriteBatch,
    /// Changed rows of the kitchen. Only the last value of each row is written.
    state: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// Bytes added to `state` so far, including values that have since been replaced.
    state_bytes: usize,
    archive: Overlay<'a>,
    results: Vec<(Option<ApplyResponder<Types>>, ApplyResult)>,
    /// Digests for the observer, if there is one.
    digests: Vec<Digest>,
    applied: LogId,
    measured: bool,
    /// The node that timestamped the entries. None if the batch contains only Raft-internal entries, which have no timestamp.
    stamp: Option<Stamp>,
}

impl StateMachine {
    /// Creates the state machine for an open database. `replica` contains the kitchen that was loaded from that database.
    pub(crate) fn new(
        store: Arc<Store>,
        replica: Arc<Replica>,
        shelf: Arc<Shelf>,
        options: &Options,
    ) -> io::Result<Self> {
        let applied = store.meta(key::APPLIED)?;
        let membership = store.meta(key::MEMBERSHIP)?.unwrap_or_default();
        let (observer, rules_max) = (options.observer.clone(), options.rules_max);
        Ok(Self { store, replica, shelf, applied, membership, observer, rules_max })
    }

    fn apply_one(
        &mut self,
        entry: LogEntry,
        responder: Option<ApplyResponder<Types>>,
        batch: &mut Batch<'_>,
    ) -> io::Result<()> {
        let index = entry.log_id.index;
        let mut result = ApplyResult { reply: None, observed: Arc::new(Observed { index, ..Observed::default() }) };
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(proposal) => {
                let is_own = responder.is_some();
                batch.record_stamp(&proposal.0, is_own);
                // Another node's entry may predate an outage. A follower learns the time from the leader's messages instead.
                batch.measured |= is_own && has_reliable_timestamp(&proposal.0);
                result = self.apply_kitchen(index, &proposal.0, batch)?;
            }
            EntryPayload::Membership(membership) => {
                self.membership = StoredMembership::new(Some(entry.log_id), membership);
                self.store.put_meta(&mut batch.rows, key::MEMBERSHIP, &self.membership);
            }
        }
        events::put(&self.store, &mut batch.rows, &result.observed);
        batch.applied = entry.log_id;
        self.store.counters.entries_applied.fetch_add(1, Relaxed);
        batch.results.push((responder, result));
        Ok(())
    }

    fn apply_kitchen(&self, index: u64, entry: &Entry, batch: &mut Batch<'_>) -> io::Result<ApplyResult> {
        if let Command::RaiseRules { to } = entry.command
            && to > self.rules_max
        {
            let known = self.rules_max;
            return Err(io::Error::other(Error::NewerRules { found: to, known }));
        }
        let apply =
            |kitchen: &mut Kitchen| kitchen.can_replicate(entry).then(|| kitchen.apply(index, entry, &batch.archive));
        let applied = self.replica.change(apply).ok_or_else(|| io::Error::other(Error::OlderRules { index }))?;
        if self.observer.is_some() {
            batch.digests.push(Digest::of(index, &applied, &self.replica.kitchen()));
        }
        let Applied { reply, events, rows, archive } = applied;
        batch.archive.failure()?;
        for row in &archive {
            self.store.put_row(&mut batch.rows, ARCHIVE, &row.key, row.value.as_deref());
        }
        batch.archive.add(archive);
        batch.add_state_rows(rows);
        let observed = Observed { index, at: entry.at, wall: entry.wall, events };
        Ok(ApplyResult { reply: Some(reply), observed: Arc::new(observed) })
    }

    /// Writes the batch, and then returns the replies to the proposers.
    fn commit(&mut self, mut batch: Batch<'_>) -> io::Result<()> {
        if batch.stamp.is_some() {
            batch.add_state_rows(vec![self.replica.kitchen().first_row()]);
        }
        for (key, value) in &batch.state {
            self.store.put_row(&mut batch.rows, STATE, key, value.as_deref());
        }
        self.store.put_meta(&mut batch.rows, key::APPLIED, &batch.applied);
        self.store.write(batch.rows)?;
        self.applied = Some(batch.applied);
        if let Some(observer) = &self.observer {
            observer.applied(&batch.digests);
        }
        let observed = batch.results.iter().filter(|(_, result)| result.reply.is_some());
        let observed: Vec<_> = observed.map(|(_, result)| result.observed.clone()).collect();
        if let Some(stamp) = batch.stamp {
            self.replica.update_clock(batch.measured, stamp);
        }
        // Reply to the proposers before waking the observers, so that the proposers run first.
        for (responder, result) in batch.results {
            if let Some(responder) = responder {
                responder.send(result);
            }
        }
        self.replica.publish(batch.applied.index, observed);
        Ok(())
    }

    async fn apply_all<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let store = self.store.clone();
        let mut batch: Option<Batch<'_>> = None;
        while let Some(item) = entries.next().await {
            let (entry, responder) = item?;
            let current = batch.get_or_insert_with(|| Batch::new(&store, entry.log_id));
            self.apply_one(entry, responder, current)?;
            if current.bytes() >= BATCH_BYTES_MAX {
                batch.take().map_or(Ok(()), |full| self.commit(full))?;
            }
            // A long backlog must not look like a task that blocks its thread.
            tokio::task::coop::consume_budget().await;
        }
        batch.map_or(Ok(()), |rest| self.commit(rest))
    }
}

impl<'a> Batch<'a> {
    fn new(store: &'a Store, applied: LogId) -> Self {
        let archive = Overlay::new(store);
        Self {
            rows: WriteBatch::default(),
            state: BTreeMap::new(),
            state_bytes: 0,
            archive,
            results: vec![],
            digests: vec![],
            applied,
            measured: false,
            stamp: None,
        }
    }

    fn bytes(&self) -> usize {
        self.rows.size_in_bytes() + self.state_bytes
    }

    fn add_state_rows(&mut self, rows: Vec<Row>) {
        for Row { key, value } in rows {
            self.state_bytes += key.len() + value.as_ref().map_or(0, Vec::len);
            self.state.insert(key, value);
        }
    }

    /// Records which node timestamped this entry. A later entry in the same batch never overwrites `Stamp::NewCharge`, because the local
    /// clock still has to be synchronized with the node that took charge.
    fn record_stamp(&mut self, entry: &Entry, own: bool) {
        let stamp = match entry.command {
            _ if own => Stamp::Own,
            // Timekeeping was uninterrupted, so all nodes' clocks agree. If this entry's timestamp differs from the local clock, the entry
            // was merely delayed, so don't reset the clock.
            Command::TakeCharge { gap_measured: true, .. } => Stamp::Other,
            Command::TakeCharge { .. } => Stamp::NewCharge,
            _ => Stamp::Other,
        };
        if self.stamp != Some(Stamp::NewCharge) {
            self.stamp = Some(stamp);
        }
    }
}

/// Returns true if the entry was proposed by the node in charge. Such an entry's timestamp is reliable: either timekeeping was
/// uninterrupted, or `TakeCharge` has informed the kitchen of the gap. An entry proposed on behalf of a client gives no such guarantee. The
/// proposing node may have just started, in which case its clock does not account for the preceding downtime.
fn has_reliable_timestamp(entry: &Entry) -> bool {
    // The entry that sets a new kitchen's rules precedes the first tenure.
    entry.epoch.is_some_and(|epoch| epoch != Epoch(0)) || matches!(entry.command, Command::TakeCharge { .. })
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let _guard = PanicGuard(self.store.fatal.clone(), "apply");
        let applied = self.apply_all(entries).await;
        self.store.fatal.check("apply", applied)
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder::take_view(self.store.clone(), self.shelf.clone()).await
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: SnapshotFile) -> io::Result<()> {
        let (store, shelf, expected) = (self.store.clone(), self.shelf.clone(), meta.clone());
        let work = move || install::install(&store, &shelf, &expected, snapshot);
        let installed = tokio::task::spawn_blocking(work).await.unwrap_or_else(|e| Err(io::Error::other(e)));
        let kitchen = self.store.fatal.check("snapshot", installed)?;
        if let Some(observer) = &self.observer {
            observer.installed(meta.last_log_id.map_or(0, |id| id.index), observer::state(&kitchen));
        }
        self.replica.change(|current| *current = kitchen);
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        // A snapshot does not record which node timestamped its last entry. That node's clock may be behind ours, so allow the local clock
        // to be set back.
        self.replica.update_clock(false, Stamp::NewCharge);
        self.replica.publish(meta.last_log_id.map_or(0, |id| id.index), []);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<openraft::alias::SnapshotOf<Types, SnapshotFile>>> {
        let current = self.shelf.current();
        self.store.fatal.check("current snapshot", current)
    }
}
