//! One node's uninterrupted time in charge: `take_charge` → `serve` → `hand_over`.
//!
//! A tenure owns its epoch, quorum lease, connections, memory and tasks. When it ends, all of them are cancelled and
//! dropped, so that no queued message from a former leader is sent later. The first start, restarts and failovers all
//! use this code.

use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use brigade_host::clock::boottime_ms;
use brigade_host::task::{Task, expect_wait, with_clone};
use brigade_kitchen::{Command, Epoch, NodeId, Reply};
use brigade_protocol::LeaderState;
use brigade_replica::{ProposeError, RaftNode};

use super::brokers::link::{Connections, Links};
use super::brokers::rivals::RivalWatch;
use super::duties::{deadlines, initial_setup, rules};
use super::fitness::promptness::{self, Promptness};
use super::fitness::stages;
use super::fitness::succession::Trouble;
use super::instructions::lease::QuorumLease;
use super::instructions::waiting_beats::WaitingBeats;
use super::liveness::attention::Attention;
use super::liveness::deaf_devices;
use super::liveness::heartbeats::HeartbeatRecorder;
use super::memory::Memory;
use super::{HandOverRequest, Options, Status, backend_sync, serve};
use crate::forecasts::Forecasts;

/// Number of election timeouts for which a broken tenure waits for an audition. This also allows for a slow link to the candidate.
const AUDITION_TIMEOUTS: u32 = 3;

/// Reason why a tenure ended.
#[derive(Debug)]
pub enum EndOfTenure {
    /// The process is shutting down.
    Stopped,
    /// An operator requested a handover.
    Requested(HandOverRequest),
    /// Another node is the leader, or is in charge.
    Replaced,
    /// Work waits on this node, and the given node may do better.
    GaveWay(Trouble, NodeId),
    /// This node often answers heartbeats late, and the given node would do better.
    Slow(NodeId),
    /// This node is in maintenance.
    Maintenance,
    /// This cluster is reclaiming the devices, which requires a new epoch.
    Renewed,
    /// A node with a broker has joined or left, or a stored setting has changed.
    Reconfigured,
    /// One of the tenure's tasks exited because its proposals are no longer being committed.
    Broken,
    /// This node has not read the devices' messages for a while, for example because it was frozen.
    Paused,
}

impl fmt::Display for EndOfTenure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Stopped => "the process is shutting down",
            Self::Requested(_) => "an operator requested a handover",
            Self::Replaced => "another node is the leader",
            Self::GaveWay(trouble, _) => return trouble.fmt(f),
            Self::Slow(_) => "it answers the devices late, and another replica would do better",
            Self::Maintenance => "it is in maintenance",
            Self::Renewed => "it is reclaiming the devices with a new epoch",
            Self::Reconfigured => "its brokers or the kitchen's settings have changed",
            Self::Paused => "it has been paused, and must ask the devices for their state",
            Self::Broken => "its entries are no longer being committed",
        })
    }
}

/// State shared by the tasks of a tenure.
pub struct Shared {
    pub options: Arc<Options>,
    /// The local Raft replica.
    pub node: RaftNode,
    pub epoch: Epoch,
    /// Time when the tenure began, in milliseconds (CLOCK_BOOTTIME).
    pub since_ms: u64,
    /// Connections to the brokers.
    pub links: Arc<Links>,
    /// The quorum lease, which shows whether a majority of nodes is still responding to this leader.
    pub quorum: QuorumLease,
    /// Heartbeats that this replica has received.
    pub recorder: Arc<HeartbeatRecorder>,
    /// Status for the API, metrics and logs.
    pub status: Arc<watch::Sender<Status>>,
    /// Instructions published since `status` was last updated.
    pub published: AtomicU64,
    /// Start leases sent since `status` was last updated.
    pub leases: AtomicU64,
    /// Payloads rejected since `status` was last updated.
    pub refused: AtomicU64,
    /// Forecasts for tablets and for the main backend.
    pub forecasts: Forecasts,
    /// A summary of the kitchen's state, sent to tablets along with their leases.
    pub headline: Mutex<Option<brigade_protocol::Headline>>,
    /// The latest inputs to the headline that are not part of the replicated state.
    pub(super) replica_facts: Mutex<crate::headline::ReplicaFacts>,
    pub(super) promptness: Mutex<Promptness>,
    pub(super) waiting_beats: Mutex<WaitingBeats>,
    pub(super) attention: Attention,
    /// The latest applied index for which every instruction has been published.
    pub(super) dispatched: AtomicU64,
    memory: Mutex<Memory>,
}

