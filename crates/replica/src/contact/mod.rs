//! Maintains contact with the other members: once a second, this replica exchanges a `Greeting` with each of them.
//!
//! Greetings do not depend on a leader, so a member whose address has changed can be found even without a majority. Greetings also reveal
//! unreachable members and incorrect clocks. Trying a wrong address is harmless, because the cluster, node and disk are verified on every
//! request. Nothing in this module may affect votes or leases.

mod agreed_time;
mod audition;
mod book;
mod diagnosis;
mod links;
mod moves;
mod mutes;
mod outages;
mod removal;
mod round_trips;
mod wall_clock;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use brigade_host::clock::{boottime_ms, wall_ms};
use brigade_host::task::{self, Task};
use brigade_kitchen::NodeId;

use super::membership::quorum::response_limit;
use super::node::{Inner, RaftNode};
use super::progress::Stall;
use super::stretch;
use super::types::{LogId, Peer, StoredMembership};

pub use agreed_time::PeerClocks;
use book::AddressBook;
use diagnosis::Diagnoses;
pub use diagnosis::Diagnosis;
use outages::Outages;
pub use removal::{REMOVED, is_removed};
use round_trips::RoundTrips;
use wall_clock::WallClock;

/// Delay between rounds of greetings.
const ROUND_PAUSE: Duration = Duration::from_secs(1);

/// Timeout for a greeting while no majority answers. A delay beyond the usual timeout could otherwise never be measured.
const PATIENT_LIMIT: Duration = Duration::from_secs(3);

/// How long a member must be unreachable before it is considered missing, so that a quick restart does not trigger a warning.
const MISSING_MS: u64 = 5_000;

/// The body of a greeting, and of its response.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Greeting {
    /// The sender's addresses, from its own configuration. None if they are wildcard addresses such as 0.0.0.0.
    configured: Option<Peer>,
    round: Round,
    /// Addresses of cluster members, as entered by an operator on the sending node.
    hints: BTreeMap<NodeId, Peer>,
    used_ids: BTreeSet<NodeId>,
    wall_ms: u64,
    roll: Option<removal::Roll>,
    /// True if the sender is slow as the leader, and has found no successor.
    is_slow: bool,
    /// The sender's findings about work that stands still.
    stalls: Vec<Stall>,
    diagnosis: Option<Diagnosis>,
    /// Makes a probe larger than one packet. The response repeats it.
    padding: String,
}

/// The result of a replica's latest round of greetings.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Round {
    /// The membership in effect at the start of the round.
    membership: Option<LogId>,
    /// The members that responded, and their addresses.
    reached: BTreeMap<NodeId, Peer>,
}

/// Information collected from greetings. It is kept only in memory.
#[derive(Default)]
pub(crate) struct Contacts {
    book: Mutex<AddressBook>,
    outages: Mutex<Outages>,
    clock: Mutex<WallClock>,
    peer_clocks: Mutex<PeerClocks>,
    /// Log index of the latest membership that included this replica.
    member_at: Mutex<Option<u64>>,
    slowness: Mutex<audition::Slowness>,
    round_trips: Mutex<RoundTrips>,
    diagnoses: Mutex<Diagnoses>,
    unreached: Mutex<links::Unreached>,
    /// When each member failed to take over, if it has not called since.
    mutes: Mutex<BTreeMap<NodeId, tokio::time::Instant>>,
}

impl Contacts {
    /// Returns the addresses to use for a member. They override the ones recorded in the membership.
    pub(crate) fn find_route(&self, node: NodeId) -> Option<Peer> {
        self.book.lock().routes.get(&node).cloned()
    }
}

pub(super) fn watch(inner: &Arc<Inner>) {
    let node = RaftNode::of(inner.clone());
    *node.contacts().clock.lock() = WallClock::start(node.kitchen().wall(), wall_ms(), boottime_ms());
    node.check_marker();
    let inner = Arc::downgrade(inner);
    Task::restartable("greetings", task::with_clone(inner.clone(), follow)).spawn();
    Task::restartable("link-probes", task::with_clone(inner, links::follow)).spawn();
}

/// Runs rounds of greetings until the replica stops.
async fn follow(inner: Weak<Inner>) {
    let find_node = || inner.upgrade().map(RaftNode::of).filter(|node| !node.is_stopped());
    if let Some(node) = find_node() {
        node.adopt_configured_addresses().await;
    }
    while let Some(node) = find_node() {
        node.run_round().await;
        drop(node);
        task::pause(ROUND_PAUSE).await;
    }
}

