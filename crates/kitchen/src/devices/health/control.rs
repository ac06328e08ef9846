//! Handles devices that send heartbeats but ignore this cluster. These devices are treated as lost and reported in a single incident.
//!
//! Tasks reported by uncontrolled devices must never be merged into the state. They may belong to another cluster, which uses the same IDs
//! for different pizzas.

use serde::{Deserialize, Serialize};

use super::{discipline, liveness};
use crate::devices::{Devices, reports};
use crate::message::{DeviceReason, Ending};
use crate::{
    ClusterId, Device, DeviceId, Epoch, Kitchen, Life, Question, Reply, Report, Standing, leadership, people, work,
};

/// Maximum number of devices listed in the incident text.
const NAMED_MAX: usize = 12;

/// Reason why the kitchen can't control a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Uncontrolled {
    /// The device obeys another cluster, or has seen a higher epoch.
    Foreign { cluster: Option<ClusterId>, incarnation: u32 },
    /// The device does not receive or does not trust this cluster's messages.
    Deaf,
}

impl Uncontrolled {
    pub(crate) fn describe(self) -> String {
        match self {
            Self::Foreign { cluster: Some(id), .. } => format!("another cluster (ID {id}) is in control"),
            Self::Foreign { cluster: None, .. } => "another controller is in control".to_owned(),
            Self::Deaf => "instructions don't arrive, or are not trusted".to_owned(),
        }
    }

    /// Returns the text of `Question::DevicesUncontrolled`.
    pub(crate) fn describe_incident(self, devices: &[DeviceId]) -> String {
        let names = devices.iter().take(NAMED_MAX).map(DeviceId::as_str).collect::<Vec<_>>().join(", ");
        let more = if devices.len() > NAMED_MAX { " and others" } else { "" };
        let fact = format!("This cluster can't instruct {names}{more}: {}", self.describe());
        match self {
            Self::Foreign { .. } => format!(
                "Which cluster is meant to run this kitchen? {fact}. If this one is a copy, stop it. Otherwise, stop the other one, then choose `take_over`. Choosing `resolved` only repeats the check"
            ),
            Self::Deaf => {
                format!("{fact}. Check controller_keys and the brokers' access rules. This incident then closes itself")
            }
        }
    }
}

impl Device {
    /// Returns true if the device obeys another cluster, and would ignore instructions that carry `epoch`.
    pub fn is_foreign_to(&self, epoch: Epoch) -> bool {
        let own = epoch.incarnation();
        matches!(self.uncontrolled, Some(Uncontrolled::Foreign { incarnation, .. }) if incarnation >= own)
    }
}

impl Devices {
    fn find_ids(&self, is_wanted: impl Fn(&Device) -> bool) -> Vec<DeviceId> {
        self.values().filter(|d| is_wanted(d)).map(|d| d.id.clone()).collect()
    }
}

/// Records whether the device that sent `report` obeys this cluster. `cluster` is set if the report names another cluster. Returns true
/// if the device is uncontrolled. In that case, the kitchen acts only on the report's emergency stop flag.
pub(in crate::devices) fn record_control(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    report: &Report,
    cluster: Option<ClusterId>,
) -> bool {
    let cause = if cluster.is_some() || report.fence > kitchen.epoch() || kitchen.cluster().has_yielded {
        Some(Uncontrolled::Foreign { cluster, incarnation: report.fence.incarnation() })
    } else {
        let known = kitchen.devices.get(id).and_then(|d| d.uncontrolled);
        known.filter(|cause| *cause == Uncontrolled::Deaf && report.fence < kitchen.epoch())
    };
    set_uncontrolled(kitchen, id, cause);
    let Some(device) = cause.and_then(|_| kitchen.devices.get_mut(id)) else { return false };
    device.estop = report.estop;
    if device.boot == Some(report.boot) {
        device.rev = report.rev;
    }
    reports::check_emergency_stop(kitchen, id, report);
    true
}

pub(crate) fn note_deaf_device(kitchen: &mut Kitchen, id: &DeviceId) -> Reply {
    if !liveness::has_yet_to_report(kitchen, id) {
        return Reply::Unchanged;
    }
    set_uncontrolled(kitchen, id, Some(Uncontrolled::Deaf));
    Reply::Done
}

