//! Decides whether the open questions need a person, and which devices and places they leave usable. It judges by the physical world and
//! the devices' records, and must never ask the kitchen why it has raised a question.

use std::collections::BTreeSet;

use brigade_device_sim::line::{DeviceLine, Line};
use brigade_kitchen::{Action, Clearance, DeviceId, Incident, Millis, Place, Question};

use super::shift::Shift;
use crate::adapters::Gear;

/// Number of discards that robots must have tried in vain before a person is asked.
const DISCARDS_MIN: i32 = 6;

/// The part of a line that only a person could bring back.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Loss {
    pub devices: BTreeSet<DeviceId>,
    slots: BTreeSet<Place>,
}

impl Loss {
    /// Returns the line without the lost slots.
    pub fn narrow(&self, line: &Line) -> Line {
        let mut line = line.clone();
        for slot in &self.slots {
            if let Some(count) = line.shelves.get_mut(&slot.device) {
                *count -= 1;
            }
            for oven in line.devices.iter_mut().filter(|oven| oven.id == slot.device && oven.lanes.len() > 1) {
                oven.lanes.retain(|lane| *lane != slot.lane);
            }
        }
        line.shelves.retain(|_, count| *count > 0);
        line
    }

    fn add(&mut self, shift: &Shift, place: &Place) {
        self.slots.insert(place.clone());
        let Some(device) = find_device(shift, &place.device) else { return };
        // A lock covers the whole oven, and one that has failed or restarted must be empty for its self-test.
        let is_sound_deck = device.can(Action::Bake)
            && device.conveyor.is_none()
            // An oven can't change its program around a pizza.
            && (device.changeover_ms == 0 || !is_occupied(shift, place))
            && shift.sim.read_kitchen().find_clearance(&device.id) != Clearance::Given
            && shift.sim.read_kitchen().device(&device.id).is_some_and(|oven| oven.is_up());
        let is_left = |&lane: &u8| !self.slots.contains(&Place { device: device.id.clone(), lane });
        if !is_sound_deck || !device.lanes.iter().any(is_left) {
            self.devices.insert(device.id.clone());
        }
    }
}

/// Returns what is lost, or the first question that a working robot or sensor could settle. A request to empty an oven is excused if it
/// was raised before `locked_before`: it has locked the oven, and hands may be inside.
pub fn judge_questions(shift: &Shift, locked_before: Millis) -> Result<Loss, String> {
    let mut loss = Loss::default();
    loss.devices.extend(shift.sim.dead.iter().map(|device| shift.sim.devices[*device].id.clone()));
    let mut open: Vec<&Incident> = shift.sim.read_kitchen().incidents().filter(|it| it.answer.is_none()).collect();
    // One question can be the reason for another, such as an arm in front of a pizza.
    while let Some(at) = open.iter().position(|incident| needs_person(shift, &loss, incident, locked_before)) {
        match &open.swap_remove(at).question {
            Question::RobotInTheWay { robot, place, .. } => {
                loss.devices.insert(robot.clone());
                loss.add(shift, place);
            }
            Question::ClearLane { place }
            | Question::SlotDisputed { place, .. }
            | Question::RemoveFromOven { place, .. } => loss.add(shift, place),
            Question::NoTemperature { device } => drop(loss.devices.insert(device.clone())),
            _ => {}
        }
    }
    open.first().map_or(Ok(loss), |incident| Err(format!("a person is asked needlessly: {}", incident.question.text())))
}

fn needs_person(shift: &Shift, loss: &Loss, incident: &Incident, locked_before: Millis) -> bool {
    let is_lost = |place: &Place| loss.devices.contains(&place.device) || loss.slots.contains(place);
    match &incident.question {
        Question::RobotInTheWay { robot, place, .. } => {
            let is_inside = shift.sim.world.locate_arm(&robot.clone().into()).is_some();
            // A `home` that has failed may have hit something, and must not be repeated.
            let is_kept_inside = shift.count_unfinished(robot, "home") > 0 || (locked_before > 0 && is_lost(place));
            shift.setup.gear == Gear::Plain || loss.devices.contains(robot) || (is_inside && is_kept_inside)
        }
        // A pizza that was dropped during its load may lie in the oven, beside the sensor.
        Question::SlotDisputed { robot, .. } if shift.count_unfinished(robot, "load") > 0 => true,
        Question::RemoveFromOven { place, .. } if incident.raised_at < locked_before => is_occupied(shift, place),
        Question::ClearLane { place }
        | Question::SlotDisputed { place, .. }
        | Question::RemoveFromOven { place, .. } => is_lost(place) || is_beyond_robots(shift, loss, place),
        // A simulated oven has a thermometer from its first cold spell until its next restart.
        Question::NoTemperature { .. } => shift.sim.seen.0.contains_key("cold ovens"),
        // These are about the floor, the counter or a guest, and stop no device.
        Question::PizzaFell { .. }
        | Question::RemoveFromCounter { .. }
        | Question::HoldingLimit { .. }
        | Question::BakeUnconfirmed { .. }
        | Question::OrderOverdue { .. }
        | Question::NoOven(_) => true,
        _ => false,
    }
}

fn is_beyond_robots(shift: &Shift, loss: &Loss, place: &Place) -> bool {
    // A shelf has no sensor that could confirm the record.
    let Some(device) = find_device(shift, &place.device) else { return true };
    let robots = || shift.setup.line.devices.iter().filter(|robot| !loss.devices.contains(&robot.id));
    let has_tried = robots().map(|robot| shift.count_unfinished(&robot.id, "discard")).sum::<i32>() >= DISCARDS_MIN;
    if device.kind.is_robot() {
        let has_lost_track = shift.setup.gear == Gear::Plain
            && ["load", "unload", "fetch", "pick"].iter().any(|action| shift.count_unfinished(&device.id, action) > 0);
        // After a failed pick, nothing shows which pizza is at the end of a topping line.
        let is_mixed_up =
            !device.can(Action::Load) && robots().any(|robot| shift.count_unfinished(&robot.id, "pick") > 0);
        return has_lost_track || is_mixed_up || (has_tried && is_occupied(shift, place));
    }
    let serves = |robot: &DeviceLine| {
        robot.can(Action::Unload) && robot.reach.as_ref().is_none_or(|reach| reach.contains(&device.id))
    };
    is_occupied(shift, place) && (has_tried || !robots().any(serves))
}

fn is_occupied(shift: &Shift, place: &Place) -> bool {
    shift.sim.world.occupied(&place.device.clone().into()).contains(&place.lane)
}

fn find_device<'s>(shift: &'s Shift, id: &DeviceId) -> Option<&'s DeviceLine> {
    shift.setup.line.devices.iter().find(|device| device.id == *id)
}
