//! Brokers and the network. Messages can be lost, duplicated, delayed and reordered. Brokers can crash and lose their retained messages.
//!
//! A message takes two hops: to the broker, then to each subscriber that is connected at that time.

use std::collections::BTreeMap;
use std::rc::Rc;

use brigade_kitchen::Millis;
use brigade_protocol::{Leaf, Payload, Topic, encode};

use crate::agenda::Event;
use crate::run::Simulation;

/// A message in flight.
#[derive(Debug)]
pub struct Packet {
    pub topic: Topic,
    pub bytes: Vec<u8>,
}

impl Packet {
    /// Creates a message with the given payload.
    pub fn of<P: Payload>(topic: Topic, payload: &P) -> Rc<Self> {
        Rc::new(Self { topic, bytes: encode(payload) })
    }
}

/// A broker client that sends a message or receives retained messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sender {
    Node(usize),
    Device(usize),
}

#[derive(Default)]
pub struct Broker {
    pub is_down: bool,
    pub process: u32,
    retained: BTreeMap<Topic, Rc<Packet>>,
}

/// Current fault injection settings for the network.
#[derive(Clone, Copy, Debug, Default)]
pub struct NetworkFaults {
    /// Message loss rate, per 10,000.
    pub lost: u64,
    /// Message duplication rate, per 10,000.
    pub doubled: u64,
    /// Rate of delayed messages, per 10,000.
    pub delayed: u64,
    /// Maximum delay, in milliseconds.
    pub delay_ms_max: Millis,
}

impl Simulation {
    /// Sends a message to a broker.
    pub fn send(&mut self, from: Sender, broker: usize, packet: Rc<Packet>) {
        let reaches = match from {
            Sender::Node(node) => !self.nodes[node].cut_brokers[broker],
            Sender::Device(device) => !self.devices[device].is_cut && !self.devices[device].is_mute,
        };
        if !reaches || self.brokers[broker].is_down || self.chance.happens(self.network_faults.lost) {
            return;
        }
        let process = self.brokers[broker].process;
        for _ in 0..self.copies() {
            let at = self.now + self.delay_ms();
            self.agenda.at(at, Event::AtBroker { broker, process, packet: packet.clone() });
        }
    }

    fn copies(&mut self) -> u32 {
        if self.chance.happens(self.network_faults.doubled) { 2 } else { 1 }
    }

    fn delay_ms(&mut self) -> Millis {
        let usual = self.chance.between(0, 2);
        let is_delayed = self.chance.happens(self.network_faults.delayed);
        if is_delayed { usual + self.chance.between(0, self.network_faults.delay_ms_max) } else { usual }
    }

    /// Handles a message at a broker: retains it if its topic requires that, and forwards it to the subscribers.
    pub fn at_broker(&mut self, broker: usize, process: u32, packet: Rc<Packet>) {
        if self.brokers[broker].is_down || self.brokers[broker].process != process {
            return;
        }
        if packet.topic.leaf().retain() {
            self.brokers[broker].retained.insert(packet.topic.clone(), packet.clone());
        }
        match packet.topic.clone() {
            Topic::Device(_, leaf) if Leaf::FROM_DEVICE.contains(&leaf) => self.forward_to_nodes(broker, &packet),
            Topic::Device(id, _) => {
                let of_name = |device: &usize| self.devices[*device].id == id;
                let named: Vec<usize> = (0..self.devices.len()).filter(of_name).collect();
                named.into_iter().for_each(|device| self.forward_to_device(broker, device, &packet, false));
            }
            Topic::All => self.forward_to_devices(broker, &packet),
            Topic::Leader => {
                self.forward_to_devices(broker, &packet);
                self.forward_to_nodes(broker, &packet);
            }
        }
    }

    fn forward_to_nodes(&mut self, broker: usize, packet: &Rc<Packet>) {
        for node in 0..self.nodes.len() {
            self.forward_to_node(broker, node, packet, false);
        }
    }

    fn forward_to_devices(&mut self, broker: usize, packet: &Rc<Packet>) {
        for device in 0..self.devices.len() {
            self.forward_to_device(broker, device, packet, false);
        }
    }

    fn forward_to_node(&mut self, broker: usize, node: usize, packet: &Rc<Packet>, retained: bool) {
        let Some(connection) = self.nodes[node].connections[broker] else { return };
        if self.nodes[node].cut_brokers[broker] || self.chance.happens(self.network_faults.lost) {
            return;
        }
        for _ in 0..self.copies() {
            let (at, packet) = (self.now + self.delay_ms(), packet.clone());
            self.agenda.at(at, Event::ToNode { node, broker, connection, packet, retained });
        }
    }

    fn forward_to_device(&mut self, broker: usize, device: usize, packet: &Rc<Packet>, retained: bool) {
        let Some(connection) = self.devices[device].connection_to(broker) else { return };
        if self.devices[device].is_cut || self.chance.happens(self.network_faults.lost) {
            return;
        }
        for _ in 0..self.copies() {
            let (at, packet) = (self.now + self.delay_ms(), packet.clone());
            self.agenda.at(at, Event::ToDevice { device, connection, packet, retained });
        }
    }

    /// Sends the retained messages to a new subscriber.
    pub fn send_retained(&mut self, broker: usize, to: Sender) {
        let kept: Vec<Rc<Packet>> = self.brokers[broker].retained.values().cloned().collect();
        for packet in kept {
            let from_device = Leaf::FROM_DEVICE.contains(&packet.topic.leaf());
            match to {
                Sender::Node(node) => self.forward_to_node(broker, node, &packet, true),
                Sender::Device(device) if !from_device => self.forward_to_device(broker, device, &packet, true),
                Sender::Device(_) => {}
            }
        }
    }

    /// Kills a broker. Its retained messages are lost.
    pub fn kill_broker(&mut self, broker: usize) {
        self.brokers[broker].is_down = true;
        self.brokers[broker].process += 1;
        self.brokers[broker].retained.clear();
        for node in 0..self.nodes.len() {
            if let Some(connection) = self.nodes[node].connections[broker] {
                self.agenda.at(self.now + 1, Event::NodeLinkDies { node, broker, connection });
            }
        }
        for device in 0..self.devices.len() {
            if self.devices[device].connection_to(broker).is_some() {
                self.reconnect_to_next_broker(device);
            }
        }
    }
}
