//! Builds the `facts` that the adapter announces for a machine.

use super::message::CONTROL_MS;
use super::{Error, Machine};
use brigade_line_file::{DeviceLine, Line};
use brigade_protocol::{Action, CancelClass, DeviceKind, Facts, Millis};

/// Default for an action's typical duration. It is deliberately short, so that the kitchen uses the recipe's durations for planning until
/// the machine's speed has been measured.
pub(super) const TYPICAL_MS: Millis = 100;
/// Longest action duration that the protocol allows (rule M5).
pub(super) const LONGEST_MS: Millis = 4 * 3_600_000;

pub(super) fn build_facts(line: &Line, device: &DeviceLine, machine: &Machine) -> Result<Facts, Error> {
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
            return reject(format!("set max_ms for {name} to a value from {} to {longest_ms}", action.typ_ms));
        }
        action.max_ms += braking_ms;
        // A stop halts a whole topping line, so one unwanted pizza must not cause one.
        if device.interval_ms > 0 {
            action.cancel = CancelClass::UntilStart;
        }
    }
    Ok(facts)
}

/// Returns the time limit for an action. The kitchen assumes that the machine has stopped once `max_ms` has elapsed, so the limit is
/// normally `max_ms` minus the braking time.
///
/// If `max_ms` is less than `declared_ms`, the limit is `declared_ms` minus the braking time, capped at `max_ms`. Only tests and old
/// controllers send such a low `max_ms`.
pub(super) fn limit_motion_ms(kind: DeviceKind, declared_ms: Millis, max_ms: Millis) -> Millis {
    (max_ms.max(declared_ms) - find_braking_ms(kind)).min(max_ms)
}

fn find_braking_ms(kind: DeviceKind) -> Millis {
    if kind.is_robot() { CONTROL_MS } else { 0 }
}

pub(super) fn default_max_ms(action: Action) -> Millis {
    match action {
        Action::Prep | Action::Finish => 180_000,
        Action::Load | Action::Unload | Action::Shelve | Action::Discard => 30_000,
        Action::Bake => 1_800_000,
        Action::Inspect => 10_000,
    }
}
