//! Models Raft as the application sees it: one log, one leader per term, and majority commits.
//!
//! As in Raft, a commit needs a majority, and a disconnected leader still believes that it is the leader. The next leader commits a prefix
//! of the previous leader's uncommitted proposals, and the rest are lost. An error never proves that an entry was not applied. Votes,
//! disks and networks are tested with real replicas in crates/replica/tests/storage, tests/system/chaos and tests/system/power.

use std::collections::VecDeque;

use brigade_kitchen::{Command, Entry, Epoch, Millis, Reply};

use crate::agenda::Event;
use crate::run::Simulation;

/// Interval at which replicas check the leader.
pub const WATCH_MS: Millis = 50;

/// Interval at which replicas compare their wall clocks.
const GREETING_MS: Millis = 1_000;

/// Proposal timeout. Once it expires, the outcome is unknown.
const PROPOSE_LIMIT_MS: Millis = 3_000;

/// Minimum election timeout. The quorum lease expires this long after the last acknowledgement by a majority.
pub const QUORUM_LEASE_MS: Millis = 150;

/// Purpose of a proposal. It determines how the reply is handled.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "most proposals are reports")]
pub enum Purpose {
    /// Take charge.
    Charge,
    /// Record a device's report.
    Report(Command),
    /// Record that a device is lost, or has returned.
    Judgement(brigade_kitchen::DeviceId),
    /// Record that deadlines have passed.
    Deadlines,
    /// Place a client's order, which is identified by its index.
    Order(usize),
    /// Any other proposal. The reply is ignored, because the command will be proposed again if it is still needed.
    Other,
}

/// An entry that is not yet committed.
#[derive(Clone, Debug)]
pub struct Proposal {
    id: u64,
    node: usize,
    process: u32,
    term: u64,
    entry: Entry,
    true_wall: u64,
}

/// A log entry, with the ID of the proposal that created it.
pub struct Logged {
    pub entry: Entry,
    pub proposal: u64,
    /// True wall-clock time at which the entry was proposed.
    pub true_wall: u64,
}

/// State of the cluster.
#[derive(Default)]
pub struct Raft {
    pub log: Vec<Logged>,
    pub term: u64,
    pub leader: Option<usize>,
    /// The takeover with the highest epoch so far, as (epoch, node, time).
    pub last_in_charge: Option<(brigade_kitchen::Epoch, usize, Millis)>,
    pending: VecDeque<Proposal>,
    waiting: std::collections::BTreeMap<u64, (usize, u32, Purpose)>,
    proposals: u64,
    committed_at: Millis,
    /// Time at which the injected disk slowdown ends. Commits take longer until then.
    pub slow_until: Millis,
    silent_since: Option<Millis>,
    patience_ms: Millis,
}

impl Raft {
    /// Returns true if the proposal was made by this process on this node, and the process is still waiting for the reply.
    pub fn is_waited_for(&self, proposal: u64, node: usize, process: u32) -> bool {
        self.waiting.get(&proposal).is_some_and(|(proposer, its, _)| (*proposer, *its) == (node, process))
    }
}

