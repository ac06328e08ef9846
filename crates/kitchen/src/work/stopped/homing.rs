//! Gets a stopped robot out of the way: sends it home if it can go, and tells staff otherwise.
//!
//! A robot must never be sent home while a person is asked to reach in there. New requests of that kind therefore wait for a robot that
//! is about to leave.

use serde::{Deserialize, Serialize};

use super::obstructions::{self, Obstruction};
use super::{positions, stranded_food};
use crate::message::Ending;
use crate::work::{HELD_TOO_LONG, disputes, opening, outcome};
use crate::{
    Attempt, AttemptState, Condition, Device, DeviceId, Kitchen, Life, Millis, Op, Outcome, Params, Place, Question,
    TaskId, devices, people, schedule,
};

/// Number of times that a robot is sent home from one stop, if it refuses, restarts or falls silent each time.
pub(super) const HOMINGS_MAX: u8 = 3;
/// Time that a robot gets to become ready before staff are told. It covers a failover, and the restart of a robot's program.
const PATIENCE_MS: Millis = 10_000;

/// The times that a robot declares for the action `home`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HomeFact {
    pub typ_ms: Millis,
    pub max_ms: Millis,
}

impl HomeFact {
    pub fn new(typ_ms: Millis, max_ms: Millis) -> Self {
        Self { typ_ms, max_ms }
    }
}

/// Takes the next step for each robot that may be in the way.
pub(crate) fn review_obstructions(kitchen: &mut Kitchen) {
    positions::review_positions(kitchen);
    for gripper in kitchen.obstructions.keys().cloned().collect::<Vec<_>>() {
        let obstruction = kitchen.obstructions.get(&gripper).cloned().expect("it was just listed");
        if positions::end_when_due(kitchen, &gripper, &obstruction) {
            continue;
        }
        stranded_food::watch_pizza(kitchen, &gripper, &obstruction);
        probe_robot(kitchen, &gripper, &obstruction);
        // A robot that has restarted during `home` may stay in STARTUP, and that attempt then never ends.
        if find_homing(kitchen, &gripper).is_some() && !may_report_clear(kitchen, &gripper, &obstruction) {
            continue;
        }
        let stations = [&gripper.device, &obstruction.place.device];
        let robot = kitchen.devices.get(&gripper.device).filter(|_| can_go_home(kitchen, &gripper, &obstruction));
        match robot {
            _ if may_report_clear(kitchen, &gripper, &obstruction) => await_robot(kitchen, &gripper, &obstruction),
            None => tell_staff(kitchen, &gripper, &obstruction),
            Some(robot) if robot.life == Life::Lost || stations.iter().any(|at| expects_hands(kitchen, at)) => {
                tell_staff(kitchen, &gripper, &obstruction)
            }
            Some(robot) if is_ready(kitchen, robot) && !stations.iter().any(|at| schedule::is_on_hold(kitchen, at)) => {
                send_home(kitchen, &gripper, &obstruction)
            }
            Some(_) => await_robot(kitchen, &gripper, &obstruction),
        }
    }
}

fn find_homing<'k>(kitchen: &'k Kitchen, gripper: &Place) -> Option<&'k Attempt> {
    kitchen.attempts.of(TaskId::HOME.pizza).find(|attempt| attempt.lane() == gripper)
}

/// Returns true if the robot has had no chance yet to say that it is clear, because it or the kitchen has just started.
fn may_report_clear(kitchen: &Kitchen, gripper: &Place, obstruction: &Obstruction) -> bool {
    let is_starting = |robot: &Device| robot.starts_up && robot.life != Life::Lost;
    obstruction.is_restored || kitchen.devices.get(&gripper.device).is_some_and(is_starting)
}

pub(in crate::work) fn can_go_home(kitchen: &Kitchen, gripper: &Place, obstruction: &Obstruction) -> bool {
    let robot = kitchen.devices.get(&gripper.device);
    obstruction.homings_left > 0 && robot.is_some_and(|robot| robot.facts.home.is_some() && robot.is_installed())
}

/// A robot in quarantine may go home, because it would otherwise keep the healthy ones out.
fn is_ready(kitchen: &Kitchen, robot: &Device) -> bool {
    robot.may_continue(kitchen.epoch())
        && robot.condition == Condition::Idle
        && kitchen.attempts.ids_on(&robot.id).is_empty()
}

/// Returns true if a person is asked to reach into a station. A request to empty an oven can be withdrawn, unless it has locked the oven.
fn expects_hands(kitchen: &Kitchen, station: &DeviceId) -> bool {
    let mut requests = kitchen.incidents.open().filter(|incident| people::find_lockable(incident) == Some(station));
    kitchen.locks.contains(station) || requests.any(|it| !matches!(it.question, Question::RemoveFromOven { .. }))
}

