//! Drives the table's kitchen: opens it, injects and repairs faults, lets time pass, and closes it.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use brigade_controller::config::Mode;
use brigade_machines::{Flow, World};
use serde_json::Value;

use super::clients::{CLOSING, FAULTY, REGISTERED, TRANSFER};
use super::records::Records;
use super::site::{Files, SITE};
use super::table::{Fault, Role, Step};
use crate::chaos::simulated::effects::{Injected, apply_faults, count_on};
use crate::chaos::simulated::files::{BACKEND, BOXES, CLIENTS, DEVICES, locate_machine};
use crate::chaos::simulated::scenario::Kind;

/// All cases share it, so each is the same as its baseline until its fault has an effect.
const SEED: u64 = 0;
/// Interval at which the run looks at files and exits.
const STEP_MS: u64 = 250;
/// Longest wait for the kitchen to open, or for all orders to end.
const PATIENCE_MS: u64 = 60_000;
/// Time between the start of a fault and the request for a transfer. A restarted node catches up in it.
const TRANSFER_MS: u64 = 2_000;
/// Time between a repair and the next fault. The repaired node must be back, or two nodes would be faulty at once.
const REPAIR_MS: u64 = 5_000;
const FIRST_LEADER: u64 = 1;

pub struct Run<'a> {
    pub records: Records,
    /// The faults so far. Only the last one may be unrepaired.
    pub injections: Vec<Injection>,
    world: World,
    files: Files<'a>,
}

#[derive(Clone, Copy)]
pub struct Injection {
    pub fault: Option<Fault>,
    pub node: u64,
    pub began_ms: u64,
    /// The time of the request for a transfer, if there was one. Otherwise, the same as `began_ms`.
    pub complete_ms: u64,
    /// True if the node's file now contradicts those of the others.
    pub has_contradiction: bool,
}

impl Role {
    /// Returns the node that has this role in a new kitchen.
    pub fn find_first_node(self) -> u64 {
        self.find_node(FIRST_LEADER)
    }

    fn find_node(self, leader: u64) -> u64 {
        count_on(leader, u64::from(self == Self::Follower))
    }
}

impl<'a> Run<'a> {
    /// `role` is that of the first faulty node.
    pub fn new(dir: &'a Path, mode: Mode, role: Role) -> Result<Self> {
        let files = Files::create(dir, mode, role.find_first_node())?;
        std::fs::write(dir.join(FAULTY), role.find_first_node().to_string())?;
        Ok(Self { records: Records::open(dir)?, injections: Vec::new(), world: World::new(SEED, dir)?, files })
    }

    /// Returns once a pizza of each source is packed, and a label is printed.
    pub fn open(&mut self) -> Result<()> {
        apply_faults(&mut self.world, &SITE, &[]);
        self.world.start(locate_machine(BACKEND), self.files.prepare_backend())?;
        self.world.start(locate_machine(CLIENTS), self.files.programs.prepare_clients("single::clients"))?;
        self.wait_until("the kitchen is registered", |run| run.files.programs.dir.join(REGISTERED).exists())?;
        for node in BOXES {
            self.start_node(node, &self.files.describe_node(node)?)?;
        }
        self.world.start(locate_machine(DEVICES), self.files.prepare_devices())?;
        self.wait_until("the kitchen cooks and prints", |Self { records, .. }| {
            records.list_sources().iter().all(|source| !source.packed.is_empty()) && !records.labels.is_empty()
        })?;
        ensure!(self.records.find_leader() == Some(FIRST_LEADER), "another node leads: {:?}", self.records.charges);
        Ok(())
    }

