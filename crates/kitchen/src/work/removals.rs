//! Gets discarded pizzas out of the ovens. A robot does that if it can. Only otherwise is a person asked.
//!
//! `devices::clearing` sends the robot. `people::locks` keeps robots away once a person has been asked.

use serde::{Deserialize, Serialize};

use crate::devices::device::Recovery;
use crate::message::Ending;
use crate::state::table::{Table, owns_rows};
use crate::work::Purpose;
use crate::{
    Action, Condition, Device, Job, Kitchen, Life, Millis, Mode, Pizza, PizzaId, Place, Question, Standing, devices,
    people, schedule,
};

/// Time after which a person is asked even though a robot seems able, for example because the robot never gets its gripper free.
const ROBOT_WAIT_MS: Millis = 120_000;
/// Time that a robot gets to restart. Asking a person would lock the oven, and so keep the robot from doing the job.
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
    /// Kitchen time at which the pizza's load began, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    loaded_at: Option<Millis>,
}

impl Removal {
    /// Returns the time at which the pizza was given up, if it was loaded at or after `at`.
    pub(crate) fn find_loss_since(&self, at: Millis) -> Option<Millis> {
        (self.loaded_at >= Some(at)).then_some(self.since)
    }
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
        kitchen.removals.rows.insert(slot.clone(), Removal { pizza, since: kitchen.now(), incident, loaded_at: None });
    }
    is_new
}

/// Keeps the time of a discarded pizza's load, which shows whether it was a robot's trial.
pub(super) fn note_load(kitchen: &mut Kitchen, pizza: &Pizza, slot: &Place) {
    let load = pizza.history.iter().rfind(|past| past.job == Job::Load);
    if let Some(load) = load
        && let Some(removal) = kitchen.removals.rows.get_mut(slot)
    {
        removal.loaded_at = Some(load.opened_at);
    }
}

/// Returns true if staff must be alarmed about a discarded pizza. The request to take it out may come later.
pub(super) fn is_out_of_reach(kitchen: &Kitchen, slot: &Place) -> bool {
    let is_on_deck = kitchen.devices.conveyor(&slot.device).is_none();
    let is_attended = || {
        is_robot_sent(kitchen, slot)
            || devices::is_unsettled(kitchen, slot)
            || (is_robot_due(kitchen, slot) && !schedule::access::is_exit_barred(kitchen, slot, kitchen.now()))
    };
    kitchen.removals.is_asked(slot) || (is_on_deck && !is_attended())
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
        None if devices::is_stuck_in_lane(kitchen, &slot) => 0,
        // A request for hands would lock the oven, although one tap lets a robot do the job.
        None if awaits_all_clear(kitchen, &slot) => return,
        None if is_robot_due(kitchen, &slot) => removal.since + ROBOT_WAIT_MS,
        None if may_robot_return(kitchen, &slot) || is_robot_resuming(kitchen, &slot) => {
            removal.since + RESTART_WAIT_MS
        }
        None => 0,
    };
    if ask_at > kitchen.now() {
        return schedule::replan_in(kitchen, ask_at - kitchen.now());
    }
    let question = Question::RemoveFromOven { pizza: removal.pizza, place: slot.clone() };
    let incident = Some(people::raise_incident(kitchen, question, None));
    kitchen.removals.rows.insert(slot, Removal { incident, ..removal });
}

/// Returns true if a robot has yet to confirm the end of its hold.
fn is_robot_resuming(kitchen: &Kitchen, slot: &Place) -> bool {
    let is_resuming =
        |robot: &Device| robot.condition == Condition::Held && robot.is_up() && !kitchen.is_held(&robot.id);
    kitchen.rules().returns_removals_to_robots()
        && is_open_deck(kitchen, slot)
        && kitchen.devices.values().any(|robot| can_remove(robot, slot) && is_resuming(robot))
}

fn awaits_all_clear(kitchen: &Kitchen, slot: &Place) -> bool {
    kitchen.devices.values().any(people::is_waiting_arm) && may_robot_return(kitchen, slot)
}

/// Gives the robots their whole time for each pizza again, after they have had to wait for a person.
pub(crate) fn restart_removals(kitchen: &mut Kitchen) {
    let now = kitchen.now();
    for slot in Vec::from_iter(kitchen.removals.keys().cloned()) {
        kitchen.removals.rows.get_mut(&slot).expect("it was just listed").since = now;
    }
}

