//! Starts and ends a node's tenure, and runs its periodic work. All decisions are made by the real controller code. The async tasks in
//! `leader::serve` are replaced by simulation events, which are handled here and in `ears`, `voice` and `deadlines`.

use std::collections::BTreeSet;

use brigade_controller::leader::heartbeats::HeartbeatReport;
use brigade_controller::leader::memory::Memory;
use brigade_controller::leader::monitor::ImpairmentDetector;
use brigade_controller::leader::rules;
use brigade_kitchen::{Command, DeviceId, Epoch, Millis, Reply};
use brigade_protocol::LeaderState;

use crate::agenda::Event;
use crate::raft::Purpose;
use crate::run::Simulation;

const TICK_MS: Millis = 200;

/// State of a node in charge, like `leader::Tenure`.
pub struct Tenure {
    pub number: u64,
    pub epoch: Epoch,
    pub since_ms: Millis,
    pub memory: Memory,
    pub impairment_detector: ImpairmentDetector,
    pub heartbeat_reports: (Millis, Vec<HeartbeatReport>),
    pub judging: BTreeSet<DeviceId>,
    pub deadlines_proposed: bool,
    pub last_deadline: Option<Millis>,
    pub repeats: u32,
    /// Time and kitchen status of the last report to the backend.
    pub reported: Option<(Millis, String)>,
}

impl Simulation {
    /// Proposes `TakeCharge` on behalf of a leader.
    pub fn try_to_take_charge(&mut self, node: usize) {
        let gap_measured = self.nodes[node].kitchen_clock.anchor().measured;
        self.nodes[node].is_trying = true;
        let command =
            Command::TakeCharge { node: node as u64 + 1, incarnation: 1, gap_measured, kitchen: String::new() };
        self.propose(node, command, None, Purpose::Charge);
    }

    /// Handles the reply to a node's proposal. If the reply is None, the outcome is unknown.
    pub fn answered(&mut self, node: usize, purpose: Purpose, reply: Option<Reply>) {
        match (purpose, reply) {
            (Purpose::Charge, reply) => self.charge_answered(node, reply),
            (Purpose::Order(order), reply) => self.order_answered(order, reply),
            (Purpose::Report(_), None) => self.end_tenure(node, "its entries are no longer being committed"),
            (Purpose::Report(command), Some(Reply::Refused(_))) => {
                if let Some(tenure) = &mut self.nodes[node].tenure {
                    tenure.memory.refuse(command);
                }
            }
            (Purpose::Judgement(device), reply) => {
                if let Some(tenure) = &mut self.nodes[node].tenure {
                    tenure.judging.remove(&device);
                    if reply.is_some() {
                        tenure.memory.unsettled.remove(&device);
                    }
                }
            }
            (Purpose::Deadlines, None) => self.end_tenure(node, "its entries are no longer being committed"),
            (Purpose::Deadlines, Some(_)) => {
                self.continue_after_deadlines(node);
            }
            (Purpose::Report(_), Some(_)) | (Purpose::Other, _) => {}
        }
    }

    fn charge_answered(&mut self, node: usize, reply: Option<Reply>) {
        self.nodes[node].is_trying = false;
        let Some(Reply::InCharge { epoch }) = reply else { return };
        if self.nodes[node].kitchen.epoch() != epoch {
            return;
        }
        self.tenures += 1;
        // Keep the highest epoch, because replies can arrive late. By the time a node learns that its takeover succeeded, another node may
        // already have replaced it.
        self.raft.last_in_charge = self.raft.last_in_charge.max(Some((epoch, node, self.now)));
        let memory = Memory { pulses: self.nodes[node].pulses.clone(), ..Memory::default() };
        let (number, since_ms) = (self.tenures, self.mono(node));
        let (impairment_detector, heartbeat_reports) = (ImpairmentDetector::default(), (0, Vec::new()));
        let judging = Default::default();
        let (deadlines_proposed, last_deadline, repeats) = (false, None, 0);
        let tenure = Tenure {
            number,
            epoch,
            since_ms,
            memory,
            impairment_detector,
            heartbeat_reports,
            judging,
            deadlines_proposed,
            last_deadline,
            repeats,
            reported: None,
        };
        self.nodes[node].tenure = Some(tenure);
        self.trace.note(|| format!("node {} is in charge: epoch {epoch}", node + 1));
        self.seen.count("tenures");
        self.raise_rules(node, true);
        self.announce(node, LeaderState::Up);
        let process = self.nodes[node].process;
        self.agenda.at(self.now, Event::Tick { node, process, tenure: number });
        self.agenda.at(self.now, Event::AskBackend { node, process, tenure: number });
        self.dispatch(node);
        self.plan_deadlines(node);
    }

    /// Ends a node's tenure. The node closes its connections, and discards the state of the tenure.
    pub fn end_tenure(&mut self, node: usize, why: &str) {
        self.nodes[node].is_trying = false;
        if self.nodes[node].tenure.take().is_none() {
            return;
        }
        self.trace.note(|| format!("the tenure of node {} ends: {why}", node + 1));
        let process = self.nodes[node].process;
        for broker in 0..self.brokers.len() {
            self.nodes[node].connections[broker] = None;
            self.nodes[node].subscribed_at[broker] = None;
            let at = self.now + self.chance.between(5, 100);
            self.agenda.at(at, Event::NodeConnects { node, process, broker });
        }
    }

    /// Ends a node's tenure and transfers leadership.
    pub fn hand_over(&mut self, node: usize, why: &str) {
        self.announce(node, LeaderState::Down);
        self.end_tenure(node, why);
        if self.raft.leader == Some(node) && self.nodes[node].hears_peers(self.now) {
            self.nodes[node].leading_term = None;
            self.seen.count("leadership handed over");
            self.elect(Some(node));
        }
    }

    /// Performs the periodic work of a node in charge: sends instructions, monitors devices, and raises the rules version.
    pub fn tick(&mut self, node: usize, number: u64) {
        if self.nodes[node].tenure.as_ref().is_none_or(|t| t.number != number) {
            return;
        }
        let process = self.nodes[node].process;
        self.agenda.at(self.now + TICK_MS, Event::Tick { node, process, tenure: number });
        self.dispatch(node);
        self.monitor(node);
        self.raise_rules(node, false);
    }

    /// Proposes a newer rules version as soon as all members support it.
    fn raise_rules(&mut self, node: usize, is_starting: bool) {
        let heard = self.nodes.iter().zip(1u64..).filter(|(it, _)| it.has_run).map(|(it, id)| (id, it.knows)).collect();
        let (it, members) = (&self.nodes[node], 1..=self.nodes.len() as u64);
        let epoch = it.tenure.as_ref().map(|t| t.epoch);
        let due = match is_starting {
            true => rules::due_at_start(&it.kitchen, members, &heard),
            false => rules::due(it.kitchen.rules(), members, &heard),
        };
        if let Some(to) = due {
            self.seen.count("rules version raised");
            self.propose(node, Command::RaiseRules { to }, epoch, Purpose::Other);
        }
    }
}
