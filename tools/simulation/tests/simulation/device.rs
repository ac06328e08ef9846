//! One device: the real `Session` and a simulated `Machine`, with its own clock and an unreliable network.
//!
//! The machine runs in true time, like the physical world. The session uses the device's clock.

use std::rc::Rc;

use brigade_device::{Device, Output, Session};
use brigade_device_sim::sim::{FaultHandle, Faults, Machine, MachineOptions, Place, facts_of};
use brigade_kitchen::{DeviceId, DeviceKind, Lane, Millis};
use brigade_protocol::{After, Facts, Id, Message, TaskStart, Topic};

use crate::adapters::Adapter;
use crate::agenda::Event;
use crate::bus::{Packet, Sender};
use crate::clock::Clock;
use crate::run::Simulation;

/// Maximum delay until a sensor detects a change made by another device.
const SENSE_MS: Millis = 20;

/// Maximum polling interval for a machine.
const POLL_MS: Millis = 1_000;

/// A device, with or without power.
pub struct SimDevice {
    pub id: DeviceId,
    pub facts: Facts,
    pub clock: Clock,
    pub knobs: FaultHandle,
    /// Machine and session, or None if the device has no power.
    pub running: Option<(Machine, Session)>,
    pub adapter: Option<Adapter>,
    pub is_cut: bool,
    /// True if the device's outgoing messages are lost. It still receives messages.
    pub is_mute: bool,
    /// The broker that the device uses, or will try next.
    pub broker: usize,
    pub connection: Option<u64>,
    pub token: u64,
    pub connect_token: u64,
    pub occupied: Vec<Lane>,
}

impl SimDevice {
    pub fn new(id: &str, kind: DeviceKind, stage: Option<&str>, lanes: u8, clock: Clock) -> Self {
        let id: DeviceId = id.parse().expect("a valid ID");
        let stages = stage.map(|s| s.parse().expect("a valid ID")).into_iter().collect();
        let facts = Facts { stages, ..facts_of(kind, (0..lanes).collect(), 100, 1_000) };
        let knobs = FaultHandle::new(Faults::default());
        Self {
            id,
            facts,
            clock,
            knobs,
            running: None,
            adapter: None,
            is_cut: false,
            is_mute: false,
            broker: 0,
            connection: None,
            token: 0,
            connect_token: 0,
            occupied: Vec::new(),
        }
    }

    /// Returns the device's connection if the device is connected to the given broker.
    pub fn connection_to(&self, broker: usize) -> Option<u64> {
        self.connection.filter(|_| self.broker == broker && self.running.is_some())
    }
}

impl Simulation {
    /// Switches a device on, with a new boot ID. Any pizzas that it held are still in place.
    pub fn power_up(&mut self, device: usize) {
        if self.devices[device].running.is_some() || self.unplugged == Some(device) || self.dead.contains(&device) {
            return;
        }
        let (boot, seed) = (self.chance.any() | 1, self.chance.any());
        let it = &self.devices[device];
        let options =
            MachineOptions { id: it.id.clone(), facts: it.facts.clone(), boot, knobs: it.knobs.clone(), seed };
        let shown = it.clock.at(self.now);
        self.world.record().set_time(self.now);
        let mut machine = Machine::new(options, self.world.clone());
        let mut status = machine.status(self.now);
        if let Some(adapter) = &mut self.devices[device].adapter {
            adapter.restart(self.now);
            status = adapter.relay(self.now, &self.world, status, &[]);
        }
        let mut session = Session::new(shown, boot, self.devices[device].facts.clone(), status);
        session.set_pausing(machine.pauses_on_hold());
        self.devices[device].running = Some((machine, session));
        self.note_restart(device);
        self.trace.note(|| format!("{} has power", self.devices[device].id));
        self.reconnect_to_next_broker(device);
        self.wake_device(device, 1);
    }

    /// Switches a device off. Its in-memory state is lost, and it stops heating.
    pub fn power_off(&mut self, device: usize) {
        if self.devices[device].running.take().is_none() {
            return;
        }
        let id = Id::from(self.devices[device].id.clone());
        for lane in self.devices[device].facts.lanes.clone() {
            self.world.pass_time(self.now);
            self.world.switch_off_heat(&Place::new(id.clone(), lane));
        }
        self.world.drive_belt(&id, false);
        self.trace.note(|| format!("{} has no power", self.devices[device].id));
        self.devices[device].connection = None;
        // The device may have started a task at this very instant, so check the recorded physical events before marking the device as dead.
        self.check_record();
        self.checks.device_died(device, &self.devices[device].id);
        self.motions.note_power_loss(&self.devices[device].id);
    }

