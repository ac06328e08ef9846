//! Tracks device failures and refusals. A device that fails too often is quarantined, and the backend is notified once.

use super::suspicion;
use crate::backend::feed::News;
use crate::devices::device::{Failure, Quarantine, Recovery};
use crate::devices::{Devices, variation};
use crate::event::Event;
use crate::ids::DeviceId;
use crate::message::{DeviceFault, DeviceReason};
use crate::{Escalation, Kitchen};

/// Number of consecutive refusals that are recorded as one failure.
const REFUSALS_MAX: u32 = 5;

impl Devices {
    /// Records a success, and resets the device's refusal count. If the device is in the trial period that follows a failure, the success
    /// also ends that period.
    pub(crate) fn record_success(&mut self, id: &DeviceId) {
        let Some(device) = self.get_mut(id) else { return };
        device.successes_total += 1;
        device.refusals = 0;
        if device.recovery == Recovery::Trial {
            device.recovery = Recovery::Ready;
        }
    }
}

/// Applies exponential backoff, capped at 16 seconds, after a device refuses a task or lets one expire. One failure is recorded for
/// every `REFUSALS_MAX` consecutive refusals.
pub(crate) fn record_refusal(kitchen: &mut Kitchen, id: &DeviceId, code: &str) {
    suspicion::doubt_robot(kitchen, id);
    let now = kitchen.now();
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    device.rest_until = Some(now + (1_000 << device.refusals.min(4)));
    device.refusals += 1;
    if device.refusals % REFUSALS_MAX == 0 {
        record_failure(kitchen, id, DeviceFault::RefusesEverything { code: code.to_owned() }, None);
    }
}

/// Records a failure. After too many failures within the failure window, the device is put into quarantine, and the backend
/// is notified once.
pub(crate) fn record_failure(kitchen: &mut Kitchen, id: &DeviceId, fault: DeviceFault, item: Option<(u64, u16)>) {
    // A badly made pizza says nothing about the robot's ability to unload.
    if !matches!(fault, DeviceFault::JudgedBad { .. }) {
        suspicion::doubt_robot(kitchen, id);
    }
    let now = kitchen.now();
    let (window, most) = (kitchen.settings().failure_window_ms, kitchen.settings().failures_max);
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    device.failures.retain(|f| f.at + window > now);
    device.failures.push(Failure { at: now, item });
    device.failures_total += 1;
    let failures = device.failures.len() as u32;
    let was_trial = device.recovery == Recovery::Trial;
    let free = device.quarantine.is_none();
    variation::learn_reliability(kitchen, id, 0, 1);
    kitchen.event(Event::DeviceFailed { device: id.clone(), what: kitchen.store_text(fault) });
    if free && (failures >= most || was_trial) {
        quarantine(kitchen, id, if was_trial { DeviceReason::TrialFailed } else { DeviceReason::TooManyFailures });
    }
    // Escalate only once: further failures within the same window would tell the backend nothing new.
    if failures == most {
        escalate(kitchen, id, failures, window);
    }
}

fn escalate(kitchen: &mut Kitchen, id: &DeviceId, failures: u32, within_ms: u64) {
    let (at, wall) = (kitchen.now(), kitchen.wall());
    kitchen.escalations.record(Escalation { device: id.clone(), failures, within_ms, at, wall });
    kitchen.feed.push(News::Escalation { device: id.clone(), failures, within_ms }, &kitchen.clock);
    kitchen.event(Event::Escalated { device: id.clone(), failures });
}

/// Quarantines a device. Each quarantine lasts longer than the previous one. When the quarantine ends, the device must pass a self-test
/// and complete one trial task.
pub(crate) fn quarantine(kitchen: &mut Kitchen, id: &DeviceId, why: DeviceReason) {
    let (now, first_ms) = (kitchen.now(), kitchen.settings().quarantine_ms);
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    let length_ms = measure_quarantine_ms(first_ms, device.quarantines);
    device.quarantines += 1;
    // Don't overwrite an existing quarantine, because it may require a manual release.
    device.quarantine.get_or_insert(Quarantine { until: Some(now + length_ms) });
    device.recovery = Recovery::Clearing;
    announce_change(kitchen, id, why);
}

/// Returns the length of a quarantine that follows `earlier` others.
pub(super) fn measure_quarantine_ms(first_ms: u64, earlier: u32) -> u64 {
    first_ms << earlier.min(5)
}

/// Updates a device's record by removing all failures that involve the given item. This is called when the item keeps failing, which
/// suggests that the robots are not at fault.
pub(crate) fn forget_item_failures(kitchen: &mut Kitchen, id: &DeviceId, item: (u64, u16)) {
    let most = kitchen.settings().failures_max;
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    device.failures.retain(|f| f.item != Some(item));
    if (device.failures.len() as u32) < most && device.quarantine.is_some_and(|q| q.until.is_some()) {
        device.quarantine = None;
        announce_change(kitchen, id, DeviceReason::RecipeAtFault);
    }
}

pub(in crate::devices) fn announce_change(kitchen: &mut Kitchen, id: &DeviceId, why: DeviceReason) {
    let Some(device) = kitchen.devices.get(id) else { return };
    let state = device.state_word().to_owned();
    kitchen.event(Event::DeviceChanged { device: id.clone(), state, why: kitchen.store_text(why) });
}

/// Ends a device's quarantine. A self-test follows once its lanes are clear.
pub(crate) fn end_quarantine(kitchen: &mut Kitchen, id: &DeviceId) {
    let most = kitchen.settings().failures_max;
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    device.quarantine = None;
    // Reset the failure count if it reached the escalation threshold. Otherwise, keep the failures until they are older than the
    // failure window.
    if device.failures.len() as u32 >= most {
        device.failures.clear();
    }
    device.recovery = Recovery::Clearing;
    announce_change(kitchen, id, DeviceReason::QuarantineEnded);
}

/// Clears a device's backoff and quarantine if they have expired.
pub(crate) fn end_expired_waits(kitchen: &mut Kitchen, id: &DeviceId) {
    let now = kitchen.now();
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    if device.rest_until.is_some_and(|at| at <= now) {
        device.rest_until = None;
    }
    let over = device.quarantine.and_then(|q| q.until).is_some_and(|at| at <= now);
    if over {
        end_quarantine(kitchen, id);
    }
}
