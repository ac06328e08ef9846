//! Runs one scenario: starts the kitchen, injects and repairs the faults, and waits until the clients are done.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use brigade_check_history::{History, ReplicaEvent};
use brigade_machines::World;

use super::clients::{COOKING, PROBE_TIMES, REPAIRED};
use super::effects::{Injected, apply_faults, count_on};
use super::files::{
    BOXES, CLIENTS, DEVICES, HISTORY, NEW_NODE, OPERATOR, Programs, locate_machine, name_data_dir, name_fault_file,
};
use super::scenario::{Fault, Kind, Scenario, Target};

/// Interval at which the run looks at files and exits.
const STEP_MS: u64 = 100;
/// Longest wait for the kitchen to open, for a replacement, or for all orders to end.
const PATIENCE_MS: u64 = 90_000;
/// Every box gets an order at each change of the faults, and at this interval while a fault lasts.
const PROBE_MS: usize = 5_000;

pub struct Run<'a> {
    pub world: World,
    pub injected: Vec<Injected>,
    /// The boxes whose program has ended because of a fault.
    pub exits: BTreeSet<u64>,
    programs: Programs<'a>,
    running: BTreeSet<u64>,
    replacement: Option<Replacement>,
}

#[derive(Clone, Copy)]
struct Replacement {
    machine: u64,
    /// When the new node starts.
    begins_ms: u64,
    is_done: bool,
}

impl<'a> Run<'a> {
    pub fn new(seed: u64, scenario: &Scenario, dir: &'a Path) -> Result<Self> {
        let (world, programs) = (World::new(seed, dir)?, Programs { dir, site: scenario.site });
        Ok(Self {
            world,
            injected: Vec::new(),
            exits: BTreeSet::new(),
            programs,
            running: BTreeSet::new(),
            replacement: None,
        })
    }

    pub fn play(&mut self, faults: &[Fault]) -> Result<()> {
        self.update_machines()?;
        self.world.start(locate_machine(DEVICES), self.programs.prepare_devices())?;
        self.world.start(locate_machine(CLIENTS), self.programs.prepare_clients("clients"))?;
        self.wait_until("the kitchen cooks", |run| run.programs.dir.join(COOKING).exists())?;
        let origin_ms = self.now_ms() + 2 * STEP_MS;
        let changes = faults.iter().flat_map(|fault| [fault.span_ms.start, fault.span_ms.end]);
        let changes: BTreeSet<u64> = changes.map(|ms| origin_ms + ms).collect();
        let later = faults.iter().flat_map(|fault| fault.span_ms.clone().skip(PROBE_MS / 2).step_by(PROBE_MS));
        let later = later.map(|ms| origin_ms + ms);
        // At real speed, the probes would take the robots away from the rush.
        let is_probed = self.programs.site.rush.is_none_or(|rush| rush.speed > 1);
        let probes: BTreeSet<u64> = changes.iter().copied().chain(later).filter(|_| is_probed).collect();
        std::fs::write(self.programs.dir.join(PROBE_TIMES), serde_json::to_string(&probes)?)?;
        for at_ms in changes {
            self.advance_to(at_ms)?;
            for fault in faults.iter().filter(|fault| origin_ms + fault.span_ms.start == at_ms) {
                self.inject(fault, origin_ms)?;
            }
            self.update_machines()?;
        }
        self.wait_until("the node is replaced", |run| run.replacement.is_none_or(|replacement| replacement.is_done))?;
        std::fs::write(self.programs.dir.join(REPAIRED), "")?;
        self.wait_until("all orders have ended", |run| run.world.find_exit(locate_machine(CLIENTS)).is_some())
    }

    pub fn now_ms(&self) -> u64 {
        self.world.now().as_millis() as u64
    }

    pub fn read_history(&self) -> Result<History> {
        Ok(History::read(&self.read_file(HISTORY)?)?)
    }

    pub fn read_file(&self, name: &str) -> Result<String> {
        Ok(std::fs::read_to_string(self.programs.dir.join(name))?)
    }

    pub fn advance_to(&mut self, end_ms: u64) -> Result<()> {
        while self.now_ms() < end_ms {
            self.world.run_until(Duration::from_millis(end_ms.min(self.now_ms() + STEP_MS)))?;
            self.check_exits()?;
            self.follow_replacement()?;
        }
        Ok(())
    }

