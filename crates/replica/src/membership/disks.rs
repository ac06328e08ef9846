//! Rejects replicas whose data directory has been emptied, replaced or restored from an old copy.
//!
//! Such a replica has lost votes and entries that others rely on. It can't detect the loss on its own, but its peers can:
//!
//! | value | compared with | detects |
//! |---|---|---|
//! | disk ID in each request and response | first disk ID seen from this node | an emptied or replaced directory |
//! | version number of the identity file, which never decreases | highest version number seen from this node | an old copy |
//! | log entry that a node reports as missing | entries that it acknowledged in the same term | a very recent copy |
//! | restore that created the node's log (lineage) | restore that created our log | a replica that predates a restore |
//!
//! Every request also includes the highest version number that the sender has seen from the receiver. This lets the receiver detect that it
//! is running on an old copy, and shut down before it votes.
//!
//! All of these values are stored in the database, except for the acknowledgements, which matter only in the current term.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use rocksdb::WriteBatch;

use brigade_kitchen::NodeId;

use crate::fatal::Fatal;
use crate::storage::log_store::last_log_id;
use crate::storage::store::{Store, key};
use crate::transport::wire::Refused;
use crate::types::Vote;

/// Maximum lag allowed for the identity file version in a request, relative to the highest version seen from the same sender. Some lag is
/// allowed because requests can arrive out of order.
const EDITION_LAG_MAX: u64 = 16;

/// The identity that this replica sends to its peers.
#[derive(Debug)]
pub(crate) struct DiskIdentity {
    pub node: NodeId,
    pub disk: String,
    /// Version number of the identity file on disk.
    pub edition: Arc<AtomicU64>,
}

/// Tracks the disk identity of each replica. Holds only a weak reference to the database, so that the database can be
/// closed while connections are still open.
pub(crate) struct Disks {
    own: DiskIdentity,
    store: Weak<Store>,
    fatal: Fatal,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    disks: BTreeMap<NodeId, String>,
    editions: BTreeMap<NodeId, u64>,
    /// Node IDs that other members have reported as already used.
    used_ids: BTreeSet<NodeId>,
    /// The lineage: the ID of the restore that created this log. Empty if the kitchen has never been restored.
    lineage: String,
    /// Nodes that were rejected because their lineage differs from ours. They are remembered so that each node's rejection is logged only
    /// once.
    strangers: BTreeSet<NodeId>,
    /// Latest acknowledgement that this leader has received from each node, as (term, highest index in that term).
    acknowledged: BTreeMap<NodeId, (u64, u64)>,
}

impl Disks {
    pub(crate) fn load(store: &Arc<Store>, own: DiskIdentity) -> io::Result<Self> {
        let disks = store.meta(key::PEER_DISKS)?.unwrap_or_default();
        let editions = store.meta(key::PEER_EDITIONS)?.unwrap_or_default();
        let lineage = store.meta(key::LINEAGE)?.unwrap_or_default();
        let used_ids = store.meta(key::USED_IDS)?.unwrap_or_default();
        let known = Mutex::new(Known { disks, editions, used_ids, lineage, ..Known::default() });
        let fatal = store.fatal.clone();
        Ok(Self { own, store: Arc::downgrade(store), fatal, known })
    }

    /// Returns the disk ID of this replica.
    pub(crate) fn own_disk(&self) -> &str {
        &self.own.disk
    }

    /// Returns the version number of this replica's identity file.
    pub(crate) fn own_edition(&self) -> u64 {
        self.own.edition.load(Ordering::Acquire)
    }

    /// Returns the highest identity file version seen from `node`.
    pub(crate) fn edition_of(&self, node: NodeId) -> u64 {
        self.known().editions.get(&node).copied().unwrap_or(0)
    }

    /// Returns all node IDs known to have been used, including those of former members.
    pub(crate) fn list_used_ids(&self) -> BTreeSet<NodeId> {
        let known = self.known();
        known.disks.keys().chain(&known.used_ids).copied().chain([self.own.node]).collect()
    }

    /// Stores node IDs that, according to another member, have already been used. They may include the IDs of nodes that left the cluster
    /// before this replica joined.
    pub(crate) fn add_used_ids(&self, ids: &BTreeSet<NodeId>) {
        let mut known = self.known();
        if !ids.is_subset(&known.used_ids) {
            known.used_ids.extend(ids);
            // This fails only if the replica is shutting down.
            let _ = self.store_known(&known, false);
        }
    }

    /// Returns the ID of the restore that created this replica's log.
    pub(crate) fn lineage(&self) -> String {
        self.known().lineage.clone()
    }

    /// Returns true if this replica has neither voted nor stored an entry, and was not restored.
    pub(crate) fn is_blank(&self) -> bool {
        self.lineage().is_empty() && self.store.upgrade().is_some_and(|store| is_blank(&store).unwrap_or(false))
    }

