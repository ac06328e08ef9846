//! Handles a node's incoming messages: answers heartbeats, and monitors the devices. If heartbeats stop arriving, determines whether the
//! node or the devices are at fault.

use brigade_controller::leader::heartbeats::{HeartbeatReport, merged};
use brigade_controller::leader::intake::{self, MessageAction};
use brigade_controller::leader::lease;
use brigade_controller::leader::memory::Pulse;
use brigade_controller::leader::monitor::{MonitorInput, devices_to_judge, judge_liveness};
use brigade_kitchen::{Command, DeviceId, Life, Millis};
use brigade_protocol::{Heartbeat, LeaderState, Leaf, Topic, decode};

use crate::agenda::Event;
use crate::bus::{Packet, Sender};
use crate::raft::Purpose;
use crate::run::Simulation;

const HEARTBEAT_REPORT_MS: Millis = 1_000;

impl Simulation {
    /// Handles an incoming message. A node that is not in charge records heartbeats and ignores all other messages.
    pub fn node_receives(&mut self, node: usize, broker: usize, packet: &Packet, retained: bool) {
        let mono = self.mono(node);
        let it = &mut self.nodes[node];
        let Some(tenure) = &mut it.tenure else {
            if let (Topic::Device(device, Leaf::Hb), false) = (&packet.topic, retained)
                && let Ok(beat) = decode::<Heartbeat>(&packet.bytes)
            {
                let pulse = Pulse::of(&beat, broker, mono, it.pulses.get(device));
                it.pulses.insert(device.clone(), pulse);
            }
            return;
        };
        let meaning =
            intake::read(&it.kitchen, &mut tenure.memory, broker, &packet.topic, &packet.bytes, retained, mono);
        let epoch = tenure.epoch;
        match meaning {
            Err(error) => self.fail(format!("a valid message was rejected: {error}")),
            Ok(MessageAction::Nothing) => {}
            Ok(MessageAction::Beat(device, beat)) => {
                let pulses = &mut self.nodes[node].pulses;
                let pulse = Pulse::of(&beat, broker, mono, pulses.get(&device));
                pulses.insert(device.clone(), pulse);
                self.answer_beat(node, broker, &device, &beat);
            }
            Ok(MessageAction::Record(command)) => {
                self.propose(node, command.clone(), Some(epoch), Purpose::Report(command));
            }
            Ok(MessageAction::Leader(said)) => {
                if intake::is_outdated_leader_message(&said, epoch) && self.quorum_holds(node) {
                    self.announce(node, LeaderState::Up);
                }
            }
        }
    }

    fn answer_beat(&mut self, node: usize, broker: usize, device: &DeviceId, beat: &Heartbeat) {
        if !self.quorum_holds(node) {
            return self.seen.count("heartbeats not answered for lack of a quorum lease");
        }
        let now = self.kitchen_now(node);
        let it = &mut self.nodes[node];
        let Some(tenure) = &mut it.tenure else { return };
        let answer = lease::answer(&it.kitchen, &mut tenure.memory, tenure.epoch, device, beat, now);
        if let Some(answer) = answer {
            self.check_margin(node);
            self.publish(node, Some(broker), Packet::of(Topic::Device(device.clone(), Leaf::Lease), &answer));
        }
    }

    /// Checks an assumption behind all time-based proofs: a deposed leader stops granting leases within the maximum election timeout.
    fn check_margin(&mut self, node: usize) {
        let Some((_, other, at)) = self.raft.last_in_charge.filter(|(_, other, _)| *other != node) else { return };
        let late_ms = self.now - at;
        if late_ms > self.nodes[node].kitchen.settings().election_max_ms {
            self.fail(format!(
                "node {} answered a heartbeat {late_ms} ms after node {} took charge",
                node + 1,
                other + 1
            ));
        }
    }

