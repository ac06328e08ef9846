//! Records the places in which a robot may have stopped, until there is evidence that it has left.
//!
//! The end of an attempt proves only that the motion is over. Elapsed time and a reboot must therefore never free a place. `homing` gets
//! the robot out, and `schedule::access` keeps the others away.

use serde::{Deserialize, Serialize};

use super::{homing, positions, stranded_food};
use crate::devices::device::Position;
use crate::message::Ending;
use crate::schedule::access::Side;
use crate::state::table::{Table, owns_rows};
use crate::work::outcome;
use crate::{
    Attempt, AttemptId, DeviceId, Kitchen, Millis, Outcome, PizzaId, Place, Question, Report, TaskId, TaskState, people,
};

/// A robot that may be standing in a place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Obstruction {
    /// The robot's own gripper if it may be in any place that it reaches (`positions`).
    pub place: Place,
    pub side: Side,
    /// The pizza of the transfer that was interrupted.
    pub pizza: PizzaId,
    /// Planned duration of that transfer, and the kitchen time at which it should have ended.
    pub transfer_ms: Millis,
    pub due_at: Millis,
    /// Set while the kitchen has only inferred that the robot's last motion is over.
    pub unreported: Option<UnreportedEnd>,
    pub homings_left: u8,
    /// Kitchen time since which the robot has not been ready to go home. None during a hold.
    pub waits_since: Option<Millis>,
    /// The open question, if staff have been told.
    pub incident: Option<u64>,
    /// Requests to reach into the place, which wait until the robot has gone home. There is at most one of each kind.
    pub postponed: Vec<Question>,
    /// True if the only reason is that the kitchen has been restored from a backup.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_restored: bool,
    /// True once a person has said that the robot is out, while its sensor said otherwise.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_disputed: bool,
    /// Kitchen time at which the obstruction ends, once a sensor has closed its question.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_at: Option<Millis>,
}

impl Obstruction {
    /// Returns the obstruction of an arm whose place is unknown.
    pub(super) fn anywhere(gripper: &Place, pizza: Option<PizzaId>, now: Millis, is_restored: bool) -> Self {
        Self {
            place: gripper.clone(),
            side: Side::Exit,
            pizza: pizza.unwrap_or(TaskId::HOME.pizza),
            transfer_ms: 0,
            due_at: now,
            unreported: None,
            homings_left: 0,
            waits_since: None,
            incident: None,
            postponed: Vec::new(),
            is_restored,
            is_disputed: false,
            ends_at: None,
        }
    }

    pub(crate) fn is_unplaced(&self, gripper: &Place) -> bool {
        self.place.device == gripper.device
    }

    /// Returns true if the arm may be in this oven, shelf or station.
    pub(crate) fn may_be_in(&self, kitchen: &Kitchen, gripper: &Place, station: &DeviceId) -> bool {
        let reaches = || kitchen.devices.get(&gripper.device).is_some_and(|it| people::works_at(kitchen, it, station));
        self.place.device == *station || (self.is_unplaced(gripper) && reaches())
    }

    pub(crate) fn find_pizza(&self) -> Option<PizzaId> {
        Some(self.pizza).filter(|pizza| *pizza != TaskId::HOME.pizza)
    }
}

/// An attempt that the kitchen has ended without its robot. The next reports may be older than that attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnreportedEnd {
    pub attempt: AttemptId,
    boot: Option<u64>,
    /// False if the robot is known to have left its home.
    may_be_unstarted: bool,
    /// True once the robot has been asked about the attempt.
    pub is_probed: bool,
}

/// The obstructions, by the robot's gripper.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Obstructions {
    rows: Table<Place, Obstruction>,
}

owns_rows!(Obstructions, Place, Obstruction);

impl Obstructions {
    /// Returns the place in which a robot may be standing.
    pub(crate) fn find_place(&self, robot: &DeviceId) -> Option<&Place> {
        self.iter().find(|(gripper, _)| gripper.device == *robot).map(|(_, it)| &it.place)
    }

    pub(in crate::work) fn clear(&mut self) {
        self.rows.clear();
    }

