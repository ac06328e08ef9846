//! Simulates one replica, which applies log entries to its kitchen and archive, and can crash and restart.

use std::collections::BTreeMap;

use brigade_controller::leader::memory::Pulse;
use brigade_kitchen::state::invariants;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Applied, Command, DeviceId, Entry, Kitchen, Millis, Rules};
use brigade_replica::{PeerClocks, ReplicatedClock, Stamp};

use crate::agenda::Event;
use crate::clock::Clock;
use crate::raft::QUORUM_LEASE_MS;
use crate::run::Simulation;
use crate::tenure::Tenure;

/// Interval between expensive invariant checks, in log entries. These checks rebuild the kitchen from its rows.
const EXPENSIVE_CHECK_INTERVAL: u64 = 97;

pub struct Node {
    pub process: u32,
    pub is_up: bool,
    /// Time at which a frozen process resumes, or 0 if it is running.
    pub paused_until: Millis,
    pub cut_from_peers: bool,
    pub cut_brokers: Vec<bool>,
    pub clock: Clock,
    pub wall_shift_ms: i64,
    pub peer_clocks: PeerClocks,
    /// False until the node has been started once. Until then, the others don't know its rules version.
    pub has_run: bool,
    /// Newest rules version that the node's binary supports. A restart upgrades the binary.
    pub knows: Rules,
    pub kitchen: Kitchen,
    pub archive: InMemory,
    pub applied: u64,
    /// Last state flushed to disk. A power cut rolls the node back to this state.
    pub saved: (Kitchen, InMemory, u64),
    pub kitchen_clock: ReplicatedClock,
    /// Term in which the node believes it is the leader.
    pub leading_term: Option<u64>,
    pub acked_at: Millis,
    pub connections: Vec<Option<u64>>,
    pub subscribed_at: Vec<Option<Millis>>,
    pub pulses: BTreeMap<DeviceId, Pulse>,
    pub tenure: Option<Tenure>,
    pub is_trying: bool,
    pub deadline_token: u64,
    /// Duration of an injected process stall. The stall occurs between the node's decision to send messages and the actual send, so the
    /// messages go out late.
    pub stall_ms: Millis,
}

impl Node {
    pub fn new(brokers: usize, clock: Clock, knows: Rules) -> Self {
        Self {
            process: 0,
            is_up: true,
            paused_until: 0,
            cut_from_peers: false,
            cut_brokers: vec![false; brokers],
            clock,
            wall_shift_ms: 0,
            peer_clocks: PeerClocks::default(),
            has_run: true,
            knows,
            kitchen: Kitchen::default(),
            archive: InMemory::default(),
            applied: 0,
            saved: Default::default(),
            kitchen_clock: ReplicatedClock::at_start(0, clock.at(0)),
            leading_term: None,
            acked_at: 0,
            connections: vec![None; brokers],
            subscribed_at: vec![None; brokers],
            pulses: BTreeMap::new(),
            tenure: None,
            is_trying: false,
            deadline_token: 0,
            stall_ms: 0,
        }
    }

    /// True if the node can communicate with other replicas.
    pub fn hears_peers(&self, now: Millis) -> bool {
        self.is_up && !self.cut_from_peers && self.paused_until <= now
    }

    pub fn is_serving_or_trying(&self) -> bool {
        self.tenure.is_some() || self.is_trying
    }

    /// Returns the time at which the node last subscribed to a broker, like `Links::subscribed_at`.
    pub fn subscribed_at(&self) -> Option<Millis> {
        self.subscribed_at.iter().flatten().max().copied()
    }
}

impl Simulation {
    /// True while the node has a quorum lease, like `lease::QuorumLease::holds`.
    pub fn quorum_holds(&self, node: usize) -> bool {
        let it = &self.nodes[node];
        let is_fresh = self.now.saturating_sub(it.acked_at) <= QUORUM_LEASE_MS;
        it.leading_term.is_some() && is_fresh
    }

    /// Applies all committed entries.
    pub fn apply_all(&mut self, node: usize) {
        while self.nodes[node].is_up && self.nodes[node].applied < self.raft.log.len() as u64 {
            self.apply_next(node);
        }
    }

    fn apply_next(&mut self, node: usize) {
        let (now, mono) = (self.now, self.mono(node));
        let it = &mut self.nodes[node];
        let logged = &self.raft.log[it.applied as usize];
        it.applied += 1;
        let index = it.applied;
        let applied = it.kitchen.apply(index, &logged.entry, &it.archive);
        rows::write(&mut it.archive, &applied.archive);
        let proposal = logged.proposal;
        let stamp = match logged.entry.command {
            _ if self.raft.is_waited_for(proposal, node, it.process) => Stamp::Own,
            Command::TakeCharge { gap_measured: false, .. } => Stamp::NewCharge,
            _ => Stamp::Other,
        };
        let measured = stamp == Stamp::Own && has_reliable_timestamp(&logged.entry);
        it.kitchen_clock.after_apply(it.kitchen.now(), measured, stamp, mono);
        let brief = || format!("{:?}", logged.entry.command);
        if self.checks.digests.len() < index as usize {
            self.trace.note_at(now, || format!("#{index} {}", shorten(&brief())));
            applied.events.iter().for_each(|e| self.trace.note_at(now, || format!("    {:?}", e.render())));
        }
        self.check_applied(node, index, &applied);
        self.reply_to_proposer(node, proposal, &applied.reply);
        self.after_apply(node);
    }

