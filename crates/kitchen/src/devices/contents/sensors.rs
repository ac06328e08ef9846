//! Gives a lane's sensor time to confirm a motion.
//!
//! A sensor may be debounced or polled slowly, and an oven's report may be older than the robot's. While a lane is unsettled, its reading
//! must not lead to a question, a remake or a failure. The lane gets new work only once the device itself reports it as free.

use serde::{Deserialize, Serialize};

use crate::devices::device::LaneState;
use crate::state::table::{Table, owns_rows};
use crate::{
    Attempt, Content, DeviceId, InstructionId, Job, Kitchen, Life, Millis, Op, Outcome, PizzaId, Place, schedule, work,
};

/// Time that a sensor may need to show a change, in milliseconds.
pub(crate) const SETTLE_MS: Millis = 3_000;

/// The reading that a finished motion should lead to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Expectation {
    /// The pizza that was put into the lane. None if the lane was emptied.
    pizza: Option<PizzaId>,
    /// The robot that loaded a pizza that has been discarded. No bake checks that such a pizza has arrived.
    loader: Option<DeviceId>,
    until: Millis,
    /// True once a report has agreed. The row stays until the time is up, because the sensor may bounce.
    is_confirmed: bool,
    /// True while the lane counts as holding an object, although its last reading was "empty".
    is_assumed: bool,
    /// The `lane.clear` instruction whose result will prove that a report is newer than the motion.
    probe: Option<InstructionId>,
}

/// The lanes whose sensors may not have settled yet.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Sensors {
    rows: Table<Place, Expectation>,
}

owns_rows!(Sensors, Place, Expectation);

impl Sensors {
    pub(crate) fn clear(&mut self) {
        self.rows.clear();
    }

    /// Returns true if a motion of this device has ended within the last `SETTLE_MS`.
    pub(crate) fn has_just_moved(&self, device: &DeviceId, now: Millis) -> bool {
        self.iter().any(|(place, expectation)| place.device == *device && now < expectation.until)
    }

    /// Returns true if a lane's object is only assumed, because its sensor has yet to see it.
    pub(super) fn is_assumed(&self, place: &Place) -> bool {
        self.get(place).is_some_and(|expectation| expectation.is_assumed)
    }

    /// Notes that a report has replaced the contents of a device's lanes.
    pub(in crate::devices) fn note_report(&mut self, device: &DeviceId) {
        let assumed = self.iter().filter(|(place, expectation)| place.device == *device && expectation.is_assumed);
        for (place, expectation) in assumed.map(|(place, it)| (place.clone(), it.clone())).collect::<Vec<_>>() {
            self.rows.insert(place, Expectation { is_assumed: false, ..expectation });
        }
    }

    /// Trusts a lane's reading again if its device has answered the probe.
    pub(crate) fn note_answer(&mut self, place: &Place, instruction: InstructionId) {
        if self.get(place).is_some_and(|expectation| expectation.probe == Some(instruction)) {
            self.rows.remove(place);
        }
    }
}

/// Returns true while a lane's sensor does not show the result of the last motion. A timer ends that wait.
pub(crate) fn is_unsettled(kitchen: &Kitchen, place: &Place) -> bool {
    let content = || kitchen.devices.lane(place).and_then(|lane| lane.content);
    kitchen.sensors.get(place).is_some_and(|it| content() != it.pizza.map(Content::Pizza))
}

/// Notes the readings that the end of an attempt should lead to. After a failure, the kitchen trusts the sensors, except that a pizza
/// which none of them shows may have reached the gripper a moment ago.
pub(crate) fn expect_readings(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let (id, job) = (attempt.id.task.pizza, attempt.id.task.job);
    // A recalled name is only a guess, and does not prove that the slot is empty.
    let is_guess = kitchen.devices.lane(attempt.lane()).is_some_and(|lane| lane.recalled.is_some());
    let is_in_gripper = kitchen.devices.holds(attempt.lane(), id) && !is_guess;
    let seems_empty = |place| kitchen.devices.lane(place).is_some_and(|lane| lane.content.is_none());
    let is_in_doubt = attempt.touches.iter().all(seems_empty);
    let expected: &[Option<PizzaId>] = match (job, outcome) {
        (Job::Bake | Job::InspectPrep | Job::InspectBake | Job::InspectFinish, _) | (_, Outcome::NotStarted(_)) => {
            return;
        }
        (Job::Unload, _) if is_in_gripper => &[Some(id), None],
        (Job::Prep | Job::Pick | Job::Unload | Job::Fetch, Outcome::Failed(_)) if is_in_doubt => &[Some(id)],
        (_, Outcome::Failed(_) | Outcome::Vanished(_)) => &[],
        (Job::Prep | Job::Pick | Job::Unload | Job::Fetch, Outcome::Succeeded(_)) => &[Some(id), None],
        (Job::Load, Outcome::Succeeded(_)) => &[None, Some(id)],
        (Job::Shelve | Job::Finish | Job::Discard, Outcome::Succeeded(_)) => &[None, None],
    };
    for (n, place) in attempt.touches.iter().enumerate() {
        match expected.get(n) {
            Some(pizza) => expect_reading(kitchen, place, *pizza),
            None => forget_expectation(kitchen, place),
        }
    }
}

