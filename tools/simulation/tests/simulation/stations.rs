//! Checks that no robot moves at a station while the kitchen tells staff that they may reach in. The motions come from the devices.

use std::collections::{BTreeMap, BTreeSet};

use brigade_history::DeviceFact;
use brigade_kitchen::{Clearance, DeviceId};
use brigade_protocol::TaskStart;

use crate::run::Simulation;

/// A task that a robot has started, and not ended.
pub struct Motion {
    pub robot: DeviceId,
    /// The robot itself, and the oven, shelf or station that it reaches into.
    pub stations: Vec<String>,
}

#[derive(Default)]
pub struct Motions {
    /// By task and attempt number.
    pub running: BTreeMap<(String, u32), Motion>,
    /// The oven of each device's latest load.
    pub loaded: BTreeMap<String, String>,
    /// The robots that a hold has stopped.
    paused: BTreeSet<DeviceId>,
}

impl Motions {
    pub fn note_fact(&mut self, fact: &DeviceFact) {
        if let ("finished" | "failed" | "cancelled", Some(task)) = (fact.event.as_str(), &fact.task) {
            self.running.remove(&(task.clone(), fact.att.unwrap_or(0)));
        }
    }

    pub fn note_hold(&mut self, robot: &DeviceId, is_held: bool) {
        self.paused.remove(robot);
        self.paused.extend(is_held.then(|| robot.clone()));
    }

    pub fn note_power_loss(&mut self, robot: &DeviceId) {
        self.running.retain(|_, motion| motion.robot != *robot);
        self.paused.remove(robot);
    }
}

impl Simulation {
    pub fn note_motion(&mut self, device: usize, task: &TaskStart) {
        let it = &self.devices[device];
        if task.act.known() == Some(brigade_kitchen::Action::Load) {
            self.motions.loaded.extend(task.params.oven.iter().map(|oven| (it.id.to_string(), oven.to_string())));
        }
        if it.facts.kind.is_robot() && it.facts.kind != brigade_kitchen::DeviceKind::Human {
            let places = task
                .params
                .oven
                .iter()
                .map(ToString::to_string)
                .chain(task.params.shelf.iter().map(ToString::to_string));
            let motion = Motion { robot: it.id.clone(), stations: places.chain([it.id.to_string()]).collect() };
            self.motions.running.insert((task.attempt.id.to_string(), task.attempt.att), motion);
            self.check_stations();
        }
    }

    pub fn check_stations(&mut self) {
        let Some(kitchen) = self.in_charge().map(|node| &self.nodes[node].kitchen) else { return };
        let asked =
            kitchen.incidents().filter(|i| i.answer.is_none()).filter_map(|i| i.question.find_station().cloned());
        let unattended = kitchen.list_unattended_ovens(kitchen.now()).into_iter().map(|found| found.oven);
        let mut cleared = asked.chain(unattended).filter(|station| kitchen.find_clearance(station) == Clearance::Given);
        let clash = cleared.find_map(|station| {
            self.seen.count("stations cleared for a person");
            let mut moving =
                self.motions.running.iter().filter(|(_, motion)| !self.motions.paused.contains(&motion.robot));
            let (task, motion) = moving.find(|(_, motion)| motion.stations.iter().any(|at| at == station.as_str()))?;
            Some(format!("a person may reach into {station}, where {} is running {task:?}", motion.robot))
        });
        drop(cleared);
        clash.into_iter().for_each(|why| self.fail(why));
    }
}