    pub fn monitor(&mut self, node: usize) {
        let mono = self.mono(node);
        let asked_at = self.nodes[node].tenure.as_ref().map_or(0, |t| t.heartbeat_reports.0);
        let asks = asked_at + HEARTBEAT_REPORT_MS <= mono;
        let heartbeat_reports = if asks { Some(self.heartbeat_reports(node)) } else { None };
        let subscribed_at = self.nodes[node].subscribed_at();
        let it = &mut self.nodes[node];
        let Some(tenure) = &mut it.tenure else { return };
        if let Some(heartbeat_reports) = heartbeat_reports {
            tenure.heartbeat_reports = (mono, heartbeat_reports);
        }
        let others = merged(&tenure.heartbeat_reports.1, tenure.heartbeat_reports.0);
        let hearing = MonitorInput { mono, in_charge_since: tenure.since_ms, subscribed_at, others };
        let devices = devices_to_judge(&it.kitchen, &mut tenure.memory, &hearing);
        let mut verdicts = Vec::new();
        for device in devices {
            if !tenure.judging.contains(&device)
                && let Some((life, named)) = judge_liveness(&it.kitchen, &mut tenure.memory, &hearing, &device)
            {
                tenure.judging.insert(device.clone());
                verdicts.push((device, life, named));
            }
        }
        let epoch = tenure.epoch;
        let impaired =
            tenure.impairment_detector.judge(&it.kitchen, &tenure.memory, &hearing, &tenure.heartbeat_reports.1);
        for (device, life, named) in verdicts {
            if life == Life::Lost {
                self.seen.count("devices lost");
                self.ambush_verdict(&device);
            }
            let command = Command::JudgeDevice { device: device.clone(), life, named };
            self.propose(node, command, Some(epoch), Purpose::Judgement(device));
        }
        if let Some(impaired) = impaired {
            self.seen.count("leadership handed over by a node that missed heartbeats");
            self.hand_over(node, &format!("{impaired:?}"));
        }
    }

    /// Asks every other reachable replica how long ago it last received a heartbeat from each device.
    fn heartbeat_reports(&self, node: usize) -> Vec<HeartbeatReport> {
        if !self.nodes[node].hears_peers(self.now) {
            return Vec::new();
        }
        let others = (0..self.nodes.len()).filter(|n| *n != node && self.nodes[*n].hears_peers(self.now));
        others
            .map(|n| {
                let (it, mono) = (&self.nodes[n], self.mono(n));
                let ages = it.pulses.iter().map(|(id, p)| (id.clone(), mono.saturating_sub(p.heard_ms)));
                HeartbeatReport {
                    listening: it.subscribed_at().is_some(),
                    ages_ms: ages.collect(),
                    ..HeartbeatReport::default()
                }
            })
            .collect()
    }

    /// Connects a node to a broker, and subscribes the node to its topics.
    pub fn node_connects(&mut self, node: usize, broker: usize) {
        let process = self.nodes[node].process;
        if self.nodes[node].connections[broker].is_some() {
            return;
        }
        if self.brokers[broker].is_down || self.nodes[node].cut_brokers[broker] {
            let at = self.now + self.chance.between(200, 500);
            return self.agenda.at(at, Event::NodeConnects { node, process, broker });
        }
        self.links += 1;
        self.nodes[node].connections[broker] = Some(self.links);
        self.nodes[node].subscribed_at[broker] = Some(self.mono(node).max(1));
        self.send_retained(broker, Sender::Node(node));
        self.announce(node, LeaderState::Up);
    }

    /// Drops a node's dead connection, and schedules a reconnect.
    pub fn node_link_dies(&mut self, node: usize, broker: usize, connection: u64) {
        if self.nodes[node].connections[broker] == Some(connection) {
            self.nodes[node].connections[broker] = None;
            self.nodes[node].subscribed_at[broker] = None;
            let (at, process) = (self.now + self.chance.between(20, 500), self.nodes[node].process);
            self.agenda.at(at, Event::NodeConnects { node, process, broker });
        }
    }
}