impl Shared {
    /// Locks and returns the in-memory state of this tenure. The lock must never be held across an await.
    pub fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock()
    }

    /// Returns true if this node has the quorum lease and a broker.
    pub(super) fn may_send(&self) -> bool {
        self.quorum.is_recent() && self.links.subscribed_at().is_some()
    }

    /// Proposes a command under this tenure's epoch. Returns None if the command was not confirmed. This means that the tenure is about to
    /// end, or that the outcome is unknown. In the latter case, the command is proposed again later if it is still needed.
    pub async fn propose(&self, command: Command) -> Option<Reply> {
        if self.attention.has_lapsed() {
            return None;
        }
        match self.node.propose(command, Some(self.epoch)).await {
            Ok(proposed) => Some(proposed.reply),
            Err(error) => {
                debug!(%error, "A log entry proposed in this tenure was not confirmed");
                None
            }
        }
    }
}

/// A period during which one node is in charge of the devices.
pub struct Tenure {
    shared: Arc<Shared>,
    connections: Connections,
}

impl Tenure {
    /// Puts this node in charge by committing a log entry. The entry's index becomes part of the epoch. This function waits until this
    /// replica has applied the entry. The new tenure takes ownership of the broker connections. On failure, the connections are returned
    /// with the error.
    #[expect(clippy::result_large_err, reason = "this runs once for each election")]
    pub async fn take_charge(
        options: Arc<Options>,
        node: RaftNode,
        recorder: Arc<HeartbeatRecorder>,
        status: Arc<watch::Sender<Status>>,
        connections: Connections,
    ) -> Result<Self, (ProposeError, Connections)> {
        rules::wait_for_founders(&node).await;
        let epoch = match node.take_charge(options.incarnation).await {
            Ok((epoch, _)) => epoch,
            Err(error) => return Err((error, connections)),
        };
        let links = connections.links.clone();
        let memory = Memory { pulses: recorder.pulses(), ..Memory::default() };
        let quorum = QuorumLease::new(node.clone(), options.quorum_lease_ms);
        let shared = Arc::new(Shared {
            options,
            node,
            epoch,
            since_ms: boottime_ms(),
            links,
            quorum,
            recorder,
            status,
            published: AtomicU64::new(0),
            leases: AtomicU64::new(0),
            refused: AtomicU64::new(0),
            forecasts: Forecasts::default(),
            headline: Mutex::default(),
            replica_facts: Mutex::default(),
            promptness: Mutex::default(),
            waiting_beats: Mutex::default(),
            attention: Attention::default(),
            dispatched: AtomicU64::new(0),
            memory: Mutex::new(memory),
        });
        shared.status.send_modify(|s| {
            s.in_charge = true;
            s.epoch = Some(epoch);
            s.tenures += 1;
        });
        Ok(Self { shared, connections })
    }

    pub fn epoch(&self) -> Epoch {
        self.shared.epoch
    }

