//! Enumerates partial faults: one service is cut, while everything else between the same machines still works.

use brigade_machines::Barrier;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::files::{BOXES, CLIENTS, DEVICES, WITNESS};
use super::scenario::{Fault, Kind, Scenario, Site, Target};

/// The first leader. The devices start on its broker, so with its maintenance, they use another box's broker than the leader's.
pub const IN_MAINTENANCE: u64 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    Raft = 7300,
    Mqtt = 1883,
    Http = 7400,
    Backend = 8080,
    Printer = 9100,
}

/// Stops the packets of one service from one machine to another. Packets to a box are requests, and all others are responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cut {
    pub service: Service,
    pub from: u64,
    /// None stands for every box, including `from`.
    pub to: Option<u64>,
    pub barrier: Barrier,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Case {
    pub cut: Cut,
    pub has_witness: bool,
    pub has_maintenance: bool,
}

impl Cut {
    pub fn affects(&self, from: u64, to: u64) -> bool {
        from == self.from && self.to.map_or(BOXES.contains(&to), |own| own == to)
    }

    /// Returns true if some node may take charge, and can reach both a majority and the devices.
    pub fn leaves_controller(&self, site: &Site) -> bool {
        let is_sidelined =
            |node| (site.witness_ms.is_some() && node == WITNESS) || (site.has_maintenance && node == IN_MAINTENANCE);
        let is_isolated = |node| self.to.is_none() && self.service != Service::Http && self.from == node;
        BOXES.into_iter().any(|node| !is_sidelined(node) && !is_isolated(node))
    }
}

impl Case {
    /// The seed decides the speed of the machines, and the moment of the cut.
    pub fn describe(self, seed: u64, length_ms: u64) -> Scenario {
        let chance = &mut StdRng::seed_from_u64(seed);
        let witness_ms = self.has_witness.then_some(5);
        let site = Site { witness_ms, has_maintenance: self.has_maintenance, ..Site::draw(chance) };
        let begins_ms = chance.random_range(1_000..2_000);
        let machine = self.cut.to.filter(|_| !BOXES.contains(&self.cut.from)).unwrap_or(self.cut.from);
        let fault = Fault {
            kind: Kind::Cut(self.cut),
            target: Target::Box(machine),
            span_ms: begins_ms..begins_ms + length_ms,
        };
        Scenario { site, faults: vec![fault], goal: None }
    }
}

pub fn list_cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for (has_witness, has_maintenance) in [(false, false), (false, true), (true, false), (true, true)] {
        for service in [Service::Mqtt, Service::Raft, Service::Http] {
            for (from, to) in list_paths(service, has_witness) {
                let cuts = [Barrier::Silence, Barrier::Refusal].map(|barrier| Cut { service, from, to, barrier });
                cases.extend(cuts.map(|cut| Case { cut, has_witness, has_maintenance }));
            }
        }
    }
    cases
}

/// Returns the ordered pairs of the machines that have the service. A witness has no part in MQTT.
fn list_paths(service: Service, has_witness: bool) -> Vec<(u64, Option<u64>)> {
    let boxes =
        || BOXES.into_iter().filter(|machine| !(has_witness && service == Service::Mqtt && *machine == WITNESS));
    let outsider = match service {
        Service::Raft | Service::Backend | Service::Printer => None,
        Service::Mqtt => Some(DEVICES),
        Service::Http => Some(CLIENTS),
    };
    let mut paths = Vec::new();
    for machine in boxes() {
        paths.extend(boxes().map(Some).chain([None]).map(|to| (machine, to)));
        paths.extend(outsider.into_iter().flat_map(|other| [(machine, Some(other)), (other, Some(machine))]));
    }
    paths
}
