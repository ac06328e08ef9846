//! A device that breaks one rule. It runs the device library's real `Session` on a simulated machine. The flaw is injected by altering the
//! messages that pass between the session and the broker.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use brigade_device::{Device, Output, Session};
use brigade_device_sim::sim::{FaultHandle, Machine, MachineOptions, World, facts_of};
use brigade_host::clock;
use brigade_mqtt::{self as mqtt, Client, Event, Publication};
use brigade_protocol::*;

use crate::flaws::Flaw;

pub const DEVICE: &str = "broken1";
/// Heartbeat interval.
pub const HB_MS: Millis = 400;

/// A device with a flaw.
pub struct FlawedDevice {
    pub flaw: Flaw,
    pub kitchen: Id,
    broker: String,
    client: Option<Client>,
    retry_at: Millis,
    pub session: Session,
    machine: Machine,
    /// The latest event for each attempt. The possible events are: requested, cancelled while waiting, cancelled before the task arrived,
    /// and acknowledged.
    pub fates: BTreeMap<Attempt, &'static str>,
    pub acknowledged_at: BTreeMap<Attempt, Millis>,
    pub over_since: BTreeMap<Attempt, Millis>,
    pub stale: Vec<InstructionId>,
    pub starts: BTreeMap<InstructionId, Attempt>,
    pub named: Vec<InstructionId>,
    pub sent: BTreeMap<u64, Millis>,
    pub unanswered: u32,
    pub counter: u64,
    pub connections: u64,
    pub connected_at: Millis,
    pub orphan_ms: Millis,
    pub ended_at_rev: BTreeMap<Attempt, u64>,
    pub highest: InstructionId,
    pub state_requests: Vec<InstructionId>,
    pub zone_holds: bool,
    pub lease_holds: bool,
    pub pretends_to_be_held: bool,
    pub beat_at: Millis,
    pub booted_full: bool,
    /// Pizza that the device believes is in its slot.
    pub assumed_pizza: Option<Id>,
    pub max_ms: BTreeMap<Attempt, Millis>,
    pub running_since: BTreeMap<Attempt, Millis>,
    pub now: Millis,
}

impl FlawedDevice {
    /// Powers up the device. The pizzas that it holds are stored in `world`, so they survive a power cut.
    pub fn new(flaw: Flaw, kind: DeviceKind, kitchen: &str, broker: &str, world: Arc<World>) -> Self {
        let mut facts = facts_of(kind, vec![0], 5_000, HB_MS);
        flaw.change_facts(&mut facts);
        let booted_full = !world.occupied(&DEVICE.parse().unwrap()).is_empty();
        let boot = if flaw == Flaw::ReusesBootId { 7 } else { rand::random() };
        let (id, knobs) = (DEVICE.parse().unwrap(), FaultHandle::default());
        let mut machine = Machine::new(MachineOptions { id, facts, boot, knobs, seed: 1 }, world);
        let now = clock::boottime_ms();
        let mut session = Session::new(now, boot, machine.facts(), machine.status(now));
        session.set_watchdog(flaw != Flaw::NoWatchdog);
        session.set_pausing(flaw != Flaw::MovesDuringHold);
        Self {
            flaw,
            kitchen: kitchen.parse().unwrap(),
            broker: broker.to_owned(),
            client: None,
            retry_at: now,
            session,
            machine,
            fates: BTreeMap::new(),
            acknowledged_at: BTreeMap::new(),
            over_since: BTreeMap::new(),
            stale: Vec::new(),
            starts: BTreeMap::new(),
            named: Vec::new(),
            sent: BTreeMap::new(),
            unanswered: 0,
            counter: 1_000_000_000_000_000,
            connections: 0,
            connected_at: now,
            orphan_ms: ORPHAN_MS,
            ended_at_rev: BTreeMap::new(),
            highest: InstructionId { index: 0, n: 0 },
            state_requests: Vec::new(),
            zone_holds: false,
            lease_holds: false,
            pretends_to_be_held: false,
            beat_at: 0,
            booted_full,
            assumed_pizza: None,
            max_ms: BTreeMap::new(),
            running_since: BTreeMap::new(),
            now,
        }
    }

    /// Runs the device until the future is dropped, which simulates a power cut.
    pub async fn run(mut self) {
        loop {
            self.now = clock::boottime_ms();
            self.connect_when_due();
            let event = match &mut self.client {
                Some(client) => tokio::time::timeout(Duration::from_millis(10), client.events.next()).await.ok(),
                None => {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                    None
                }
            };
            self.now = clock::boottime_ms();
            match event {
                Some(Some(event)) => self.handle_event(event),
                Some(None) => self.leave(),
                None => {}
            }
            self.step();
        }
    }

