//! Keeps robots out of ovens and shelves that are on hold, in maintenance or locked, because a person may be working there.
//!
//! A transfer that has started is completed, so that the arm does not stop inside a hot oven. Only a lock ends it (`people::locks`).

use crate::devices::device::Standing;
use crate::orders::pizza::Place;
use crate::report::AttemptId;
use crate::work::attempt::Attempt;
use crate::{DeviceId, Kitchen, work};

/// Returns true if no robot may reach into this place.
pub(crate) fn is_off_limits(kitchen: &Kitchen, place: &Place) -> bool {
    let in_maintenance = || kitchen.devices.get(&place.device).is_some_and(|d| d.standing == Standing::Maintenance);
    kitchen.locks.contains(&place.device) || kitchen.is_held(&place.device) || in_maintenance()
}

/// Returns true if a person or an emergency stop keeps robots away from a device or a shelf. A shelf has no zone.
pub(crate) fn is_on_hold(kitchen: &Kitchen, station: &DeviceId) -> bool {
    kitchen.holds.covers_zone("")
        || kitchen.is_held(station)
        || kitchen.devices.get(station).is_some_and(|device| device.standing == Standing::Maintenance)
}

/// Cancels transfers that have not started and would reach into an off-limits place.
pub(crate) fn cancel_off_limits_transfers(kitchen: &mut Kitchen) {
    let reaches_in = |a: &&Attempt| {
        kitchen.locks.contains(&a.device) || a.touches.iter().any(|p| p.device != a.device && is_off_limits(kitchen, p))
    };
    let waiting = kitchen.attempts.values().filter(|attempt| attempt.started_at.is_none());
    let ids: Vec<AttemptId> = waiting.filter(reaches_in).map(|attempt| attempt.id).collect();
    for id in ids {
        work::request_cancel(kitchen, id);
    }
}
