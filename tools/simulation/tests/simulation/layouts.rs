//! Runs the simulation with each ready-made line. Besides the usual checks, every start of a task must suit the line's layout.
//!
//! `SEEDS` and `SEED` work as in the main simulation.

use std::collections::BTreeMap;

use brigade_device_sim::line::Line;
use brigade_device_sim::sim::Place;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Action, Conveyor, Millis, Recipe};
use brigade_protocol::{Id, ProgramId, TaskStart};

use crate::device::SimDevice;
use crate::many::{Plan, run_many};
use crate::run::{Simulation, finish};

/// Default number of seeds for each line.
const SEEDS: u64 = 20;

/// A line, and the physical events that its checks need. The maps are indexed by device.
pub struct Layout {
    pub line: Line,
    /// Each oven's latest changeover, and the time at which it began.
    changeovers: BTreeMap<usize, (ProgramId, Millis)>,
    prepared_at: BTreeMap<usize, Millis>,
    /// The program that each pizza's recipe needs.
    programs: BTreeMap<Id, String>,
}

impl Simulation {
    pub fn install_line(&mut self, line: &Line) {
        let scaled = Line { speed_pct: 100 * self.speed as u32, ..line.clone() };
        // The last device of each file is a camera, which also gets a twin.
        let described = line.devices.iter().chain(line.devices.last()).zip(std::mem::take(&mut self.devices));
        for (device, usual) in described {
            // A random run keeps the declared times of real machines, so that a slow device does not reach its watchdog.
            let timed = if self.facts.is_some() { &scaled } else { line };
            let facts = brigade_protocol::Facts {
                actions: timed.describe_device(device).actions,
                ..scaled.describe_device(device)
            };
            self.devices.push(SimDevice { id: device.id.clone(), facts, ..usual });
        }
        let (changeovers, prepared_at, programs) = Default::default();
        self.layout = Some(Layout { line: line.clone(), changeovers, prepared_at, programs });
    }

    pub fn find_only_belt(&self) -> Option<Conveyor> {
        self.layout.as_ref()?.line.devices.iter().find_map(|oven| oven.conveyor)
    }

    /// Returns the built-in menu, adapted to the ovens.
    pub fn list_menu(&self) -> Vec<Recipe> {
        let mut programs = self.devices.iter().flat_map(|oven| &oven.facts.layout.programs).flatten().cycle();
        let adapt = |recipe: Recipe| Recipe {
            bake_ms: self.find_only_belt().map_or(recipe.bake_ms, |belt| belt.travel_ms),
            oven_program: programs.next().map_or(recipe.oven_program, ProgramId::to_string),
            ..recipe
        };
        built_in_menu().into_iter().map(adapt).collect()
    }

    pub fn note_changeover(&mut self, oven: usize, program: &ProgramId) {
        self.seen.count("changeovers");
        if !self.world.occupied(&self.devices[oven].id.clone().into()).is_empty() {
            self.fail(format!("{} changed its program with a pizza inside", self.devices[oven].id));
        }
        self.layout.as_mut().expect("only a layout has programs").changeovers.insert(oven, (program.clone(), self.now));
    }

    pub fn check_layout(&mut self, device: usize, task: &TaskStart) {
        if let Some(mistake) = self.find_mistake(device, task) {
            self.fail(format!("{} started {} {mistake}", self.devices[device].id, task.attempt.id));
        }
    }

    fn find_mistake(&mut self, device: usize, task: &TaskStart) -> Option<&'static str> {
        let menu = self.layout.as_ref().map(|_| self.list_menu())?;
        let (seen, SimDevice { id, facts, .. }) = (self.layout.as_mut()?, &self.devices[device]);
        let (layout, params) = (&facts.layout, &task.params);
        let shelf = params.shelf.as_ref().map(|shelf| shelf.as_str().parse().expect("a valid ID"));
        if !params.oven.iter().chain(&shelf).all(|place| layout.reaches(place)) {
            return Some("out of its reach");
        }
        if facts.action(Action::Unload).is_some() && self.checks.is_moving(id) {
            return Some("during another motion");
        }
        match task.act.known()? {
            Action::Prep => {
                // The dish with options is a copy of the first recipe.
                let recipe =
                    menu.iter().find(|recipe| Some(recipe.id.as_str()) == params.recipe.as_ref().map(Id::as_str));
                seen.programs.insert(task.pizza.clone(), recipe.unwrap_or(&menu[0]).oven_program.clone());
                // The nodes' clocks may be fast.
                let previous = seen.prepared_at.insert(device, self.now)?;
                (self.now - previous < layout.interval_ms * 98 / 100).then_some("too soon after the previous pizza")
            }
            Action::Bake if layout.programs.is_some() => {
                let needed = &seen.programs[&task.pizza];
                let is_set = |(program, at): &(ProgramId, Millis)| {
                    program.as_str() == needed && self.now >= at + layout.changeover_ms * 97 / 100
                };
                let is_ready = layout.has_program(needed)
                    && (layout.changeover_ms == 0 || seen.changeovers.get(&device).is_some_and(is_set));
                let mut inside =
                    facts.lanes.iter().filter_map(|lane| self.world.pizza_at(&Place::new(id.clone(), *lane)));
                (!is_ready || inside.any(|pizza| seen.programs[&pizza] != *needed)).then_some("with a wrong program")
            }
            _ => None,
        }
    }
}

fn survive_faults(name: &str, typical_event: &str) {
    let (line, mut plan) = (Line::load(name.as_ref()).expect("the line is valid"), Plan::from_environment());
    plan.count = if std::env::var_os("SEEDS").is_some() { plan.count } else { plan.count.min(SEEDS) };
    let seen =
        run_many(&plan, &|seed, is_shown| finish(seed, Simulation::with_line(seed, is_shown, None, Some(&line))));
    for event in [typical_event, "devices lost", "leaders killed"] {
        assert!(plan.count < SEEDS || seen.0.contains_key(event), "never occurred: {event}");
    }
}

#[test]
fn one_arm_survives_faults() {
    survive_faults("one-arm", "devices: shelved");
}

#[test]
fn topping_line_survives_faults() {
    survive_faults("topping-line", "devices: dropped");
}

#[test]
fn two_cells_survive_faults() {
    survive_faults("two-cells", "changeovers");
}
