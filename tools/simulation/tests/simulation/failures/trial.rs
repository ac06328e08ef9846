//! Runs one case: places the orders, breaks the devices, lets the person in, and has the judge look four times a second.

use brigade_device_sim::sim::{Faults, Place};
use brigade_history::DeviceFact;
use brigade_kitchen::orders::order;
use brigade_kitchen::{Action, Command, Millis, NewOrder, OrderStatus, PizzaState};
use brigade_protocol::Mode;

use super::cases::{Breakdown, Case, Failure};
use super::judge::Judge;
use super::person::Person;
use crate::agenda::Event;
use crate::people::Placed;
use crate::raft::Purpose;
use crate::run::Simulation;
use crate::storm::Fault;

const STEP_MS: Millis = 250;
const FIRST_ORDER_MS: Millis = 5_000;
const POWER_OFF_MS: Millis = 2_000;
const END_MS: Millis = 50 * 60_000;
/// Number of pizzas that are kept on order until the failures have occurred, so that the line is full and has more to load.
const BACKLOG: usize = 6;
const PIZZAS_MAX: usize = 16;

pub struct Verdict {
    pub failure: Option<String>,
    /// True if all failures of the case occurred.
    pub is_reached: bool,
    pub trace: Vec<String>,
}

pub struct Trial<'c> {
    case: &'c Case,
    sim: Simulation,
    judge: Judge<'c>,
    person: Person,
    /// The failures that have yet to occur.
    pending: Vec<Breakdown>,
    /// True once an oven has had a pizza.
    is_warm: bool,
    rejected_at: Millis,
}

impl<'c> Trial<'c> {
    pub fn new(case: &'c Case, seed: u64, is_shown: bool) -> Self {
        let sim = Simulation::scripted(seed, is_shown, &case.line, case.way_out);
        sim.devices.iter().for_each(|device| device.knobs.delay_sensors(case.lag_ms));
        let (judge, person, pending) = (Judge::new(case), Person::new(case.staff), case.breakdowns.clone());
        Self { case, sim, judge, person, pending, is_warm: false, rejected_at: 0 }
    }

    /// Slows down the other devices of the kind that is to fail.
    pub fn with_slow_peers(self) -> Self {
        let (devices, target) = (&self.case.line.devices, self.pending[0].device);
        for peer in (0..devices.len()).filter(|n| *n != target && devices[*n].kind == devices[target].kind) {
            self.sim.devices[peer].knobs.change(|faults| faults.slow_pct = 145);
        }
        self
    }

    pub fn run(mut self) -> Verdict {
        self.sim.run_until(FIRST_ORDER_MS);
        while self.sim.failure.is_none() && !self.is_over() {
            self.place_orders();
            self.sim.run_until(self.sim.now + STEP_MS);
            if let Err(why) = self.take_step() {
                self.sim.fail(why);
            }
        }
        self.check_orders();
        Verdict { failure: self.sim.failure, is_reached: self.pending.is_empty(), trace: self.sim.trace.lines }
    }

    fn take_step(&mut self) -> Result<(), String> {
        self.judge.read_devices(&mut self.sim);
        for fact in self.sim.facts.replace(Vec::new()).unwrap_or_default() {
            self.judge.note_fact(&self.sim, &fact)?;
            self.break_devices(&fact);
        }
        self.provoke_discard();
        self.sim.check_stations();
        self.judge.look(&self.sim)?;
        if self.person.work(&mut self.sim, self.judge.first_failure_at()) {
            self.judge.note_repair(self.sim.now);
        }
        if self.sim.now > END_MS { Err("not all orders ended after the person had come".to_owned()) } else { Ok(()) }
    }

    fn is_over(&self) -> bool {
        let kitchen = self.sim.read_kitchen();
        !self.sim.orders.is_empty()
            && self.sim.orders.iter().all(|order| order.acknowledged)
            && kitchen.orders().next().is_none()
            && kitchen.attempts().next().is_none()
            && kitchen.incidents().all(|incident| incident.answer.is_some())
    }