fn set_uncontrolled(kitchen: &mut Kitchen, id: &DeviceId, cause: Option<Uncontrolled>) {
    if kitchen.devices.get(id).is_none_or(|d| d.uncontrolled == cause) {
        return;
    }
    kitchen.devices.get_mut(id).expect("it was looked up above").uncontrolled = cause;
    if let Some(cause) = cause {
        treat_device_as_lost(kitchen, id, DeviceReason::Uncontrolled { cause });
    }
    update_control_incident(kitchen);
}

/// Treats a device as lost, without counting a failure against it.
fn treat_device_as_lost(kitchen: &mut Kitchen, id: &DeviceId, why: DeviceReason) {
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    if std::mem::replace(&mut device.life, Life::Lost) != Life::Lost {
        work::mark_attempts_unknown(kitchen, id, None);
        liveness::remake_held_pizzas(kitchen, id);
    }
    discipline::announce_change(kitchen, id, why);
}

pub(crate) fn give_up_devices(kitchen: &mut Kitchen) {
    for id in kitchen.devices.find_ids(|_| true) {
        kitchen.devices.get_mut(&id).expect("it was just listed").fence = Epoch(0);
        treat_device_as_lost(kitchen, &id, DeviceReason::ClusterYielded);
    }
    update_control_incident(kitchen);
}

/// Clears the uncontrolled flag on all devices. They are then treated as ordinary lost devices, so the node in charge queries them
/// again.
pub(crate) fn forget_uncontrolled(kitchen: &mut Kitchen) {
    for id in kitchen.devices.find_ids(|d| d.uncontrolled.is_some()) {
        kitchen.devices.get_mut(&id).expect("it was just listed").uncontrolled = None;
    }
    update_control_incident(kitchen);
}

/// Returns the reason why a device is uncontrolled, or None if no operator needs to intervene. A device that obeys a cluster with a
/// lower incarnation needs no intervention, because it switches to this cluster automatically.
fn find_lasting_cause(kitchen: &Kitchen, device: &Device) -> Option<Uncontrolled> {
    device.uncontrolled.filter(|_| device.standing != Standing::Retired).filter(|cause| match cause {
        Uncontrolled::Foreign { incarnation, .. } => *incarnation >= leadership::incarnation(kitchen),
        Uncontrolled::Deaf => true,
    })
}

/// Returns the incarnation of each device that continues to obey another cluster.
pub(crate) fn foreign_incarnations(kitchen: &Kitchen) -> impl Iterator<Item = u32> {
    kitchen.devices.values().filter_map(|device| match find_lasting_cause(kitchen, device)? {
        Uncontrolled::Foreign { incarnation, .. } => Some(incarnation),
        Uncontrolled::Deaf => None,
    })
}

/// Raises, updates or closes the incident for uncontrolled devices. If there are several causes, the incident shows one at a time.
pub(crate) fn update_control_incident(kitchen: &mut Kitchen) {
    let cause = kitchen.devices.values().find_map(|d| find_lasting_cause(kitchen, d));
    let question = cause.filter(|_| !kitchen.cluster().has_yielded).map(|cause| {
        let devices = kitchen.devices.find_ids(|d| find_lasting_cause(kitchen, d) == Some(cause));
        Question::DevicesUncontrolled { devices, cause }
    });
    let open = kitchen.incidents.open().find(|i| matches!(i.question, Question::DevicesUncontrolled { .. }));
    match (open.map(|incident| incident.id), question) {
        (Some(incident), Some(question)) => kitchen.incidents.update(incident, question),
        (Some(incident), None) => people::close_incident(kitchen, incident, Ending::DevicesControlled),
        (None, Some(question)) => people::raise_once(kitchen, question),
        (None, None) => {}
    }
}

/// Replaces the per-device incidents that were raised under earlier rules versions. A single incident then covers all uncontrolled
/// devices.
pub(crate) fn merge_old_control_incidents(kitchen: &mut Kitchen) {
    let old = kitchen.incidents.open().filter(|i| matches!(i.question, Question::ObeysAnotherController { .. }));
    for incident in old.map(|incident| incident.id).collect::<Vec<_>>() {
        people::close_incident(kitchen, incident, Ending::Merged);
    }
    for id in kitchen.devices.find_ids(|d| d.fence > kitchen.epoch()) {
        let incarnation = kitchen.devices.get(&id).map_or(0, |d| d.fence.incarnation());
        set_uncontrolled(kitchen, &id, Some(Uncontrolled::Foreign { cluster: None, incarnation }));
    }
}
