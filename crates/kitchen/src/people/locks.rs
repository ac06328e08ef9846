//! Keeps robots out of a station while a person is asked to reach in.
//!
//! A station is a whole device or shelf. The kitchen locks one by itself only if that costs no food, because the station can't work
//! anyway. Any other station must be put on hold by a person. A lock lasts until the question is answered, even if a robot could do the job
//! by then: the person's hands may already be inside. `clearance` tells staff which case applies. In a guarded cell, `claims` delays
//! the lock.
//!
//! A lock is not a safety function. It keeps the kitchen from sending robots, and puts those on hold that are inside.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::state::table::{Table, owns_rows};
use crate::{
    Action, Content, Device, DeviceId, Incident, Kitchen, Millis, Op, Place, Question, devices, schedule, work,
};

/// Time for a person to step back, after a sensor has reported the station as empty.
pub(crate) const STEP_BACK_MS: Millis = 5_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Lock {
    /// The question with this ID is open.
    Asked(u64),
    /// The last question has closed itself. The lock ends at this kitchen time.
    Ending(Millis),
}

/// The locks, by station.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Locks {
    rows: Table<DeviceId, Lock>,
}

owns_rows!(Locks, DeviceId, Lock);

impl Locks {
    pub(crate) fn clear(&mut self) {
        self.rows.clear();
    }
}

/// Locks and unlocks the stations, according to the open questions.
pub(crate) fn review_locks(kitchen: &mut Kitchen) {
    super::claims::review_claims(kitchen);
    let open = kitchen.incidents.open().filter_map(|i| Some((find_lockable(i)?.clone(), i.id)));
    let asked: BTreeMap<DeviceId, u64> = open.collect();
    for station in kitchen.locks.keys().filter(|id| !asked.contains_key(*id)).cloned().collect::<Vec<_>>() {
        end_lock(kitchen, station);
    }
    for (station, incident) in asked {
        let lock = kitchen.locks.get(&station).copied();
        if lock != Some(Lock::Asked(incident)) && (lock.is_some() || may_lock(kitchen, &station)) {
            kitchen.locks.rows.insert(station, Lock::Asked(incident));
        }
    }
    if kitchen.rules().holds_robots_for_locks() {
        hold_robots_inside(kitchen);
    }
}

/// Keeps a robot on hold for as long as it has a started task in a locked station. It then pauses, or stops that task.
fn hold_robots_inside(kitchen: &mut Kitchen) {
    let is_inside = |robot: &Device| {
        let mut started = kitchen.attempts.values().filter(|it| it.device == robot.id && it.started_at.is_some());
        !kitchen.locks.is_empty()
            && robot.facts.kind.is_robot()
            && started.any(|attempt| attempt.touches.iter().any(|place| kitchen.locks.contains(&place.device)))
    };
    let changed = kitchen.devices.values().filter(|robot| robot.is_held_by_lock != is_inside(robot));
    for (id, is_held) in Vec::from_iter(changed.map(|robot| (robot.id.clone(), !robot.is_held_by_lock))) {
        devices::set_held_by_lock(kitchen, &id, is_held);
    }
}

/// A belt from which pizzas have fallen, and a device that is cleaned in use, keep working until a person stops them.
pub(crate) fn find_lockable(incident: &Incident) -> Option<&DeviceId> {
    let keeps_working =
        matches!(incident.question, Question::PizzaFell { .. } | Question::Cleaning { is_drained: false, .. });
    incident.find_attended_station().filter(|_| !keeps_working)
}

fn end_lock(kitchen: &mut Kitchen, station: DeviceId) {
    let is_by_person = |id: &u64| {
        kitchen.incidents.get(id).and_then(|incident| incident.answer.as_ref()).is_some_and(|a| !a.actor.is_empty())
    };
    let ends_at = match kitchen.locks.get(&station) {
        Some(Lock::Asked(incident)) if !is_by_person(incident) => kitchen.now() + STEP_BACK_MS,
        Some(Lock::Ending(at)) => *at,
        Some(Lock::Asked(_)) | None => 0,
    };
    if ends_at <= kitchen.now() {
        kitchen.locks.rows.remove(&station);
        return;
    }
    if kitchen.locks.get(&station) != Some(&Lock::Ending(ends_at)) {
        kitchen.locks.rows.insert(station, Lock::Ending(ends_at));
    }
    schedule::replan_in(kitchen, ends_at - kitchen.now());
}

/// A station on hold needs no lock. The person who ends the hold thereby says that robots may return.
fn may_lock(kitchen: &Kitchen, station: &DeviceId) -> bool {
    let Some(device) = kitchen.devices.get(station) else {
        let mut slots = work::list_shelf_slots(kitchen).filter(|slot| slot.device == *station);
        return slots.all(|slot| work::is_shelf_slot_blocked(kitchen, &slot));
    };
    let is_useful =
        devices::is_available(kitchen, device) && (!device.facts.can(Action::Bake) || has_exit(kitchen, device));
    !schedule::is_on_hold(kitchen, station) && !is_useful && !has_food(kitchen, device)
}

fn has_exit(kitchen: &Kitchen, oven: &Device) -> bool {
    kitchen
        .devices
        .values()
        .any(|robot| robot.facts.layout.reaches(&oven.id) && schedule::may_take_exits(kitchen, robot))
}

/// Returns true if the device has, or is about to get, a pizza that a lock would spoil.
fn has_food(kitchen: &Kitchen, device: &Device) -> bool {
    let is_here = |place: &Place| place.device == device.id;
    let is_known = |content| matches!(content, Content::Pizza(id) if kitchen.pizzas.contains(&id));
    device.lanes.values().any(|lane| lane.blocked.is_none() && lane.content.is_some_and(is_known))
        || kitchen.pizzas.list_active().any(|pizza| pizza.oven.as_ref().is_some_and(is_here))
}

/// Invariant: no instruction would start a motion in a locked station.
pub(crate) fn check_locks(k: &Kitchen) -> Result<(), String> {
    for instruction in k.outbox.values() {
        let Op::Start(task) = &instruction.op else { continue };
        let waiting = k.attempts.get(&task.attempt).filter(|attempt| attempt.started_at.is_none());
        if let Some(place) = waiting.iter().flat_map(|a| &a.touches).find(|place| k.locks.contains(&place.device)) {
            return Err(format!("{} would start {} in {place}", instruction.id, task.attempt));
        }
    }
    Ok(())
}