    /// Serves until the process stops or another node should take charge. When this returns, all tasks of the tenure
    /// have ended.
    pub async fn serve(
        &mut self,
        stop: &CancellationToken,
        requests: &mut mpsc::Receiver<HandOverRequest>,
    ) -> EndOfTenure {
        let Self { shared, connections } = self;
        let rivals = RivalWatch::start(shared.clone());
        let mut tasks = JoinSet::new();
        if initial_setup::set_up_kitchen(shared).await.is_none() {
            return EndOfTenure::Broken;
        }
        tasks.spawn(Task::essential("dispatch", serve::dispatch(shared.clone())));
        // The first report to the backend must not deny a standstill that began before this tenure.
        serve::refresh_headline(shared, &mut crate::headline::Observer::default());
        let own = shared.clone();
        let timers = async move { deadlines::run_while_attentive(own.node.clone(), own.epoch, &own.attention).await };
        tasks.spawn(Task::essential("deadlines", timers));
        tasks.spawn(Task::restartable("backend-sync", with_clone(shared.clone(), backend_sync::run)));
        tasks.spawn(Task::restartable("rules", with_clone(shared.clone(), rules::run)));
        tasks.spawn(Task::restartable("deaf-devices", with_clone(shared.clone(), deaf_devices::run)));
        let mut monitor = Task::essential("monitor", serve::monitor(shared.clone())).spawn();
        let ended = CancellationToken::new();
        let mut better = pin!(promptness::wait_for_better_node(shared.clone(), &ended));
        let end = tokio::select! {
            () = serve::intake(shared, &mut connections.inbox) => EndOfTenure::Broken,
            () = stop.cancelled() => EndOfTenure::Stopped,
            Some(request) = requests.recv() => EndOfTenure::Requested(request),
            () = wait_until_replaced(shared) => EndOfTenure::Replaced,
            () = connections.endpoints.clone().wait_for_change(&shared.node, &shared.options) => EndOfTenure::Reconfigured,
            () = rivals.run() => EndOfTenure::Renewed,
            Some(better) = &mut better => EndOfTenure::Slow(better),
            end = &mut monitor => end.unwrap_or(EndOfTenure::Broken),
            _ = tasks.join_next() => EndOfTenure::Broken,
        };
        monitor.abort();
        ended.cancel();
        // A task that blocks its thread can't be ended, and this node must not claim to be in charge meanwhile.
        shared.status.send_modify(|status| status.in_charge = false);
        tasks.shutdown().await;
        stages::STAGES.into_iter().for_each(|stage| shared.node.note_waiting(stage, None));
        shared.node.update_diagnosis(|diagnosis| diagnosis.stuck_stage = None);
        match end {
            EndOfTenure::Broken if shared.attention.has_lapsed() => EndOfTenure::Paused,
            // Slowness also breaks a tenure. If this node took charge again at once, its audition would begin anew each time.
            EndOfTenure::Broken => {
                let patience = AUDITION_TIMEOUTS * shared.node.measure_election_timeout();
                expect_wait(patience);
                timeout(patience, better).await.ok().flatten().map_or(EndOfTenure::Broken, EndOfTenure::Slow)
            }
            end => end,
        }
    }

    /// Ends the tenure, and transfers leadership if this node is still the leader. This node stopped sending to devices when `serve`
    /// returned, so it is safe to elect another node immediately.
    pub async fn hand_over(self, end: EndOfTenure) {
        let shared = &self.shared;
        shared.status.send_modify(|s| {
            s.in_charge = false;
            s.instructions_published += shared.published.swap(0, Relaxed);
            s.leases_answered += shared.leases.swap(0, Relaxed);
            s.payloads_refused += shared.refused.swap(0, Relaxed);
            s.storage_low.clear();
            s.backend.iter_mut().for_each(|backend| backend.is_in_outage = false);
            s.brokers.iter_mut().for_each(|b| b.connected = false);
        });
        shared.recorder.lock_receipts().unconfirmed_since = None;
        shared.links.announce(shared.epoch, LeaderState::Down);
        let (to, answer) = match end {
            EndOfTenure::Requested(request) => (request.to, Some(request.answer)),
            EndOfTenure::Stopped | EndOfTenure::Maintenance => (None, None),
            // No work has stood still yet, and the disk stays listed as long as it is full.
            EndOfTenure::GaveWay(Trouble::LowDisk, to) | EndOfTenure::Slow(to) => (Some(to), None),
            EndOfTenure::GaveWay(trouble, to) => {
                shared.node.note_failure(trouble.stage());
                (Some(to), None)
            }
            EndOfTenure::Replaced
            | EndOfTenure::Renewed
            | EndOfTenure::Reconfigured
            | EndOfTenure::Broken
            | EndOfTenure::Paused => return,
        };
        let alone = shared.node.peers().len() < 2;
        if answer.is_none() && (alone || !shared.node.is_leading()) {
            return;
        }
        let handed_over = shared.node.transfer_leadership(to).await;
        match &handed_over {
            Ok(node) => info!("Node {node} is the leader now"),
            Err(error) => {
                warn!(%error, "Could not hand over leadership. The replicas will elect a leader when the lease expires")
            }
        }
        if let Some(answer) = answer {
            // The caller may no longer be waiting.
            let _ = answer.send(handed_over);
        }
    }
}

/// Waits until another node becomes the leader, or the log shows that a new tenure has begun.
async fn wait_until_replaced(shared: &Shared) {
    let mut applied = shared.node.applied_watch();
    let mut leading = shared.node.watch_status();
    loop {
        if !shared.node.is_leading() || shared.node.with_kitchen(|k| k.epoch() != shared.epoch) {
            return;
        }
        let changed = tokio::select! {
            changed = applied.changed() => changed,
            changed = leading.changed() => changed,
        };
        if changed.is_err() {
            return;
        }
    }
}
