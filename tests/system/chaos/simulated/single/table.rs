//! Generates the table: each fault of a link and of a file, on the leader and on a follower, and seeded pairs of them.

use std::fmt;

use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

use brigade_controller::config::Mode;

use super::links::{self, LinkFault};
use super::settings::{self, SettingFault};
use super::site::Files;
use crate::chaos::simulated::partial::Service;

const PAIRS: usize = 12;
const PAIR_SEED: u64 = 0;

#[derive(Clone, Debug)]
pub struct Case {
    pub mode: Mode,
    /// Each fault is repaired before the next one begins.
    pub steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug)]
pub struct Step {
    pub role: Role,
    /// None in a baseline.
    pub fault: Option<Fault>,
}

/// The faulty node's role at the start of its fault. A node that does not lead afterwards is offered the lead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    Leader,
    Follower,
}

#[derive(Clone, Copy, Debug)]
pub enum Fault {
    Link(LinkFault),
    /// The node restarts with the faulty file.
    Setting(SettingFault),
}

pub fn list_cases() -> Vec<Case> {
    let dir = tempfile::tempdir().unwrap();
    let base = Files::create(dir.path(), Mode::Pull, 1).unwrap().describe_node(1).unwrap();
    let of_api = links::list_faults().into_iter().filter(|link| link.service == Service::Http);
    let polled = list_steps(of_api.map(Fault::Link));
    let links = list_steps(links::list_faults().into_iter().map(Fault::Link));
    let settings = list_steps(settings::list_faults(&base).into_iter().map(Fault::Setting));
    let singles = [(Mode::Pull, &links), (Mode::Poll, &polled), (Mode::Pull, &settings)];
    let singles = singles.map(|(mode, steps)| steps.iter().map(move |step| Case { mode, steps: vec![*step] }));
    let chance = &mut StdRng::seed_from_u64(PAIR_SEED);
    // The pairs cycle through the four orders of the two kinds.
    let pairs = (0..PAIRS).map(|number| {
        let steps = [number % 2, number / 2 % 2].map(|kind| *[&links, &settings][kind].choose(chance).unwrap());
        Case { mode: Mode::Pull, steps: steps.to_vec() }
    });
    singles.into_iter().flatten().chain(pairs).collect()
}

fn list_steps(faults: impl Iterator<Item = Fault>) -> Vec<Step> {
    faults.flat_map(|fault| [Role::Leader, Role::Follower].map(|role| Step { role, fault: Some(fault) })).collect()
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps: Vec<String> = self.steps.iter().map(Step::to_string).collect();
        let kind = if steps.len() > 1 { " pair" } else { "" };
        write!(f, "{:?}{kind}, {}", self.mode, steps.join("; then "))
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.fault {
            Some(Fault::Link(link)) => write!(f, "{:?}, {link}", self.role),
            Some(Fault::Setting(setting)) => write!(f, "{:?}, {setting}", self.role),
            None => write!(f, "{:?}, no fault", self.role),
        }
    }
}
