//! Reads what robots say about their positions. An arm that is not known to be clear, and has no transfer to explain it, may be in any
//! place that it reaches. `obstructions` records such an arm with its own gripper as the place.
//!
//! Such an arm is never sent home: that motion starts from a known place, and the person who moved the arm may still be there.

use super::obstructions::{self, Obstruction};
use crate::devices::device::Position;
use crate::message::{Denial, Ending};
use crate::{
    Action, Device, DeviceId, Kitchen, Life, Mode, Place, Reply, Report, TaskState, devices, people, schedule,
};

/// Records a report in which a robot says that it is clear. That counts only if the report is newer than the robot's last motion.
pub(crate) fn record_clear_report(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) -> Result<Reply, Denial> {
    let mut reply = devices::record_report(kitchen, id, report, None)?;
    if !is_current(kitchen, id, report) {
        return Ok(reply);
    }
    kitchen.devices.set_position(id, Position::Unstated);
    let is_idle = kitchen.attempts.ids_on(id).is_empty();
    for gripper in kitchen.obstructions.list_grippers(id) {
        let Some(it) = kitchen.obstructions.get(&gripper).filter(|it| it.unreported.is_none() && it.ends_at.is_none())
        else {
            continue;
        };
        match it.incident {
            Some(incident) if it.is_unplaced(&gripper) => let_person_step_back(kitchen, &gripper, incident),
            _ if is_idle || it.is_unplaced(&gripper) => obstructions::free_place(kitchen, &gripper),
            _ => continue,
        }
        reply = Reply::Done;
    }
    Ok(reply)
}

/// No station is locked for an arm whose place is unknown, so its obstruction must keep the others away from the person who moved it.
fn let_person_step_back(kitchen: &mut Kitchen, gripper: &Place, incident: u64) {
    people::close_incident(kitchen, incident, Ending::RobotClear);
    let ends_at = kitchen.now() + people::STEP_BACK_MS;
    kitchen.obstructions.change(gripper, |it| {
        it.incident = None;
        it.ends_at = Some(ends_at);
    });
}

/// Returns true if the obstruction only gives a person time to step back, or has just ended for that reason.
pub(super) fn end_when_due(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) -> bool {
    let Some(ends_at) = obstruction.ends_at else { return false };
    if kitchen.devices.get(&gripper.device).is_some_and(denies_being_clear) {
        kitchen.obstructions.change(gripper, |it| it.ends_at = None);
        return false;
    }
    match ends_at.saturating_sub(kitchen.now()) {
        0 => obstructions::free_place(kitchen, gripper),
        left_ms => schedule::replan_in(kitchen, left_ms),
    }
    true
}

/// Records a report in which a robot that stands still says that it is not clear.
pub(crate) fn record_unclear_report(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) -> Result<Reply, Denial> {
    let before = kitchen.devices.get(id).map(|robot| robot.position);
    let reply = devices::record_report(kitchen, id, report, None)?;
    // The sensor may be late for a motion that has just succeeded.
    let has_just_moved = report.tasks.iter().any(|task| task.state == TaskState::Finished)
        || kitchen.sensors.has_just_moved(id, kitchen.now());
    let position = match before {
        _ if !is_current(kitchen, id, report) => return Ok(reply),
        Some(known @ (Position::NotClear { .. } | Position::Overruled)) => known,
        Some(Position::Unstated) | None => {
            Position::NotClear { counts_from: kitchen.now() + if has_just_moved { devices::SETTLE_MS } else { 0 } }
        }
    };
    kitchen.devices.set_position(id, position);
    Ok(Reply::Done)
}

fn is_current(kitchen: &Kitchen, id: &DeviceId, report: &Report) -> bool {
    let is_latest =
        |robot: &Device| robot.boot == Some(report.boot) && robot.rev == report.rev && robot.uncontrolled.is_none();
    kitchen.devices.get(id).is_some_and(is_latest) && report.mode != Mode::Startup
}

/// Returns true if a robot's own sensor says that it is in a place, and no person has overruled that.
pub(super) fn denies_being_clear(robot: &Device) -> bool {
    matches!(robot.position, Position::NotClear { .. }) && robot.life != Life::Lost
}

/// Puts each idle arm in the way that says it is not clear.
pub(super) fn review_positions(kitchen: &mut Kitchen) {
    let find_due = |robot: &Device| {
        let Position::NotClear { counts_from } = robot.position else { return None };
        let is_explained = kitchen.obstructions.find_place(&robot.id).is_some()
            || kitchen.attempts.values().any(|attempt| attempt.device == robot.id && attempt.started_at.is_some());
        (!is_explained && has_arm(robot)).then(|| (robot.id.clone(), counts_from.saturating_sub(kitchen.now())))
    };
    for (robot, left_ms) in kitchen.devices.values().filter_map(find_due).collect::<Vec<_>>() {
        match left_ms {
            0 => take_reach(kitchen, &robot, false),
            _ => schedule::replan_in(kitchen, left_ms),
        }
    }
}

/// Stops all arms of a restored kitchen until each is known to be out of the way. The backup does not say where they have been since.
pub(crate) fn doubt_all_positions(kitchen: &mut Kitchen) {
    let is_doubted = |robot: &&Device| has_arm(robot) || kitchen.obstructions.find_place(&robot.id).is_some();
    let robots: Vec<DeviceId> = kitchen.devices.values().filter(is_doubted).map(|robot| robot.id.clone()).collect();
    kitchen.obstructions.clear();
    robots.iter().for_each(|robot| take_reach(kitchen, robot, true));
}

/// Extends the doubt after a restore to a robot that the backup does not know.
pub(crate) fn doubt_newcomer(kitchen: &mut Kitchen, id: &DeviceId) {
    let is_new_arm = kitchen.devices.get(id).is_some_and(can_transfer) && kitchen.obstructions.find_place(id).is_none();
    if is_new_arm && kitchen.obstructions.values().any(|it| it.is_restored) {
        take_reach(kitchen, id, true);
    }
}

fn has_arm(robot: &Device) -> bool {
    robot.standing != crate::Standing::Retired && can_transfer(robot)
}

fn can_transfer(robot: &Device) -> bool {
    robot.facts.kind.is_robot()
        && [Action::Load, Action::Unload, Action::Shelve].into_iter().any(|it| robot.facts.can(it))
}

fn take_reach(kitchen: &mut Kitchen, id: &DeviceId, is_restored: bool) {
    let Some(&lane) = kitchen.devices.get(id).and_then(|robot| robot.lanes.keys().next()) else { return };
    let gripper = Place { device: id.clone(), lane };
    let pizza = kitchen.pizzas.list_active().find(|pizza| pizza.place() == Some(&gripper)).map(|pizza| pizza.id);
    let obstruction = Obstruction::anywhere(&gripper, pizza.filter(|_| !is_restored), kitchen.now(), is_restored);
    kitchen.obstructions.insert(gripper, obstruction);
}
