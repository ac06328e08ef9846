//! Tracks the pizzas on conveyor ovens.
//!
//! On a conveyor, a lane is not a fixed position: it identifies one pizza as it moves along the belt. The lanes of a row share one entry and
//! one exit. At the exit, a robot takes whichever pizza is within reach. To avoid mixing up pizzas, the kitchen assumes that each pizza reaches
//! the exit as late as possible and falls off as early as possible. `schedule::conveyor` decides when the entry and the exit may be used.

use serde::{Deserialize, Serialize};

use crate::devices::Devices;
use crate::{
    Attempt, Conveyor, DeviceId, Facts, Job, Kitchen, Millis, Outcome, Pizza, Place, Question, orders, people,
};

/// One pizza's trip through a conveyor oven. The trip begins with the load instruction and ends when the pizza leaves the belt. Discarding
/// the pizza does not end the trip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ride {
    /// Earliest kitchen time at which the pizza can fall off the belt. Sorting by this time gives the order of the pizzas on the belt.
    pub falls_at: Millis,
    /// True if the bake did not succeed, so the pizza may be anywhere on the belt.
    pub is_interrupted: bool,
}

impl Devices {
    /// Returns the device's belt, or None if the device is not a conveyor oven.
    pub(crate) fn conveyor(&self, oven: &DeviceId) -> Option<Conveyor> {
        self.get(oven)?.facts.conveyor
    }

    pub(crate) fn has_conveyor(&self) -> bool {
        self.values().any(|device| device.facts.conveyor.is_some())
    }

    /// Returns the pizza's `Ride` if it is on a belt or a robot has been told to put it there.
    pub(crate) fn ride_of(&self, pizza: &Pizza) -> Option<Ride> {
        self.lane(pizza.oven.as_ref()?)?.ride
    }

    /// Returns true if the attempt failed because there was no pizza at the conveyor's exit. This is not the robot's fault.
    pub(crate) fn found_exit_empty(&self, attempt: &Attempt, code: &str) -> bool {
        let is_belt = attempt.touches.get(1).is_some_and(|slot| self.conveyor(&slot.device).is_some());
        is_belt && attempt.id.task.job != Job::Load && code == "NOTHING_THERE"
    }

    fn set_ride(&mut self, slot: &Place, ride: Option<Ride>) {
        self.change_lane(slot, |lane| lane.ride = ride);
    }
}

/// Records the start of a pizza's trip along the belt. Called when a robot is told to load this slot.
pub(crate) fn begin_ride(kitchen: &mut Kitchen, slot: &Place) {
    if let Some(belt) = kitchen.devices.conveyor(&slot.device) {
        let falls_at = kitchen.now() + belt.travel_ms + belt.exit_ms;
        kitchen.devices.set_ride(slot, Some(Ride { falls_at, is_interrupted: false }));
    }
}

/// Returns the time from one pizza's arrival on a row until a robot may start to load the next one.
pub(crate) fn measure_entry_pause(oven: &Facts, belt: Conveyor) -> Millis {
    // Without an overlap, the robot's approach covers a leader's clock that is faster than the belt. Keep 2% of the spacing for that.
    belt.spacing_ms - oven.layout.overlap_ms.saturating_sub(belt.spacing_ms / 50)
}

/// Restarts the timer that enforces the spacing between pizzas on a conveyor, because a pizza may have just been put on the belt.
pub(crate) fn restart_spacing(kitchen: &mut Kitchen, slot: &Place) {
    let Some(belt) = kitchen.devices.conveyor(&slot.device) else { return };
    let now = kitchen.now();
    let oven = kitchen.devices.get_mut(&slot.device).expect("it was looked up above");
    let free_at = now + measure_entry_pause(&oven.facts, belt);
    match oven.facts.layout.find_row(slot.lane) {
        0 => oven.entry_free_at = free_at,
        row => drop(oven.rows_free_at.insert(row, free_at)),
    }
}

/// Returns true if the spacing has been running since the oven detected this load's pizza, so that it overlaps the rest of the load.
fn overlaps_spacing(kitchen: &Kitchen, load: &Attempt) -> bool {
    let bake = kitchen.attempts.latest(load.id.task.pizza, Job::Bake).filter(|bake| bake.started_at.is_some());
    bake.and_then(|bake| kitchen.devices.get(&bake.device)).is_some_and(|oven| oven.facts.layout.overlap_ms > 0)
}

/// Updates a conveyor's state when an attempt that involved the conveyor ends.
pub(crate) fn update_belt(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let Some(slot) = attempt.touches.last().filter(|slot| kitchen.devices.conveyor(&slot.device).is_some()) else {
        return;
    };
    let is_done = matches!(outcome, Outcome::Succeeded(_));
    // If the attempt ended with an unknown result (`Vanished`), don't rely on the robot's last report, because it may be out of date.
    let is_held =
        !matches!(outcome, Outcome::Vanished(_)) && kitchen.devices.holds(attempt.lane(), attempt.id.task.pizza);
    match attempt.id.task.job {
        Job::Load if is_held && !is_done => kitchen.devices.set_ride(slot, None),
        Job::Load if !overlaps_spacing(kitchen, attempt) => restart_spacing(kitchen, slot),
        Job::Bake if !is_done => {
            let ride = kitchen.devices.lane(slot).and_then(|lane| lane.ride);
            kitchen.devices.set_ride(slot, ride.map(|ride| Ride { is_interrupted: true, ..ride }));
        }
        Job::Unload | Job::Discard if is_done || is_held => kitchen.devices.set_ride(slot, None),
        _ => {}
    }
}

/// Raises an incident if a pizza has left a belt without being picked up by a robot.
pub(crate) fn report_fallen_pizzas(kitchen: &mut Kitchen) {
    let mut emptied = Vec::new();
    for oven in kitchen.devices.values().filter(|device| device.facts.conveyor.is_some()) {
        let lanes = oven.lanes.iter().filter(|(_, lane)| lane.ride.is_some() && lane.is_free());
        emptied.extend(lanes.map(|(lane, _)| Place { device: oven.id.clone(), lane: *lane }));
    }
    emptied.retain(|slot| !crate::devices::is_unsettled(kitchen, slot));
    for slot in emptied {
        kitchen.devices.set_ride(&slot, None);
        let now = kitchen.now();
        if let Some(oven) = kitchen.devices.get_mut(&slot.device) {
            oven.last_fall_at = now;
        }
        people::raise_once(kitchen, Question::PizzaFell { device: slot.device });
    }
}

/// Discards the pizzas in a conveyor oven if its declared belt parameters have changed, because the timings computed for those pizzas
/// are no longer valid.
pub(in crate::devices) fn handle_belt_change(kitchen: &mut Kitchen, oven: &DeviceId, declared: &Facts) {
    let describe = |facts: &Facts| (facts.conveyor, facts.layout.count_rows(), facts.layout.overlap_ms);
    if kitchen.devices.get(oven).is_none_or(|known| describe(&known.facts) == describe(declared)) {
        return;
    }
    let inside =
        kitchen.pizzas.list_active().filter(|pizza| pizza.oven.as_ref().is_some_and(|slot| slot.device == *oven));
    for pizza in inside.map(|pizza| pizza.id).collect::<Vec<_>>() {
        orders::discard(kitchen, pizza, crate::DiscardReason::BakeFailed, true);
    }
    if let Some(oven) = kitchen.devices.get_mut(oven) {
        oven.lanes.values_mut().for_each(|lane| lane.ride = None);
    }
}
