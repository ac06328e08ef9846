//! Answers one question for the whole kitchen: can this device do its part without a person?
//!
//! The scheduler, the reservations, the capacity, the status, the quotes and the headline must all ask here. If any of them used
//! `Device::is_up` instead, it would rely on a robot that waits for a person, and pizzas would burn.

use crate::devices::cleaning::Phase;
use crate::devices::device::LaneState;
use crate::schedule::{self, access};
use crate::{Action, AttemptState, Condition, Content, Device, DeviceId, Kitchen, Lane, Place, work};

/// Returns true if new pizzas may depend on the device.
pub(crate) fn is_available(kitchen: &Kitchen, device: &Device) -> bool {
    can_take_pizza(kitchen, device)
        && device.cleaning_phase() == Phase::InUse
        && !super::suspicion::awaits_person(kitchen, device)
}

/// Returns true if the device can take a pizza and pass it on. Unlike `is_available`, this includes a robot that is about to be cleaned, or has
/// yet to prove itself.
pub(crate) fn can_take_pizza(kitchen: &Kitchen, device: &Device) -> bool {
    can_use_lane(kitchen, device) && has_outlet(kitchen, device)
}

/// Returns true if the device works, and has a lane that is free or will become free without a person.
pub(crate) fn can_use_lane(kitchen: &Kitchen, device: &Device) -> bool {
    let is_usable = |(lane, state): (&Lane, &LaneState)| is_lane_usable(kitchen, device, *lane, state);
    let is_open = |(lane, _): (&Lane, &LaneState)| !has_stopped_robot(kitchen, device, *lane);
    let mut lanes = device.lanes.iter();
    is_operable(kitchen, device)
        && match &device.facts {
            // On a belt, an object in one lane is in the way of all others.
            facts if facts.conveyor.is_some() || facts.layout.interval_ms > 0 => {
                lanes.clone().any(is_open) && lanes.all(is_usable)
            }
            facts if facts.is_shared_arm() && crate::devices::has_layout(kitchen) => {
                lanes.next().is_some_and(is_usable)
            }
            _ => lanes.any(|lane| is_usable(lane) && is_open(lane)),
        }
}

/// Returns true if the device would carry out an instruction, whatever its lanes contain.
pub(crate) fn is_operable(kitchen: &Kitchen, device: &Device) -> bool {
    device.is_up()
        && matches!(device.condition, Condition::Idle | Condition::Execute)
        && !kitchen.holds.covers_zone(&device.facts.zone)
        && !kitchen.locks.contains(&device.id)
        && !access::stays_immobilized(kitchen, &device.id)
        && !refuses_tasks(kitchen, device)
}

/// A device that keeps refusing stays unavailable during the next try, so that the status does not flicker with each one.
fn refuses_tasks(kitchen: &Kitchen, device: &Device) -> bool {
    let is_tried = || kitchen.attempts.values().any(|a| a.device == device.id && a.state == AttemptState::Planned);
    device.keeps_refusing() || (device.refusals > 1 && is_tried())
}

/// Returns the number of the device's lanes that need a person.
pub(crate) fn count_unusable_lanes(kitchen: &Kitchen, device: &Device) -> u32 {
    device
        .lanes
        .iter()
        .filter(|(lane, state)| {
            !is_lane_usable(kitchen, device, **lane, state) || has_stopped_robot(kitchen, device, **lane)
        })
        .count() as u32
}

fn has_stopped_robot(kitchen: &Kitchen, device: &Device, lane: Lane) -> bool {
    !kitchen.obstructions.is_empty() && access::stays_taken(kitchen, &Place { device: device.id.clone(), lane })
}

fn is_lane_usable(kitchen: &Kitchen, device: &Device, lane: Lane, state: &LaneState) -> bool {
    let Some(content) = state.content.filter(|_| state.blocked.is_none()) else { return state.blocked.is_none() };
    let place = || Place { device: device.id.clone(), lane };
    if state.ride.is_some_and(|ride| ride.is_interrupted)
        || (!kitchen.removals.is_empty() && kitchen.removals.is_asked(&place()))
    {
        return false;
    }
    let needs_person = match content {
        Content::Unknown => state.busy.is_empty(),
        Content::Pizza(id) => match kitchen.pizzas.get(&id) {
            Some(pizza) => pizza.gate.as_ref().is_some_and(|gate| gate.incident.is_some()),
            None => !device.facts.can(Action::Discard) && !device.facts.can(Action::Bake) && state.busy.is_empty(),
        },
    };
    !needs_person || crate::devices::is_unsettled(kitchen, &place())
}

/// Returns false for a robot that passes its pizzas on through shelves, if those are full and no device empties them.
fn has_outlet(kitchen: &Kitchen, robot: &Device) -> bool {
    if !robot.facts.can(Action::Unload) || robot.facts.can(Action::Finish) {
        return true;
    }
    let mut slots = work::list_shelf_slots(kitchen).filter(|slot| robot.facts.passes_to(&slot.device)).peekable();
    // A robot without a shelf only loads. Its unloads are picks from a station.
    slots.peek().is_none()
        || slots.filter(|slot| !schedule::is_off_limits(kitchen, slot)).any(|slot| {
            work::is_shelf_slot_free(kitchen, &slot)
                || (!work::is_shelf_slot_blocked(kitchen, &slot) && has_finisher(kitchen, &slot.device))
        })
}

fn has_finisher(kitchen: &Kitchen, shelf: &DeviceId) -> bool {
    kitchen.devices.values().any(|device| device.facts.finishes_from(shelf) && can_use_lane(kitchen, device))
}
