//! The positions of the simulated robots. An arm is in a place from the start of a transfer, and stays there if the transfer is
//! interrupted, even without power. This module must not use the kitchen's idea of a place, because tests judge the kitchen by it.

use std::collections::{BTreeMap, BTreeSet};

use brigade_protocol::{Facts, Id, Lane};

use super::world::{Place, World};

/// A part of an oven, a shelf or a station that has room for one arm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Opening {
    Slot(Lane),
    BeltStart { row: u8 },
    BeltEnd { row: u8 },
    Door,
}

#[derive(Debug, Default)]
pub(super) struct Arms {
    /// By gripper. An arm that is not listed is outside all places.
    positions: BTreeMap<Place, (Id, Opening)>,
    /// The number of rows of each conveyor and topping line.
    rows: BTreeMap<Id, u8>,
    doors: BTreeSet<Id>,
    /// Only the first is kept, because nothing is known about the arms afterwards.
    collision: Option<String>,
}

impl Arms {
    pub(crate) fn install(&mut self, device: &Id, facts: &Facts) {
        if facts.conveyor.is_some() || facts.layout.interval_ms > 0 {
            self.rows.insert(device.clone(), facts.layout.count_rows());
        }
    }

    /// Starts any motion but `home`. Such a motion assumes that the arm is outside, so it hits the place in which the arm has stopped.
    pub(crate) fn start_motion(&mut self, gripper: &Place, target: Option<Place>, is_load: bool) {
        let robot = &gripper.device;
        if let Some((station, _)) = self.positions.remove(gripper) {
            self.collision.get_or_insert_with(|| format!("{robot} started a task while it stood in {station}"));
        }
        let Some(Place { device, lane }) = target else { return };
        let opening = match self.rows.get(&device) {
            _ if self.doors.contains(&device) => Opening::Door,
            Some(rows) if is_load => Opening::BeltStart { row: lane % rows },
            Some(rows) => Opening::BeltEnd { row: lane % rows },
            None => Opening::Slot(lane),
        };
        let position = (device, opening);
        if let Some((other, _)) = self.positions.iter().find(|(_, taken)| **taken == position) {
            self.collision.get_or_insert_with(|| format!("{robot} ran into {} at {position:?}", other.device));
        }
        self.positions.insert(gripper.clone(), position);
    }

    pub(crate) fn leave(&mut self, gripper: &Place) {
        self.positions.remove(gripper);
    }
}

impl World {
    /// Gives all slots of an oven one door.
    pub fn install_door(&self, oven: Id) {
        self.arms.lock().doors.insert(oven);
    }

    /// Returns the oven, shelf or station in which a robot is.
    pub fn locate_arm(&self, robot: &Id) -> Option<Id> {
        let arms = self.arms.lock();
        arms.positions.iter().find(|(gripper, _)| gripper.device == *robot).map(|(_, (station, _))| station.clone())
    }

    /// Moves a robot out of its place, as a person does with the robot's own controls.
    pub fn withdraw_arm(&self, robot: &Id) {
        self.arms.lock().positions.retain(|gripper, _| gripper.device != *robot);
    }

    /// Describes the first collision of an arm, if there has been one.
    pub fn find_collision(&self) -> Option<String> {
        self.arms.lock().collision.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn second_arm_collides_only_in_taken_opening() {
        let place = |device: &str, lane| Place::new(device.parse::<Id>().unwrap(), lane);
        for (slot, has_one_door, collides) in [(0, false, true), (1, false, false), (1, true, true)] {
            let mut arms = Arms::default();
            arms.doors.extend(has_one_door.then(|| place("oven1", 0).device));
            arms.start_motion(&place("arm1", 0), Some(place("oven1", 0)), true);
            arms.start_motion(&place("arm2", 0), Some(place("oven1", slot)), false);
            assert_eq!(arms.collision.is_some(), collides, "slot {slot}, one door: {has_one_door}");
        }
    }
}
