//! The public interface of a replica. The methods in this file start, query and stop the replica. See `propose` for writes, and `lead` for
//! leadership transfers.
//!
//! The public signatures don't contain any types from openraft or RocksDB. This module contains no kitchen logic.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, RwLockReadGuard};
use std::thread::JoinHandle;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use tokio::sync::{Notify, broadcast, watch};

use brigade_host::task::Task;
use brigade_kitchen::{Kitchen, Millis, NodeId, Rules};
use brigade_net::tls::PeerHttp;

use super::clock::{Anchor, SleepGuard};
use super::contact::{self, Contacts};
use super::conversion;
use super::elections::count_running_time;
use super::error::{Error, EventsError};
use super::fatal::Fatal;
use super::group::Group;
use super::options::Options;
use super::replica::Replica;
use super::status::{self, LeaderInfo, Status};
use super::types::{Observed, Peer, RaftMetrics, Types};
use crate::membership::disks::Disks;
use crate::membership::last_resort;
use crate::membership::peer_rules::PeerRules;
use crate::membership::sideline::Sidelines;
use crate::progress::{self, Progress};
use crate::snapshot::directory::Shelf;
use crate::snapshot::scrub;
use crate::storage::archive::{self, ArchiveRow};
use crate::storage::events;
use crate::storage::open::{self, Opened};
use crate::storage::space;
use crate::storage::state_machine::StateMachine;
use crate::storage::store::{ARCHIVE, Store};
use crate::transport::detector::Detector;
use crate::transport::leader_watch;
use crate::transport::network::Network;

pub(crate) type Raft = openraft::Raft<Types, StateMachine>;

/// A running replica. All clones refer to the same replica.
#[derive(Clone)]
pub struct RaftNode(Arc<Inner>);

pub(super) struct Inner {
    options: Options,
    raft: Raft,
    network: Network,
    replica: Arc<Replica>,
    shelf: Arc<Shelf>,
    disks: Arc<Disks>,
    rules: Arc<PeerRules>,
    sidelines: Arc<Sidelines>,
    /// The database. `shutdown` takes it out of this field, so that it is closed before the process exits.
    store: Mutex<Option<Arc<Store>>>,
    writer: Mutex<Option<JoinHandle<()>>>,
    status: Arc<watch::Sender<Status>>,
    /// Notified when this node rejects a candidate whose log is out of date.
    candidate_rejected: Notify,
    /// Held during a campaign that does not wait for the election timeout.
    campaign: tokio::sync::Mutex<()>,
    detector: Mutex<Detector>,
    sleep: SleepGuard,
    group: Arc<Group>,
    space: space::LastSpaceCheck,
    progress: Progress,
    fatal: Fatal,
}

/// How long `shutdown` waits for tasks that are still using the database, for example to build a snapshot.
const CLOSE_LIMIT: Duration = Duration::from_secs(20);

