//! Random faults. The seed determines their kind, frequency and duration, so some runs have many faults and some have none.

use brigade_device_sim::sim::{Faults, Grip};
use brigade_kitchen::DeviceKind;
use brigade_kitchen::Millis;

use crate::agenda::Event;
use crate::bus::NetworkFaults;
use crate::run::Simulation;

const HOUR_MS: Millis = 3_600_000;

/// A fault that is repaired later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A controller process is dead.
    Dead(usize),
    /// A controller can't communicate with the other controllers.
    NoPeers(usize),
    /// A controller and a broker can't communicate.
    NoBroker(usize, usize),
    /// A broker is dead, and its retained messages are lost.
    BrokerDead(usize),
    /// A device has no power.
    NoPower(usize),
    /// A device and its broker can't communicate, but the connection stays open.
    Cut(usize),
    /// A device's outgoing messages are lost. It still receives messages.
    Mute(usize),
    /// The emergency stop of a device is pressed.
    Stopped(usize),
    /// A device has simulated faults, such as tasks that hang or fail.
    Bad(usize),
    /// Messages are lost, duplicated, delayed and reordered.
    NetworkFaults,
}

/// Frequency and kinds of faults in a run.
#[derive(Clone, Copy, Debug)]
pub struct FaultPlan {
    /// Approximate mean time between faults, in milliseconds. Zero disables faults.
    pub every_ms: Millis,
    /// Whether each group of faults is enabled, in this order: controllers, brokers, devices, network, ambushes (faults triggered by a
    /// specific event), outages.
    pub groups: [bool; 6],
}

impl FaultPlan {
    /// Chooses the frequency and kinds of faults at random.
    pub fn random(sim: &mut Simulation) -> Self {
        let every_ms = [0, 60_000, 25_000, 10_000, 5_000][sim.chance.below(5)];
        let mut groups = [false; 6];
        groups.iter_mut().for_each(|g| *g = sim.chance.happens(7_000));
        Self { every_ms, groups }
    }
}

impl Simulation {
    /// Injects a random fault, and schedules the next one.
    pub fn inject_fault(&mut self) {
        if self.is_healed || self.fault_plan.every_ms == 0 {
            return;
        }
        let at = self.now + self.chance.between(self.fault_plan.every_ms / 4, 2 * self.fault_plan.every_ms);
        self.agenda.at(at, Event::InjectFault);
        let groups: Vec<usize> = (0..6).filter(|g| self.fault_plan.groups[*g]).collect();
        if groups.is_empty() {
            return;
        }
        match groups[self.chance.below(groups.len())] {
            0 => self.break_controller(),
            1 => self.break_broker(),
            2 => self.break_device(),
            3 => self.degrade_network(),
            4 => self.set_ambush(),
            _ => self.begin_outage(),
        }
    }

    pub fn repair_later(&mut self, fault: Fault, from_ms: Millis, to_ms: Millis) {
        let span_ms = self.chance.between(from_ms, to_ms);
        self.trace.note(|| format!("!! {fault:?} for {span_ms} ms"));
        self.agenda.at(self.now + span_ms, Event::Repaired(fault));
    }

    fn break_controller(&mut self) {
        let node = match (self.raft.leader, self.chance.happens(6_000)) {
            (Some(leader), true) => leader,
            _ => self.chance.below(self.nodes.len()),
        };
        match self.chance.below(9) {
            0 | 1 => {
                let power_cut = self.chance.happens(3_000);
                self.seen.count(if self.raft.leader == Some(node) { "leaders killed" } else { "followers killed" });
                self.crash(node, power_cut);
                self.repair_later(Fault::Dead(node), 500, 20_000);
            }
            2 => {
                self.seen.count("all controllers killed");
                for node in 0..self.nodes.len() {
                    self.crash(node, true);
                    self.repair_later(Fault::Dead(node), 1_000, 15_000);
                }
            }
            3 | 4 => {
                let span_ms = self.chance.between(200, 40_000);
                self.nodes[node].paused_until = self.now + span_ms;
                self.seen.count("controllers frozen");
                self.trace.note(|| format!("!! Frozen({node}) for {span_ms} ms"));
            }
            5 => {
                self.nodes[node].stall_ms = self.chance.between(100, 60_000);
                self.seen.count("controllers frozen while sending");
            }
            6 | 7 => {
                self.cut_from_peers(node, 200, 30_000);
            }
            _ => {
                let shift_ms = self.chance.between(0, 6 * HOUR_MS) as i64 - 3 * HOUR_MS as i64;
                self.nodes[self.drifter].wall_shift_ms = shift_ms;
                self.seen.count("clocks jumped");
            }
        }
    }

