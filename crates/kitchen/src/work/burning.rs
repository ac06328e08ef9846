//! Decides when a baked pizza burns, and whether it left its oven in time.
//!
//! When in doubt, the kitchen considers the pizza burnt. The pizza's window begins at the earliest possible end of the bake, and an OVERDUE
//! report from an oven is always trusted. Discarding a good pizza only costs a few minutes, whereas keeping a burnt one could mean serving
//! it to a customer.

use super::attempt::{Attempt, Times};
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::orders::pizza::{DiscardReason, Pizza, PizzaState};
use crate::report::{AttemptId, Job, TaskReport};
use crate::{Kitchen, devices, orders};

/// A report is late if it is delayed by more than this many milliseconds (two heartbeats).
const REPORT_DELAY_MS_MAX: Millis = 2_000;

/// Grace period for an oven to report the end of a bake, in milliseconds. The period starts at the planned end of the bake, and is extended
/// by 1% of the baking time in case the oven's clock is slow. Once the period has passed, the kitchen assumes that the bake has ended.
const END_REPORT_MS: Millis = 2_000;

/// Grace period after the end of a pizza's window, in milliseconds. Applies only if the pizza is already being unloaded. This allows for
/// delayed reports from the oven and the robot.
const UNLOAD_GRACE_MS: Millis = 1_000;

/// Safety margin for inaccuracy in reported times, in milliseconds. A pizza must leave its oven at least this long before it
/// burns.
const CLOCK_MARGIN_MS: Millis = 100;

/// Returns the safety margin for a baked pizza that is not being unloaded: a tenth of its window, but at most one second. The pizza is
/// discarded this long before its window ends.
fn margin_ms(window_ms: Millis) -> Millis {
    (window_ms / 10).min(1_000)
}

/// Returns the time that a slow clock may have lost while it measured this span. Clocks drift by at most 1%.
fn compute_drift_ms(kitchen: &Kitchen, span_ms: Millis) -> Millis {
    if kitchen.rules().allows_for_slow_clocks() { span_ms / 100 } else { 0 }
}

/// Returns the grace period in which an oven must report the end of a bake. The period starts at the planned end of the bake.
pub(crate) fn compute_report_grace_ms(bake_ms: Millis) -> Millis {
    bake_ms / 100 + END_REPORT_MS
}

/// Records when a task began and ended. Called before the task's new state is merged.
pub(super) fn note_times(kitchen: &mut Kitchen, task: &TaskReport) {
    let Some(ages) = task.ages else { return };
    let (now, floor) = (kitchen.now(), earliest_start(kitchen, task.attempt));
    let is_unmeasured = kitchen.pizzas.get(&task.attempt.task.pizza).is_some_and(|p| p.unmeasured);
    let Some(attempt) = kitchen.attempts.get_mut(&task.attempt) else { return };
    let mut times = attempt.times.filter(|_| !is_unmeasured).unwrap_or_default();
    // If the robot did not measure when an unload began and ended, assume that both happened now, which is the latest possible time.
    // The pizza may have been in the oven until now.
    let floor = if task.attempt.task.job == Job::Unload && !ages.is_measured { now } else { floor };
    for (known, age_ms) in [(&mut times.began_at, ages.began_ms), (&mut times.ended_at, ages.ended_ms)] {
        let Some(age_ms) = age_ms.filter(|_| known.is_none()) else { continue };
        *known = Some(now.saturating_sub(age_ms).max(floor));
        times.is_estimated |= !ages.is_measured && age_ms > REPORT_DELAY_MS_MAX;
    }
    attempt.times = Some(times);
}

/// Returns the earliest possible start of a task, which is when its attempt was opened. For a bake, returns the time at which the
/// pizza's load attempt was opened. Returns 0 after downtime of unknown length, because the kitchen's own timestamps are then
/// unreliable.
fn earliest_start(kitchen: &Kitchen, id: AttemptId) -> Millis {
    let pizza = kitchen.pizzas.get(&id.task.pizza);
    if pizza.is_some_and(|p| p.unmeasured) {
        return 0;
    }
    let load = || {
        let open = kitchen.attempts.latest(id.task.pizza, Job::Load).map(|load| load.opened_at);
        open.or_else(|| pizza?.history.iter().rev().find(|past| past.job == Job::Load).map(|past| past.opened_at))
    };
    let loaded_at = if id.task.job == Job::Bake { load() } else { None };
    loaded_at.or_else(|| kitchen.attempts.get(&id).map(|a| a.opened_at)).unwrap_or(0)
}

/// Returns the earliest possible end of a bake, and the time at which the pizza burns. If `ended` is None, the planned end is used.
pub(super) fn window_after(kitchen: &Kitchen, id: PizzaId, ended: Option<&Attempt>) -> (Millis, Millis) {
    let (now, pizza) = (kitchen.now(), kitchen.pizzas.get(&id));
    let recipe = pizza.and_then(|p| kitchen.recipes.for_pizza(p));
    let (bake_ms, by_recipe) = recipe.map_or((0, 0), |recipe| (recipe.bake_ms, recipe.window_ms));

    let end = match ended {
        Some(bake) => earliest_end(bake, now),
        None => pizza.and_then(|p| p.bake_end).map_or(now, |planned| planned.min(now)),
    };
    let instructed = ended.or_else(|| kitchen.attempts.latest(id, Job::Bake)).and_then(|bake| bake.window_ms);
    let falls_at = pizza.and_then(|p| kitchen.devices.ride_of(p)).map_or(Millis::MAX, |ride| ride.falls_at);
    // If the oven has not said when the bake ended, only the kitchen's clock has timed it.
    let is_assumed = ended.is_none_or(|bake| bake.times.is_some_and(|times| times.is_estimated));
    let lost_ms = if is_assumed { compute_drift_ms(kitchen, bake_ms) } else { 0 };
    (end, falls_at.min(end + instructed.unwrap_or(by_recipe).saturating_sub(lost_ms)))
}