    /// Closes the connection, and tries the next broker after a random delay.
    pub fn reconnect_to_next_broker(&mut self, device: usize) {
        let wait_ms = self.chance.between(0, 1_000);
        let brokers = self.brokers.len();
        let it = &mut self.devices[device];
        if let Some((_, session)) = &mut it.running {
            session.disconnected();
        }
        it.connection = None;
        it.broker = (it.broker + 1) % brokers;
        it.connect_token += 1;
        let token = it.connect_token;
        self.agenda.at(self.now + wait_ms, Event::DeviceConnects { device, token });
    }

    /// Connects and subscribes. If that fails, tries the next broker.
    pub fn device_connects(&mut self, device: usize, token: u64) {
        if self.devices[device].connect_token != token || self.devices[device].connection.is_some() {
            return;
        }
        let broker = self.devices[device].broker;
        if self.devices[device].is_cut || self.brokers[broker].is_down {
            return self.reconnect_to_next_broker(device);
        }
        self.disconnect_twin(device);
        self.links += 1;
        let (now, connection) = (self.now, self.links);
        let it = &mut self.devices[device];
        let shown = it.clock.at(now);
        let Some((_, session)) = &mut it.running else { return };
        let will = Message::from(session.next_will());
        let outputs = session.connected(shown);
        it.connection = Some(connection);
        let topic = Topic::Device(it.id.clone(), will.leaf());
        let (process, packet) = (self.brokers[broker].process, Rc::new(Packet { topic, bytes: will.encode() }));
        self.wills.insert(connection, (broker, process, packet));
        self.send_retained(broker, Sender::Device(device));
        self.handle_outputs(device, outputs);
    }

    /// Handles an incoming message.
    pub fn device_receives(&mut self, device: usize, connection: u64, packet: &Packet, retained: bool) {
        if self.devices[device].connection != Some(connection) || self.devices[device].is_cut {
            return;
        }
        let now = self.now;
        let it = &mut self.devices[device];
        let shown = it.clock.at(now);
        let Some((_, session)) = it.running.as_mut().filter(|_| !it.knobs.get().silent) else { return };
        let leaf = packet.topic.leaf();
        self.checks.device_receives(device, shown, leaf, retained, &packet.bytes);
        let outputs = session.receive_bytes(shown, leaf, retained, &packet.bytes);
        if let Err(why) = self.checks.check_refusals(device, &self.devices[device].id, &outputs) {
            self.fail(why);
        }
        self.handle_outputs(device, outputs);
        self.wake_device(device, 0);
    }

    /// Polls the machine and advances the session's time.
    pub fn device_wakes(&mut self, device: usize, token: u64) {
        if self.devices[device].token != token {
            return;
        }
        let now = self.now;
        self.world.record().set_time(now);
        let hoppers = self.read_hoppers(device);
        let it = &mut self.devices[device];
        let shown = it.clock.at(now);
        let Some((machine, session)) = &mut it.running else { return };
        let happenings = machine.poll(now);
        let mut status = brigade_device::Status { hoppers, ..machine.status(now) };
        it.occupied = status.holds.iter().map(|h| h.lane).collect();
        if let Some(adapter) = &mut it.adapter {
            status = adapter.relay(now, &self.world, status, &happenings);
        }
        let mut outputs = session.observe(shown, status, happenings);
        outputs.extend(session.tick(shown));
        self.handle_outputs(device, outputs);
        self.wake_sensors(device);
        let it = &self.devices[device];
        let Some((machine, session)) = &it.running else { return };
        let session_ms = session.next_deadline(shown).map(|at| it.clock.when(at).saturating_sub(now));
        let wait_ms = [session_ms, machine.next_change_ms(), Some(POLL_MS)].into_iter().flatten().min();
        self.wake_device(device, wait_ms.unwrap_or(POLL_MS).max(1));
    }

    /// Schedules the next poll of a device.
    pub fn wake_device(&mut self, device: usize, in_ms: Millis) {
        self.devices[device].token += 1;
        let token = self.devices[device].token;
        self.agenda.at(self.now + in_ms, Event::DeviceWakes { device, token });
    }