    /// Starts an outage during which the controllers either can't make decisions or can't be reached. Baking continues in the meantime.
    fn begin_outage(&mut self) {
        if self.chance.happens(1_000) {
            return self.cut_power_for_night();
        }
        let span_ms = [5_000, 20_000, 60_000, 120_000][self.chance.below(4)];
        let spared = self.chance.below(self.nodes.len());
        let others: Vec<usize> = (0..self.nodes.len()).filter(|n| *n != spared).collect();
        match self.chance.below(4) {
            0 => {
                self.seen.count("outages: no link between the controllers");
                self.cut_all_links(span_ms);
            }
            1 => {
                self.seen.count("outages: two controllers frozen");
                others.iter().for_each(|node| self.nodes[*node].paused_until = self.now + span_ms);
            }
            2 => {
                self.seen.count("outages: two controllers dead");
                for node in others {
                    self.crash(node, false);
                    self.repair_later(Fault::Dead(node), span_ms, span_ms + 500);
                }
            }
            _ => {
                self.seen.count("outages: no broker");
                for broker in 0..self.brokers.len() {
                    self.kill_broker(broker);
                    self.repair_later(Fault::BrokerDead(broker), span_ms, span_ms + 500);
                }
            }
        }
    }

    /// Switches off all controllers and devices for twelve hours.
    fn cut_power_for_night(&mut self) {
        self.seen.count("nights without power");
        for node in 0..self.nodes.len() {
            self.crash(node, true);
            self.repair_later(Fault::Dead(node), 10_000, 25_000);
        }
        for device in 0..self.count_installed() {
            self.lose_power(device);
            self.repair_later(Fault::NoPower(device), 10_000, 25_000);
        }
        self.nights_ms += 12 * HOUR_MS;
    }

    /// Cuts all links between controllers. Devices and brokers remain reachable.
    pub fn cut_all_links(&mut self, span_ms: Millis) {
        (0..self.nodes.len()).for_each(|node| self.cut_from_peers(node, span_ms, span_ms + 500));
    }

    fn break_broker(&mut self) {
        let broker = self.chance.below(self.brokers.len());
        if self.chance.happens(5_000) {
            self.kill_broker(broker);
            self.seen.count("brokers killed");
            return self.repair_later(Fault::BrokerDead(broker), 200, 20_000);
        }
        let node = self.chance.below(self.nodes.len());
        self.cut_from_broker(node, broker, 500, 30_000);
    }

    /// Cuts a controller off from the other controllers.
    pub fn cut_from_peers(&mut self, node: usize, from_ms: Millis, to_ms: Millis) {
        self.nodes[node].cut_from_peers = true;
        self.seen.count("controllers cut off");
        self.repair_later(Fault::NoPeers(node), from_ms, to_ms);
    }

    /// Cuts the link between a controller and a broker. The controller detects this after 3 s.
    pub fn cut_from_broker(&mut self, node: usize, broker: usize, from_ms: Millis, to_ms: Millis) {
        self.nodes[node].cut_brokers[broker] = true;
        self.seen.count("controllers cut off from a broker");
        if let Some(connection) = self.nodes[node].connections[broker] {
            self.agenda.at(self.now + 3_000, Event::NodeLinkDies { node, broker, connection });
        }
        self.repair_later(Fault::NoBroker(node, broker), from_ms, to_ms);
    }

    /// Cuts a device off from its broker, in both directions.
    pub fn cut_off(&mut self, device: usize, from_ms: Millis, to_ms: Millis) {
        self.devices[device].is_cut = true;
        self.seen.count("devices cut off");
        self.repair_later(Fault::Cut(device), from_ms, to_ms);
    }

    /// Makes a device's tasks hang until its watchdog aborts them.
    pub fn hang(&mut self, device: usize) {
        self.devices[device].knobs.change(|f| f.stuck = true);
        self.repair_later(Fault::Bad(device), 20_000, 60_000);
    }

    fn break_device(&mut self) {
        let device = self.chance.below(self.count_installed());
        match self.chance.below(13) {
            10 => {
                self.seen.count("cooks absent");
                self.cook_away_until = self.now + self.chance.between(60_000, 600_000);
            }
            11 => {
                let lag_ms = self.chance.between(100, 2_500);
                self.seen.count("late sensors");
                self.trace.note(|| format!("!! the sensors of {} are {lag_ms} ms late", self.devices[device].id));
                self.devices[device].knobs.delay_sensors(lag_ms);
            }
            12 => self.jam(device),
            0 | 1 => {
                self.seen.count("devices without power");
                self.lose_power(device);
                self.repair_later(Fault::NoPower(device), 300, 60_000);
            }
            2 | 3 => {
                self.cut_off(device, 500, 60_000);
            }
            // These always need a person, and a kitchen with adapters has none.
            4 | 5 if self.has_adapters() => {}
            4 => self.press_stop(device),
            5 => self.plug_in_twin(),
            6 | 7 if self.devices[device].facts.kind == DeviceKind::Camera => self.blur_camera(device),
            6 | 7 if self.devices[device].facts.kind == DeviceKind::Oven => {
                self.seen.count("cold ovens");
                self.devices[device].knobs.change(|f| f.cold = true);
                self.wake_device(device, 1);
                self.repair_later(Fault::Bad(device), 20_000, 300_000);
            }
            _ => {
                let faults = self.random_faults();
                self.trace.note(|| format!("!! {} {faults:?}", self.devices[device].id));
                self.devices[device].knobs.change(|f| *f = Faults { estop: f.estop, ..faults });
                self.seen.count("devices with faults");
                self.repair_later(Fault::Bad(device), 1_000, 90_000);
            }
        }
    }

