//! Gives the robots their ways out of a place, and checks that no two are ever in one. The positions come from the simulated world.

use std::collections::BTreeSet;

use brigade_device_sim::sim::declare_home;
use brigade_kitchen::{Action, DeviceId, Rules};
use brigade_protocol::TaskStart;

use crate::adapters::Gear;
use crate::run::Simulation;

/// How a robot that has stopped in a place gets out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WayOut {
    Person,
    Home,
    /// It retreats whenever it stops, and reports that it is clear.
    Retreat,
    /// All devices are behind adapters, and their gear decides.
    Adapter(Gear),
}

impl Simulation {
    /// Equips all robots alike, or each according to the seed.
    pub fn equip_robots(&mut self, seed: u64, way: Option<WayOut>) {
        const WAYS: [WayOut; 4] = [WayOut::Home, WayOut::Person, WayOut::Home, WayOut::Retreat];
        if let Some(WayOut::Adapter(gear)) = way {
            return self.install_adapters(gear);
        }
        for (n, robot) in self.devices.iter_mut().filter(|device| device.facts.kind.is_robot()).enumerate() {
            match way.unwrap_or(WAYS[(seed >> n) as usize % WAYS.len()]) {
                WayOut::Person | WayOut::Adapter(_) => {}
                WayOut::Home => robot.facts = declare_home(robot.facts.clone()),
                WayOut::Retreat => robot.knobs.retreat_on_stop(),
            }
        }
    }

    /// Gives each deck oven with several slots one door.
    pub fn install_doors(&mut self) {
        self.list_decks().into_iter().for_each(|oven| self.world.install_door(oven.into()));
    }

    pub fn list_decks(&self) -> BTreeSet<DeviceId> {
        let ovens = self.devices.iter().filter(|oven| oven.facts.action(Action::Bake).is_some());
        let decks = ovens.filter(|oven| oven.facts.conveyor.is_none() && oven.facts.lanes.len() > 1);
        decks.map(|oven| oven.id.clone()).collect()
    }

    /// A kitchen that began under older rules may have lost track of an arm before its upgrade.
    pub fn check_arms(&mut self, task: &TaskStart) {
        if task.act.is_home() {
            self.seen.count("robots sent home");
        }
        if let Some(collision) = self.world.find_collision().filter(|_| self.honesty.has_new_founders) {
            self.fail(collision);
        }
    }
}

#[test]
fn jammed_unload_leads_to_no_collision() {
    let mut sim = Simulation::new(1, false, Some(Rules::NEWEST));
    for robot in &sim.devices {
        robot.knobs.jam_next(Action::Unload, brigade_device_sim::sim::Grip::Empty);
    }
    sim.run_until(480_000);
    assert!(sim.read_kitchen().devices().any(|robot| robot.failures_total > 0), "no unload has jammed");
    assert_eq!(sim.world.find_collision(), None);
}
