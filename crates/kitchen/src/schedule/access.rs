//! Decides whether another arm is in the way at a place: one that has stopped there, or one that uses the oven's only door. Every
//! transfer must pass `may_enter`. This module changes nothing.

use serde::{Deserialize, Serialize};

use crate::{
    Action, Attempt, AttemptState, DeviceId, Facts, Job, Kitchen, Millis, Pizza, PizzaState, Place, devices, work,
};

/// The direction of a transfer. On a conveyor, the two sides are different places.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Side {
    Entry,
    Exit,
}

impl Side {
    pub(crate) fn of(job: Job) -> Self {
        if matches!(job, Job::Load | Job::Shelve) { Self::Entry } else { Self::Exit }
    }
}

pub(crate) fn has_one_door(kitchen: &Kitchen, oven: &DeviceId) -> bool {
    let settings = kitchen.settings();
    let is_deck = |facts: &Facts| facts.lanes.len() > 1 && facts.conveyor.is_none() && facts.can(Action::Bake);
    settings.one_door_ovens.contains(oven)
        || (kitchen.rules().assumes_one_door()
            && kitchen.devices.get(oven).is_some_and(|device| is_deck(&device.facts))
            && !settings.multi_door_ovens.contains(oven))
}

/// Returns the ovens that admit one arm at a time. Stored plans depend on their order.
pub(crate) fn list_one_door_ovens(kitchen: &Kitchen) -> impl Iterator<Item = &DeviceId> {
    let listed = &kitchen.settings().one_door_ovens;
    listed.iter().chain(kitchen.devices.keys().filter(move |id| has_one_door(kitchen, id) && !listed.contains(*id)))
}

/// Returns true if two arms at these places could touch.
fn overlap(kitchen: &Kitchen, (a, a_side): (&Place, Side), (b, b_side): (&Place, Side)) -> bool {
    a.device == b.device
        && match kitchen.devices.get(&a.device).map(|device| &device.facts) {
            _ if has_one_door(kitchen, &a.device) => true,
            Some(facts) if facts.conveyor.is_some() => {
                a_side == b_side && facts.layout.find_row(a.lane) == facts.layout.find_row(b.lane)
            }
            Some(facts) if facts.is_station() => true,
            Some(_) | None => a.lane == b.lane,
        }
}

/// Returns the grippers of the stopped robots that are in the way.
pub(crate) fn list_stopped<'k>(
    kitchen: &'k Kitchen,
    place: &'k Place,
    side: Side,
) -> impl Iterator<Item = (&'k Place, &'k work::Obstruction)> {
    kitchen.obstructions.iter().filter(move |(gripper, it)| match it.is_unplaced(gripper) {
        true => it.may_be_in(kitchen, gripper, &place.device),
        false => overlap(kitchen, (&it.place, it.side), (place, side)),
    })
}

/// Returns the open transfers that are in the way.
fn list_transfers<'k>(kitchen: &'k Kitchen, place: &'k Place, side: Side) -> impl Iterator<Item = &'k Attempt> {
    kitchen.attempts.values().filter(move |attempt| {
        let own_side = Side::of(attempt.id.task.job);
        attempt.touches.get(1).is_some_and(|own| overlap(kitchen, (own, own_side), (place, side)))
    })
}

/// Returns true if a robot may be sent to this place now.
pub(crate) fn may_enter(kitchen: &Kitchen, place: &Place, side: Side) -> bool {
    find_robot_in_the_way(kitchen, place, side).is_none()
}

pub(crate) fn find_robot_in_the_way<'k>(kitchen: &'k Kitchen, place: &'k Place, side: Side) -> Option<&'k DeviceId> {
    let stopped = list_stopped(kitchen, place, side).map(|(gripper, _)| &gripper.device);
    stopped.chain(list_transfers(kitchen, place, side).map(|attempt| &attempt.device)).next()
}

/// Returns true if a stopped robot is at either side of the place. No pizza may go in, because it might not get out.
pub(crate) fn is_taken(kitchen: &Kitchen, place: &Place) -> bool {
    [Side::Entry, Side::Exit].into_iter().any(|side| list_stopped(kitchen, place, side).next().is_some())
}

/// Like `is_taken`, but only for a robot that is not about to leave.
pub(crate) fn stays_taken(kitchen: &Kitchen, place: &Place) -> bool {
    [Side::Entry, Side::Exit].into_iter().any(|side| stays_at(kitchen, place, side))
}

