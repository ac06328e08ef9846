//! Applies operators' directives to devices.

use crate::command::{Directive, Life, Reply};
use crate::device::{Device, Recovery, Standing};
use crate::ids::DeviceId;
use crate::outbox::Op;
use crate::refusal::Refusal;
use crate::{Action, Kitchen};

impl Kitchen {
    pub(crate) fn direct_device(&mut self, id: &DeviceId, directive: Directive, actor: &str) -> Result<Reply, Refusal> {
        let Some(device) = self.devices.get(id) else {
            return Err(Refusal::UnknownDevice { device: id.clone() });
        };
        check(device, directive)?;
        let before = device.clone();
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
        if *after == before {
            return Ok(Reply::Unchanged);
        }
        match (before.held, after.held) {
            (false, true) => self.instruct_device(id, Op::Hold),
            (true, false) => self.instruct_device(id, Op::Resume),
            (true, true) | (false, false) => {}
        }
        self.device_changed(id, &format!("{actor} said so"));
        Ok(Reply::Done)
    }

    fn instruct_device(&mut self, id: &DeviceId, op: Op) {
        self.instruct(id, op, self.settings().start_within_ms);
    }
}

/// Updates the device record according to the directive.
fn mark(device: &mut Device, directive: Directive) {
    match directive {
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
fn check(device: &Device, directive: Directive) -> Result<(), Refusal> {
    let gone = matches!(device.life, Life::Lost | Life::Stuck);
    let idle = device.lanes.values().all(|l| l.busy.is_empty());
    let hint = match directive {
        Directive::Adopt if device.standing != Standing::Pending && device.standing != Standing::Adopted => {
            "only a pending device is adopted; use resume"
        }
        Directive::Retire | Directive::Maintain if !idle && !gone => "it is at work: drain it first",
        Directive::Release if device.quarantine.is_none() => "it is not in quarantine",
        Directive::HeatOff if !device.facts.can(Action::Bake) => "only an oven has heat to switch off",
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
