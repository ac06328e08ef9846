//! The devices that may log in to the embedded brokers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::EnrolmentRefusal;
use crate::ids::is_dot_segment;
use crate::message::Denial;
use crate::state::table::{Table, owns_rows};
use crate::{AuditContext, DeviceId, Directive, Kitchen, Reply, Standing, TokenHash, devices};

/// Maximum number of paired devices. Every node writes all of them to its broker's password file.
pub(crate) const PAIRINGS_MAX: usize = 1_000;

/// Names that have another meaning in topics or in the brokers' access rules.
const RESERVED: [&str; 3] = ["all", "ctl", "controller"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pairing {
    /// Identifies the machine that has paired the device. Only that machine can pair it again.
    pub machine: TokenHash,
    /// Hash of the device's broker password, in mosquitto's format.
    pub password: String,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Pairings {
    rows: Table<DeviceId, Pairing>,
}

owns_rows!(Pairings, DeviceId, Pairing);

/// Pairs all devices of a machine, or none. A retired device returns to service, because an admin has issued its code.
pub(super) fn pair(
    kitchen: &mut Kitchen,
    machine: &TokenHash,
    passwords: &BTreeMap<DeviceId, String>,
    actor: &str,
) -> Result<(), Denial> {
    let pairings = &kitchen.enrolment.pairings;
    passwords.keys().try_for_each(|device| check_name(device, machine, pairings))?;
    if pairings.len() + passwords.keys().filter(|device| !pairings.contains(device)).count() > PAIRINGS_MAX {
        return Err(EnrolmentRefusal::TooManyDevices { max: PAIRINGS_MAX }.into());
    }
    for (device, password) in passwords {
        let pairing = Pairing { machine: machine.clone(), password: password.clone() };
        kitchen.enrolment.pairings.rows.insert(device.clone(), pairing);
        if kitchen.device(device).is_some_and(|known| known.standing == Standing::Retired) {
            direct(kitchen, device, Directive::Adopt, actor);
        }
    }
    Ok(())
}

fn check_name(device: &DeviceId, machine: &TokenHash, pairings: &Pairings) -> Result<(), EnrolmentRefusal> {
    let name = device.as_str();
    if RESERVED.contains(&name) || name.contains(':') || is_dot_segment(name) {
        return Err(EnrolmentRefusal::DeviceName { device: device.clone() });
    }
    match pairings.get(device) {
        Some(known) if known.machine != *machine => Err(EnrolmentRefusal::DeviceTaken { device: device.clone() }),
        Some(_) | None => Ok(()),
    }
}

/// Deletes a device's password, and retires the device. A busy device is not retired: it is lost like any device that falls silent.
pub(super) fn unpair(kitchen: &mut Kitchen, device: &DeviceId, actor: &str) -> Result<Reply, Denial> {
    if kitchen.enrolment.pairings.rows.remove(device).is_none() {
        return Err(EnrolmentRefusal::NotPaired { device: device.clone() }.into());
    }
    direct(kitchen, device, Directive::Retire, actor);
    Ok(Reply::Done)
}

/// Applies a directive if the device's state allows it.
fn direct(kitchen: &mut Kitchen, device: &DeviceId, directive: Directive, actor: &str) {
    let caller = AuditContext { actor: actor.to_owned(), ..AuditContext::default() };
    let _refused = devices::direct_device(kitchen, device, directive, actor, &caller);
}