/// Returns the deadline for the oven to report the end of a bake. After that, the kitchen assumes that the bake has ended.
pub(super) fn bake_deadline(kitchen: &Kitchen, pizza: &Pizza) -> Option<Millis> {
    let bake = kitchen.attempts.latest(pizza.id, Job::Bake);
    let grace_ms = bake.map_or(0, |bake| compute_report_grace_ms(bake.typ_ms));
    pizza.bake_end.map(|end| end + if kitchen.attempts.is_bake_unmonitored(pizza) { 0 } else { grace_ms })
}

/// Returns the deadline for unloading a baked pizza. If the deadline is missed, the pizza is discarded. Returns None if the pizza has
/// left the oven. Also returns None if a robot was told to unload it, but that robot has not yet reported to the current node in
/// charge.
pub(super) fn burn_deadline(kitchen: &Kitchen, pizza: &Pizza) -> Option<Millis> {
    let unload = kitchen.attempts.latest(pizza.id, Job::Unload);
    let is_settled =
        pizza.left_oven_at.is_some() || unload.is_some_and(|a| devices::has_yet_to_report(kitchen, &a.device));
    let burns_at = pizza.burn_at.filter(|_| !is_settled)?;
    let is_fetched = kitchen.attempts.latest(pizza.id, Job::Unload).is_some_and(|unload| unload.started_at.is_some());
    let window_ms = burns_at.saturating_sub(pizza.bake_end.unwrap_or(burns_at));
    Some(if is_fetched { burns_at + UNLOAD_GRACE_MS } else { burns_at - margin_ms(window_ms) })
}

/// Returns true if no robot can take a baked pizza out before it burns.
pub(crate) fn will_burn(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    let transfer_ms = kitchen.recipes.for_pizza(pizza).map_or(0, |recipe| recipe.transfer_ms);
    let out_at = kitchen.now() + transfer_ms / 2;
    pizza.burn_at.is_some_and(|burns_at| out_at > burns_at)
}

/// Uses an oven's latest report to record which pizzas have left that oven.
pub(crate) fn note_emptied_slots(kitchen: &mut Kitchen, oven: &DeviceId) {
    // On a conveyor, an empty slot does not prove that the robot has picked up the right pizza. A robot that arrives late may pick up
    // the next one instead.
    if kitchen.devices.conveyor(oven).is_some() {
        return;
    }
    for id in kitchen.pizzas.ids_in(&[PizzaState::Unloading]) {
        let Some(slot) = kitchen.pizzas.get(&id).and_then(|p| p.oven.clone()).filter(|s| s.device == *oven) else {
            continue;
        };
        if kitchen.devices.holds(&slot, id) {
            kitchen.pizzas.note_still_in_oven(id);
        } else {
            kitchen.pizzas.note_left_oven(id, kitchen.now());
        }
    }
}

/// Returns true if a pizza may have burnt before a robot took it out. The oven's report and the robot's report each give an upper bound
/// on when the pizza left the oven. The earlier bound is used.
pub(super) fn was_unloaded_too_late(kitchen: &Kitchen, id: PizzaId, unload: &Attempt) -> bool {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return false };
    let robot_says = unload.ended_at(kitchen.now());
    let left_at = pizza.left_oven_at.map_or(robot_says, |oven_says| oven_says.min(robot_says));
    let lost_ms = compute_drift_ms(kitchen, left_at.saturating_sub(pizza.bake_end.unwrap_or(left_at)));
    pizza.burn_at.is_some_and(|burns_at| left_at + lost_ms + CLOCK_MARGIN_MS > burns_at)
}

/// Discards pizzas that an oven reports as overdue, even if the kitchen's own clock says otherwise.
pub(crate) fn discard_reported_overdue(kitchen: &mut Kitchen, oven: &DeviceId, named: &[PizzaId]) {
    let has_slot = |p: &Pizza| p.oven.as_ref().is_some_and(|slot| slot.device == *oven);
    let burnt: Vec<PizzaId> = if named.is_empty() {
        let is_waiting =
            |p: &Pizza| matches!(p.state, PizzaState::Baked | PizzaState::Unloading) && p.left_oven_at.is_none();
        kitchen.pizzas.list_active().filter(|p| has_slot(p) && is_waiting(p)).map(|p| p.id).collect()
    } else {
        // The report may arrive after a robot has unloaded the pizza.
        let was_baked_here = |p: &Pizza| has_slot(p) || p.history.iter().any(|past| past.device == *oven);
        named.iter().copied().filter(|id| kitchen.pizzas.get(id).is_some_and(was_baked_here)).collect()
    };
    for pizza in burnt {
        orders::discard(kitchen, pizza, DiscardReason::Burnt, true);
    }
}

/// Returns the earliest possible end of a bake. This is the earlier of two times: the reported end, and the start plus the planned baking
/// time.
fn earliest_end(bake: &Attempt, now: Millis) -> Millis {
    let Times { began_at, ended_at, is_estimated } = bake.times.unwrap_or_default();
    let reported = ended_at.filter(|_| !is_estimated).unwrap_or(now);
    // Use the start time recorded by the kitchen or the one reported by the oven, whichever is earlier. After downtime of unknown length,
    // the time recorded by the kitchen is later than the actual start.
    let planned = bake.started_at.into_iter().chain(began_at).min().map(|began| began + bake.typ_ms);
    planned.map_or(reported, |planned| planned.min(reported))
}