    /// Checks the invariants. Also checks that all replicas get the same result at this index.
    fn check_applied(&mut self, node: usize, index: u64, applied: &Applied) {
        let digest = crate::checks::digest(applied, &self.nodes[node].kitchen.first_row());
        let known = self.checks.digests.get(index as usize - 1).copied();
        match known {
            None => {
                self.checks.digests.push(digest);
                self.check_invariants(node, index);
                let (kitchen, wall) = (&self.nodes[node].kitchen, self.raft.log[index as usize - 1].true_wall);
                let honest = self.honesty.note_events(&applied.events, kitchen, self.now, wall);
                if let Err(why) = self.checks.note_events(&applied.events).and(honest) {
                    self.fail(why);
                }
            }
            Some(known) if known != digest => self.fail(format!("the replicas differ at index {index}")),
            Some(_) => {}
        }
    }

    fn check_invariants(&mut self, node: usize, index: u64) {
        let kitchen = &self.nodes[node].kitchen;
        let due = |name: &str| name != invariants::EXPENSIVE || index.is_multiple_of(EXPENSIVE_CHECK_INTERVAL);
        let broken = invariants::ALL
            .iter()
            .filter(|(name, _)| due(name))
            .find_map(|(name, holds)| holds(kitchen).err().map(|why| format!("{name}: {why}")));
        let is_backed_up = index.is_multiple_of(crate::backups::INTERVAL);
        let backup = is_backed_up.then(|| crate::backups::check_backup(kitchen, &self.nodes[node].archive));
        if let Some(broken) = broken.or(backup.and_then(Result::err).map(|why| format!("backup {index}: {why}"))) {
            self.fail(broken);
        }
    }

    /// Resumes work that was waiting for entries to be applied.
    fn after_apply(&mut self, node: usize) {
        let epoch = self.nodes[node].kitchen.epoch();
        let Some(tenure) = &self.nodes[node].tenure else { return };
        if tenure.epoch != epoch {
            return self.end_tenure(node, "another node is in charge");
        }
        self.dispatch(node);
        self.plan_deadlines(node);
    }

    /// Kills the process. A power cut also undoes state changes that were not on disk yet. The log is durable.
    pub fn crash(&mut self, node: usize, power_cut: bool) {
        let it = &mut self.nodes[node];
        if !it.is_up {
            return;
        }
        it.is_up = false;
        it.process += 1;
        it.paused_until = 0;
        (it.tenure, it.is_trying, it.leading_term) = (None, false, None);
        it.pulses.clear();
        it.peer_clocks = PeerClocks::default();
        it.connections.fill(None);
        it.subscribed_at.fill(None);
        it.stall_ms = 0;
        if power_cut {
            (it.kitchen, it.archive, it.applied) = it.saved.clone();
        }
    }

    /// Restarts the process. It loads its rows from disk; all other state is lost.
    pub fn restart(&mut self, node: usize) {
        let mono = self.mono(node);
        let it = &mut self.nodes[node];
        if it.is_up {
            return;
        }
        let loaded = Kitchen::from_rows(it.kitchen.rows());
        (it.is_up, it.has_run) = (true, true);
        it.knows = Rules::NEWEST;
        match loaded {
            Ok(kitchen) => it.kitchen = kitchen,
            Err(bad) => return self.fail(bad.to_string()),
        }
        it.kitchen_clock = ReplicatedClock::at_start(it.kitchen.now(), mono);
        let process = it.process;
        for broker in 0..self.brokers.len() {
            let at = self.now + self.chance.between(10, 100);
            self.agenda.at(at, Event::NodeConnects { node, process, broker });
        }
    }

    /// Replaces a replica's state with a snapshot from another replica.
    pub fn install_snapshot(&mut self, node: usize, from: usize) {
        let (rows, archive, applied) =
            (self.nodes[from].kitchen.rows(), self.nodes[from].archive.clone(), self.nodes[from].applied);
        if self.nodes[node].applied >= applied || self.nodes[node].tenure.is_some() {
            return;
        }
        match Kitchen::from_rows(rows) {
            Ok(kitchen) => {
                let mono = self.mono(node);
                let it = &mut self.nodes[node];
                (it.kitchen, it.archive, it.applied) = (kitchen, archive, applied);
                it.kitchen_clock.after_apply(it.kitchen.now(), false, Stamp::NewCharge, mono);
                self.seen.count("snapshots installed");
            }
            Err(bad) => self.fail(bad.to_string()),
        }
    }

    /// Simulates a disk flush. A later power cut rolls back to this state.
    pub fn save(&mut self, node: usize) {
        let it = &mut self.nodes[node];
        it.saved = (it.kitchen.clone(), it.archive.clone(), it.applied);
    }
}

/// Returns true if the entry was timestamped by the node in charge. `raft::state_machine` uses the same rule.
fn has_reliable_timestamp(entry: &Entry) -> bool {
    entry.epoch.is_some() || matches!(entry.command, Command::TakeCharge { .. })
}

fn shorten(text: &str) -> String {
    text.chars().take(400).collect()
}
