//! Decides which device caused a pizza's loss. Reports and metrics both use this decision.
//!
//! A device is blamed only for its own failure, never for having handled the pizza. In doubt, no device is blamed.

use super::notes::{Note, add_note};
use crate::orders::pizza::PastAttempt;
use crate::state::table::{Table, owns_rows};
use crate::{Action, Custody, Device, DeviceId, DiscardReason, Job, Kitchen, Pizza, PizzaState, Standing};

/// The number of pizzas that each device has spoilt.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Waste {
    rows: Table<DeviceId, u64>,
}

owns_rows!(Waste, DeviceId, u64);

/// Names the device whose work an inspection has rejected. The pizza must be discarded next.
pub(crate) fn blame_device(kitchen: &mut Kitchen, device: &DeviceId) {
    kitchen.scratch.journal.blamed = Some(device.clone());
}

/// Records a discard, unless the pizza was never started.
pub(crate) fn note_waste(kitchen: &mut Kitchen, pizza: &Pizza, reason: DiscardReason) {
    let blamed = kitchen.scratch.journal.blamed.take();
    if pizza.state == PizzaState::Queued {
        return;
    }
    super::count_waste(kitchen);
    let device = blamed.or_else(|| find_culprit(kitchen, pizza, reason).cloned());
    if let Some(device) = &device {
        kitchen.waste.rows.insert(device.clone(), kitchen.waste.get(device).map_or(1, |count| count + 1));
    }
    add_note(kitchen, Note::Wasted { order: pizza.order.clone(), pizza: pizza.id, device });
}

fn find_culprit<'a>(kitchen: &'a Kitchen, pizza: &'a Pizza, reason: DiscardReason) -> Option<&'a DeviceId> {
    let is_inspection = |job: Job| job.action() == Action::Inspect;
    match reason {
        DiscardReason::Burnt => find_failed(pizza, |job| job == Job::Unload).or_else(|| find_unloader(kitchen, pizza)),
        DiscardReason::Dropped | DiscardReason::Lost => {
            find_failed(pizza, |job| !is_inspection(job)).or_else(|| find_broken_holder(kitchen, pizza))
        }
        DiscardReason::BakeFailed => find_failed(pizza, |job| matches!(job, Job::Load | Job::Bake))
            .or(pizza.oven.as_ref().map(|slot| &slot.device)),
        DiscardReason::VerdictLost => find_failed(pizza, is_inspection),
        DiscardReason::JudgedBad | DiscardReason::Stale | DiscardReason::Cancelled => None,
    }
}

/// Returns the device of the latest failure that no later attempt has made good.
fn find_failed(pizza: &Pizza, is_relevant: impl Fn(Job) -> bool) -> Option<&DeviceId> {
    let is_done = |job: Job| pizza.history.iter().any(|attempt| attempt.job == job && attempt.has_succeeded());
    let is_cause = |attempt: &&PastAttempt| attempt.has_failed() && is_relevant(attempt.job) && !is_done(attempt.job);
    pizza.history.iter().rfind(is_cause).map(|attempt| &attempt.device)
}

/// Returns the robot that was too slow at the oven, or else the one that broke down and so never came.
fn find_unloader<'a>(kitchen: &'a Kitchen, pizza: &'a Pizza) -> Option<&'a DeviceId> {
    let began_in_time = |started_at: Option<u64>| started_at.zip(pizza.burn_at).is_some_and(|(at, limit)| at < limit);
    let ended = pizza.history.iter().rfind(|past| past.job == Job::Unload && began_in_time(past.started_at));
    let running = kitchen.attempts.latest(pizza.id, Job::Unload).filter(|unload| began_in_time(unload.started_at));
    let slow = running.map(|unload| &unload.device).or(ended.map(|past| &past.device));
    let broken =
        kitchen.devices.values().filter(|device| device.facts.can(Action::Unload) && is_broken(kitchen, device));
    let broken: Vec<&DeviceId> = broken.map(|device| &device.id).collect();
    let reserved = pizza.exit.as_ref().map(|exit| &exit.device).filter(|device| broken.contains(device));
    slow.filter(|device| !kitchen.is_held(device))
        .or(reserved)
        .or(broken.first().copied().filter(|_| broken.len() == 1))
}

fn find_broken_holder<'a>(kitchen: &Kitchen, pizza: &'a Pizza) -> Option<&'a DeviceId> {
    let (Custody::On(place) | Custody::Between(place, _)) = &pizza.custody else { return None };
    kitchen.devices.get(&place.device).is_some_and(|device| is_broken(kitchen, device)).then_some(&place.device)
}

/// Returns true if the device can't work, although no person has stopped it.
fn is_broken(kitchen: &Kitchen, device: &Device) -> bool {
    device.standing == Standing::Adopted && !kitchen.is_held(&device.id) && !kitchen.is_available(device)
}

impl PastAttempt {
    pub fn has_succeeded(&self) -> bool {
        self.outcome.starts_with("SUCCEEDED")
    }

    /// Returns true if the device failed, vanished or refused. A cancellation, a long hold or an expired lease is not its fault.
    pub fn has_failed(&self) -> bool {
        let is_excused = self.outcome == "FAILED CANCELLED" || self.outcome.ends_with(crate::work::HELD_TOO_LONG);
        ["FAILED", "VANISHED", "NOT_STARTED REJECTED"].iter().any(|start| self.outcome.starts_with(start))
            && !is_excused
    }
}