impl RaftNode {
    /// Opens the data directory, checks it against its identity file, and starts Raft. The replica does not respond to
    /// peers until `server` is running, and does not create a cluster until `bootstrap` is called.
    ///
    /// The future is boxed, so that openraft's code is compiled in this crate, and not again in each caller's.
    pub fn start(options: Options) -> BoxFuture<'static, Result<Self, Error>> {
        Box::pin(Self::open_and_start(options))
    }

    async fn open_and_start(options: Options) -> Result<Self, Error> {
        let config = Arc::new(options.config()?);
        let fatal = Fatal::default();
        let (opening, raised) = (options.clone(), fatal.clone());
        let opened = tokio::task::spawn_blocking(move || open::open(&opening, &raised)).await;
        let opened = opened.map_err(|e| Error::Raft(e.to_string()))??;
        let failed = |e: &dyn std::fmt::Display| Error::Raft(e.to_string());
        let Opened { store, replica, shelf, log, state_machine, writer, disks, elections } = opened;
        count_running_time(&elections, &options);
        let rules = Arc::new(PeerRules::new(options.node_id, options.rules_max));
        let sidelines = Arc::new(Sidelines::load(options.node_id, options.witness, options.data_dir.clone()));
        let contacts = Arc::new(Contacts::default());
        let network = Network::new(
            &options,
            disks.clone(),
            rules.clone(),
            sidelines.clone(),
            replica.clone(),
            contacts,
            elections,
        );
        let raft =
            Raft::new(options.node_id, config, network.clone(), log, state_machine).await.map_err(|e| failed(&e))?;
        let status = Arc::new(watch::Sender::new(Status::default()));
        Task::essential("raft-status", status::follow(raft.metrics(), status.clone(), fatal.clone())).spawn();
        let (store, writer) = (Mutex::new(Some(store)), Mutex::new(Some(writer)));
        let sleep = SleepGuard::default();
        let detector = Mutex::new(Detector::new(&options, tokio::time::Instant::now()));
        let inner = Inner {
            options,
            raft,
            network,
            replica,
            shelf,
            disks,
            rules,
            sidelines,
            store,
            writer,
            status,
            candidate_rejected: Notify::new(),
            campaign: tokio::sync::Mutex::default(),
            detector,
            sleep,
            group: Arc::default(),
            space: space::LastSpaceCheck::default(),
            progress: Progress::default(),
            fatal,
        };
        let inner = Arc::new(inner);
        if let Err(error) = conversion::start(&inner).await {
            Self(inner).shutdown().await;
            return Err(error);
        }
        inner.raft.runtime_config().elect(inner.sidelines.own_status().is_none());
        space::watch(&inner);
        last_resort::watch(&inner);
        leader_watch::watch(&inner);
        scrub::watch(&inner);
        contact::watch(&inner);
        progress::watch::start(&inner);
        Ok(Self(inner))
    }

    pub(super) fn of(inner: Arc<Inner>) -> Self {
        Self(inner)
    }

    pub fn options(&self) -> &Options {
        &self.0.options
    }

    /// Returns the client for passing requests on to the leader. It already has a connection to the next leader.
    pub fn forwarding_client(&self) -> &PeerHttp {
        &self.0.network.forwarding
    }

    pub fn node_id(&self) -> NodeId {
        self.0.options.node_id
    }

    /// Returns true if this node considers itself the leader. It may be cut off from the other replicas, so check
    /// `quorum_age_ms` before relying on this.
    pub fn is_leading(&self) -> bool {
        self.0.raft.is_leader()
    }

    /// Returns the current leader, as far as this replica knows.
    pub fn leader(&self) -> Option<LeaderInfo> {
        let LeaderInfo { node, api } = self.with_metrics(status::leader)?;
        Some(LeaderInfo { node, api: self.network().contacts().find_route(node).map_or(api, |route| route.api) })
    }

    pub fn status(&self) -> Status {
        self.with_metrics(Status::of)
    }

    /// Subscribes to status changes. The receiver is not woken if only `millis_since_quorum_ack` changes.
    pub fn watch_status(&self) -> watch::Receiver<Status> {
        self.0.status.subscribe()
    }

    /// Waits until this replica no longer takes `node` for the leader. Never returns once the replica has stopped.
    pub async fn wait_until_superseded(&self, node: NodeId) {
        // The watched status may lag behind the metrics, so it only serves to wake this task.
        let is_superseded = |_: &Status| self.with_metrics(|now| now.current_leader != Some(node));
        if self.watch_status().wait_for(is_superseded).await.is_err() {
            std::future::pending().await
        }
    }

    /// Returns how many milliseconds ago a majority last acknowledged this leader. Returns None if this node is not the leader, if no
    /// majority has responded yet, or if the machine has been suspended since the last acknowledgement.
    ///
    /// The age is measured on the monotonic clock, from the time the acknowledged request was **sent**. It may be a slight overestimate,
    /// usually by less than 1 ms, because openraft's core may not have processed the latest responses yet. It is never an underestimate, so
    /// it is safe to base a quorum lease on it. In a healthy cluster, it stays below two heartbeat intervals.
    pub fn quorum_age_ms(&self) -> Option<u64> {
        self.with_metrics(|now| status::quorum_age(now, &self.0.sleep)).map(|age| age.as_millis() as u64)
    }

    /// Returns a read guard for the kitchen's state at the applied index. No entry can be applied while the guard is held, so never hold it
    /// across an await.
    pub fn kitchen(&self) -> RwLockReadGuard<'_, Kitchen> {
        self.0.replica.kitchen()
    }

    pub fn with_kitchen<T>(&self, read: impl FnOnce(&Kitchen) -> T) -> T {
        read(&self.kitchen())
    }

    /// Returns this node's estimate of the kitchen's replicated time, in milliseconds.
    pub fn now(&self) -> Millis {
        self.anchor().now()
    }

    /// Returns the reference point from which `now` is computed.
    pub fn anchor(&self) -> Anchor {
        self.0.replica.anchor()
    }

    /// Returns true if this process knows that the cluster's clock has run without interruption (see `clock`). It can learn this from a
    /// leader's heartbeat, or from an entry that the node in charge proposed after this process started. After a cold start of all
    /// replicas, the result is false until a node takes charge.
    pub fn gap_measured(&self) -> bool {
        self.anchor().measured
    }

    /// Returns a receiver that tracks the applied index.
    pub fn applied_watch(&self) -> watch::Receiver<u64> {
        self.0.replica.applied()
    }

    pub fn applied_index(&self) -> u64 {
        *self.0.replica.applied().borrow()
    }

    /// Returns the last index that a leader has reported as committed, or 0. This replica may not have that entry yet.
    pub fn find_cluster_commit(&self) -> u64 {
        self.with_metrics(|metrics| metrics.cluster_committed.map_or(0, |id| id.index))
    }

    /// Subscribes to every kitchen entry that is applied from now on. If a subscriber lags by a few thousand entries, it gets a `Lagged`
    /// error and must catch up with `events_after`.
    pub fn subscribe_events(&self) -> broadcast::Receiver<Arc<Observed>> {
        self.0.replica.observe()
    }

    /// Reads up to `limit` entries after `index` from the event ring buffer in the database. Entries without events are omitted.
    pub fn events_after(&self, index: u64, limit: usize) -> Result<Vec<Observed>, EventsError> {
        events::after(&*self.store()?, index, limit)
    }

    pub fn archive_get(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.store()?.get(ARCHIVE, key)
    }

    /// Returns at most `limit` rows of the archive after key `after`, in key order.
    pub fn archive_page(&self, after: Option<&[u8]>, limit: usize) -> io::Result<Vec<ArchiveRow>> {
        archive::page(&*self.store()?, after, limit)
    }

    /// Returns at most `limit` rows of the archive before key `before`, in reverse key order.
    pub fn archive_page_back(&self, before: Option<&[u8]>, limit: usize) -> io::Result<Vec<ArchiveRow>> {
        archive::page_back(&*self.store()?, before, limit)
    }

    /// Requests a snapshot, which is built in the background. `status().snapshot` shows when it is complete.
    pub async fn trigger_snapshot(&self) -> Result<(), super::ReadError> {
        self.0.raft.trigger().snapshot().await.map_err(|_| super::ReadError::Stopped)
    }

    /// Returns a receiver whose value becomes Some(reason) when this replica must stop. The program then exits with `EXIT_CODE`.
    pub fn watch_fatal(&self) -> watch::Receiver<Option<Arc<str>>> {
        self.0.fatal.watch()
    }

    /// Stops Raft, joins the sync thread, and closes the database. RocksDB must be closed before the process exits.
    pub async fn shutdown(&self) {
        if let Err(error) = self.0.raft.try_shutdown().await {
            self.0.fatal.raise(format!("raft did not stop: {error}"));
        }
        let store = self.0.store.lock().take();
        let writer = self.0.writer.lock().take();
        let (Some(store), Some(writer)) = (store, writer) else { return };
        if tokio::task::spawn_blocking(move || close(store, writer)).await.is_err() {
            self.0.fatal.raise("the database was not closed");
        }
    }

    pub(crate) fn raft(&self) -> &Raft {
        &self.0.raft
    }

    pub(crate) fn network(&self) -> &Network {
        &self.0.network
    }

    pub(crate) fn replica(&self) -> &Replica {
        &self.0.replica
    }

    pub(crate) fn shelf(&self) -> Arc<Shelf> {
        self.0.shelf.clone()
    }

    pub(crate) fn disks(&self) -> &Disks {
        &self.0.disks
    }

    pub(crate) fn peer_rules(&self) -> &PeerRules {
        &self.0.rules
    }

    /// Returns the release that a replica runs. None if the replica has not been heard.
    pub fn find_release(&self, node: NodeId) -> Option<String> {
        self.0.rules.find_release(node)
    }

    /// Returns a receiver that tracks the newest rules version supported by each replica.
    pub fn watch_rules(&self) -> watch::Receiver<BTreeMap<NodeId, Rules>> {
        self.0.rules.watch()
    }

    pub(crate) fn sidelines(&self) -> &Sidelines {
        &self.0.sidelines
    }

    pub(super) fn candidate_rejected(&self) -> &Notify {
        &self.0.candidate_rejected
    }

    pub(super) fn campaign(&self) -> &tokio::sync::Mutex<()> {
        &self.0.campaign
    }

    pub(super) fn lock_detector(&self) -> parking_lot::MutexGuard<'_, Detector> {
        self.0.detector.lock()
    }

    pub(super) fn group(&self) -> &Arc<Group> {
        &self.0.group
    }

    pub(crate) fn progress(&self) -> &Progress {
        &self.0.progress
    }

    pub(super) fn last_space_check(&self) -> &space::LastSpaceCheck {
        &self.0.space
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.with_metrics(|now| now.running_state.is_err())
    }

    pub(crate) fn raise_fatal(&self, why: &str) {
        self.0.fatal.raise(why);
    }

    pub(crate) fn fatal_reason(&self) -> Option<Arc<str>> {
        self.0.fatal.reason()
    }

    /// Runs `look` on openraft's current metrics. `look` must return quickly, because it blocks openraft's core. Every
    /// API request reads the metrics, and borrowing them is cheaper than copying them.
    pub(crate) fn with_metrics<T>(&self, look: impl FnOnce(&RaftMetrics) -> T) -> T {
        look(&self.0.raft.metrics().borrow_watched())
    }

    /// Clones the metrics, for callers that need to hold on to them.
    pub(crate) fn metrics(&self) -> RaftMetrics {
        self.with_metrics(RaftMetrics::clone)
    }

    /// Returns the members and their current addresses. Falls back to the configured peers if no members are known yet.
    pub fn peers(&self) -> BTreeMap<NodeId, Peer> {
        let members = self.metrics().membership_config;
        let locate = |id, recorded: &Peer| self.network().contacts().find_route(id).unwrap_or_else(|| recorded.clone());
        let members: BTreeMap<_, _> = members.nodes().map(|(id, peer)| (*id, locate(*id, peer))).collect();
        if members.is_empty() { self.0.options.peers.clone() } else { members }
    }

    pub(super) fn store(&self) -> io::Result<Arc<Store>> {
        let store = self.0.store.lock().clone();
        store.ok_or_else(|| io::Error::other("this replica has stopped"))
    }
}

/// Closes the database once the sync thread has exited and all other references have been dropped. Gives up after `CLOSE_LIMIT`.
fn close(store: Arc<Store>, writer: JoinHandle<()>) {
    let given_up = std::time::Instant::now() + CLOSE_LIMIT;
    while !writer.is_finished() || Arc::strong_count(&store) > 1 {
        if std::time::Instant::now() > given_up {
            return tracing::warn!("The database is still in use and was not closed");
        }
        std::thread::sleep(Duration::from_millis(2));
    }
}
