//! Notices two devices with one ID, and that there is only one again.
//!
//! A twin keeps reporting, because the leader asks for the state of every boot that it hears. Reports that were merely delayed stop soon.

use super::discipline;
use crate::devices::device::Quarantine;
use crate::message::{DeviceReason, Ending};
use crate::{DeviceId, Incident, Kitchen, Life, Millis, Question, Reply, people, schedule};

/// Time without a report from another boot after which a device counts as alone.
const ALONE_MS: Millis = 120_000;

/// Handles a report that carries an earlier boot ID. A single report of this kind may simply have been delayed. Two within a minute
/// indicate that two devices are using the same device ID.
pub(in crate::devices) fn handle_earlier_boot_report(kitchen: &mut Kitchen, id: &DeviceId) -> Reply {
    let now = kitchen.now();
    let Some(device) = kitchen.devices.get_mut(id) else { return Reply::Unchanged };
    device.flips.retain(|at| at + 60_000 > now);
    device.flips.push(now);
    if device.flips.len() < 2 || device.quarantine.is_some_and(|q| q.until.is_none()) {
        return Reply::Unchanged;
    }
    device.quarantine = Some(Quarantine { until: None });
    people::raise_incident(kitchen, Question::TwinDevices { device: id.clone() }, None);
    discipline::announce_change(kitchen, id, DeviceReason::Twin);
    Reply::Done
}

/// Closes the question about a device whose twin has fallen silent, and ends its quarantine.
pub(crate) fn review_twins(kitchen: &mut Kitchen) {
    let Some(since) = kitchen.in_charge().map(|it| it.since) else {
        return;
    };
    let find_end = |incident: &Incident| {
        let Question::TwinDevices { device } = &incident.question else { return None };
        let known = kitchen.devices.get(device).filter(|known| known.life == Life::Live)?;
        Some((incident.id, device.clone(), since.max(*known.flips.last()?) + ALONE_MS))
    };
    for (incident, device, ends_at) in kitchen.incidents.open().filter_map(find_end).collect::<Vec<_>>() {
        if ends_at > kitchen.now() {
            schedule::replan_in(kitchen, ends_at - kitchen.now());
            continue;
        }
        people::close_incident(kitchen, incident, Ending::TwinSilent);
        discipline::end_quarantine(kitchen, &device);
    }
}
