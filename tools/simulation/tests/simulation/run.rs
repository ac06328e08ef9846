//! One run in virtual time: three controllers, one to three brokers, a line of devices, people, and random faults.
//!
//! There are no sockets, threads or real clocks. Everything is derived from the seed, so the same seed produces the same trace, byte for
//! byte.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use brigade_device_sim::line::Line;
use brigade_device_sim::sim::{Place, Record, World};
use brigade_kitchen::recipe::{NMinusOne, Settings};
use brigade_kitchen::{Command, DeviceKind, Entry, Millis, RecipeId, Rules};

use crate::agenda::{Agenda, Event};
use crate::ambush::Ambush;
use crate::backend::Backend;
use crate::bodies::WayOut;
use crate::bus::{Broker, NetworkFaults, Packet};
use crate::chance::Chance;
use crate::checks::Checks;
use crate::clock::Clock;
use crate::honesty::Honesty;
use crate::node::Node;
use crate::people::Placed;
use crate::raft::{Purpose, Raft};
use crate::seen::Seen;
use crate::storm::{Fault, FaultPlan};
use crate::trace::Trace;

/// Duration of the fault phase, in virtual milliseconds.
const STORM_MS: Millis = 16 * 60_000;

/// Maximum time for all work to finish after the faults have been repaired.
const CALM_MS: Millis = 40 * 60_000;

/// Interval between simulated disk flushes. Each flush affects one random replica. A power cut rolls a replica back to its last flush.
const SAVE_MS: Millis = 30_000;

/// Speed factor for the recipes of a scripted run, of which there are thousands.
const SCRIPTED_SPEED: u64 = 4;

/// The properties of a kitchen in which nothing happens by itself.
#[derive(Clone, Copy)]
pub struct Script {
    pub way_out: WayOut,
    pub speed: u64,
    pub rules: Rules,
}

pub struct Simulation {
    pub now: Millis,
    pub chance: Chance,
    pub agenda: Agenda,
    pub brokers: Vec<Broker>,
    pub network_faults: NetworkFaults,
    pub raft: Raft,
    pub nodes: Vec<Node>,
    pub devices: Vec<crate::device::SimDevice>,
    /// Set if the line comes from a line file instead of `LINE`.
    pub layout: Option<crate::layouts::Layout>,
    pub world: Arc<World>,
    /// Grippers and oven slots that were occupied when the sensors were last checked.
    pub occupied: Vec<Place>,
    pub wills: BTreeMap<u64, (usize, u32, Rc<Packet>)>,
    pub orders: Vec<Placed>,
    pub backend: Backend,
    pub recipes: Vec<RecipeId>,
    /// Speed factor for recipes (4 = four times real time). The devices' own timings are not scaled.
    pub speed: u64,
    pub fault_plan: FaultPlan,
    pub ambush: Option<Ambush>,
    /// The device, if any, that was unplugged to resolve an ID conflict. It is never powered up again.
    pub unplugged: Option<usize>,
    /// The devices that have lost their power for good.
    pub dead: BTreeSet<usize>,
    pub is_healed: bool,
    pub links: u64,
    pub tenures: u64,
    /// The one node whose wall clock can be wrong.
    pub drifter: usize,
    /// Total length of the nights without power so far.
    pub nights_ms: u64,
    pub checks: Checks,
    pub honesty: Honesty,
    pub motions: crate::stations::Motions,
    /// The devices' new facts, if a script takes the place of the client, the cook and the operator.
    pub facts: Option<Vec<brigade_history::DeviceFact>>,
    /// Time until which the cook answers no question.
    pub cook_away_until: Millis,
    pub all_clear: crate::all_clear::AllClear,
    pub seen: Seen,
    pub trace: Trace,
    pub failure: Option<String>,
    saved_at: Millis,
}

/// Result of a run.
pub struct Outcome {
    pub seed: u64,
    pub failure: Option<String>,
    pub seen: Seen,
    pub trace: Trace,
    /// Elapsed virtual time.
    pub virtual_ms: Millis,
}

/// Runs the simulation with the given seed. Records the trace if `is_shown` is true.
pub fn run(seed: u64, is_shown: bool) -> Outcome {
    finish(seed, Simulation::new(seed, is_shown, None))
}

pub fn finish(seed: u64, mut sim: Simulation) -> Outcome {
    sim.run_to_end();
    Outcome { seed, failure: sim.failure, seen: sim.seen, trace: sim.trace, virtual_ms: sim.now }
}

