//! The queue of future events, ordered by virtual time. Ties are broken by insertion order.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;

use brigade_kitchen::{Epoch, Millis};
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};

use crate::bus::Packet;
use crate::storm::Fault;

/// An event at a point in virtual time. Nodes, devices and brokers are identified by their index.
#[derive(Debug)]
pub enum Event {
    /// A message reaches a broker. The message is dropped if the broker has restarted since the message was sent.
    AtBroker { broker: usize, process: u32, packet: Rc<Packet> },
    /// A message reaches a controller.
    ToNode { node: usize, broker: usize, connection: u64, packet: Rc<Packet>, retained: bool },
    /// A message reaches a device.
    ToDevice { device: usize, connection: u64, packet: Rc<Packet>, retained: bool },
    /// A controller tries to connect to a broker.
    NodeConnects { node: usize, process: u32, broker: usize },
    /// A controller detects that a connection is dead.
    NodeLinkDies { node: usize, broker: usize, connection: u64 },
    /// A device tries to connect to its current broker.
    DeviceConnects { device: usize, token: u64 },
    /// A broker detects that a device's connection is gone, and publishes the device's will.
    Will { broker: usize, process: u32, packet: Rc<Packet> },
    /// A device polls its machine and advances its session.
    DeviceWakes { device: usize, token: u64 },
    /// The node in charge performs its periodic work.
    Tick { node: usize, process: u32, tenure: u64 },
    /// The node in charge sends a request to the backend.
    AskBackend { node: usize, process: u32, tenure: u64 },
    /// A node's request reaches the backend.
    AtBackend { node: usize, epoch: Epoch, request: Box<ExchangeRequest> },
    /// The backend's response reaches the node.
    BackendAnswers { node: usize, epoch: Epoch, answer: Box<ExchangeAnswer> },
    /// The backend performs its periodic work.
    BackendTick,
    /// The node in charge checks whether a deadline has passed.
    Deadline { node: usize, process: u32, token: u64 },
    /// A replica applies committed entries.
    Apply { node: usize, process: u32 },
    /// A majority has stored a proposal.
    Commit { proposal: u64 },
    /// A proposal times out.
    GiveUp { proposal: u64 },
    /// The replicas check whether there is a healthy leader.
    RaftWatch,
    /// The client places or cancels an order.
    Client,
    /// The client retries an order request.
    Retry { order: usize },
    /// The cook resolves an incident.
    Cook,
    /// The operator performs a random action.
    Operator,
    /// A random fault is injected.
    InjectFault,
    /// The controllers are partitioned from each other for the given duration.
    Outage(Millis),
    /// A fault is repaired.
    Repaired(Fault),
    /// All faults are repaired.
    Heal,
}

struct Entry {
    at: Millis,
    order: u64,
    event: Event,
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        (self.at, self.order) == (other.at, other.order)
    }
}

impl Eq for Entry {}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.order).cmp(&(other.at, other.order))
    }
}

#[derive(Default)]
pub struct Agenda {
    entries: BinaryHeap<Reverse<Entry>>,
    added: u64,
}

impl Agenda {
    /// Adds an event.
    pub fn at(&mut self, at: Millis, event: Event) {
        self.added += 1;
        self.entries.push(Reverse(Entry { at, order: self.added, event }));
    }

    /// Removes and returns the next event.
    pub fn next(&mut self) -> Option<(Millis, Event)> {
        self.entries.pop().map(|Reverse(entry)| (entry.at, entry.event))
    }
}