    pub(in crate::work) fn insert(&mut self, gripper: Place, obstruction: Obstruction) {
        self.rows.insert(gripper, obstruction);
    }

    pub(in crate::work) fn change<T>(
        &mut self,
        gripper: &Place,
        change: impl FnOnce(&mut Obstruction) -> T,
    ) -> Option<T> {
        self.rows.get_mut(gripper).map(change)
    }

    pub(super) fn list_grippers(&self, robot: &DeviceId) -> Vec<Place> {
        self.keys().filter(|gripper| gripper.device == *robot).cloned().collect()
    }
}

/// Keeps the place of a transfer taken, unless the transfer has succeeded or never started. A person needs no help to step back.
pub(in crate::work) fn take_place(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let Some(place) = attempt.touches.get(1) else { return };
    let may_be_inside = match outcome {
        Outcome::Succeeded(_) => false,
        // A robot that has forgotten a task can't say how far it got.
        Outcome::NotStarted(code) => has_begun(attempt) || code == "FORGOTTEN",
        Outcome::Failed(_) | Outcome::Vanished(_) => true,
    };
    if !may_be_inside || kitchen.devices.get(&attempt.device).is_some_and(|device| !device.facts.kind.is_robot()) {
        return;
    }
    let known = kitchen.obstructions.get(attempt.lane()).cloned();
    let obstruction = Obstruction {
        place: place.clone(),
        side: Side::of(attempt.id.task.job),
        pizza: attempt.id.task.pizza,
        transfer_ms: attempt.typ_ms,
        due_at: attempt.started_at.unwrap_or(attempt.opened_at) + attempt.typ_ms,
        unreported: find_unreported_end(kitchen, attempt, outcome),
        ends_at: None,
        ..known.unwrap_or_else(|| Obstruction {
            homings_left: homing::HOMINGS_MAX,
            ..Obstruction::anywhere(attempt.lane(), None, 0, false)
        })
    };
    kitchen.obstructions.insert(attempt.lane().clone(), obstruction);
}

/// Takes the places of a restarted robot's transfers at once. Those stay open while it starts up, which may never end.
pub(crate) fn take_places_at_startup(kitchen: &mut Kitchen, robot: &DeviceId) {
    let open = kitchen.attempts.values().filter(|it| it.device == *robot);
    for attempt in open.cloned().collect::<Vec<_>>() {
        take_place(kitchen, &attempt, &Outcome::Vanished("REBOOTED".to_owned()));
    }
}

fn has_begun(attempt: &Attempt) -> bool {
    attempt.started_at.is_some() || attempt.times.is_some_and(|times| times.began_at.is_some())
}

pub(super) fn find_unreported_end(kitchen: &Kitchen, attempt: &Attempt, outcome: &Outcome) -> Option<UnreportedEnd> {
    matches!(outcome, Outcome::Vanished(proof) if proof != "REBOOTED").then(|| UnreportedEnd {
        attempt: attempt.id,
        boot: kitchen.devices.get(&attempt.device).and_then(|robot| robot.boot),
        may_be_unstarted: !attempt.id.task.is_home() && !has_begun(attempt),
        is_probed: false,
    })
}

/// Reads what a robot says about an attempt that the kitchen has ended without it. A robot that was only cut off has usually finished.
pub(crate) fn note_late_ends(kitchen: &mut Kitchen, robot: &DeviceId, report: &Report) {
    for gripper in kitchen.obstructions.list_grippers(robot) {
        let Some(end) = kitchen.obstructions.get(&gripper).and_then(|it| it.unreported) else { continue };
        let task = report.tasks.iter().find(|task| task.attempt == end.attempt && task.state.is_over());
        let has_rebooted = end.boot != Some(report.boot);
        let is_out = task.is_some_and(|task| match task.state {
            TaskState::Finished => true,
            TaskState::Cancelled | TaskState::Expired => end.may_be_unstarted && task.ages.is_none(),
            TaskState::Failed | TaskState::Waiting | TaskState::Running | TaskState::Paused => false,
        });
        if is_out && !has_rebooted {
            free_place(kitchen, &gripper);
        } else if task.is_some() || has_rebooted {
            let has_failed = end.attempt.task.is_home() && task.is_some_and(|task| task.state == TaskState::Failed);
            kitchen.obstructions.change(&gripper, |it| {
                it.unreported = None;
                it.homings_left = if has_failed { 0 } else { it.homings_left };
            });
        }
    }
}

