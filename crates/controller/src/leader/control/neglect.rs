//! Finds a standstill behind confirmed leases: only some devices get theirs, or leases arrive while instructions don't. A broker's access
//! list can cause both. Only the node in charge may judge this, because another node may hear only some of the devices.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::{Action, Device, DeviceId, Kitchen, Life, Millis};
use brigade_protocol::{HEARTBEAT_MS, Receipt};

use crate::leader::instructions::dispatch::REPEAT_MS;
use crate::leader::memory::Memory;

/// Age at which an instruction has been sent three times, and should have been confirmed.
pub(in crate::leader) const CONFIRM_MS: Millis = 3 * REPEAT_MS;

/// For each device that confirms leases, the time for which its heartbeats have named the same one.
#[derive(Default)]
pub(in crate::leader) struct Waits(BTreeMap<DeviceId, Wait>);

/// All times are in milliseconds (CLOCK_BOOTTIME).
struct Wait {
    receipt: Receipt,
    first_at: Millis,
    last_at: Millis,
}

impl Waits {
    pub(crate) fn note_heartbeat(&mut self, device: &DeviceId, receipt: Receipt, now: Millis) {
        match self.0.get_mut(device).filter(|wait| wait.receipt == receipt && receipt != Receipt::Unsupported) {
            Some(wait) => wait.last_at = now,
            None => drop(self.0.insert(device.clone(), Wait { receipt, first_at: now, last_at: now })),
        }
    }

    /// Returns the time since which every device of one stage has asked for a lease in vain. `devices` are those that are switched on.
    pub(crate) fn find_starved_stage(&self, devices: &[&Device], now: Millis) -> Option<Millis> {
        let find_onset = |action| {
            let stage = devices.iter().filter(|device| device.facts.can(action));
            let onsets: Option<Vec<Millis>> = stage.map(|device| self.find_onset(device, now)).collect();
            onsets?.into_iter().max()
        };
        [Action::Prep, Action::Bake, Action::Finish].into_iter().filter_map(find_onset).min()
    }

    /// A device counts after two lost leases, and only while it keeps asking.
    fn find_onset(&self, device: &Device, now: Millis) -> Option<Millis> {
        let wait = self.0.get(&device.id)?;
        let interval_ms = device.facts.heartbeat_ms.max(HEARTBEAT_MS);
        let is_starved = wait.last_at > wait.first_at + 7 * interval_ms / 4 && now < wait.last_at + 3 * interval_ms;
        is_starved.then(|| wait.first_at.saturating_sub(device.facts.heartbeat_ms))
    }
}

/// Returns the time for which no instruction has arrived anywhere, in milliseconds. `now` is the kitchen time, and `mono` is CLOCK_BOOTTIME.
/// One device that confirms nothing may itself be broken, so it takes two.
pub(in crate::leader) fn measure_lost_instructions(
    kitchen: &Kitchen,
    memory: &Memory,
    now: Millis,
    mono: Millis,
) -> Option<Millis> {
    let confirmed = memory.reports.values().flat_map(|report| &report.results).map(|(id, _)| *id).max();
    let overdue = || {
        kitchen.outbox().filter(|instruction| {
            Some(instruction.id) > confirmed
                && now >= instruction.created_at + CONFIRM_MS
                && memory.sent.get(&instruction.id).is_some_and(|at| mono < at + 2 * REPEAT_MS)
                && kitchen.device(&instruction.device).is_some_and(|device| device.life == Life::Live)
        })
    };
    let devices: BTreeSet<&DeviceId> = overdue().map(|instruction| &instruction.device).collect();
    overdue().map(|instruction| now - instruction.created_at).max().filter(|_| devices.len() >= 2)
}
