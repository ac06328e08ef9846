//! Loads pizzas into ovens. The slot and the exit are reserved together or not at all. Once both are reserved, the robot loads
//! the pizza.

use super::access::{self, Side};
use super::{conveyor, exits, off_limits, unload};
use crate::ids::{Millis, PizzaId};
use crate::orders::pizza::{Custody, DiscardReason, Exit, Input, Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::work::attempt::AttemptState;
use crate::work::outbox::{After, Params};
use crate::{Action, Kitchen, devices, orders, work};

/// A pizza that can go into an oven now, with its reservations.
pub(crate) struct Entry {
    pub pizza: Pizza,
    pub recipe: Recipe,
    pub slot: Place,
    pub exit: Exit,
    pub bake_end: Millis,
}

/// Instructs each robot to load its pizza once the oven has accepted the bake task.
pub(crate) fn open_loads(kitchen: &mut Kitchen) {
    for pizza in super::in_state(kitchen, PizzaState::Loading) {
        let (Some(slot), Custody::On(gripper)) = (pizza.oven.clone(), pizza.custody.clone()) else { continue };
        let is_obstructed =
            kitchen.devices.get(&slot.device).is_some_and(|oven| conveyor::may_have_untracked_object(kitchen, oven))
                || access::is_taken(kitchen, &slot);
        let is_out_of_reach =
            kitchen.devices.get(&gripper.device).is_some_and(|robot| !robot.facts.layout.reaches(&slot.device));
        let lacks_exit = pizza.exit.as_ref().is_none_or(|exit| exits::is_exit_doubtful(kitchen, exit, Some(pizza.id)));
        if let Some(load) = kitchen.attempts.latest(pizza.id, Job::Load) {
            // Cancel a load that has not started if no robot can unload the pizza, or if a stopped robot blocks the slot.
            if (pizza.exit.is_none() || access::is_taken(kitchen, &slot)) && load.started_at.is_none() {
                let load = load.id;
                work::request_cancel(kitchen, load);
            }
            continue;
        }
        match kitchen.attempts.latest(pizza.id, Job::Bake).map(|a| (a.state, a.cancel.is_some())) {
            None => work::abandon_bake(kitchen, pizza.id),
            // The oven is lost, so its bake task can't be cancelled. While that task is open, the pizza must not go into another oven.
            // Remake the pizza instead.
            Some((AttemptState::Unknown, _)) => orders::discard(kitchen, pizza.id, DiscardReason::BakeFailed, true),
            Some((AttemptState::Accepted, false)) if lacks_exit => work::abandon_bake(kitchen, pizza.id),
            Some((AttemptState::Accepted, false))
                if is_obstructed || is_out_of_reach || off_limits::is_off_limits(kitchen, &slot) =>
            {
                work::abandon_bake(kitchen, pizza.id)
            }
            Some((AttemptState::Accepted, false))
                if super::lane_is_ready(kitchen, &gripper, pizza.id) && has_turn(kitchen, &slot) =>
            {
                open_load(kitchen, &pizza, gripper, slot);
            }
            Some(_) => {}
        }
    }
}

/// Returns true if no other arm is in the way of a load. At an oven's only door, a baked pizza goes first.
fn has_turn(kitchen: &Kitchen, slot: &Place) -> bool {
    let can_leave = |pizza: &Pizza| {
        pizza.state == PizzaState::Baked
            && pizza.oven.as_ref().is_some_and(|own| own.device == slot.device)
            && kitchen.recipes.for_pizza(pizza).and_then(|recipe| unload::unloader(kitchen, pizza, recipe)).is_some()
    };
    access::may_enter(kitchen, slot, Side::Entry)
        && !(access::has_one_door(kitchen, &slot.device) && kitchen.pizzas.list_active().any(can_leave))
}

fn open_load(kitchen: &mut Kitchen, pizza: &Pizza, gripper: Place, slot: Place) {
    let Some(recipe) = super::recipe_of(kitchen, pizza) else { return };
    let params = Params { ms: recipe.transfer_ms, oven: Some(slot.clone()), ..Params::default() };
    devices::begin_ride(kitchen, &slot);
    let start = work::build_start(kitchen, Job::Load, vec![gripper, slot], params);
    work::open_attempt(kitchen, pizza.id, start);
}

/// Returns the prepared pizzas that can be loaded, most urgent first.
pub(crate) fn ready_to_load(kitchen: &mut Kitchen) -> Vec<Pizza> {
    let mut ready = super::in_state(kitchen, PizzaState::Prepped);
    ready.retain(|pizza| {
        let is_ready = pizza.place().is_some_and(|gripper| {
            super::lane_is_ready(kitchen, gripper, pizza.id) && !devices::is_behind_another(kitchen, gripper)
        });
        pizza.gate.is_none() && is_ready && !cancel_earlier_bake(kitchen, pizza.id)
    });
    ready
}

/// Cancels the earlier bake task of a pizza that went missing and was found again. The original oven may still be expecting the pizza,
/// so no other oven may bake it until that task has ended. If the original oven is lost, the pizza is remade. Returns false if there is
/// no earlier bake task.
fn cancel_earlier_bake(kitchen: &mut Kitchen, id: PizzaId) -> bool {
    let Some((bake, state)) = kitchen.attempts.latest(id, Job::Bake).map(|a| (a.id, a.state)) else { return false };
    match state {
        AttemptState::Unknown => orders::discard(kitchen, id, DiscardReason::BakeFailed, true),
        AttemptState::Planned | AttemptState::Accepted | AttemptState::Running => work::request_cancel(kitchen, bake),
    }
    true
}

pub(crate) fn reserve(kitchen: &mut Kitchen, entry: Entry) {
    let Entry { pizza, recipe, slot, exit, bake_end } = entry;
    let params = Params {
        ms: recipe.bake_ms,
        program: Some(recipe.oven_program.clone()),
        window_ms: Some(recipe.window_ms),
        travel_ms: kitchen.devices.conveyor(&slot.device).map(|belt| belt.travel_ms),
        ..Params::default()
    };
    devices::record_program(kitchen, &slot.device, &recipe.oven_program);
    let mut start = work::build_start(kitchen, Job::Bake, vec![slot.clone()], params);
    start.has_watchdog = false;
    start.after = Some(After::Loaded(slot.lane));
    start.start_within_ms = 2 * kitchen.settings().start_within_ms + loaded_within_ms(kitchen, &pizza, &recipe);
    work::open_attempt(kitchen, pizza.id, start);
    kitchen.pizzas.reserve_oven(pizza.id, slot, exit, bake_end);
    orders::apply_pizza_input(kitchen, pizza.id, Input::SlotReserved);
}

/// Returns the maximum time that a robot can take to put a pizza into an oven.
fn loaded_within_ms(kitchen: &Kitchen, pizza: &Pizza, recipe: &Recipe) -> Millis {
    let watchdog_ms =
        pizza.place().map_or(0, |p| work::watchdog_ms(kitchen, &p.device, Action::Load, recipe.transfer_ms));
    watchdog_ms.max(2 * recipe.transfer_ms)
}