impl RaftNode {
    /// Returns a warning if this machine's wall clock appears to be wrong.
    pub fn clock_warning(&self) -> Option<String> {
        self.contacts().clock.lock().warning.clone()
    }

    /// Returns true if the clocks of a majority, including this one, are known to be within a day of this one.
    pub fn is_date_confirmed(&self) -> bool {
        let near = self.contacts().peer_clocks.lock().count_near(wall_ms(), boottime_ms(), 86_400_000);
        2 * (near + 1) > self.peers().len()
    }

    /// Returns the wall-clock time on which the replicas agree, in milliseconds since 1970.
    pub fn agreed_wall_ms(&self) -> u64 {
        let (wall_ms, now) = (wall_ms(), self.now());
        let follow_log = || {
            self.with_kitchen(|k| {
                if k.wall() == 0 { wall_ms } else { k.wall().saturating_add(now.saturating_sub(k.now())) }
            })
        };
        self.contacts().peer_clocks.lock().agree(wall_ms, boottime_ms(), follow_log)
    }

    /// Asks for the time of each member whose clock is still unknown. After a cold start, an election can come before the first greeting.
    pub(crate) async fn ask_unknown_clocks(&self) {
        let is_unknown = |node: &NodeId| *node != self.node_id() && !self.contacts().peer_clocks.lock().knows(*node);
        let unknown: Vec<_> = self.peers().into_iter().filter(|(node, _)| is_unknown(node)).collect();
        join_all(unknown.iter().map(|(node, recorded)| self.find_member(*node, recorded, Duration::ZERO))).await;
    }

    /// Returns true if another member has not responded to this replica for a few seconds.
    pub fn is_member_missing(&self) -> bool {
        !self.list_missing_members().is_empty()
    }

    /// Returns the members that have not responded to this replica for a few seconds.
    pub fn list_missing_members(&self) -> Vec<NodeId> {
        let unreachable = self.contacts().outages.lock().list_unreachable(MISSING_MS, boottime_ms());
        unreachable.into_iter().filter(|node| self.is_member(*node)).collect()
    }

    /// Returns the time that a majority needs to answer this replica, if that is so long that Raft's timers are stretched.
    pub fn find_delay(&self) -> Option<Duration> {
        let is_stretched = self.measure_election_timeout() > Duration::from_millis(self.options().election_max_ms);
        is_stretched.then(|| self.contacts().round_trips.lock().to_majority)
    }

    /// Returns the time that a majority without `absent` usually needs to answer this replica, or zero if that is unknown.
    pub(crate) fn measure_round_trip_without(&self, absent: NodeId) -> Duration {
        let members = self.metrics().membership_config;
        let others = members.voter_ids().filter(|id| *id != absent);
        self.contacts().round_trips.lock().measure_majority(others, members.voter_ids().count()).unwrap_or_default()
    }

    /// Returns true if a majority takes so long to answer that this node could not control the devices.
    pub fn is_too_slow(&self) -> bool {
        stretch::exceeds_limit(self.contacts().round_trips.lock().to_majority, self.options())
    }

    pub(crate) fn answer_greeting(&self, from: NodeId, mut greeting: Greeting) -> Greeting {
        let padding = std::mem::take(&mut greeting.padding);
        if from != self.node_id() && self.is_member(from) {
            self.contacts().diagnoses.lock().record(from, greeting.diagnosis.take());
            self.contacts().mutes.lock().remove(&from);
            self.disks().add_used_ids(&greeting.used_ids);
            self.contacts().peer_clocks.lock().record(from, greeting.wall_ms, boottime_ms());
            self.contacts().book.lock().requests.insert(from, greeting);
        }
        Greeting { padding, ..self.write_greeting() }
    }

    /// Greets a member at one address.
    pub(crate) async fn greet(&self, node: NodeId, at: &Peer) -> Result<Greeting, String> {
        self.greet_within(response_limit(self.options()), node, at).await
    }

    async fn greet_within(&self, limit: Duration, node: NodeId, at: &Peer) -> Result<Greeting, String> {
        let response = self.network().greet(node, at, &self.write_greeting(), limit).await;
        response.map_err(|why| format!("{}: {why}", at.peer))
    }