    /// Schedules a poll for every other device whose lane occupancy has changed.
    fn wake_sensors(&mut self, except: usize) {
        if !self.world.refresh_occupied(&mut self.occupied) {
            return;
        }
        for device in 0..self.devices.len() {
            let it = &self.devices[device];
            let changed = device != except
                && it.running.is_some()
                && self.world.occupied(&Id::from(it.id.clone())) != it.occupied;
            if changed {
                let in_ms = self.chance.between(1, SENSE_MS);
                self.wake_device(device, in_ms);
            }
        }
    }

    fn handle_outputs(&mut self, device: usize, outputs: Vec<Output>) {
        for output in outputs {
            self.carry_out_one(device, output);
        }
        self.check_record();
    }

    fn carry_out_one(&mut self, device: usize, output: Output) {
        let now = self.now;
        self.world.record().set_time(now);
        let it = &mut self.devices[device];
        let shown = it.clock.at(now);
        let Some((machine, _)) = &mut it.running else { return };
        match output {
            Output::Publish(message) => self.device_sends(device, shown, &message),
            Output::Start(task) => {
                if it.knobs.get().estop {
                    let id = it.id.clone();
                    self.fail(format!(
                        "{id} started {}#{} during an emergency stop",
                        task.attempt.id, task.attempt.att
                    ));
                }
                let it = &self.devices[device];
                if let Err(why) = self.checks.may_start(device, shown, &task, it.facts.orphan_ms) {
                    let id = it.id.clone();
                    self.fail(format!("{id} started {}#{}: {why}", task.attempt.id, task.attempt.att));
                }
                if let Some((machine, _)) = &mut self.devices[device].running {
                    machine.start(now, &task);
                }
                self.devices[device].adapter.iter_mut().for_each(|adapter| adapter.begin_task(&task));
                self.check_timer(&task);
                self.check_layout(device, &task);
                self.check_arms(&task);
                self.note_motion(device, &task);
                self.check_all_clear(device);
                self.ambush_start(device, &task);
                self.wake_device(device, 1);
            }
            Output::Stop(attempt) | Output::StopForHold(attempt) => machine.stop(now, &attempt),
            Output::Hold(is_held) => {
                machine.hold(now, is_held);
                self.motions.note_hold(&it.id, is_held);
            }
            Output::Overdue(lane) => machine.on_overdue(now, lane),
            Output::SetProgram(program) => self.note_changeover(device, &program),
            Output::HeatOff(lane) => machine.heat_off(now, lane),
            Output::LaneCleared(lane) => {
                machine.on_lane_cleared(now, lane);
                it.adapter.iter().for_each(|adapter| adapter.confirm_empty(lane));
            }
            Output::Selftest => {
                machine.selftest(now);
                self.check_all_clear(device);
            }
            Output::Brokers(_) => {}
            Output::NextBroker => {
                self.seen.count("devices switched to the next broker");
                self.reconnect_to_next_broker(device);
            }
            Output::Notice(notice) => {
                machine.on_notice(now, &notice);
                self.seen.notice(&notice);
            }
        }
    }

    /// Checks that a timed unload does not start until 98% of the bake time has elapsed.
    fn check_timer(&mut self, task: &TaskStart) {
        match task.after {
            Some(After::Event { .. }) => {
                self.checks.baked_at.insert(task.pizza.clone(), self.now + task.params.ms.unwrap_or(0) * 98 / 100);
            }
            Some(After::Delay { .. }) => {
                let is_led = (0..self.nodes.len()).any(|node| self.quorum_holds(node));
                self.seen.count(if is_led { "timed unloads" } else { "timed unloads without a node in charge" });
                if self.checks.baked_at.get(&task.pizza).is_none_or(|at| self.now < *at) {
                    self.fail(format!("{} was unloaded before it was baked", task.pizza));
                }
            }
            None => {}
        }
    }

    fn device_sends(&mut self, device: usize, shown: Millis, message: &Message) {
        use brigade_device::runtime::LinkFaults;
        let it = &mut self.devices[device];
        self.checks.device_sends(device, shown, message);
        let copies = it.knobs.copies(message);
        let (id, broker, stands) = (it.id.clone(), it.broker, it.connection.is_some());
        if stands {
            let topic = Topic::Device(id, message.leaf());
            let packet = Rc::new(Packet { topic, bytes: message.encode() });
            self.ambush_report(broker, message, &packet);
            (0..copies).for_each(|_| self.send(Sender::Device(device), broker, packet.clone()));
        }
    }
}