    /// Repairs the previous fault, and injects the next one.
    pub fn inject(&mut self, Step { role, fault }: Step) -> Result<Injection> {
        if let Some(previous) = self.injections.last() {
            self.repair(*previous)?;
        }
        let node = role.find_node(self.records.find_leader().context("no node has taken charge")?);
        let began_ms = self.now_ms();
        let needs_transfer = role == Role::Follower || matches!(fault, Some(Fault::Setting(_)));
        let complete_ms = began_ms + if needs_transfer { TRANSFER_MS } else { 0 };
        let mut injection = Injection { fault, node, began_ms, complete_ms, has_contradiction: false };
        self.write_file(FAULTY, &node.to_string())?;
        match fault {
            Some(Fault::Link(link)) => {
                let injected = Injected { kind: Kind::Link(link), machine: node, span_ms: began_ms..u64::MAX };
                apply_faults(&mut self.world, &SITE, &[&injected]);
            }
            Some(Fault::Setting(setting)) => {
                let file = setting.apply(&self.files.describe_node(node)?, self.files.programs.dir)?;
                injection.has_contradiction = file.is_noticeable;
                self.start_node(node, &file.config)?;
            }
            None => {}
        }
        self.injections.push(injection);
        if needs_transfer {
            self.advance_to(complete_ms)?;
            self.write_file(TRANSFER, "")?;
        }
        Ok(injection)
    }

    /// Waits until each accepted order is ready. The last fault stays.
    pub fn close(&mut self) -> Result<()> {
        self.write_file(CLOSING, "")?;
        self.wait_until("each accepted order is ready", |run| run.has_exited(CLIENTS))
    }

    pub fn advance(&mut self) -> Result<()> {
        self.world.run_until(Duration::from_millis(self.now_ms() + STEP_MS))?;
        self.check_exits()?;
        self.records.update()
    }

    pub fn advance_to(&mut self, end_ms: u64) -> Result<()> {
        while self.now_ms() < end_ms {
            self.advance()?;
        }
        Ok(())
    }

    pub fn now_ms(&self) -> u64 {
        self.world.now().as_millis() as u64
    }

    pub fn has_exited(&self, machine: u64) -> bool {
        self.world.find_exit(locate_machine(machine)).is_some()
    }

    pub fn list_flows(&self, since_ms: u64) -> Vec<Flow> {
        self.world.list_flows(Duration::from_millis(since_ms))
    }

    pub fn read_file(&self, name: &str) -> Result<String> {
        Ok(std::fs::read_to_string(self.files.programs.dir.join(name))?)
    }

    /// Prints the faults, the tenures and the headlines. Times are in seconds since the first fault.
    pub fn print_trace(&self) {
        let origin_ms = self.injections.first().map_or(self.now_ms(), |injection| injection.began_ms);
        for Injection { node, began_ms, .. } in &self.injections {
            println!("Node {node} is the faulty one from {began_ms} ms of the history on.");
        }
        println!("The run ended at {} ms. Epochs and their leaders: {:?}", self.now_ms(), self.records.charges);
        self.records.print_headlines(origin_ms);
    }

    fn write_file(&self, name: &str, text: &str) -> Result<()> {
        Ok(std::fs::write(self.files.programs.dir.join(name), text)?)
    }

    fn repair(&mut self, Injection { fault, node, .. }: Injection) -> Result<()> {
        apply_faults(&mut self.world, &SITE, &[]);
        if matches!(fault, Some(Fault::Setting(_))) || self.has_exited(node) {
            self.start_node(node, &self.files.describe_node(node)?)?;
        }
        self.advance_to(self.now_ms() + REPAIR_MS)
    }

    fn start_node(&mut self, node: u64, config: &Value) -> Result<()> {
        self.world.kill(locate_machine(node));
        Ok(self.world.start(locate_machine(node), self.files.prepare_controller(node, config)?)?)
    }

    fn wait_until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) -> Result<()> {
        let limit_ms = self.now_ms() + PATIENCE_MS;
        while !holds(self) {
            ensure!(self.now_ms() < limit_ms, "timed out after {PATIENCE_MS} ms. Expected: {what}");
            self.advance()?;
        }
        Ok(())
    }

    /// Only the faulty node may fail. It is then a missing node.
    fn check_exits(&self) -> Result<()> {
        let faulty = self.injections.last().filter(|it| it.fault.is_some()).map(|it| it.node);
        for machine in BOXES.into_iter().chain([DEVICES, CLIENTS, BACKEND]).filter(|it| Some(*it) != faulty) {
            match self.world.find_exit(locate_machine(machine)) {
                Some(status) if machine != CLIENTS || !status.success() => {
                    bail!("the program on machine {machine} ended with {status}")
                }
                _ => {}
            }
        }
        Ok(())
    }
}
