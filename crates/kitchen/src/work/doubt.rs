//! Handles attempts in doubt. If a device is silent, stuck or starting up, the kitchen can't tell whether its attempts are still
//! running.
//!
//! Such an attempt is UNKNOWN, not failed. Each of these facts proves that it has ended or will never start:
//! - Its device reports the end.
//! - Its device has refused it, let it expire, cancelled it or rebooted.
//! - No lease has ever listed it.
//! - Enough time has passed.
//! - An operator confirms that it has ended.

use std::collections::BTreeMap;

use super::attempt::{Attempt, AttemptState, Outcome};
use super::outcome;
use crate::ids::{DeviceId, InstructionId, Millis};
use crate::orders::pizza::{DiscardReason, PizzaState};
use crate::report::{AttemptId, Job};
use crate::work::Purpose;
use crate::{Event, Kitchen, Pizza, orders};

/// Marks the device's attempts as UNKNOWN. If no lease has ever listed an attempt, that attempt can't have started, so it is ended
/// instead.
///
/// For each instruction, `named` gives the last time at which a lease listed it during this tenure. If `named` is None, the kitchen
/// assumes that every attempt was listed in a lease just now.
pub(crate) fn mark_attempts_unknown(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    named: Option<&BTreeMap<InstructionId, Millis>>,
) {
    let now = kitchen.now();
    for attempt_id in kitchen.attempts.ids_on(id) {
        let attempt = kitchen.attempts.get(&attempt_id).expect("it was just listed");
        let of_this_tenure = attempt.epoch == kitchen.epoch();
        let last_named = named.map_or(Some(now), |named| named.get(&attempt.instruction).copied());
        if attempt.state == AttemptState::Planned && of_this_tenure && last_named.is_none() {
            outcome::end_attempt(kitchen, attempt_id, &Outcome::NotStarted("NEVER_NAMED".to_owned()));
            continue;
        }
        mark_attempt_unknown(kitchen, attempt_id, last_named);
    }
}

fn mark_attempt_unknown(kitchen: &mut Kitchen, id: AttemptId, last_named: Option<Millis>) {
    let since = kitchen.in_charge().map_or(0, |c| c.since);
    let Some(attempt) = kitchen.attempts.get(&id) else { return };
    let proof_at = proof_by_time(kitchen, attempt, last_named.unwrap_or(since).max(since));
    let (device, start) = (attempt.device.clone(), attempt.instruction);
    kitchen.outbox.remove(&start);
    let attempt = kitchen.attempts.get_mut(&id).expect("it was looked up above");
    attempt.state = AttemptState::Unknown;
    attempt.proof_at = proof_at;
    attempt.due_at = None;
    kitchen.event(Event::AttemptUnknown { attempt: id, device });
    // The time allowed for unloading this pizza has already run out, and the kitchen was only waiting for the unload to finish. A stuck
    // robot may report the same task forever, so remake the pizza without waiting for proof that the attempt has ended.
    let awaited = |p: &Pizza| p.state == PizzaState::Unloading && p.burn_at.is_none();
    if id.task.job == Job::Unload && kitchen.pizzas.get(&id.task.pizza).is_some_and(awaited) {
        orders::discard(kitchen, id.task.pizza, DiscardReason::Burnt, true);
    }
}

/// Returns the time by which an attempt is guaranteed to have ended, even without a report. The calculation starts from the last time
/// that a lease listed the attempt, and adds the lease duration, the watchdog timeout and a margin. If the task has an `after`
/// condition, `orphan_ms` is added too.
///
/// The margin is needed for two reasons. First, a restarted replica can immediately vote for a new leader while the previous leader is
/// still granting leases. Second, clocks can drift by up to 1%.
///
/// The calculation uses the longest lease duration ever configured. For `orphan_ms`, it uses the value in the settings or the device's
/// own value, whichever is larger.
fn proof_by_time(kitchen: &Kitchen, attempt: &Attempt, named_at: Millis) -> Option<Millis> {
    // A device that is starting up has restarted its adapter, and so has lost its watchdog timer. In that case, elapsed time does not
    // prove that the robot's arm has left the oven.
    let reaches_into_oven = match Purpose::of(attempt.id.task) {
        Purpose::Step(Job::Load | Job::Unload) | Purpose::Discard | Purpose::Home => true,
        Purpose::Step(_) => attempt.touches.len() > 1,
    };
    if reaches_into_oven && kitchen.devices.get(&attempt.device).is_some_and(|d| d.starts_up) {
        return None;
    }
    Some(named_at + proof_ms(kitchen, &attempt.device, attempt.max_ms?, attempt.has_after))
}

/// Returns the waiting time used by `proof_by_time`.
pub(crate) fn proof_ms(kitchen: &Kitchen, device: &DeviceId, watchdog_ms: Millis, has_after: bool) -> Millis {
    let settings = kitchen.settings();
    let lease_ms = kitchen.settings.longest_lease_ms();
    let its_own = kitchen.devices.get(device).map_or(0, |d| d.facts.orphan_ms);
    let orphan_ms = if has_after { settings.orphan_ms.max(its_own) } else { 0 };
    let span = lease_ms + watchdog_ms + orphan_ms;
    // The nodes adopt longer timers one after another, so the margin must cover the longest.
    let election_max_ms = kitchen.enrolment().timers().map_or(0, |timers| timers.election_max_ms);
    span + settings.election_max_ms.max(election_max_ms) + span / 100
}

/// Ends an attempt whose `proof_at` deadline has passed.
pub(super) fn proven_by_time(kitchen: &mut Kitchen, id: AttemptId) {
    outcome::end_attempt(kitchen, id, &Outcome::Vanished("PROVEN_BY_TIME".to_owned()));
}
