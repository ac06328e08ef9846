//! Applies operators' directives to devices.

use super::device::{Device, Recovery, Standing};
use super::health::{control, discipline, liveness};
use crate::command::{Directive, Life, Reply};
use crate::ids::DeviceId;
use crate::message::{Denial, DeviceReason, Hint};
use crate::refusal::Refusal;
use crate::work::outbox::Op;
use crate::{Action, AuditContext, HoldTarget, Kitchen, work};

pub(crate) fn direct_device(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    directive: Directive,
    actor: &str,
    caller: &AuditContext,
) -> Result<Reply, Denial> {
    let Some(device) = kitchen.devices.get(id) else {
        return Err(Refusal::UnknownDevice { device: id.clone() }.into());
    };
    check(device, directive)?;
    let before = device.clone();
    let target = HoldTarget::Device(id.clone());
    if directive == Directive::Resume && kitchen.holds.leave_shared(&target, caller) {
        discipline::announce_change(kitchen, id, DeviceReason::OtherHoldsRemain { actor: actor.to_owned() });
        return Ok(Reply::Done);
    }
    let owners_changed = update_owners(kitchen, &target, directive, caller)?;
    mark(kitchen.devices.get_mut(id).expect("it was looked up above"), directive);
    match directive {
        Directive::Release => discipline::end_quarantine(kitchen, id),
        Directive::Retire => liveness::end_work_of_retired_device(kitchen, id),
        Directive::Maintain => liveness::remake_held_pizzas(kitchen, id),
        Directive::HeatOff => {
            work::cut_all_heat(kitchen, id);
            return Ok(Reply::Done);
        }
        Directive::Adopt | Directive::Drain | Directive::Hold | Directive::Resume => {}
    }
    let after = kitchen.devices.get(id).expect("it was looked up above");
    if *after == before && !owners_changed {
        return Ok(Reply::Unchanged);
    }
    match (before.held, after.held) {
        (false, true) => instruct_device(kitchen, id, Op::Hold),
        (true, false) => instruct_device(kitchen, id, Op::Resume),
        (true, true) | (false, false) => {}
    }
    work::mark_held_attempts(kitchen);
    discipline::announce_change(kitchen, id, DeviceReason::Requested { actor: actor.to_owned() });
    control::update_control_incident(kitchen);
    Ok(Reply::Done)
}

/// Adds or releases holds according to the directive. Returns true if the holds changed.
fn update_owners(
    kitchen: &mut Kitchen,
    target: &HoldTarget,
    directive: Directive,
    caller: &AuditContext,
) -> Result<bool, Denial> {
    match directive {
        Directive::Hold | Directive::Maintain => kitchen.holds.add(target, caller, kitchen.rules(), kitchen.wall()),
        // Retiring a device releases its holds, so that they don't carry over if it is adopted again.
        Directive::Resume | Directive::Retire => Ok(kitchen.holds.end_all(target, caller)? == Reply::Done),
        Directive::Adopt | Directive::Drain | Directive::Release | Directive::HeatOff => Ok(false),
    }
}

/// Handles a device that moves to another zone. If a person has put the old zone on hold, the hold is copied to the device, so that the
/// device stays paused.
pub(super) fn keep_zone_hold(kitchen: &mut Kitchen, id: &DeviceId, new_zone: &str) {
    let Some(device) = kitchen.devices.get(id).filter(|device| device.facts.zone != new_zone) else { return };
    let zone = HoldTarget::Zone(device.facts.zone.clone());
    // An empty zone name stands for the whole kitchen. A hold on the whole kitchen also covers the new zone, so it does not need to be
    // copied.
    if device.facts.zone.is_empty() || kitchen.holds.on(&zone).is_empty() {
        return;
    }
    let reason = DeviceReason::LeftHeldZone { zone: device.facts.zone.clone() };
    kitchen.holds.copy(&zone, HoldTarget::Device(id.clone()));
    kitchen.devices.get_mut(id).expect("it was looked up above").held = true;
    discipline::announce_change(kitchen, id, reason);
}

pub(crate) fn set_awaits_all_clear(kitchen: &mut Kitchen, id: &DeviceId, is_waiting: bool) {
    if kitchen.devices.get(id).is_some_and(|device| device.awaits_all_clear != is_waiting) {
        kitchen.devices.get_mut(id).expect("it was looked up above").awaits_all_clear = is_waiting;
        let reason = if is_waiting { DeviceReason::AwaitsAllClear } else { DeviceReason::AllClearGiven };
        discipline::announce_change(kitchen, id, reason);
    }
}