    /// Rejects requests from replicas with a different lineage, because their logs may contain entries that ours lacks. An empty replica
    /// adopts the lineage of the first peer that contacts it.
    pub(crate) fn admit_lineage(&self, node: NodeId, theirs: &str) -> Result<(), Refused> {
        let mut known = self.known();
        if known.lineage == theirs {
            return Ok(());
        }
        let store = self.store.upgrade().ok_or(Refused::Stopped)?;
        if known.lineage.is_empty() && is_blank(&store).map_err(|_| Refused::Stopped)? {
            store.put_meta_synced(key::LINEAGE, &theirs).map_err(|_| Refused::Stopped)?;
            theirs.clone_into(&mut known.lineage);
            return Ok(());
        }
        let refused = Refused::OtherLineage { own: known.lineage.clone(), theirs: theirs.to_owned() };
        if known.strangers.insert(node) {
            tracing::warn!("Rejected node {node}: {refused}");
        }
        Err(refused)
    }

    /// Accepts a request only if the node's disk ID and identity file version are consistent with its earlier requests.
    pub(crate) fn check_request(&self, node: NodeId, disk: &str, edition: u64) -> Result<(), Refused> {
        let seen = self.edition_of(node);
        if edition + EDITION_LAG_MAX < seen {
            return Err(Refused::OldCopy { node, edition, seen });
        }
        self.check_response(node, disk, edition)
    }

    /// Rejects a response if the node's disk ID has changed. There is no need to check the identity file version, because our request
    /// included the highest version that we have seen. A replica running on an old copy of its data would have shut down instead of
    /// responding.
    pub(crate) fn check_response(&self, node: NodeId, disk: &str, edition: u64) -> Result<(), Refused> {
        let mut known = self.known();
        if known.disks.get(&node).is_some_and(|first| first != disk) {
            return Err(Refused::OtherDisk { node });
        }
        let is_new = known.disks.insert(node, disk.to_owned()).is_none();
        let seen = known.editions.entry(node).or_default();
        if !is_new && edition <= *seen {
            return Ok(());
        }
        *seen = edition.max(*seen);
        self.store_known(&known, is_new)
    }

    /// Persists the disk ID and identity file version of each peer. The write is synced only if it adds a new disk ID. After a power
    /// failure, the stored versions may therefore be slightly out of date, which is harmless.
    fn store_known(&self, known: &Known, is_new: bool) -> Result<(), Refused> {
        let store = self.store.upgrade().ok_or(Refused::Stopped)?;
        let mut batch = WriteBatch::default();
        store.put_meta(&mut batch, key::PEER_DISKS, &known.disks);
        store.put_meta(&mut batch, key::PEER_EDITIONS, &known.editions);
        store.put_meta(&mut batch, key::USED_IDS, &known.used_ids);
        // If the write fails, `Store` raises a fatal error itself.
        let kept = if is_new { store.write_synced(batch) } else { store.write(batch) };
        kept.map_err(|_| Refused::Stopped)
    }

    /// Stops this replica if a peer has seen a newer version of this replica's identity file. In that case, the local data directory is an
    /// old copy.
    pub(crate) fn check_seen_edition(&self, seen: u64) -> Result<(), Refused> {
        let (node, edition) = (self.own.node, self.own_edition());
        if seen <= edition {
            return Ok(());
        }
        let old = Refused::OldCopy { node, edition, seen };
        self.fatal.raise(format!("{old}"));
        Err(old)
    }

    /// Records that a node has stored the log up to this index.
    pub(crate) fn acknowledge(&self, node: NodeId, term: u64, index: u64) {
        let mut known = self.known();
        let last = known.acknowledged.entry(node).or_insert((term, index));
        *last = if last.0 == term { (term, index.max(last.1)) } else { (term, index) };
    }

    /// Handles a node's report that an entry is missing from its log. If the node has already acknowledged that entry in this term, its
    /// data directory must be an old copy. In that case, this method increments the identity file version recorded for the node. The node
    /// sees the higher version in the next request, and shuts down. Without this check, openraft would panic on the leader.
    pub(crate) fn check_missing_entry(&self, node: NodeId, term: u64, index: u64) -> Result<(), Refused> {
        let mut known = self.known();
        if known.acknowledged.get(&node).is_none_or(|last| last.0 != term || last.1 < index) {
            return Ok(());
        }
        let edition = known.editions.get(&node).copied().unwrap_or(0);
        known.editions.insert(node, edition + 1);
        known.acknowledged.remove(&node);
        self.store_known(&known, false)?;
        let old = Refused::OldCopy { node, edition, seen: edition + 1 };
        tracing::error!("Node {node} no longer has entry {index}, which it had acknowledged: {old}");
        Err(old)
    }

    fn known(&self) -> parking_lot::MutexGuard<'_, Known> {
        self.known.lock()
    }
}

/// Returns true if the database contains neither a vote nor a log entry. Such a replica has not acknowledged anything yet.
fn is_blank(store: &Store) -> io::Result<bool> {
    let vote: Option<Vote> = store.meta(key::VOTE)?;
    Ok(vote.is_none() && last_log_id(store)?.1.is_none())
}
