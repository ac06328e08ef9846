//! Applies operators' directives to devices.

use crate::command::{Directive, Life, Reply};
use crate::device::{Device, Recovery, Standing};
use crate::ids::DeviceId;
use crate::outbox::Op;
use crate::refusal::Refusal;
use crate::{Action, AuditContext, HoldTarget, Kitchen, Rules};

impl Kitchen {
    pub(crate) fn direct_device(
        &mut self,
        id: &DeviceId,
        directive: Directive,
        actor: &str,
        caller: &AuditContext,
    ) -> Result<Reply, Refusal> {
        let Some(device) = self.devices.get(id) else {
            return Err(Refusal::UnknownDevice { device: id.clone() });
        };
        check(device, directive, self.rules())?;
        let before = device.clone();
        let target = HoldTarget::Device(id.clone());
        if directive == Directive::Resume && self.holds.leave_shared(&target, caller) {
            self.device_changed(id, &format!("{actor} ended their hold, but others remain"));
            return Ok(Reply::Done);
        }
        let owners_changed = self.update_owners(&target, directive, caller)?;
        mark(self.devices.get_mut(id).expect("it was looked up above"), directive);
        match directive {
            Directive::Release => self.end_quarantine(id),
            Directive::Retire => self.end_work_of_retired_device(id),
            Directive::Maintain => self.remake_held_pizzas(id),
            Directive::HeatOff => {
                self.cut_all_heat(id);
                return Ok(Reply::Done);
            }
            Directive::Adopt | Directive::Drain | Directive::Hold | Directive::Resume => {}
        }
        let after = self.devices.get(id).expect("it was looked up above");
        if *after == before && !owners_changed {
            return Ok(Reply::Unchanged);
        }
        match (before.held, after.held) {
            (false, true) => self.instruct_device(id, Op::Hold),
            (true, false) => self.instruct_device(id, Op::Resume),
            (true, true) | (false, false) => {}
        }
        self.mark_held_attempts();
        self.device_changed(id, &format!("requested by {actor}"));
        self.update_control_incident();
        Ok(Reply::Done)
    }

    /// Adds or releases holds according to the directive. Returns true if the holds changed.
    fn update_owners(
        &mut self,
        target: &HoldTarget,
        directive: Directive,
        caller: &AuditContext,
    ) -> Result<bool, Refusal> {
        match directive {
            Directive::Hold | Directive::Maintain => self.holds.add(target, caller, self.rules(), self.wall()),
            // Retiring a device releases its holds, so that they don't carry over if it is adopted again.
            Directive::Resume | Directive::Retire => Ok(self.holds.end_all(target, caller)? == Reply::Done),
            Directive::Adopt | Directive::Drain | Directive::Release | Directive::HeatOff => Ok(false),
        }
    }

    /// Handles a device that moves to another zone. If a person has put the old zone on hold, the hold is copied to the device, so that the
    /// device stays paused.
    pub(super) fn keep_zone_hold(&mut self, id: &DeviceId, new_zone: &str) {
        let Some(device) = self.devices.get(id).filter(|device| device.facts.zone != new_zone) else { return };
        let zone = HoldTarget::Zone(device.facts.zone.clone());
        // An empty zone name stands for the whole kitchen. A hold on the whole kitchen also covers the new zone, so it does not need to be
        // copied.
        if device.facts.zone.is_empty() || self.holds.on(&zone).is_empty() {
            return;
        }
        self.holds.copy(&zone, HoldTarget::Device(id.clone()));
        self.devices.get_mut(id).expect("it was looked up above").held = true;
        self.device_changed(id, &format!("it left {zone} during a hold"));
    }

    fn instruct_device(&mut self, id: &DeviceId, op: Op) {
        self.instruct(id, op, self.settings().start_within_ms);
    }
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
fn check(device: &Device, directive: Directive, rules: Rules) -> Result<(), Refusal> {
    let gone = matches!(device.life, Life::Lost | Life::Stuck);
    let idle = device.lanes.values().all(|l| l.busy.is_empty());
    let hint = match directive {
        Directive::Adopt if device.standing == Standing::Retired && rules >= Rules::READOPTION => return Ok(()),
        Directive::Adopt if device.standing != Standing::Pending && device.standing != Standing::Adopted => {
            "only a pending device can be adopted; use resume"
        }
        Directive::Retire | Directive::Maintain if !idle && !gone => "it is busy: drain it first",
        // Draining would take the device out of maintenance mode, which would allow it to move again.
        Directive::Drain if device.standing == Standing::Maintenance && rules >= Rules::OWNED_HOLDS => {
            "draining would end its maintenance: resume it first"
        }
        Directive::Release if device.quarantine.is_none() => "it is not in quarantine",
        Directive::HeatOff if !device.facts.can(Action::Bake) => "heat-off applies only to ovens",
        Directive::HeatOff if device.life == Life::Lost => "it can't be reached: switch it off by hand",
        Directive::Drain | Directive::Hold | Directive::Resume | Directive::Maintain
            if matches!(device.standing, Standing::Pending | Standing::Retired) =>
        {
            "it does not belong to the kitchen: adopt it first"
        }
        _ => return Ok(()),
    };
    let state = device.state_word().to_owned();
    Err(Refusal::DeviceState { device: device.id.clone(), state, hint: hint.to_owned() })
}
