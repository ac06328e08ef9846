//! Schedules timed unloads. Shortly before a bake ends, an idle robot is instructed to wait for a given delay and then unload the pizza.
//! The robot starts when its own timer expires, even if the kitchen has lost its quorum or its brokers in the meantime.
//!
//! The pizza stays BAKING until its bake ends. The instruction is sent as late as possible, because it ties the pizza to one robot. Sending
//! it earlier would not help, because a robot only starts tasks within `orphan_ms` of its last lease.

use super::{access, exits, off_limits, unload};
use crate::ids::{Millis, PizzaId};
use crate::orders::pizza::{Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::work::attempt::{Attempt, AttemptState};
use crate::work::outbox::After;
use crate::{Action, Device, DeviceKind, Kitchen, work};

/// Tolerance for an oven to be considered punctual: the maximum deviation from the recipe's baking time, in thousandths of that time.
const PUNCTUAL_PERMILLE: u32 = 20;

/// Schedules timed unloads, starting with the bake that ends first. Cancels a timed unload if its robot is needed for a more urgent
/// pizza or is no longer available.
pub(crate) fn schedule_timed_unloads(kitchen: &mut Kitchen) {
    let mut in_ovens = kitchen.pizzas.ids_in(&[PizzaState::Baking, PizzaState::Baked]);
    in_ovens.sort_by_key(|id| kitchen.pizzas.get(id).map(|pizza| pizza.bake_end));
    let mut is_next = true;
    for id in in_ovens {
        let Some(pizza) = kitchen.pizzas.get(&id) else { continue };
        if let Some(unload) = kitchen.attempts.latest(id, Job::Unload) {
            let is_available =
                kitchen.devices.get(&unload.device).is_some_and(|robot| exits::may_take_exits(kitchen, robot));
            if unload.started_at.is_none() && !(is_next && is_available) {
                work::request_cancel(kitchen, unload.id);
            }
        } else if is_next {
            is_next = plan_timed_unload(kitchen, pizza).is_some_and(|plan| open_timed_unload(kitchen, plan));
        }
    }
}

/// Plans a timed unload for a pizza. Returns None if the unload must instead wait for the oven to report the end of the bake.
fn plan_timed_unload(kitchen: &Kitchen, pizza: &Pizza) -> Option<TimedUnload> {
    if pizza.state != PizzaState::Baking || pizza.tries.contains_key(&Job::Unload) {
        return None;
    }
    let bake = kitchen.attempts.latest(pizza.id, Job::Bake).filter(|bake| ends_on_time(kitchen, bake))?;
    // A waiting robot would keep all others from an oven's only door.
    let slot = Some(bake.lane()).filter(|slot| !access::has_one_door(kitchen, &slot.device))?;
    kitchen
        .devices
        .lane(slot)
        .filter(|lane| lane.busy.len() == 1 && lane.blocked.is_none() && !off_limits::is_off_limits(kitchen, slot))?;
    let recipe = kitchen.recipes.for_pizza(pizza)?;
    let gripper = unload::unloader(kitchen, pizza, recipe)?;
    let robot =
        kitchen.devices.get(&gripper.device).filter(|robot| may_unload_on_timer(kitchen, robot, bake, recipe))?;
    Some(TimedUnload {
        pizza: pizza.id,
        touches: vec![gripper, slot.clone()],
        transfer_ms: recipe.transfer_ms,
        delay_ms: pizza.bake_end?.checked_sub(kitchen.now())?,
        delay_ms_max: kitchen.settings().lease_ms + robot.facts.orphan_ms,
    })
}

/// Returns true if a running bake has a known start time, and its oven has finished bakes on time so far. If the oven is new, the
/// timings of the other ovens are used instead.
fn ends_on_time(kitchen: &Kitchen, bake: &Attempt) -> bool {
    let is_start_known = bake.times.is_some_and(|times| times.began_at.is_some() && !times.is_estimated);
    let pace = kitchen.learned.find(&bake.device, Action::Bake).map(|learned| learned.overall);
    let is_punctual = pace.is_some_and(|pace| pace.mean.abs_diff(1_000) + pace.deviation <= PUNCTUAL_PERMILLE);
    bake.state == AttemptState::Running && is_start_known && is_punctual
}

/// Returns true if the robot may unload on a timer. The pizza is tied to that robot while it waits. Its window (how long it may stay in the
/// oven after baking) must therefore cover that wait, and a second unload.
fn may_unload_on_timer(kitchen: &Kitchen, robot: &Device, bake: &Attempt, recipe: &Recipe) -> bool {
    let unload_ms = 2 * recipe.transfer_ms;
    let rescue_ms = work::proof_ms(kitchen, &robot.id, unload_ms, true) + recipe.transfer_ms;
    robot.facts.kind == DeviceKind::AfterOven
        && robot.facts.orphan_ms > 0
        && exits::may_take_exits(kitchen, robot)
        && bake.window_ms.is_some_and(|window_ms| rescue_ms <= window_ms)
}

/// Opens an attempt for a timed unload. If it is too early to send the instruction, returns false and arranges for the scheduler to run
/// again at the right time.
fn open_timed_unload(kitchen: &mut Kitchen, plan: TimedUnload) -> bool {
    if plan.delay_ms > plan.delay_ms_max {
        super::replan_in(kitchen, plan.delay_ms - plan.delay_ms_max);
        return false;
    }
    let mut start = unload::start_unload(kitchen, plan.touches, plan.transfer_ms);
    start.after = Some(After::Ms(plan.delay_ms));
    start.start_within_ms += plan.delay_ms;
    exits::take_exit(kitchen, plan.pizza, &start.device, kitchen.now() + plan.delay_ms);
    work::open_attempt(kitchen, plan.pizza, start);
    true
}

struct TimedUnload {
    pizza: PizzaId,
    /// The gripper and the oven slot.
    touches: Vec<Place>,
    transfer_ms: Millis,
    /// Time until the bake ends.
    delay_ms: Millis,
    /// Maximum value of `delay_ms`. A robot does not start a task if it has not heard from a controller for longer than this.
    delay_ms_max: Millis,
}