    fn wait_until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) -> Result<()> {
        let limit_ms = self.now_ms() + PATIENCE_MS;
        while !holds(self) {
            ensure!(self.now_ms() < limit_ms, "timed out at {limit_ms} ms. Expected: {what}");
            self.advance_to(self.now_ms() + STEP_MS)?;
        }
        Ok(())
    }

    fn check_exits(&mut self) -> Result<()> {
        let may_end = |fault: &&Injected| fault.kind.is_hang() || matches!(fault.kind, Kind::Task { .. });
        let broken = self.injected.iter().filter(may_end).filter(|fault| fault.span_ms.end > self.now_ms());
        for machine in broken.map(|fault| fault.machine).collect::<Vec<_>>() {
            if let Some(status) = self.world.find_exit(locate_machine(machine)) {
                ensure!(!status.success(), "box {machine} has ended without an error");
                self.running.remove(&machine);
                self.exits.insert(machine);
            }
        }
        for machine in self.running.iter().copied().chain([DEVICES, CLIENTS]) {
            match self.world.find_exit(locate_machine(machine)) {
                Some(status) if machine != CLIENTS || !status.success() => {
                    bail!("the program on machine {machine} ended by {} ms, with {status}", self.now_ms())
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn inject(&mut self, fault: &Fault, origin_ms: u64) -> Result<()> {
        let machines = match fault.target {
            Target::Leader => vec![self.find_leader()?],
            Target::Follower(places) => vec![count_on(self.find_leader()?, places)],
            Target::Box(machine) => vec![machine],
            Target::All => BOXES.to_vec(),
        };
        let mut span_ms = origin_ms + fault.span_ms.start..origin_ms + fault.span_ms.end;
        for machine in machines {
            let (address, data_dir) = (locate_machine(machine), self.programs.dir.join(name_data_dir(machine)));
            match fault.kind {
                Kind::Kill => self.world.kill(address),
                Kind::PowerCut | Kind::Replacement => self.world.cut_power(address, &data_dir)?,
                _ => {}
            }
            if fault.kind == Kind::Replacement {
                std::fs::remove_dir_all(&data_dir).and_then(|()| std::fs::create_dir(&data_dir))?;
                self.replacement = Some(Replacement { machine, begins_ms: span_ms.end, is_done: false });
                span_ms.end = u64::MAX;
            }
            self.running.retain(|other| *other != machine || !stops_process(fault.kind));
            self.injected.push(Injected { kind: fault.kind, machine, span_ms: span_ms.clone() });
        }
        Ok(())
    }

    /// Returns the box that took charge last.
    fn find_leader(&self) -> Result<u64> {
        let (_, node) = list_charges(&self.read_history()?).max().context("no node has taken charge")?;
        Ok(self.replacement.filter(|_| node == NEW_NODE).map_or(node, |replacement| replacement.machine))
    }

    /// Applies the faults of this moment, and starts the programs that they no longer keep down.
    fn update_machines(&mut self) -> Result<()> {
        let now_ms = self.now_ms();
        let faults: Vec<_> = self.injected.iter().filter(|fault| fault.span_ms.contains(&now_ms)).collect();
        apply_faults(&mut self.world, &self.programs.site, &faults);
        let replacement = self.replacement.filter(|replacement| replacement.begins_ms <= now_ms);
        let keeps_down = |kind| stops_process(kind) && (kind != Kind::Replacement || replacement.is_none());
        for machine in BOXES {
            let order = faults.iter().filter(|f| f.machine == machine).find_map(|fault| match fault.kind {
                Kind::Task { mishap, name } => Some(format!("{mishap:?} {name}").to_lowercase()),
                _ => None,
            });
            std::fs::write(self.programs.dir.join(name_fault_file(machine)), order.unwrap_or_default())?;
            if !faults.iter().any(|f| f.machine == machine && keeps_down(f.kind)) && self.running.insert(machine) {
                let command = self.programs.prepare_controller(machine, replacement.map(|r| r.machine));
                self.world.start(locate_machine(machine), command)?;
            }
        }
        match replacement {
            Some(Replacement { machine, begins_ms, .. }) if begins_ms == now_ms => self.start_operator(machine),
            _ => Ok(()),
        }
    }

    /// The operator repeats the command until it succeeds. Only then has the fault ended.
    fn follow_replacement(&mut self) -> Result<()> {
        let (now_ms, exit) = (self.now_ms(), self.world.find_exit(locate_machine(OPERATOR)));
        let (Some(replacement @ Replacement { is_done: false, .. }), Some(exit)) = (self.replacement, exit) else {
            return Ok(());
        };
        if !exit.success() {
            return self.start_operator(replacement.machine);
        }
        self.replacement = Some(Replacement { is_done: true, ..replacement });
        self.injected.iter_mut().filter(|f| f.kind == Kind::Replacement).for_each(|fault| fault.span_ms.end = now_ms);
        Ok(())
    }

    fn start_operator(&mut self, replaced: u64) -> Result<()> {
        Ok(self.world.start(locate_machine(OPERATOR), self.programs.prepare_replacement(replaced))?)
    }
}

/// Returns the epoch and the node of each tenure.
pub fn list_charges(history: &History) -> impl Iterator<Item = (u64, u64)> {
    history.replicas().filter_map(|(_, fact)| match fact.deed {
        ReplicaEvent::TookCharge { epoch } => Some((epoch, fact.replica)),
        _ => None,
    })
}

fn stops_process(kind: Kind) -> bool {
    matches!(kind, Kind::Kill | Kind::PowerCut | Kind::Replacement)
}
