//! Records the places in which a robot may have stopped, until there is evidence that it has left. Since rules version 10.
//!
//! The end of an attempt proves only that the motion is over. Elapsed time and a reboot must therefore never free a place. `homing` gets
//! the robot out, and `schedule::access` keeps the others away.

use serde::{Deserialize, Serialize};

use super::{homing, stranded_food};
use crate::message::{Denial, Ending};
use crate::schedule::access::Side;
use crate::table::{Table, owns_rows};
use crate::{
    Attempt, AttemptId, DeviceId, Kitchen, Millis, Mode, Outcome, PizzaId, Place, Question, Reply, Report, TaskState,
    devices, people,
};

/// A robot that may be standing in a place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Obstruction {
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

    /// Keeps the places taken after a restore, which drops their questions. The backup does not say where a robot has been since, so a
    /// person must look.
    pub(crate) fn restart(&mut self) {
        for gripper in self.keys().cloned().collect::<Vec<_>>() {
            self.change(&gripper, |it| {
                it.incident = None;
                it.unreported = None;
                it.homings_left = 0;
                it.postponed.clear();
            });
        }
    }

    pub(super) fn change<T>(&mut self, gripper: &Place, change: impl FnOnce(&mut Obstruction) -> T) -> Option<T> {
        self.rows.get_mut(gripper).map(change)
    }

    fn list_grippers(&self, robot: &DeviceId) -> Vec<Place> {
        self.keys().filter(|gripper| gripper.device == *robot).cloned().collect()
    }
}

/// Keeps the place of a transfer taken, unless the transfer has succeeded or never started. A person needs no help to step back.
pub(super) fn take_place(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let Some(place) = attempt.touches.get(1).filter(|_| kitchen.rules().tracks_stopped_robots()) else { return };
    let may_be_inside = match outcome {
        Outcome::Succeeded(_) => false,
        // A robot that has forgotten a task can't say how far it got.
        Outcome::NotStarted(code) => has_begun(attempt) || code == "FORGOTTEN",
        Outcome::Failed(_) | Outcome::Vanished(_) => true,
    };
    if !may_be_inside || kitchen.devices.get(&attempt.device).is_some_and(|device| !device.facts.kind.is_robot()) {
        return;
    }
    let obstruction = Obstruction {
        place: place.clone(),
        side: Side::of(attempt.id.task.job),
        pizza: attempt.id.task.pizza,
        transfer_ms: attempt.typ_ms,
        due_at: attempt.started_at.unwrap_or(attempt.opened_at) + attempt.typ_ms,
        unreported: find_unreported_end(kitchen, attempt, outcome),
        homings_left: homing::HOMINGS_MAX,
        waits_since: None,
        incident: None,
        postponed: Vec::new(),
    };
    kitchen.obstructions.rows.insert(attempt.lane().clone(), obstruction);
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

/// Records a report in which a robot says that it is clear. That counts only if the report is newer than the robot's last motion.
pub(crate) fn record_clear_report(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) -> Result<Reply, Denial> {
    let mut reply = devices::record_report(kitchen, id, report, None)?;
    let is_latest = kitchen.devices.get(id).is_some_and(|robot| {
        robot.boot == Some(report.boot) && robot.rev == report.rev && robot.uncontrolled.is_none()
    });
    if !is_latest || report.mode == Mode::Startup || !kitchen.attempts.ids_on(id).is_empty() {
        return Ok(reply);
    }
    for gripper in kitchen.obstructions.list_grippers(id) {
        if kitchen.obstructions.get(&gripper).is_some_and(|it| it.unreported.is_none()) {
            free_place(kitchen, &gripper);
            reply = Reply::Done;
        }
    }
    Ok(reply)
}

/// Frees a place because a person has seen that the robot is out of it.
pub(crate) fn confirm_clear(kitchen: &mut Kitchen, robot: &DeviceId, place: &Place) {
    for gripper in kitchen.obstructions.list_grippers(robot) {
        if kitchen.obstructions.get(&gripper).is_some_and(|it| it.place == *place) {
            free_place(kitchen, &gripper);
        }
    }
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
        told.any(|(gripper, it)| gripper.device == *station || it.place.device == *station)
    }
}