/// Runs the simulation with the given seed, and returns its log: the entries that the replicas apply, in order.
pub fn log_of(seed: u64) -> Vec<Entry> {
    let mut sim = Simulation::new(seed, false, None);
    sim.run_to_end();
    assert_eq!(sim.failure, None);
    sim.raft.log.into_iter().map(|logged| logged.entry).collect()
}

/// The devices of the demo kitchen.
pub const LINE: [(&str, DeviceKind, Option<&str>, u8); 11] = [
    ("robot1", DeviceKind::BeforeOven, None, 1),
    ("robot2", DeviceKind::BeforeOven, None, 1),
    ("oven1", DeviceKind::Oven, None, 1),
    ("oven2", DeviceKind::Oven, None, 1),
    ("oven3", DeviceKind::Oven, None, 1),
    ("oven4", DeviceKind::Oven, None, 1),
    ("robot3", DeviceKind::AfterOven, None, 1),
    ("robot4", DeviceKind::AfterOven, None, 1),
    ("camera1", DeviceKind::Camera, Some("prep"), 1),
    ("camera2", DeviceKind::Camera, Some("bake"), 1),
    ("camera3", DeviceKind::Camera, Some("finish"), 1),
];

fn clock(chance: &mut Chance) -> Clock {
    Clock { offset_ms: chance.between(1_000, 1_000_000_000), speed_ppm: chance.between(995_000, 1_005_000) }
}

impl Simulation {
    /// Creates a kitchen whose properties are derived from the seed. If `calm` is `Some(rules)`, the kitchen uses that rules version, and
    /// runs at real-time speed without faults.
    pub fn new(seed: u64, is_shown: bool, calm: Option<Rules>) -> Self {
        Self::with_line(seed, is_shown, calm, None)
    }

    /// Returns the number of devices, without the spare camera.
    pub fn count_installed(&self) -> usize {
        self.devices.len() - 1
    }

    pub fn with_line(seed: u64, is_shown: bool, calm: Option<Rules>, line: Option<&Line>) -> Self {
        Self::build(seed, is_shown, calm, line, None)
    }

    /// Creates a calm kitchen with default settings, in which nothing happens unless the caller makes it happen.
    pub fn scripted(seed: u64, is_shown: bool, line: &Line, way_out: WayOut) -> Self {
        Self::follow_script(seed, is_shown, line, Script { way_out, speed: SCRIPTED_SPEED, rules: Rules::NEWEST })
    }

    pub fn follow_script(seed: u64, is_shown: bool, line: &Line, script: Script) -> Self {
        Self::build(seed, is_shown, Some(script.rules), Some(line), Some(script))
    }

    /// Returns the state of the node in charge. Only a calm kitchen always has one.
    pub fn read_kitchen(&self) -> &brigade_kitchen::Kitchen {
        &self.nodes[self.in_charge().expect("a node is in charge")].kitchen
    }

    pub fn read_kitchen_time(&self) -> Millis {
        self.kitchen_now(self.in_charge().expect("a node is in charge"))
    }