/// Returns the open requests to empty an oven that is on hold. A claim in a guarded cell is never taken back, so it has none.
pub(crate) fn list_held_requests(kitchen: &Kitchen) -> Vec<(Place, u64)> {
    let applies = kitchen.rules().returns_removals_to_robots() && !kitchen.settings().guarded_cell;
    let held = kitchen.removals.iter().filter(|(slot, _)| applies && schedule::is_on_hold(kitchen, &slot.device));
    held.filter_map(|(slot, removal)| Some((slot.clone(), removal.incident?))).collect()
}

/// Withdraws those of these requests whose hold has ended. The person who resumes says that robots may return, so a lock would be needless.
pub(crate) fn withdraw_requests(kitchen: &mut Kitchen, requests: Vec<(Place, u64)>) {
    for (slot, incident) in requests {
        let is_open = kitchen.incidents.get(&incident).is_some_and(|it| it.answer.is_none());
        if is_open && is_open_deck(kitchen, &slot) {
            people::close_incident(kitchen, incident, Ending::HoldEnded);
            let since = kitchen.now();
            if let Some(removal) = kitchen.removals.rows.get_mut(&slot) {
                removal.since = since;
                removal.incident = None;
            }
        }
    }
}

/// Returns true if a working robot has been told to take something out of the slot.
fn is_robot_sent(kitchen: &Kitchen, slot: &Place) -> bool {
    let attempts = kitchen.devices.lane(slot).into_iter().flat_map(|lane| &lane.busy);
    let mut exits = attempts.filter(|id| Purpose::of(id.task).empties_slot());
    exits.any(|id| {
        let attempt =
            kitchen.attempts.get(id).filter(|attempt| attempt.cancel.is_none() || attempt.started_at.is_some());
        let robot = attempt.and_then(|attempt| kitchen.devices.get(&attempt.device));
        robot.is_some_and(|robot| devices::is_operable(kitchen, robot))
    })
}

fn is_robot_due(kitchen: &Kitchen, slot: &Place) -> bool {
    has_robot(kitchen, slot) || super::awaits_homing(kitchen, &slot.device)
}

/// Returns true if the pizza lacks only robots that are silent or restarting: one that takes it out, or one that makes room by going home.
fn may_robot_return(kitchen: &Kitchen, slot: &Place) -> bool {
    let may_leave = |(gripper, it)| super::stopped::homing::can_go_home(kitchen, gripper, it);
    let is_away = |robot: &Device| {
        let is_restarting = robot.recovery == Recovery::Clearing && robot.mode == Mode::Automatic;
        (matches!(robot.life, Life::Suspect | Life::Lost) || robot.mode == Mode::Startup || is_restarting)
            && robot.standing == Standing::Adopted
            && robot.quarantine.is_none()
            && !kitchen.locks.contains(&robot.id)
            && kitchen.obstructions.iter().filter(|(gripper, _)| gripper.device == robot.id).all(may_leave)
    };
    let is_expected =
        |robot: &Device| can_remove(robot, slot) && (is_away(robot) || devices::can_use_lane(kitchen, robot));
    is_open_deck(kitchen, slot)
        && schedule::access::list_stopped(kitchen, slot, schedule::access::Side::Exit).all(may_leave)
        && kitchen.devices.values().any(is_expected)
}

fn has_robot(kitchen: &Kitchen, slot: &Place) -> bool {
    is_open_deck(kitchen, slot)
        && !schedule::access::stays_at_exit(kitchen, slot)
        && kitchen.devices.values().any(|robot| can_remove(robot, slot) && devices::can_use_lane(kitchen, robot))
}

fn can_remove(robot: &Device, slot: &Place) -> bool {
    robot.facts.can_at(Action::Unload, &slot.device) && robot.facts.can(Action::Discard)
}

/// A robot can't find a pizza on a belt once the kitchen has lost track of its position.
fn is_open_deck(kitchen: &Kitchen, slot: &Place) -> bool {
    kitchen.devices.conveyor(&slot.device).is_none() && !schedule::is_off_limits(kitchen, slot)
}