fn stays_at(kitchen: &Kitchen, place: &Place, side: Side) -> bool {
    list_stopped(kitchen, place, side).any(|(gripper, it)| !work::is_leaving(kitchen, gripper, it))
}

/// Returns true if a robot that can't be expected to move keeps the others from taking a pizza out of this slot.
pub(crate) fn is_exit_barred(kitchen: &Kitchen, slot: &Place, now: Millis) -> bool {
    let stands = |id: &DeviceId| {
        let hangs = kitchen.devices.get(id).is_some_and(|robot| devices::is_overrunning(kitchen, robot, now));
        kitchen.is_held(id) || (hangs && !kitchen.has_yet_to_report(id))
    };
    let is_stalled = |attempt: &Attempt| {
        attempt.state == AttemptState::Unknown || (attempt.started_at.is_some() && stands(&attempt.device))
    };
    stays_at(kitchen, slot, Side::Exit)
        || list_stopped(kitchen, slot, Side::Exit).any(|(gripper, _)| stands(&gripper.device))
        || list_transfers(kitchen, slot, Side::Exit).any(is_stalled)
}

/// Like `is_exit_barred`, but only once the robot's task has ended.
pub(crate) fn stays_at_exit(kitchen: &Kitchen, slot: &Place) -> bool {
    stays_at(kitchen, slot, Side::Exit)
}

/// Returns the obstructions that keep a device from moving: its own, and for a station, that of a robot in it. After a restore, each
/// arm also waits for all others.
fn list_restraints<'k>(
    kitchen: &'k Kitchen,
    id: &'k DeviceId,
) -> impl Iterator<Item = (&'k Place, &'k work::Obstruction)> {
    let is = move |test: fn(&crate::Facts) -> bool| kitchen.devices.get(id).is_some_and(|device| test(&device.facts));
    kitchen.obstructions.iter().filter(move |(gripper, it)| {
        gripper.device == *id
            || (it.may_be_in(kitchen, gripper, id) && is(|facts| facts.is_station()))
            || (it.is_restored && is(|facts| facts.kind.is_robot()))
    })
}

/// Returns true if the device must get no task but `home`.
pub(crate) fn is_immobilized(kitchen: &Kitchen, id: &DeviceId) -> bool {
    !kitchen.obstructions.is_empty() && list_restraints(kitchen, id).next().is_some()
}

/// Like `is_immobilized`, but only if the stopped robot is not about to leave.
pub(crate) fn stays_immobilized(kitchen: &Kitchen, id: &DeviceId) -> bool {
    !kitchen.obstructions.is_empty()
        && list_restraints(kitchen, id).any(|(gripper, it)| !work::is_leaving(kitchen, gripper, it))
}

/// Returns the expected time until an oven's only door is free for another load. It is 0 only if the door is free now.
pub(crate) fn measure_until_door_is_free(kitchen: &Kitchen, oven: &DeviceId) -> Millis {
    let door = Place { device: oven.clone(), lane: 0 };
    let transfers = list_transfers(kitchen, &door, Side::Entry).map(|attempt| {
        let expected_ms = devices::expected_ms(kitchen, &attempt.device, attempt.id.task.job.action(), attempt.typ_ms);
        (attempt.started_at.unwrap_or(kitchen.now()) + expected_ms).saturating_sub(kitchen.now()).max(1)
    });
    let awaits_load = |pizza: &&Pizza| {
        pizza.state == PizzaState::Loading
            && pizza.oven.as_ref().is_some_and(|slot| slot.device == *oven)
            && matches!(pizza.custody, crate::Custody::On(_))
            && kitchen.attempts.latest(pizza.id, Job::Load).is_none()
    };
    let reserved =
        kitchen.pizzas.list_active().filter(awaits_load).filter_map(|pizza| kitchen.recipes.for_pizza(pizza));
    transfers.chain(reserved.map(|recipe| recipe.transfer_ms)).sum()
}

/// Invariant: no task is opened where another arm may be, or for a robot that has stopped in a place.
pub(crate) fn check_access(k: &Kitchen) -> Result<(), String> {
    let is_new = |attempt: &&Attempt| attempt.instruction.index == k.index() && !attempt.id.task.is_home();
    for attempt in k.attempts.values().filter(is_new) {
        let side = Side::of(attempt.id.task.job);
        let is_shared = |place| list_stopped(k, place, side).count() + list_transfers(k, place, side).count() > 1;
        if is_immobilized(k, &attempt.device) || attempt.touches.get(1).is_some_and(is_shared) {
            return Err(format!("{} was opened for {:?}", attempt.id, attempt.touches));
        }
    }
    Ok(())
}
