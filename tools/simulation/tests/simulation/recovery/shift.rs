//! A kitchen without staff, whose devices are behind adapters. It takes orders and measures its output from the devices' own records.

use std::collections::{BTreeMap, BTreeSet};

use brigade_device_sim::line::Line;
use brigade_history::DeviceFact;
use brigade_kitchen::{Command, DeviceId, Millis, NewOrder, Rules, Settings};

use crate::adapters::Gear;
use crate::bodies::WayOut;
use crate::people::Placed;
use crate::raft::Purpose;
use crate::run::{Script, Simulation};

const STEP_MS: Millis = 250;
/// At normal speed, a kitchen that packs nothing for this long has stopped. It covers a changeover, a preparation and a bake.
const QUIET_MS: Millis = 720_000;
const RUSH: usize = 12;
/// Number of pizzas that are kept on order while the faults last.
const BACKLOG: usize = 6;

#[derive(Clone)]
pub struct Setup {
    pub name: &'static str,
    pub line: Line,
    pub gear: Gear,
    pub is_guarded: bool,
    pub rules: Rules,
    pub speed: u64,
}

/// The pizzas that were packed for some orders, and the time until the last of them.
#[derive(Clone, Copy, Debug, Default)]
pub struct Output {
    pub pizzas: usize,
    pub ms: Millis,
}

pub struct Shift {
    pub setup: Setup,
    pub sim: Simulation,
    /// Number of tasks that each robot has refused, or begun without finishing them, by action.
    unfinished: BTreeMap<(String, String), i32>,
    packed: usize,
}

impl Shift {
    /// The devices in `missing` never get power.
    pub fn open(setup: Setup, seed: u64, is_shown: bool, missing: &BTreeSet<DeviceId>) -> Self {
        let script = Script { way_out: WayOut::Adapter(setup.gear), speed: setup.speed, rules: setup.rules };
        let sim = Simulation::follow_script(seed, is_shown, &setup.line, script);
        let mut shift = Self { setup, sim, unfinished: BTreeMap::new(), packed: 0 };
        for device in 0..shift.sim.count_installed() {
            if missing.contains(&shift.sim.devices[device].id) {
                shift.kill_for_good(device);
            }
        }
        shift.pass(5_000);
        let settings = Settings { guarded_cell: shift.setup.is_guarded, ..shift.sim.read_kitchen().settings().clone() };
        shift.request(Command::Configure { settings });
        shift
    }

    pub fn kill_for_good(&mut self, device: usize) {
        self.sim.trace.note(|| format!("!! {} dies for good", self.sim.devices[device].id));
        self.sim.dead.insert(device);
        self.sim.lose_power(device);
    }

    /// Runs for a moment, and returns what the devices have done. Time stands still once the run has failed.
    pub fn step(&mut self) -> Vec<DeviceFact> {
        self.sim.run_until(self.sim.now + STEP_MS);
        let facts = self.sim.facts.replace(Vec::new()).unwrap_or_default();
        for fact in &facts {
            self.packed += usize::from(fact.event == "packed");
            let action = fact.task.as_deref().and_then(|task| task.rsplit('-').next()).unwrap_or_default();
            *self.unfinished.entry((fact.device.clone(), action.to_owned())).or_default() += match fact.event.as_str() {
                "started" | "refused" | "expired" => 1,
                "finished" => -1,
                _ => 0,
            };
        }
        facts
    }

    pub fn count_unfinished(&self, robot: &DeviceId, action: &str) -> i32 {
        self.unfinished.get(&(robot.to_string(), action.to_owned())).copied().unwrap_or(0)
    }

    pub fn is_before(&self, at: Millis) -> bool {
        self.sim.now < at && self.sim.failure.is_none()
    }

    pub fn pass(&mut self, ms: Millis) {
        let until = self.sim.now + ms;
        while self.is_before(until) {
            self.step();
        }
    }

    /// Like `step`, but first replaces the orders that have ended.
    pub fn step_with_backlog(&mut self) -> Vec<DeviceFact> {
        if self.sim.in_charge().is_some() && self.sim.read_kitchen().orders().count() < BACKLOG {
            self.place_order(self.sim.orders.len());
        }
        self.step()
    }

    pub fn cook_for(&mut self, ms: Millis) {
        let until = self.sim.now + ms;
        while self.is_before(until) {
            self.step_with_backlog();
        }
    }

    fn place_order(&mut self, recipe: usize) {
        let items = vec![self.sim.recipes[recipe % self.sim.recipes.len()].clone().into()];
        let new = NewOrder::new(format!("o{}", self.sim.orders.len()).parse().unwrap(), items);
        self.sim.orders.push(Placed { new: new.clone(), acknowledged: false });
        self.request(Command::PlaceOrder(new));
    }

    fn request(&mut self, command: Command) {
        self.sim.propose(self.sim.in_charge().expect("a node is in charge"), command, None, Purpose::Other);
    }

    /// Measures two orders one at a time, and then a rush. A rush can hide a robot that is only trusted while it has work.
    pub fn measure_round(&mut self) -> [Output; 3] {
        [0..1, 1..2, 0..RUSH].map(|recipes| {
            recipes.for_each(|recipe| self.place_order(recipe));
            self.finish_orders()
        })
    }

    /// Cooks until all orders have ended or the kitchen has stopped. Guests then cancel the rest.
    pub fn finish_orders(&mut self) -> Output {
        let began_at = self.sim.now;
        let before = self.packed;
        let mut output = Output::default();
        self.pass(1_000);
        while self.is_before(began_at + output.ms + QUIET_MS / self.sim.speed) && self.has_orders() {
            self.step();
            if self.packed > before + output.pizzas {
                output = Output { pizzas: self.packed - before, ms: self.sim.now - began_at };
            }
        }
        while self.sim.failure.is_none() && self.has_orders() {
            for order in self.sim.read_kitchen().orders().map(|order| order.id.clone()).collect::<Vec<_>>() {
                self.request(Command::CancelOrder { order, reason: "waited too long".to_owned() });
            }
            self.pass(1_000);
        }
        output
    }

    fn has_orders(&self) -> bool {
        self.sim.read_kitchen().orders().next().is_some()
    }
}