    fn build(seed: u64, is_shown: bool, calm: Option<Rules>, line: Option<&Line>, scripted: Option<Script>) -> Self {
        let is_scripted = scripted.is_some();
        let mut chance = Chance::new(seed);
        let brokers = if is_scripted { 1 } else { 1 + chance.below(3) };
        let choice = [1, 2, 4, 8][chance.below(4)];
        let speed = if let Some(script) = scripted {
            script.speed
        } else if calm.is_some() {
            1
        } else {
            choice
        };
        // Some kitchens start with the previous rules version, and are upgraded during the fault phase.
        let choice = if chance.happens(2_500) && line.is_none() { Rules::OLDEST } else { Rules::NEWEST };
        let knows = calm.unwrap_or(choice);
        let nodes = (0..3).map(|_| Node::new(brokers, clock(&mut chance), knows)).collect();
        let mut device = |&(id, kind, stage, lanes): &(&str, DeviceKind, Option<&str>, u8)| {
            crate::device::SimDevice::new(id, kind, stage, lanes, clock(&mut chance))
        };
        // The last device is a spare camera with the same ID as another camera. It is initially switched off.
        let devices = LINE.iter().chain([&LINE[8]]).map(&mut device).collect();
        let backend = Backend::new(clock(&mut chance));
        let mut sim = Self {
            now: 0,
            chance,
            agenda: Agenda::default(),
            brokers: (0..brokers).map(|_| Broker::default()).collect(),
            network_faults: NetworkFaults::default(),
            raft: Raft::default(),
            nodes,
            devices,
            layout: None,
            world: Arc::new(World::new(Record::in_virtual_time())),
            occupied: Vec::new(),
            wills: BTreeMap::new(),
            orders: Vec::new(),
            backend,
            recipes: Vec::new(),
            speed,
            fault_plan: FaultPlan { every_ms: 0, groups: [false; 6] },
            ambush: None,
            unplugged: None,
            dead: BTreeSet::new(),
            is_healed: false,
            links: 0,
            tenures: 0,
            drifter: seed as usize % 3,
            nights_ms: 0,
            checks: Checks::default(),
            honesty: Honesty::new(knows),
            motions: Default::default(),
            facts: is_scripted.then(Vec::new),
            cook_away_until: 0,
            all_clear: Default::default(),
            seen: Seen::default(),
            trace: Trace { is_on: is_shown, ..Trace::default() },
            failure: None,
            saved_at: 0,
        };
        let fault_plan = FaultPlan::random(&mut sim);
        sim.fault_plan = if calm.is_some() { sim.fault_plan } else { fault_plan };
        if let Some(line) = line {
            sim.install_line(line);
        }
        sim.equip_robots(seed, scripted.map(|script| script.way_out));
        sim.open(calm.is_none() && knows == Rules::NEWEST && seed.is_multiple_of(3));
        sim
    }

    fn open(&mut self, has_doors: bool) {
        for node in 0..self.nodes.len() {
            for broker in 0..self.brokers.len() {
                self.agenda.at(5, Event::NodeConnects { node, process: 0, broker });
            }
        }
        self.agenda.at(10, Event::RaftWatch);
        for device in 0..self.count_installed() {
            self.power_up(device);
        }
        if self.fault_plan.every_ms > 0 && self.chance.happens(2_500) {
            self.seen.count("kitchens founded without a node");
            (self.nodes[2].is_up, self.nodes[2].has_run) = (false, false);
            self.repair_later(Fault::Dead(2), 30_000, 600_000);
        }
        self.elect(None);
        let leader = self.raft.leader.expect("a majority is connected");
        let speed = self.speed;
        let n_minus_one =
            [NMinusOne::Off, NMinusOne::Shelf, NMinusOne::Strict, NMinusOne::Priced][self.chance.below(4)];
        let shelf = self.chance.happens(5_000).then(|| ("shelf1".parse().expect("a valid ID"), 2));
        let is_scripted = self.facts.is_some();
        let (n_minus_one, shelf) =
            if is_scripted { (Settings::default().n_minus_one, None) } else { (n_minus_one, shelf) };
        let shelves =
            shelf.into_iter().chain(self.layout.iter().flat_map(|layout| layout.line.shelves.clone())).collect();
        let mut settings = Settings { quarantine_ms: 20_000, n_minus_one, shelves, ..Settings::default() };
        if has_doors {
            self.install_doors();
        } else if self.honesty.has_new_founders {
            settings.multi_door_ovens = self.list_decks();
        }
        self.propose(leader, Command::Configure { settings }, None, Purpose::Other);
        for recipe in self.list_menu() {
            self.recipes.push(recipe.id.clone());
            self.propose(leader, Command::PutRecipe { recipe: recipe.sped_up(speed) }, None, Purpose::Other);
        }
        if is_scripted {
            return;
        }
        self.agenda.at(1_000, Event::BackendTick);
        self.agenda.at(3_000, Event::Client);
        self.agenda.at(5_000, Event::Cook);
        self.agenda.at(60_000, Event::Operator);
        self.agenda.at(15_000, Event::InjectFault);
        self.agenda.at(STORM_MS, Event::Heal);
    }

    /// Fails the run. Only the first reason is reported.
    pub fn fail(&mut self, why: String) {
        self.trace.note(|| format!("FAILED: {why}"));
        self.failure.get_or_insert(why);
    }

    pub fn run_to_end(&mut self) {
        self.run_until(Millis::MAX);
    }