impl Kitchen {
    /// Returns true if a stopped robot would go home, but must wait for a person's work in its place or at its gripper.
    pub fn awaits_hands(&self, robot: &DeviceId) -> bool {
        let place = self.obstructions.find_place(robot);
        place.is_some_and(|place| expects_hands(self, &place.device) || expects_hands(self, robot))
    }
}

/// A robot answers a cancellation by listing the attempt, even if it has never heard of it (rule R2.9).
fn probe_robot(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) {
    let Some(mut end) = obstruction.unreported.filter(|end| !end.is_probed) else { return };
    if kitchen.devices.get(&gripper.device).is_some_and(|it| it.life == Life::Live && it.fence == kitchen.epoch()) {
        opening::instruct(kitchen, &gripper.device, Op::Cancel(end.attempt), kitchen.settings().start_within_ms);
        end.is_probed = true;
        kitchen.obstructions.change(gripper, |it| it.unreported = Some(end));
    }
}

fn send_home(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) {
    let place = &obstruction.place;
    let is_removal =
        |it: &Question| matches!(it, Question::RemoveFromOven { place: slot, .. } if slot.device == place.device);
    let requests = kitchen.incidents.open().filter(|incident| is_removal(&incident.question));
    for incident in requests.map(|incident| incident.id).chain(obstruction.incident).collect::<Vec<_>>() {
        people::close_incident(kitchen, incident, Ending::RobotSentHome);
    }
    kitchen.obstructions.change(gripper, |it| {
        it.incident = None;
        it.waits_since = None;
    });
    let declared = kitchen.devices.get(&gripper.device).and_then(|robot| robot.facts.home);
    let was_shelving = obstruction.side == schedule::access::Side::Entry && crate::work::is_on_shelf(kitchen, place);
    let params = Params {
        ms: declared.map_or(0, |home| home.typ_ms).max(obstruction.transfer_ms),
        oven: (!was_shelving).then(|| place.clone()),
        shelf: was_shelving.then(|| place.clone()),
        ..Params::default()
    };
    let start = opening::build_start(kitchen, TaskId::HOME.job, vec![gripper.clone()], params);
    opening::open_attempt(kitchen, TaskId::HOME.pizza, start);
}

/// Returns the time limit of `home`, which follows the same rule as that of any other action.
pub(in crate::work) fn find_limit_ms(kitchen: &Kitchen, robot: &DeviceId, planned_ms: Millis) -> Millis {
    let declared = kitchen.devices.get(robot).and_then(|robot| robot.facts.home);
    declared.map_or(0, |home| home.max_ms).max(2 * planned_ms + 2_000)
}

/// Tells staff if the robot is not ready within `PATIENCE_MS`. A hold of the whole kitchen resets that timer, except after a
/// restore, when staff should check the arms before they resume. So does the wait for an all-clear.
fn await_robot(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) {
    let is_waiting = kitchen.devices.get(&gripper.device).is_some_and(|it| people::is_waiting_arm(it) && !it.starts_up);
    let is_timed = !(kitchen.holds.covers_zone("") || is_waiting) || obstruction.is_restored;
    let since = is_timed.then(|| obstruction.waits_since.unwrap_or(kitchen.now()));
    if since != obstruction.waits_since {
        kitchen.obstructions.change(gripper, |it| it.waits_since = since);
    }
    match since.map(|since| (since + PATIENCE_MS).saturating_sub(kitchen.now())) {
        Some(0) => tell_staff(kitchen, gripper, obstruction),
        Some(left_ms) => schedule::replan_in(kitchen, left_ms),
        None => {}
    }
}

/// Raises or updates the incident. Asking a person to move the robot rules out `home`, even if the robot declares it later.
fn tell_staff(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) {
    let may_go_home = can_go_home(kitchen, gripper, obstruction);
    let question =
        Question::RobotInTheWay { robot: gripper.device.clone(), place: obstruction.place.clone(), may_go_home };
    let incident = match obstruction.incident {
        Some(id) if kitchen.incidents.get(&id).is_some_and(|open| open.question == question) => return,
        Some(id) => {
            kitchen.incidents.update(id, question);
            id
        }
        None => people::raise_incident(kitchen, question, None),
    };
    let postponed = kitchen.obstructions.change(gripper, |it| {
        it.incident = Some(incident);
        it.homings_left = if may_go_home { it.homings_left } else { 0 };
        std::mem::take(&mut it.postponed)
    });
    raise_postponed(kitchen, postponed.unwrap_or_default());
}