    /// Keeps a backlog until every failure has occurred. The recipes take turns.
    fn place_orders(&mut self) {
        let unconfirmed = self.sim.orders.iter().filter(|order| !order.acknowledged).count();
        let (placed, open) = (self.sim.orders.len(), self.sim.read_kitchen().orders().count() + unconfirmed);
        let wanted = if self.pending.is_empty() { placed.max(BACKLOG) } else { PIZZAS_MAX };
        for n in (placed..wanted).take(BACKLOG.saturating_sub(open)) {
            let items = vec![self.sim.recipes[n % self.sim.recipes.len()].clone().into()];
            let new = NewOrder::new(format!("o{n}").parse().unwrap(), items);
            self.sim.orders.push(Placed { new, acknowledged: false });
            self.sim.place(n);
        }
    }

    fn break_devices(&mut self, fact: &DeviceFact) {
        self.is_warm |= fact.event == "placed";
        let is_due = |b: &mut Breakdown| {
            fact.event == "started"
                && fact.device == self.case.line.devices[b.device].id.as_str()
                && fact.op.as_deref() == Some(b.action.as_str())
        };
        let due: Vec<Breakdown> = self.pending.extract_if(.., |b| self.is_warm && is_due(b)).collect();
        for breakdown in due {
            self.judge.note_breakdown(breakdown, self.sim.now);
            self.sim.trace.note(|| format!("!! {breakdown:?}"));
            break_device(&mut self.sim, breakdown);
        }
    }

    /// A device discards only if a pizza is bad, so a person rejects the one that it holds.
    fn provoke_discard(&mut self) {
        let target = self.pending.iter().filter(|b| b.action == Action::Discard).find_map(|b| {
            let device = &self.sim.devices[b.device];
            let held = self.sim.world.pizza_at(&Place::new(device.id.clone(), 0))?.as_str().parse().ok()?;
            let pizza = self.sim.read_kitchen().pizza(held)?;
            // A robot completes a load or a finish that it has begun.
            (!matches!(pizza.state, PizzaState::Loading | PizzaState::Finishing)).then_some(held)
        });
        if let Some(pizza) = target.filter(|_| self.is_warm && self.sim.now > self.rejected_at + 20_000) {
            self.rejected_at = self.sim.now;
            let command = Command::RemakePizza { pizza, actor: "cook".to_owned(), reason: "wrong topping".to_owned() };
            self.sim.propose(self.sim.in_charge().expect("a node is in charge"), command, None, Purpose::Other);
        }
    }

    /// Runs the simulation's own final checks, such as that no spoiled pizza is in a ready order.
    fn check_orders(&mut self) {
        self.sim.run_until(self.sim.now + 1_000);
        // Pizzas may burn here. The judge has already checked which.
        self.sim.checks.burnt = 0;
        self.sim.judge();
        let archive = &self.sim.nodes[self.sim.in_charge().expect("a node is in charge")].archive;
        let is_ready = |placed: &&Placed| {
            order::archived_order(archive, &placed.new.id).is_some_and(|ended| ended.order.status == OrderStatus::Ready)
        };
        if let Some(placed) = self.sim.orders.iter().find(|placed| !is_ready(placed)) {
            self.sim.fail(format!("order {} did not become ready", placed.new.id));
        }
    }
}

pub fn break_device(sim: &mut Simulation, Breakdown { device, action, failure }: Breakdown) {
    let knobs = sim.devices[device].knobs.clone();
    let set = |change: fn(&mut Faults)| knobs.change(change);
    match failure {
        Failure::Jams(grip) => knobs.jam_next(action, grip),
        Failure::KeepsFailing => set(|faults| faults.fail = true),
        Failure::Hangs => set(|faults| faults.stuck = true),
        Failure::Refuses => set(|faults| faults.refuse = true),
        Failure::Silent => set(|faults| faults.silent = true),
        Failure::Manual => knobs.switch_mode(Mode::Manual),
        Failure::Restarts => {
            sim.lose_power(device);
            sim.agenda.at(sim.now + POWER_OFF_MS, Event::Repaired(Fault::NoPower(device)));
        }
    }
    sim.wake_device(device, 1);
}
