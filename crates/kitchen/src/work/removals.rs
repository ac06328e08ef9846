//! Gets discarded pizzas out of the ovens. A robot does that if it can. Only otherwise is a person asked. Since rules version 9.
//!
//! `devices::clearing` sends the robot. `people::locks` keeps robots away once a person has been asked.

use serde::{Deserialize, Serialize};

use crate::message::Ending;
use crate::table::{Table, owns_rows};
use crate::{Action, Device, Job, Kitchen, Millis, PizzaId, Place, Question, devices, people, schedule};

/// Time after which a person is asked even though a robot seems able, for example because the robot never gets its gripper free.
const ROBOT_WAIT_MS: Millis = 120_000;
/// Time that a robot gets to restart. Asking a person would lock the oven, and so keep the robot from going home.
const RESTART_WAIT_MS: Millis = 60_000;
/// Time that a running belt gets to carry a pizza over its end, counted from the earliest time at which it can fall.
const FALL_WAIT_MS: Millis = 15_000;

/// A discarded pizza that is still in an oven.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Removal {
    pizza: PizzaId,
    /// Kitchen time since which the pizza has waited for a robot.
    since: Millis,
    /// The open question, if a person has been asked.
    incident: Option<u64>,
}

/// The removals, by oven slot.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Removals {
    rows: Table<Place, Removal>,
}

owns_rows!(Removals, Place, Removal);

impl Removals {
    pub(crate) fn clear(&mut self) {
        self.rows.clear();
    }

    /// Returns true if a person has been asked to empty the slot.
    pub(crate) fn is_asked(&self, slot: &Place) -> bool {
        self.get(slot).is_some_and(|removal| removal.incident.is_some())
    }
}

/// Notes that a pizza must leave its slot. Returns false if that was already known.
pub(super) fn add_removal(kitchen: &mut Kitchen, pizza: PizzaId, slot: &Place) -> bool {
    let is_new = kitchen.removals.get(slot).is_none_or(|removal| removal.pizza != pizza);
    if is_new {
        // Older rules asked at once, and their question may still be open.
        let question = Question::RemoveFromOven { pizza, place: slot.clone() };
        let incident = kitchen.incidents.open().find(|incident| incident.question == question).map(|open| open.id);
        kitchen.removals.rows.insert(slot.clone(), Removal { pizza, since: kitchen.now(), incident });
    }
    is_new
}

/// Asks a person about each pizza that no robot can remove. Withdraws the question if a robot has been sent after all, which is possible
/// only while the oven is not locked.
pub(crate) fn review_removals(kitchen: &mut Kitchen) {
    for slot in kitchen.removals.keys().cloned().collect::<Vec<_>>() {
        let removal = kitchen.removals.get(&slot).cloned().expect("it was just listed");
        let is_answered = |id: u64| kitchen.incidents.get(&id).is_none_or(|incident| incident.answer.is_some());
        if !kitchen.devices.holds(&slot, removal.pizza) || removal.incident.is_some_and(is_answered) {
            kitchen.removals.rows.remove(&slot);
            // A robot that has failed gets no pizza while a removal is pending.
            if !kitchen.unproven.is_empty() {
                schedule::replan_in(kitchen, 0);
            }
            continue;
        }
        match (removal.incident, is_robot_sent(kitchen, &slot)) {
            (Some(incident), true) if !kitchen.locks.contains(&slot.device) => {
                people::close_incident(kitchen, incident, Ending::RobotSent);
                kitchen.removals.rows.insert(slot, Removal { since: kitchen.now(), incident: None, ..removal });
            }
            (None, false) if !devices::is_unsettled(kitchen, &slot) => ask_when_due(kitchen, slot, removal),
            (None | Some(_), _) => {}
        }
    }
}

fn ask_when_due(kitchen: &mut Kitchen, slot: Place, removal: Removal) {
    let ride = kitchen.devices.lane(&slot).and_then(|lane| lane.ride).filter(|ride| !ride.is_interrupted);
    let ask_at = match ride {
        Some(ride) => ride.falls_at + FALL_WAIT_MS,
        None if has_robot(kitchen, &slot) || super::awaits_homing(kitchen, &slot.device) => {
            removal.since + ROBOT_WAIT_MS
        }
        None if super::homing::awaits_restart(kitchen, &slot.device) => removal.since + RESTART_WAIT_MS,
        None => 0,
    };
    if ask_at > kitchen.now() {
        return schedule::replan_in(kitchen, ask_at - kitchen.now());
    }
    let question = Question::RemoveFromOven { pizza: removal.pizza, place: slot.clone() };
    let incident = Some(people::raise_incident(kitchen, question, None));
    kitchen.removals.rows.insert(slot, Removal { incident, ..removal });
}

/// Returns true if a working robot has been told to take something out of the slot.
fn is_robot_sent(kitchen: &Kitchen, slot: &Place) -> bool {
    let attempts = kitchen.devices.lane(slot).into_iter().flat_map(|lane| &lane.busy);
    let mut exits = attempts.filter(|id| matches!(id.task.job, Job::Unload | Job::Discard));
    exits.any(|id| {
        let attempt =
            kitchen.attempts.get(id).filter(|attempt| attempt.cancel.is_none() || attempt.started_at.is_some());
        let robot = attempt.and_then(|attempt| kitchen.devices.get(&attempt.device));
        robot.is_some_and(|robot| devices::is_operable(kitchen, robot))
    })
}

/// A robot can't find a pizza on a belt once the kitchen has lost track of its position.
fn has_robot(kitchen: &Kitchen, slot: &Place) -> bool {
    let is_able = |robot: &Device| {
        robot.facts.can_at(Action::Unload, &slot.device)
            && robot.facts.can(Action::Discard)
            && devices::can_use_lane(kitchen, robot)
    };
    kitchen.devices.conveyor(&slot.device).is_none()
        && !schedule::is_off_limits(kitchen, slot)
        && !schedule::access::stays_at_exit(kitchen, slot)
        && kitchen.devices.values().any(is_able)
}
