//! Builds the `facts` that the adapter announces for a machine.

use brigade_device_sim::line::{DeviceLine, Line};
use brigade_protocol::{Action, DeviceKind, Facts, Millis};

use crate::config::is_robot;
use crate::message::CONTROL_MS;
use crate::{Error, Machine};

/// Deliberately short, so that the kitchen plans with the recipe's times until it has measured the machine's speed.
const TYPICAL_MS: Millis = 100;
/// The protocol's limit (rule M5).
const LONGEST_MS: Millis = 4 * 3_600_000;

pub(crate) fn build_facts(line: &Line, device: &DeviceLine, machine: &Machine) -> Result<Facts, Error> {
    let mut facts = Facts { model: Some("brigade robot".to_owned()), ..line.describe_device(device) };
    let reject = |why: String| Err(Error::Config(format!("device {}: {why}", device.id)));
    if let Some(name) = machine.typ_ms.keys().chain(machine.max_ms.keys()).find(|name| facts.action(**name).is_none()) {
        return reject(format!("this kind of device has no action {name}"));
    }
    let braking_ms = find_braking_ms(device.kind);
    let longest_ms = LONGEST_MS - braking_ms;
    for action in &mut facts.actions {
        let Some(name) = action.name.known() else { continue };
        action.typ_ms = machine.typ_ms.get(&name).copied().unwrap_or(TYPICAL_MS);
        action.max_ms = machine.max_ms.get(&name).copied().unwrap_or(default_max_ms(name));
        if !(action.typ_ms.max(1)..=longest_ms).contains(&action.max_ms) {
            return reject(format!("set max_ms of {name} to a value from {} to {longest_ms}", action.typ_ms));
        }
        action.max_ms += braking_ms;
    }
    Ok(facts)
}

/// Returns how long an action may run if the machine is to stop within `max_ms`. After `max_ms`, the kitchen assumes that it has
/// stopped.
///
/// Only tests and old controllers set `max_ms` below `declared_ms`. In that case, the braking time is subtracted from `declared_ms`,
/// and the result is capped at `max_ms`.
pub(crate) fn limit_motion_ms(kind: DeviceKind, declared_ms: Millis, max_ms: Millis) -> Millis {
    (max_ms.max(declared_ms) - find_braking_ms(kind)).min(max_ms)
}

fn find_braking_ms(kind: DeviceKind) -> Millis {
    if is_robot(kind) { CONTROL_MS } else { 0 }
}

fn default_max_ms(action: Action) -> Millis {
    match action {
        Action::Prep | Action::Finish => 180_000,
        Action::Load | Action::Unload | Action::Shelve | Action::Discard => 30_000,
        Action::Bake => 1_800_000,
        Action::Inspect => 10_000,
    }
}