/// Starts the settling time of a lane into which `pizza` was put, or which was emptied.
pub(crate) fn expect_reading(kitchen: &mut Kitchen, place: &Place, pizza: Option<PizzaId>) {
    if kitchen.devices.lane(place).is_some() {
        forget_expectation(kitchen, place);
        let until = kitchen.now() + SETTLE_MS;
        let expectation =
            Expectation { pizza, loader: None, until, is_confirmed: false, is_assumed: false, probe: None };
        kitchen.sensors.rows.insert(place.clone(), expectation);
    }
}

/// Returns a lane to its last reading.
fn forget_expectation(kitchen: &mut Kitchen, place: &Place) {
    if kitchen.sensors.get(place).is_some_and(|expectation| expectation.is_assumed) {
        kitchen.devices.change_lane(place, |lane| lane.content = None);
    }
    kitchen.sensors.rows.remove(place);
}

/// Postpones the dispute about a load that the oven has not detected yet. Returns false if the sensor has had its time.
pub(crate) fn postpone_dispute(kitchen: &mut Kitchen, slot: &Place, robot: &DeviceId) -> bool {
    let expectation = kitchen.sensors.rows.get_mut(slot).filter(|expectation| expectation.pizza.is_some());
    expectation.map(|expectation| expectation.loader = Some(robot.clone())).is_some()
}

/// Ends the settling times that are over, and sets a timer for each sensor that still disagrees.
pub(crate) fn review_sensors(kitchen: &mut Kitchen) {
    for place in kitchen.sensors.keys().cloned().collect::<Vec<_>>() {
        let expectation = kitchen.sensors.get(&place).cloned().expect("it was just listed");
        let agrees = !is_unsettled(kitchen, &place);
        if kitchen.now() >= expectation.until {
            end_settling(kitchen, &place, expectation, agrees);
        } else if !agrees {
            schedule::replan_in(kitchen, expectation.until - kitchen.now());
            assume_object(kitchen, place, expectation);
        } else if !expectation.is_confirmed {
            kitchen.sensors.rows.insert(place, Expectation { is_confirmed: true, ..expectation });
        }
    }
}

/// Keeps a lane from being taken for free before its sensor has seen the pizza. An oven's bake does that while the pizza is wanted.
fn assume_object(kitchen: &mut Kitchen, place: Place, expectation: Expectation) {
    let is_free = !expectation.is_confirmed && kitchen.devices.lane(&place).is_some_and(LaneState::is_free);
    if expectation.pizza.is_some() && is_free {
        // The pizza has no name yet, because a robot refuses to pass on a pizza that it does not detect.
        kitchen.devices.change_lane(&place, |lane| lane.content = Some(Content::Unknown));
        kitchen.sensors.rows.insert(place, Expectation { is_assumed: true, ..expectation });
    }
}

fn end_settling(kitchen: &mut Kitchen, place: &Place, expectation: Expectation, agrees: bool) {
    if expectation.pizza.is_none() && !agrees && !expectation.is_confirmed {
        return probe_lane(kitchen, place, expectation);
    }
    forget_expectation(kitchen, place);
    if let Some((pizza, robot)) = expectation.pizza.zip(expectation.loader).filter(|_| !expectation.is_confirmed) {
        work::dispute_if_undetected(kitchen, pizza, &robot, place);
    }
}

/// Asks for a report that is certainly newer than the motion. `lane.clear` serves, because the device answers it in a report, and because
/// it also corrects a device that has no sensor.
fn probe_lane(kitchen: &mut Kitchen, place: &Place, expectation: Expectation) {
    let is_live = kitchen.devices.get(&place.device).is_some_and(|device| device.life == Life::Live);
    if is_live && !expectation.probe.is_some_and(|probe| kitchen.outbox.contains(&probe)) {
        let probe =
            work::instruct(kitchen, &place.device, Op::ClearLane(place.lane), kitchen.settings().start_within_ms);
        kitchen.sensors.rows.insert(place.clone(), Expectation { probe: Some(probe), ..expectation });
    }
}