/// Frees a place because a person has seen that the robot is out of it. If the robot's sensor disagrees, the person must say so twice.
pub(crate) fn confirm_clear(kitchen: &mut Kitchen, robot: &DeviceId, place: &Place) {
    for gripper in kitchen.obstructions.list_grippers(robot) {
        let Some(obstruction) = kitchen.obstructions.get(&gripper).filter(|it| it.place == *place) else { continue };
        if kitchen.devices.get(robot).is_some_and(positions::denies_being_clear) && !obstruction.is_disputed {
            ask_again(kitchen, &gripper, place);
            continue;
        }
        if kitchen.devices.get(robot).is_some_and(|it| matches!(it.position, Position::NotClear { .. })) {
            let position = if obstruction.is_disputed { Position::Overruled } else { Position::Unstated };
            kitchen.devices.set_position(robot, position);
        }
        // The transfer of a robot that stays in STARTUP has no other end.
        let is_starting = kitchen.devices.get(robot).is_some_and(|it| it.starts_up);
        let open = kitchen.attempts.values().filter(|attempt| is_starting && *attempt.lane() == gripper);
        for id in open.map(|attempt| attempt.id).collect::<Vec<_>>() {
            outcome::end_attempt(kitchen, id, &Outcome::Vanished("OPERATOR".to_owned()));
        }
        free_place(kitchen, &gripper);
    }
}

/// The person is at the robot, so it may no longer go home, and the question needs no claim.
fn ask_again(kitchen: &mut Kitchen, gripper: &Place, place: &Place) {
    let question = Question::RobotInTheWay { robot: gripper.device.clone(), place: place.clone(), may_go_home: false };
    let incident = people::raise_incident(kitchen, question.clone(), None);
    people::end_waiting(kitchen, |open| *open == question);
    kitchen.obstructions.change(gripper, |it| {
        it.incident = Some(incident);
        it.homings_left = 0;
        it.is_disputed = true;
    });
}

/// Ends an obstruction. The caller must have evidence that the robot has left.
pub(super) fn free_place(kitchen: &mut Kitchen, gripper: &Place) {
    let Some(obstruction) = kitchen.obstructions.rows.remove(gripper) else { return };
    if let Some(incident) = obstruction.incident {
        people::close_incident(kitchen, incident, Ending::RobotClear);
    }
    stranded_food::resume_pizza(kitchen, gripper, &obstruction);
    homing::raise_postponed(kitchen, obstruction.postponed);
}

impl Kitchen {
    /// Returns the place in which a robot may have stopped. The robot gets no work until it is known to have left.
    pub fn find_taken_place(&self, robot: &DeviceId) -> Option<&Place> {
        self.obstructions.find_place(robot)
    }

    /// Like `Device::state_word`, but returns `SUSPENDED` for a robot that has stopped in a place.
    pub fn name_device_state(&self, device: &crate::Device) -> &'static str {
        let stands = self.find_taken_place(&device.id).is_some() && self.attempts.ids_on(&device.id).is_empty();
        match device.state_word() {
            "IDLE" | "BUSY" if stands => "SUSPENDED",
            word => word,
        }
    }

    /// Returns true if staff have been told that this robot, or one in this oven, shelf or station, is in the way.
    pub fn has_stopped_robot(&self, station: &DeviceId) -> bool {
        let mut told = self.obstructions.iter().filter(|(_, it)| it.incident.is_some());
        told.any(|(gripper, it)| gripper.device == *station || it.may_be_in(self, gripper, station))
    }

    /// Returns true if a person has said that this robot is out, but the robot disagrees.
    pub fn is_position_disputed(&self, robot: &DeviceId) -> bool {
        self.obstructions.iter().any(|(gripper, it)| gripper.device == *robot && it.is_disputed)
    }
}