impl Simulation {
    /// Returns the nodes that can reach each other.
    fn connected(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|n| self.nodes[*n].hears_peers(self.now)).collect()
    }

    fn is_majority(&self, nodes: &[usize]) -> bool {
        2 * nodes.len() > self.nodes.len()
    }

    fn leader_is_healthy(&self) -> bool {
        let connected = self.connected();
        // A restarted leader has lost its leadership and must be elected again.
        let leads = |l: usize| connected.contains(&l) && self.nodes[l].leading_term == Some(self.raft.term);
        self.raft.leader.is_some_and(leads) && self.is_majority(&connected)
    }

    /// Checks the leader's health. Renews its quorum lease, holds an election if needed, and informs nodes about a new leader.
    pub fn raft_watch(&mut self) {
        self.agenda.at(self.now + WATCH_MS, Event::RaftWatch);
        let connected = self.connected();
        if self.now % GREETING_MS < WATCH_MS {
            self.exchange_clocks(&connected);
        }
        if self.leader_is_healthy() {
            self.raft.silent_since = None;
            let leader = self.raft.leader.expect("a healthy cluster has a leader");
            self.nodes[leader].acked_at = self.now;
            self.send_time(leader, &connected);
        } else if self.raft.silent_since.is_none() {
            self.raft.silent_since = Some(self.now);
            // An election may begin before the leader's quorum lease has expired. For example, one voter may have restarted and lost track
            // of the lease, and other voters may consider the leader dead.
            let at_once = self.chance.happens(5_000);
            self.raft.patience_ms = self.chance.between(if at_once { 0 } else { QUORUM_LEASE_MS }, 500);
        } else if self.raft.silent_since.is_some_and(|at| at + self.raft.patience_ms <= self.now) {
            self.elect(None);
        }
        for node in connected {
            self.learn_of_leader(node);
        }
    }

    /// Sends the leader's time to the followers, as heartbeats do.
    fn send_time(&mut self, leader: usize, connected: &[usize]) {
        let is_measured = self.nodes[leader].kitchen_clock.anchor().measured;
        let time = self.kitchen_now(leader);
        for follower in connected.iter().copied().filter(|node| is_measured && *node != leader) {
            let mono = self.mono(follower);
            self.nodes[follower].kitchen_clock.follow_leader_time(time, mono);
        }
    }

    fn learn_of_leader(&mut self, node: usize) {
        let (term, leads) = (self.raft.term, self.raft.leader == Some(node));
        let before = self.nodes[node].leading_term;
        if before.is_some_and(|t| t < term || !leads) {
            self.nodes[node].leading_term = None;
            self.end_tenure(node, "another node leads");
        }
        if leads && self.nodes[node].leading_term == Some(term) && !self.nodes[node].is_serving_or_trying() {
            self.try_to_take_charge(node);
        }
        if self.nodes[node].applied < self.raft.log.len() as u64 && self.raft.leader != Some(node) {
            let (at, process) = (self.now + self.chance.between(0, 8), self.nodes[node].process);
            self.agenda.at(at, Event::Apply { node, process });
        }
    }

    /// Elects a random leader other than `except`, if a majority is connected.
    pub fn elect(&mut self, except: Option<usize>) {
        let connected = self.connected();
        if !self.is_majority(&connected) {
            return;
        }
        self.exchange_clocks(&connected);
        let candidates: Vec<usize> = connected.into_iter().filter(|n| Some(*n) != except).collect();
        let leader = candidates[self.chance.below(candidates.len())];
        self.raft.term += 1;
        self.raft.leader = Some(leader);
        self.raft.silent_since = None;
        self.settle_pending();
        let term = self.raft.term;
        self.nodes[leader].leading_term = Some(term);
        self.nodes[leader].acked_at = self.now;
        self.trace.note(|| format!("node {} is leader in term {term}", leader + 1));
        self.seen.count("elections");
        self.apply_all(leader);
        self.try_to_take_charge(leader);
    }

    /// Resolves the previous leader's uncommitted proposals: the next leader commits a prefix of random length, and the remaining proposals
    /// are lost.
    fn settle_pending(&mut self) {
        let kept = self.chance.below(self.raft.pending.len() + 1);
        let pending: Vec<Proposal> = self.raft.pending.drain(..).collect();
        for (n, proposal) in pending.into_iter().enumerate() {
            if n < kept {
                self.seen.count("entries committed by the next leader");
                self.raft.log.push(Logged {
                    entry: proposal.entry,
                    proposal: proposal.id,
                    true_wall: proposal.true_wall,
                });
            } else {
                self.seen.count("entries lost with their leader");
            }
        }
    }

    /// Proposes a command on behalf of `node`. The reply is passed to `answered`.
    pub fn propose(&mut self, node: usize, command: Command, epoch: Option<Epoch>, purpose: Purpose) {
        self.raft.proposals += 1;
        let (id, process) = (self.raft.proposals, self.nodes[node].process);
        self.raft.waiting.insert(id, (node, process, purpose));
        let Some(term) = self.nodes[node].leading_term else {
            return self.agenda.at(self.now, Event::GiveUp { proposal: id });
        };
        self.agenda.at(self.now + PROPOSE_LIMIT_MS, Event::GiveUp { proposal: id });
        if term != self.raft.term {
            return;
        }
        let entry = Entry { at: self.kitchen_now(node), wall: self.wall(node), epoch, asked: None, command };
        self.check_timestamp(node, entry.wall);
        self.raft.pending.push_back(Proposal { id, node, process, term, entry, true_wall: self.true_wall() });
        let latency_ms = match (self.now < self.raft.slow_until, self.chance.happens(50)) {
            (true, _) => self.chance.between(400, 2_500),
            (false, true) => self.chance.between(20, 400),
            (false, false) => self.chance.between(1, 4),
        };
        self.raft.committed_at = self.raft.committed_at.max(self.now + latency_ms);
        self.agenda.at(self.raft.committed_at, Event::Commit { proposal: id });
    }

    /// Commits all proposals up to `id`, in the order they were made, provided that the proposer is still the leader and has a quorum.
    pub fn commit(&mut self, id: u64) {
        let Some(first) = self.raft.pending.front() else { return };
        if first.id > id {
            return;
        }
        let (node, process, term) = (first.node, first.process, first.term);
        let leads = self.raft.leader == Some(node) && term == self.raft.term && self.nodes[node].process == process;
        if !leads || !self.leader_is_healthy() {
            return self.agenda.at(self.now + WATCH_MS, Event::Commit { proposal: id });
        }
        while self.raft.pending.front().is_some_and(|p| p.id <= id) {
            let proposal = self.raft.pending.pop_front().expect("the queue is not empty");
            self.raft.log.push(Logged { entry: proposal.entry, proposal: proposal.id, true_wall: proposal.true_wall });
        }
        self.apply_all(node);
        for follower in self.connected().into_iter().filter(|n| *n != node) {
            let (at, process) = (self.now + self.chance.between(0, 8), self.nodes[follower].process);
            self.agenda.at(at, Event::Apply { node: follower, process });
        }
    }

    /// Delivers the reply to the proposer once the proposer has applied the entry locally.
    pub fn reply_to_proposer(&mut self, node: usize, proposal: u64, reply: &Reply) {
        if self.raft.is_waited_for(proposal, node, self.nodes[node].process) {
            let (_, _, purpose) = self.raft.waiting.remove(&proposal).expect("a reply is awaited");
            self.answered(node, purpose, Some(reply.clone()));
        }
    }

    /// Times out a proposal, leaving its outcome unknown.
    pub fn give_up(&mut self, proposal: u64) {
        let Some((node, process, purpose)) = self.raft.waiting.remove(&proposal) else { return };
        if self.nodes[node].process == process && self.nodes[node].is_up {
            self.answered(node, purpose, None);
        } else if let Purpose::Order(order) = purpose {
            self.order_answered(order, None);
        }
    }
}