    fn connect_when_due(&mut self) {
        if self.client.is_some() || self.now < self.retry_at {
            return;
        }
        self.connections += 1;
        let will = self.session.next_will();
        let id = if self.flaw == Flaw::WrongClientId { "x".to_owned() } else { format!("{}.{DEVICE}", self.kitchen) };
        let mut options = mqtt::Options::new(self.broker.clone(), id);
        options.will = self.flaw.change_will(will).map(|will| self.publication(&will.into()));
        let filters = device_filters(&self.kitchen, &DEVICE.parse().unwrap());
        options.subscriptions = filters.into_iter().map(|filter| (filter, mqtt::Qos::AtLeastOnce)).collect();
        self.client = Some(Client::connect(options).unwrap());
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Connected { .. } => {}
            Event::Subscribed => {
                self.connected_at = self.now;
                let outputs = self.session.connected(self.now);
                self.apply(outputs);
            }
            Event::Message(message) => {
                let Ok((_, topic)) = Topic::parse(message.topic()) else { return };
                self.handle_message(topic.leaf(), message.is_retained(), message.payload());
            }
            Event::Ended(_) => self.leave(),
        }
    }

    fn leave(&mut self) {
        self.client = None;
        self.unanswered = 0;
        self.session.disconnected();
        self.retry_at = self.now + rand::random_range(50..500);
        if self.flaw == Flaw::StopsTasksWhenDisconnected {
            self.stop_all();
        }
    }

    /// Stops a task on the machine.
    pub fn stop(&mut self, attempt: &Attempt) {
        self.machine.stop(self.now, attempt);
    }

    fn stop_all(&mut self) {
        for line in self.session.state().tasks {
            self.machine.stop(self.now, &line.attempt);
        }
    }

    /// Applies the flaw to an incoming message, and passes the result to the session.
    fn handle_message(&mut self, leaf: Leaf, is_retained: bool, bytes: &[u8]) {
        let is_retained = is_retained && self.flaw != Flaw::ObeysRetainedMessages;
        let heard = if is_retained { Some(bytes.to_vec()) } else { self.inbound(leaf, bytes) };
        let Some(bytes) = heard else { return };
        let mut outputs = self.session.receive_bytes(self.now, leaf, is_retained, &bytes);
        let is_hb = |output: &Output| matches!(output, Output::Publish(Message::Heartbeat(_)));
        match (self.flaw, leaf) {
            (Flaw::NoHeartbeatForTasks, Leaf::Cmd) | (Flaw::NoHeartbeatForEpochs, Leaf::Leader) => {
                outputs.retain(|output| !is_hb(output));
            }
            _ => {}
        }
        self.apply(outputs);
        self.after_hearing(leaf);
    }

    /// Passes a fake message to the session, as if a controller had sent it.
    pub fn inject(&mut self, message: impl Into<Message>) {
        let outputs = self.session.receive(self.now, message.into());
        self.apply(outputs);
    }

    fn step(&mut self) {
        self.poll_machine();
        let outputs = self.session.tick(self.now);
        self.apply(outputs);
        self.at_each_step();
        if self.flaw == Flaw::CountsAdditionalHeartbeats && self.unanswered > 3 {
            self.leave();
        }
    }

    /// Polls the machine, and passes its status to the session.
    pub fn poll_machine(&mut self) {
        let happenings = self.machine.poll(self.now);
        let mut status = self.machine.status(self.now);
        if let Some(pizza) = &self.assumed_pizza {
            status.holds.iter_mut().for_each(|hold| hold.pizza = Some(pizza.clone()));
        }
        let outputs = self.session.observe(self.now, status, happenings);
        self.apply(outputs);
    }

    fn apply(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Publish(message) => self.publish(message),
                Output::Start(task) => self.machine.start(self.now, &task),
                Output::Stop(attempt) => self.machine.stop(self.now, &attempt),
                // Only a device with this flaw fails to pause.
                Output::StopForHold(_) => {}
                Output::Hold(_) if self.flaw == Flaw::MovesDuringHold => {}
                Output::Hold(is_held) => self.machine.hold(self.now, is_held),
                Output::SetProgram(program) => self.machine.set_program(self.now, &program),
                Output::HeatOff(lane) => self.machine.heat_off(self.now, lane),
                Output::Overdue(lane) => self.machine.on_overdue(self.now, lane),
                Output::NextBroker if self.flaw == Flaw::NeverSwitchesBroker => {}
                Output::NextBroker => self.leave(),
                Output::Selftest | Output::LaneCleared(_) | Output::Brokers(_) | Output::Notice(_) => {}
            }
        }
    }

    fn publish(&mut self, message: Message) {
        if let Message::Heartbeat(beat) = &message {
            self.sent.insert(beat.seq, self.now);
            self.unanswered += 1;
        }
        if let Some(publication) = self.outbound(message)
            && let Some(client) = &self.client
        {
            let _ = client.publisher.publish(publication);
        }
    }

    /// Encodes a message as a correct device would publish it.
    pub fn publication(&self, message: &Message) -> Publication {
        let leaf = message.leaf();
        let topic = Topic::Device(DEVICE.parse().unwrap(), leaf).name(&self.kitchen);
        Publication::new(topic, message.encode(), leaf.qos().into()).retained(leaf.retain())
    }
}