    /// Makes a robot fail one of its next tasks, with its gripper in a random state.
    fn jam(&mut self, device: usize) {
        let it = &self.devices[device];
        let action = it.facts.actions[self.chance.below(it.facts.actions.len())].name.known();
        if let Some(action) = action.filter(|_| it.facts.kind.is_robot()) {
            self.seen.count("jams");
            it.knobs.jam_next(action, [Grip::Empty, Grip::Full, Grip::Unknown][self.chance.below(3)]);
        }
    }

    /// Makes a camera return wrong or UNSURE verdicts for long enough to affect several pizzas.
    pub fn blur_camera(&mut self, device: usize) {
        self.trace.note(|| format!("!! {} is blurred", self.devices[device].id));
        self.devices[device].knobs.change(|f| (f.wrong_verdict_pct, f.unsure_pct) = (30, 30));
        self.repair_later(Fault::Bad(device), 60_000, 300_000);
    }

    pub fn lose_power(&mut self, device: usize) {
        self.schedule_will(device);
        self.power_off(device);
    }

    /// Schedules the publication of a device's will message. Publication is delayed because brokers take time to detect a broken
    /// connection.
    pub fn schedule_will(&mut self, device: usize) {
        let will = self.devices[device].connection.and_then(|c| self.wills.remove(&c));
        if let Some((broker, process, packet)) = will {
            let at = self.now + self.chance.between(1, 8_000);
            self.agenda.at(at, Event::Will { broker, process, packet });
        }
    }

    fn random_faults(&mut self) -> Faults {
        let mut faults = Faults::default();
        match self.chance.below(7) {
            0 => faults.silent = true,
            1 => faults.slow_pct = self.chance.between(60, 300) as u32,
            2 => faults.stuck = true,
            3 => faults.refuse = true,
            4 => faults.fail = true,
            5 => faults.double_report = true,
            _ => faults.lost_reports = self.chance.between(1, 30) as u32,
        }
        faults
    }

    fn degrade_network(&mut self) {
        let delay_ms_max = [500, 5_000, 60_000][self.chance.below(3)];
        self.network_faults = NetworkFaults {
            lost: self.chance.between(0, 1_500),
            doubled: self.chance.between(0, 1_500),
            delayed: self.chance.between(0, 2_000),
            delay_ms_max,
        };
        self.seen.count("periods of network degradation");
        self.repair_later(Fault::NetworkFaults, 1_000, 60_000);
    }

    /// Repairs a fault.
    pub fn repair(&mut self, fault: Fault) {
        self.trace.note(|| format!("!! {fault:?} ended"));
        match fault {
            Fault::Dead(node) => {
                self.restart(node);
                self.maybe_snapshot(node);
            }
            Fault::NoPeers(node) => {
                self.nodes[node].cut_from_peers = false;
                self.maybe_snapshot(node);
            }
            Fault::NoBroker(node, broker) => self.nodes[node].cut_brokers[broker] = false,
            Fault::BrokerDead(broker) => self.brokers[broker].is_down = false,
            Fault::NoPower(device) => self.power_up(device),
            Fault::Cut(device) => self.devices[device].is_cut = false,
            Fault::Mute(device) => self.devices[device].is_mute = false,
            Fault::Stopped(device) => self.reset_stop(device),
            Fault::Bad(device) => {
                self.devices[device].knobs.change(|f| *f = Faults { estop: f.estop, ..Faults::default() });
                self.wake_device(device, 1);
            }
            Fault::NetworkFaults => self.network_faults = NetworkFaults::default(),
        }
    }

    /// Occasionally makes a rejoining replica catch up from a snapshot instead of from the log.
    fn maybe_snapshot(&mut self, node: usize) {
        if let Some(leader) = self.raft.leader.filter(|l| *l != node && self.chance.happens(5_000)) {
            self.install_snapshot(node, leader);
        }
    }

    /// Repairs all faults, and prevents new ones.
    pub fn heal(&mut self) {
        self.is_healed = true;
        self.ambush = None;
        self.trace.note(|| "!! all faults end".to_owned());
        for node in 0..self.nodes.len() {
            self.nodes[node].stall_ms = 0;
            self.nodes[node].paused_until = self.nodes[node].paused_until.min(self.now);
            self.repair(Fault::NoPeers(node));
            self.restart(node);
            for broker in 0..self.brokers.len() {
                self.repair(Fault::NoBroker(node, broker));
            }
        }
        (0..self.brokers.len()).for_each(|broker| self.repair(Fault::BrokerDead(broker)));
        for device in 0..self.devices.len() {
            self.devices[device].knobs.end_mishaps();
            for fault in [Fault::Cut(device), Fault::Mute(device), Fault::Stopped(device), Fault::Bad(device)] {
                self.repair(fault);
            }
        }
        (0..self.count_installed()).for_each(|device| self.power_up(device));
        self.repair(Fault::NetworkFaults);
    }
}