/// Begins or ends the hold that a lock puts on a robot. The next lease would say the same, but up to a heartbeat later.
pub(crate) fn set_held_by_lock(kitchen: &mut Kitchen, id: &DeviceId, is_held: bool) {
    let Some(robot) = kitchen.devices.get_mut(id) else { return };
    robot.is_held_by_lock = is_held;
    if !robot.held {
        instruct_device(kitchen, id, if is_held { Op::Hold } else { Op::Resume });
    }
    work::mark_held_attempts(kitchen);
}

/// Sends `resume` again if it has expired unanswered. No lease ends a hold by instruction, so the device would stay paused for good.
pub(crate) fn repeat_resumes(kitchen: &mut Kitchen) {
    let waiting = kitchen.devices.values().filter(|device| {
        device.awaits_resume && !device.held && device.life == Life::Live && device.standing != Standing::Retired
    });
    let forgotten = waiting.map(|device| device.id.clone()).filter(|id| !kitchen.outbox.contains_op(id, &Op::Resume));
    for id in forgotten.collect::<Vec<_>>() {
        instruct_device(kitchen, &id, Op::Resume);
    }
}

/// Notes a device's answer to `resume`.
pub(crate) fn confirm_resume(kitchen: &mut Kitchen, id: &DeviceId) {
    set_awaits_resume(kitchen, id, kitchen.outbox.contains_op(id, &Op::Resume));
}

fn set_awaits_resume(kitchen: &mut Kitchen, id: &DeviceId, awaits_resume: bool) {
    if let Some(device) = kitchen.devices.get_mut(id) {
        device.awaits_resume = awaits_resume;
    }
}

fn instruct_device(kitchen: &mut Kitchen, id: &DeviceId, op: Op) {
    set_awaits_resume(kitchen, id, op == Op::Resume);
    work::instruct(kitchen, id, op, kitchen.settings().start_within_ms);
}

/// Updates the device record according to the directive.
fn mark(device: &mut Device, directive: Directive) {
    match directive {
        Directive::Adopt if device.standing == Standing::Retired => {
            // The device was not monitored while it was retired, so it must send a new report and then pass a self-test.
            (device.life, device.recovery) = (Life::Lost, Recovery::Clearing);
            (device.standing, device.held) = (Standing::Adopted, false);
        }
        Directive::Adopt => device.standing = Standing::Adopted,
        Directive::Drain => device.standing = Standing::Draining,
        Directive::Maintain => device.standing = Standing::Maintenance,
        Directive::Retire => device.standing = Standing::Retired,
        Directive::Hold => device.held = true,
        Directive::Resume => {
            if device.standing == Standing::Maintenance {
                device.recovery = Recovery::Clearing;
            }
            device.held = false;
            device.standing = Standing::Adopted;
        }
        Directive::Release | Directive::HeatOff => {}
    }
}

/// Rejects a directive that is invalid in the device's current state.
fn check(device: &Device, directive: Directive) -> Result<(), Denial> {
    let gone = matches!(device.life, Life::Lost | Life::Stuck);
    let idle = device.lanes.values().all(|l| l.busy.is_empty());
    let hint = match directive {
        Directive::Adopt if device.standing == Standing::Retired => return Ok(()),
        Directive::Adopt if device.standing != Standing::Pending && device.standing != Standing::Adopted => {
            Hint::NotPending
        }
        Directive::Retire | Directive::Maintain if !idle && !gone => Hint::Busy,
        // Draining would take the device out of maintenance mode, which would allow it to move again.
        Directive::Drain if device.standing == Standing::Maintenance => Hint::InMaintenance,
        Directive::Release if device.quarantine.is_none() => Hint::NotInQuarantine,
        Directive::HeatOff if !device.facts.can(Action::Bake) => Hint::NotAnOven,
        Directive::HeatOff if device.life == Life::Lost => Hint::Unreachable,
        Directive::Drain | Directive::Hold | Directive::Resume | Directive::Maintain
            if matches!(device.standing, Standing::Pending | Standing::Retired) =>
        {
            Hint::NotAdopted
        }
        _ => return Ok(()),
    };
    let state = device.state_word().to_owned();
    Err(Denial::DeviceState { device: device.id.clone(), state, hint })
}
