//! The faults of a node's connections: each class of connection, in each direction, with each barrier.

use std::fmt;
use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Result, ensure};
use brigade_machines::{Barrier, Flow, Port};

use crate::chaos::simulated::files::{BOXES, CLIENTS, DEVICES};
use crate::chaos::simulated::partial::Service;

/// `check_coverage` fails if a node has a connection that is in none of these classes.
const CLASSES: [(Service, Opener); 9] = [
    (Service::Raft, Opener::Node),
    (Service::Raft, Opener::Others),
    (Service::Http, Opener::Node),
    (Service::Http, Opener::Others),
    (Service::Mqtt, Opener::Node),
    (Service::Mqtt, Opener::Others),
    (Service::Mqtt, Opener::Devices),
    (Service::Backend, Opener::Node),
    (Service::Printer, Opener::Node),
];

const BARRIERS: [Barrier; 4] =
    [Barrier::Refusal, Barrier::Silence, Barrier::Delay(Duration::from_secs(4)), Barrier::SizeLimit(1_400)];

/// The machines that open the connections of a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Opener {
    /// The faulty node, to any machine, including its own.
    Node,
    Devices,
    /// The other nodes, the backend and the clients.
    Others,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkFault {
    pub service: Service,
    pub opener: Opener,
    /// True if the barrier is in the way of the packets that the node sends.
    is_outgoing: bool,
    barrier: Barrier,
}

pub fn list_faults() -> Vec<LinkFault> {
    let mut faults = Vec::new();
    for (service, opener) in CLASSES {
        for is_outgoing in [true, false] {
            faults.extend(BARRIERS.map(|barrier| LinkFault { service, opener, is_outgoing, barrier }));
        }
    }
    faults
}

/// Checks that the table can stop each packet between a node and another machine.
pub fn check_coverage(flows: &[Flow]) -> Result<()> {
    let faults = list_faults();
    for flow in flows.iter().filter(|flow| flow.from != flow.to) {
        for node in [flow.from, flow.to].map(identify).into_iter().filter(|machine| BOXES.contains(machine)) {
            ensure!(
                faults.iter().any(|it| it.meets(node, flow)),
                "add a class for {flow:?} of node {node} to links.rs"
            );
        }
    }
    Ok(())
}

impl LinkFault {
    /// Returns the firewall's rule between two machines, if `node` has this fault.
    pub fn find_rule(self, node: u64, from: u64, to: u64) -> Option<(Port, Barrier)> {
        let (own, partner) = if self.is_outgoing { (from, to) } else { (to, from) };
        let is_partner = match self.opener {
            Opener::Node => true,
            Opener::Devices => partner == DEVICES,
            Opener::Others => partner != DEVICES && partner != node,
        };
        let is_request = self.is_outgoing == (self.opener == Opener::Node);
        let port = if is_request { Port::Destination } else { Port::Source };
        (own == node && is_partner).then_some((port(self.service as u16), self.barrier))
    }

    pub fn meets(self, node: u64, flow: &Flow) -> bool {
        let rule = self.find_rule(node, identify(flow.from), identify(flow.to));
        rule.is_some_and(|(port, barrier)| port == flow.port && barrier.affects(flow.bytes))
    }

    /// Returns true if the barrier stops only the large packets from a node's broker to the devices. They hit one device at a time.
    pub fn meets_single_devices(self) -> bool {
        self.opener == Opener::Devices && self.is_outgoing && matches!(self.barrier, Barrier::SizeLimit(_))
    }

    /// Returns true if the barrier stops only the large packets from other nodes to a node's broker. Only a leader sends those.
    pub fn meets_only_other_leader(self) -> bool {
        let is_to_broker = (self.service, self.opener) == (Service::Mqtt, Opener::Others) && !self.is_outgoing;
        is_to_broker && matches!(self.barrier, Barrier::SizeLimit(_))
    }

    /// Returns true if the barrier has met a packet of the kitchen. The test's own requests for the faulty node's headline don't count.
    pub fn is_noticeable(self, node: u64, flows: &[Flow]) -> bool {
        let is_own =
            |flow: &Flow| self.service == Service::Http && [flow.from, flow.to].map(identify).contains(&CLIENTS);
        flows.iter().any(|flow| self.meets(node, flow) && !is_own(flow))
    }
}

impl fmt::Display for LinkFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { service, opener, is_outgoing, barrier } = self;
        let class = match opener {
            Opener::Node => "opened",
            Opener::Devices => "accepted from devices",
            Opener::Others => "accepted",
        };
        write!(f, "link {service:?} {class}, {}, {barrier:?}", if *is_outgoing { "outgoing" } else { "incoming" })
    }
}

fn identify(address: Ipv4Addr) -> u64 {
    address.octets()[3].into()
}