    /// Runs until virtual time `until`, or until the run ends, whichever comes first.
    pub fn run_until(&mut self, until: Millis) {
        while self.failure.is_none() && self.now < until {
            let Some((at, event)) = self.agenda.next() else { break };
            self.now = at;
            self.trace.now = at;
            self.handle_event(event);
            self.save_now_and_then();
            if self.is_over() {
                self.check_record();
                self.check_backend();
                return self.judge();
            }
            // A script has its own time limit.
            if self.now > STORM_MS + CALM_MS && self.facts.is_none() {
                self.judge();
                self.fail("not all orders ended in time".to_owned());
            }
        }
    }

    fn save_now_and_then(&mut self) {
        if self.now >= self.saved_at + SAVE_MS {
            self.saved_at = self.now;
            let node = self.chance.below(self.nodes.len());
            self.save(node);
            self.check_progress();
            self.check_stations();
            if self.is_healed {
                self.release_all();
            }
        }
    }

    /// True once all orders and attempts have ended and all incidents are resolved.
    fn is_over(&self) -> bool {
        let Some(node) = self.in_charge().filter(|_| self.is_healed) else { return false };
        let kitchen = &self.nodes[node].kitchen;
        let answered = |o: &Placed| o.acknowledged;
        kitchen.orders().next().is_none()
            && kitchen.attempts().next().is_none()
            && kitchen.incidents().all(|i| i.answer.is_some())
            && self.orders.iter().all(answered)
            && self.backend_is_done()
            && self.nodes[node].applied == self.raft.log.len() as u64
    }

    /// Returns the event's target node. If a restart of that node would invalidate the event, also returns the generation number of the
    /// node's process.
    fn node_of(event: &Event) -> Option<(usize, Option<u32>)> {
        match event {
            Event::ToNode { node, .. } | Event::NodeLinkDies { node, .. } | Event::BackendAnswers { node, .. } => {
                Some((*node, None))
            }
            Event::NodeConnects { node, process, .. }
            | Event::Tick { node, process, .. }
            | Event::AskBackend { node, process, .. }
            | Event::Deadline { node, process, .. }
            | Event::Apply { node, process } => Some((*node, Some(*process))),
            _ => None,
        }
    }

    fn handle_event(&mut self, event: Event) {
        if let Some((node, process)) = Self::node_of(&event) {
            let it = &self.nodes[node];
            if !it.is_up || process.is_some_and(|process| process != it.process) {
                return;
            }
            if it.paused_until > self.now {
                // A frozen process handles the event when it resumes.
                return self.agenda.at(it.paused_until, event);
            }
        }
        match event {
            Event::AtBroker { broker, process, packet } | Event::Will { broker, process, packet } => {
                self.at_broker(broker, process, packet);
            }
            Event::ToNode { node, broker, connection, packet, retained } => {
                if self.nodes[node].connections[broker] == Some(connection) {
                    self.node_receives(node, broker, &packet, retained);
                }
            }
            Event::ToDevice { device, connection, packet, retained } => {
                self.device_receives(device, connection, &packet, retained);
            }
            Event::NodeConnects { node, broker, .. } => self.node_connects(node, broker),
            Event::NodeLinkDies { node, broker, connection } => self.node_link_dies(node, broker, connection),
            Event::DeviceConnects { device, token } => self.device_connects(device, token),
            Event::DeviceWakes { device, token } => self.device_wakes(device, token),
            Event::Tick { node, tenure, .. } => self.tick(node, tenure),
            Event::AskBackend { node, tenure, .. } => self.ask_backend(node, tenure),
            Event::AtBackend { node, epoch, request } => self.at_backend(node, epoch, &request),
            Event::BackendAnswers { node, epoch, answer } => self.backend_answers(node, epoch, &answer),
            Event::BackendTick => self.tick_backend(),
            Event::Deadline { node, token, .. } => self.deadline(node, token),
            Event::Apply { node, .. } => self.apply_if_heard(node),
            Event::Commit { proposal } => self.commit(proposal),
            Event::GiveUp { proposal } => self.give_up(proposal),
            Event::RaftWatch => {
                self.raft_watch();
                self.give_all_clear();
            }
            Event::Client => self.client(),
            Event::Retry { order } => self.place(order),
            Event::Cook => self.cook(),
            Event::Operator => self.operator(),
            Event::InjectFault => self.inject_fault(),
            Event::Outage(span_ms) => self.cut_all_links(span_ms),
            Event::Repaired(fault) => self.repair(fault),
            Event::Heal => self.heal(),
        }
    }

    fn apply_if_heard(&mut self, node: usize) {
        if self.nodes[node].hears_peers(self.now) {
            self.apply_all(node);
        }
    }
}