    /// Returns true if a replica with this ID responds at the address. The replica need not be a member, and its ID does not count as used.
    pub async fn is_responding(&self, node: NodeId, at: &Peer) -> bool {
        let limit = response_limit(self.options());
        node == self.node_id() || self.network().probe(node, at, &self.write_greeting(), limit).await
    }

    fn contacts(&self) -> &Contacts {
        self.network().contacts()
    }

    fn write_greeting(&self) -> Greeting {
        let (configured, used_ids) = (self.find_configured(self.node_id()), self.disks().list_used_ids());
        let is_slow = self.contacts().slowness.lock().is_announced(self.node_id());
        let stalls = self.list_findings();
        let diagnosis = Some(self.read_diagnosis());
        let (roll, book) = (self.read_roll(), self.contacts().book.lock());
        Greeting {
            configured,
            round: book.round.clone(),
            hints: book.hints.clone(),
            used_ids,
            wall_ms: wall_ms(),
            roll,
            is_slow,
            stalls,
            diagnosis,
            padding: String::new(),
        }
    }

    async fn run_round(&self) {
        self.note_membership();
        let members: Arc<StoredMembership> = self.metrics().membership_config;
        let others = members.nodes().filter(|(id, _)| **id != self.node_id());
        let patience = if self.contacts().round_trips.lock().lacks_majority { PATIENT_LIMIT } else { Duration::ZERO };
        let found = join_all(others.map(|(id, recorded)| self.find_member(*id, recorded, patience))).await;
        let round = Round { membership: *members.log_id(), reached: found.into_iter().flatten().collect() };
        self.adapt_timers(&members, &round);
        self.contacts().book.lock().end_round(round, |id| members.get_node(id).is_some());
        self.contacts().peer_clocks.lock().retain(|id| members.get_node(id).is_some());
        self.contacts().clock.lock().check(wall_ms(), boottime_ms());
        if self.is_leading() {
            self.record_moves(&members).await;
        }
    }

    fn adapt_timers(&self, members: &StoredMembership, round: &Round) {
        let mut trips = self.contacts().round_trips.lock();
        trips.conclude(members.voter_ids().filter(|id| round.reached.contains_key(id)), members.voter_ids().count());
        stretch::adapt_to(trips.to_majority, self.options());
    }

    /// Tries all known addresses of a member, and returns the first one at which it responds. The likeliest gets at least `patience`.
    async fn find_member(&self, node: NodeId, recorded: &Peer, mut patience: Duration) -> Option<(NodeId, Peer)> {
        let candidates = self.contacts().book.lock().list_candidates(node, recorded, self.find_configured(node));
        let mut failures = Vec::new();
        for candidate in candidates {
            let began = tokio::time::Instant::now();
            let limit = response_limit(self.options()).max(std::mem::take(&mut patience));
            match self.greet_within(limit, node, &candidate).await {
                Ok(response) => {
                    // A longer time includes a pause of this process.
                    if began.elapsed() <= limit {
                        self.contacts().round_trips.lock().record(node, began.elapsed());
                    }
                    return Some((node, self.accept_response(node, candidate, response)));
                }
                Err(why) => failures.push(why),
            }
        }
        // A node that had stalled stays down until it says otherwise. Its view of the others no longer counts.
        self.progress().forget_hearsay(node);
        if let Some(line) = self.contacts().outages.lock().record_failure(node, boottime_ms()) {
            tracing::warn!("{line} ({})", failures.join("; "));
        }
        None
    }

    fn accept_response(&self, node: NodeId, at: Peer, response: Greeting) -> Peer {
        if let Some(line) = self.contacts().outages.lock().record_success(node, boottime_ms()) {
            tracing::info!("{line}");
        }
        self.contacts().clock.lock().compare_with_peer(response.wall_ms, wall_ms());
        self.contacts().peer_clocks.lock().record(node, response.wall_ms, boottime_ms());
        self.disks().add_used_ids(&response.used_ids);
        self.contacts().slowness.lock().record(node, response.is_slow);
        self.contacts().diagnoses.lock().record(node, response.diagnosis.clone());
        self.progress().record_findings(node, response.stalls.clone());
        response.roll.iter().for_each(|roll| self.check_roll(roll));
        self.contacts().book.lock().set_route(node, at, response)
    }
}
