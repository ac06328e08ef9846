//! Withdraws a failure that a late report has refuted. Called by `work::outcome`.
//!
//! A device is blamed if it is overdue or silent during a task. If the task had already succeeded by then, only the news was late.

use super::discipline;
use crate::message::DeviceReason;
use crate::{Attempt, Kitchen};

/// Withdraws the device's latest failure, and the quarantine that came with it, if this attempt had succeeded before.
pub(crate) fn withdraw_blame(kitchen: &mut Kitchen, attempt: &Attempt) {
    let times = attempt.times.filter(|times| !times.is_estimated);
    let Some(ended_at) = times.and_then(|times| times.ended_at) else { return };
    let id = &attempt.device;
    let latest = kitchen.devices.get(id).and_then(|device| device.failures.last());
    // A failure with an item is a task that the device itself has reported as failed.
    let Some(blamed_at) = latest.filter(|it| it.item.is_none() && it.at > ended_at).map(|it| it.at) else { return };
    let first_ms = kitchen.settings().quarantine_ms;
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    device.failures.pop();
    let earlier = device.quarantines.saturating_sub(1);
    let until = blamed_at + discipline::measure_quarantine_ms(first_ms, earlier);
    if device.quarantine.take_if(|quarantine| quarantine.until == Some(until)).is_some() {
        device.quarantines = earlier;
        discipline::announce_change(kitchen, id, DeviceReason::BlameWithdrawn);
    }
}
