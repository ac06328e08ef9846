//! Tracks device failures and refusals. A device that fails too often is quarantined, and the backend is notified once.

use crate::device::{Failure, Quarantine, Recovery};
use crate::event::Event;
use crate::feed::News;
use crate::ids::DeviceId;
use crate::{Escalation, Kitchen};

/// Number of consecutive refusals that are recorded as one failure.
const REFUSALS_MAX: u32 = 5;

impl Kitchen {
    /// Applies exponential backoff, capped at 16 seconds, after a device refuses a task or lets one expire. One failure is recorded for
    /// every `REFUSALS_MAX` consecutive refusals.
    pub(crate) fn device_refused(&mut self, id: &DeviceId, code: &str) {
        let now = self.now();
        let Some(device) = self.devices.get_mut(id) else { return };
        device.rest_until = Some(now + (1_000 << device.refusals.min(4)));
        device.refusals += 1;
        if device.refusals % REFUSALS_MAX == 0 {
            self.device_failed(id, &format!("refuses everything: {code}"), None);
        }
    }

    /// Records a success, and resets the device's refusal count. If the device is in the trial period that follows a failure, the success
    /// also ends that period.
    pub(crate) fn device_succeeded(&mut self, id: &DeviceId) {
        let Some(device) = self.devices.get_mut(id) else { return };
        device.successes_total += 1;
        device.refusals = 0;
        if device.recovery == Recovery::Trial {
            device.recovery = Recovery::Ready;
        }
    }

    /// Records a failure. After too many failures within the failure window, the device is put into quarantine, and the backend
    /// is notified once.
    pub(crate) fn device_failed(&mut self, id: &DeviceId, what: &str, item: Option<(u64, u16)>) {
        let now = self.now();
        let (window, most) = (self.settings().failure_window_ms, self.settings().failures_max);
        let Some(device) = self.devices.get_mut(id) else { return };
        device.failures.retain(|f| f.at + window > now);
        device.failures.push(Failure { at: now, item });
        device.failures_total += 1;
        let failures = device.failures.len() as u32;
        let was_trial = device.recovery == Recovery::Trial;
        let free = device.quarantine.is_none();
        self.learn_reliability(id, 0, 1);
        self.event(Event::DeviceFailed { device: id.clone(), what: what.to_owned() });
        if free && (failures >= most || was_trial) {
            self.quarantine(id, if was_trial { "it failed its trial task" } else { "too many failures" });
        }
        // Escalate only once: further failures within the same window would tell the backend nothing new.
        if failures == most {
            self.escalate(id, failures, window);
        }
    }

    fn escalate(&mut self, id: &DeviceId, failures: u32, within_ms: u64) {
        let (at, wall) = (self.now(), self.wall());
        self.escalations.record(Escalation { device: id.clone(), failures, within_ms, at, wall });
        self.feed.push(News::Escalation { device: id.clone(), failures, within_ms }, &self.clock);
        self.event(Event::Escalated { device: id.clone(), failures });
    }

    /// Quarantines a device. Each quarantine lasts longer than the previous one. When the quarantine ends, the device must pass a self-test
    /// and complete one trial task.
    pub(crate) fn quarantine(&mut self, id: &DeviceId, why: &str) {
        let (now, first_ms) = (self.now(), self.settings().quarantine_ms);
        let Some(device) = self.devices.get_mut(id) else { return };
        let doublings = device.quarantines.min(5);
        device.quarantines += 1;
        // Don't overwrite an existing quarantine, because it may require a manual release.
        device.quarantine.get_or_insert(Quarantine { until: Some(now + (first_ms << doublings)) });
        device.recovery = Recovery::Clearing;
        self.device_changed(id, why);
    }

    /// Updates a device's record by removing all failures that involve the given item. This is called when the item keeps failing, which
    /// suggests that the robots are not at fault.
    pub(crate) fn forget_item_failures(&mut self, id: &DeviceId, item: (u64, u16)) {
        let most = self.settings().failures_max;
        let Some(device) = self.devices.get_mut(id) else { return };
        device.failures.retain(|f| f.item != Some(item));
        if (device.failures.len() as u32) < most && device.quarantine.is_some_and(|q| q.until.is_some()) {
            device.quarantine = None;
            self.device_changed(id, "the recipe caused its failures");
        }
    }

    pub(crate) fn device_changed(&mut self, id: &DeviceId, why: &str) {
        let Some(device) = self.devices.get(id) else { return };
        let state = device.state_word().to_owned();
        self.event(Event::DeviceChanged { device: id.clone(), state, why: why.to_owned() });
    }

    /// Ends a device's quarantine. A self-test follows once its lanes are clear.
    pub(crate) fn end_quarantine(&mut self, id: &DeviceId) {
        let most = self.settings().failures_max;
        let Some(device) = self.devices.get_mut(id) else { return };
        device.quarantine = None;
        // Reset the failure count if it reached the escalation threshold. Otherwise, keep the failures until they are older than the
        // failure window.
        if device.failures.len() as u32 >= most {
            device.failures.clear();
        }
        device.recovery = Recovery::Clearing;
        self.device_changed(id, "its quarantine has ended");
    }

    /// Clears a device's backoff and quarantine if they have expired.
    pub(crate) fn device_due(&mut self, id: &DeviceId) {
        let now = self.now();
        let Some(device) = self.devices.get_mut(id) else { return };
        if device.rest_until.is_some_and(|at| at <= now) {
            device.rest_until = None;
        }
        let over = device.quarantine.and_then(|q| q.until).is_some_and(|at| at <= now);
        if over {
            self.end_quarantine(id);
        }
    }
}
