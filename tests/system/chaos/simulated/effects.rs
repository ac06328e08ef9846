//! Turns the faults of the moment into conditions of machines and links.

use std::net::Ipv4Addr;
use std::ops::Range;
use std::time::Duration;

use brigade_machines::{Conditions, Link, Pace, Port, World};

use super::files::{BACKEND, BOXES, CLIENTS, DEVICES, OPERATOR, WITNESS, locate_machine};
use super::scenario::{Direction, Kind, Partners, Site};

/// A fault on one box.
#[derive(Clone, Debug)]
pub struct Injected {
    pub kind: Kind,
    pub machine: u64,
    /// In the time of the history.
    pub span_ms: Range<u64>,
}

impl Injected {
    /// Returns true if the fault affects this box, or its link to another box.
    pub fn touches(&self, machine: u64) -> bool {
        let is_partner = matches!(self.kind, Kind::Loss { partners: Partners::Box(places), .. }
            if count_on(self.machine, places) == machine);
        let is_cut = matches!(self.kind, Kind::Cut(cut) if cut.to == Some(machine));
        self.machine == machine || is_partner || is_cut
    }

    fn affects_link(&self, partners: Partners, direction: Direction, from: u64, to: u64) -> bool {
        let is_partner = |other: u64| match partners {
            Partners::Box(places) => other == count_on(self.machine, places),
            Partners::Boxes => BOXES.contains(&other),
            Partners::Devices => other == DEVICES,
            Partners::Everyone => true,
        };
        (direction != Direction::In && from == self.machine && is_partner(to))
            || (direction != Direction::Out && to == self.machine && is_partner(from))
    }
}

/// Returns the box that comes `places` after `first`.
pub fn count_on(first: u64, places: u64) -> u64 {
    1 + (first - 1 + places) % BOXES.len() as u64
}

pub fn apply_faults(world: &mut World, site: &Site, faults: &[&Injected]) {
    let machines: Vec<(u64, Ipv4Addr)> = BOXES
        .into_iter()
        .chain([DEVICES, CLIENTS, OPERATOR, BACKEND])
        .map(|machine| (machine, locate_machine(machine)))
        .collect();
    for &(from, address) in &machines {
        world.set_conditions(address, find_conditions(site, faults.iter().copied().filter(|f| f.machine == from)));
        for &(to, other) in &machines {
            let mut link = if from == to { Link::default() } else { find_link(site, faults, from, to) };
            link.firewall = faults.iter().find_map(|fault| match fault.kind {
                Kind::Cut(cut) if cut.affects(from, to) => {
                    let port = if BOXES.contains(&to) { Port::Destination } else { Port::Source };
                    Some((port(cut.service as u16), cut.barrier))
                }
                Kind::Link(link) => link.find_rule(fault.machine, from, to),
                _ => None,
            });
            world.set_link(address, other, link);
        }
    }
}

fn find_conditions<'a>(site: &Site, faults: impl Iterator<Item = &'a Injected>) -> Conditions {
    let mut conditions = Conditions::default();
    (conditions.turn, conditions.sync) = (Duration::from_micros(site.turn_us), Duration::from_micros(site.sync_us));
    for fault in faults {
        match fault.kind {
            Kind::Pause => conditions.pace = Pace::Paused,
            Kind::Stutter { run_ms, pause_ms, in_step } if !matches!(conditions.pace, Pace::Paused) => {
                let shift_ms = run_ms + if in_step { 0 } else { (fault.machine - 1) * (run_ms + pause_ms) / 3 };
                let [since, period, pause] =
                    [fault.span_ms.start - shift_ms, run_ms + pause_ms, pause_ms].map(Duration::from_millis);
                conditions.pace = Pace::Stuttering { since, period, pause };
            }
            Kind::SlowSyncs { ms } => conditions.sync = Duration::from_millis(ms),
            Kind::HangingSyncs => conditions.has_hanging_disk = true,
            Kind::Drift { ppm } => conditions.drift_ppm = ppm,
            _ => {}
        }
    }
    conditions
}

fn find_link(site: &Site, faults: &[&Injected], from: u64, to: u64) -> Link {
    let distance_ms = site.witness_ms.filter(|_| from == WITNESS || to == WITNESS).unwrap_or(0);
    let mut link = Link::default();
    link.delay = Duration::from_micros(site.delay_us + distance_ms * 1_000);
    for fault in faults {
        match fault.kind {
            Kind::Loss { partners, direction, pct } if fault.affects_link(partners, direction, from, to) => {
                link.loss_permille = link.loss_permille.max(10 * pct);
            }
            Kind::Delay { ms } if [from, to].contains(&fault.machine) => link.delay += Duration::from_millis(ms),
            Kind::DelayBetweenBoxes { ms } if fault.affects_link(Partners::Boxes, Direction::Out, from, to) => {
                link.delay += Duration::from_millis(ms);
            }
            Kind::Jitter if fault.affects_link(Partners::Boxes, Direction::Out, from, to) => {
                link.delay = Duration::from_millis(4);
                link.loss_permille = link.loss_permille.max(1);
            }
            Kind::LargePacketLoss if fault.affects_link(Partners::Boxes, Direction::Both, from, to) => {
                link.bytes_max = Some(1_420);
            }
            _ => {}
        }
    }
    link
}