/// Cancels the tasks of stopped robots that have not started: `home` if a person may be in its way by now, and any other task.
/// Also cancels the transfers to places in which an arm has turned up.
pub(crate) fn recall_stopped_robots(kitchen: &mut Kitchen) {
    let is_unsafe = |station: &DeviceId| expects_hands(kitchen, station) || schedule::is_on_hold(kitchen, station);
    let must_wait = |attempt: &&Attempt| match kitchen.obstructions.get(attempt.lane()) {
        Some(it) if attempt.id.task.is_home() => is_unsafe(&attempt.device) || is_unsafe(&it.place.device),
        Some(_) | None => {
            let mut strays = kitchen.obstructions.iter().filter(|(gripper, it)| it.is_unplaced(gripper));
            let is_taken = |at: &Place| strays.any(|(gripper, it)| it.may_be_in(kitchen, gripper, &at.device));
            schedule::access::is_immobilized(kitchen, &attempt.device) || attempt.touches.get(1).is_some_and(is_taken)
        }
    };
    let waiting = kitchen.attempts.values().filter(|attempt| attempt.started_at.is_none());
    for id in waiting.filter(must_wait).map(|attempt| attempt.id).collect::<Vec<_>>() {
        outcome::request_cancel(kitchen, id);
    }
}

/// Handles the end of `home`. A motion that has failed is not repeated, because something may be in its way.
pub(in crate::work) fn after_homing(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let used = match outcome {
        Outcome::Succeeded(_) => return obstructions::free_place(kitchen, attempt.lane()),
        Outcome::Failed(code) if code == HELD_TOO_LONG => 0,
        Outcome::Failed(code) if code != "CANCELLED" => HOMINGS_MAX,
        Outcome::NotStarted(_) if attempt.was_held => 0,
        Outcome::NotStarted(code) if code != "CANCELLED" && code != "NEVER_NAMED" => {
            devices::record_refusal(kitchen, &attempt.device, code);
            1
        }
        Outcome::Failed(_) | Outcome::NotStarted(_) | Outcome::Vanished(_) => 1,
    };
    let unreported = obstructions::find_unreported_end(kitchen, attempt, outcome);
    kitchen.obstructions.change(attempt.lane(), |it| {
        it.homings_left = it.homings_left.saturating_sub(used);
        it.unreported = unreported.or(it.unreported.filter(|_| matches!(outcome, Outcome::NotStarted(_))));
    });
}

/// Returns true if the robot is going home, or is expected to go or to report that it is clear soon.
pub(crate) fn is_leaving(kitchen: &Kitchen, gripper: &Place, obstruction: &Obstruction) -> bool {
    obstruction.incident.is_none()
        && (obstruction.ends_at.is_some()
            || may_report_clear(kitchen, gripper, obstruction)
            || (can_go_home(kitchen, gripper, obstruction)
                && find_homing(kitchen, gripper).is_none_or(|homing| homing.state != AttemptState::Unknown)))
}

/// Returns true if a request to reach into this station or robot would keep a robot from going home.
pub(crate) fn awaits_homing(kitchen: &Kitchen, station: &DeviceId) -> bool {
    let mut here = kitchen
        .obstructions
        .iter()
        .filter(|(gripper, it)| gripper.device == *station || it.may_be_in(kitchen, gripper, station));
    here.any(|(gripper, it)| is_leaving(kitchen, gripper, it))
}

/// Keeps a question about a place until the robot in it has left. Returns false if the question must be raised now.
pub(in crate::work) fn postpone_question(kitchen: &mut Kitchen, place: &Place, question: &Question) -> bool {
    let found =
        kitchen.obstructions.iter().find(|(gripper, it)| it.place == *place && is_leaving(kitchen, gripper, it));
    let Some(gripper) = found.map(|(gripper, _)| gripper.clone()) else { return false };
    kitchen.obstructions.change(&gripper, |it| {
        it.postponed.retain(|other| std::mem::discriminant(other) != std::mem::discriminant(question));
        it.postponed.push(question.clone());
    });
    true
}

/// Like `postpone_question`, for the request to clear the place.
pub(in crate::work) fn postpone_clearing(kitchen: &mut Kitchen, place: &Place) -> bool {
    postpone_question(kitchen, place, &Question::ClearLane { place: place.clone() })
}

/// Raises those postponed questions that no sensor has answered in the meantime.
pub(super) fn raise_postponed(kitchen: &mut Kitchen, questions: Vec<Question>) {
    for question in questions {
        match &question {
            Question::SlotDisputed { pizza, robot, place, claim } => {
                if kitchen
                    .devices
                    .lane(place)
                    .is_some_and(|lane| lane.content.is_some() == claim.oven_reports_occupied())
                {
                    disputes::dispute_slot(kitchen, *pizza, robot, place, *claim);
                }
            }
            Question::ClearLane { place } if !crate::work::is_on_shelf(kitchen, place) => {
                if kitchen.devices.lane(place).is_some_and(|lane| lane.content.is_some() && lane.blocked.is_none()) {
                    people::ask_to_clear(kitchen, place.clone());
                }
            }
            _ => people::raise_once(kitchen, question),
        }
    }
}
