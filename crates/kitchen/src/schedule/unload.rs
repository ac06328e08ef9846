//! Takes pizzas out of the ovens and finishes them.

use super::access::{self, Side};
use super::{conveyor, exits, off_limits, shelve};
use crate::ids::{DeviceId, Millis};
use crate::orders::pizza::{Input, Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::{AttemptId, Job, TaskId};
use crate::work::Start;
use crate::work::outbox::Params;
use crate::{Action, Device, Kitchen, devices, orders, work};

/// Finishes the pizzas that after-oven robots are holding, except for pizzas that are waiting for a verdict. If finishing a pizza would
/// take so long that another one burns, the robot shelves the pizza instead.
pub(crate) fn finish_unloaded(kitchen: &mut Kitchen) {
    for pizza in super::in_state(kitchen, PizzaState::Unloaded) {
        let Some(place) = pizza.place().cloned() else { continue };
        if pizza.gate.is_some() || !super::lane_is_ready(kitchen, &place, pizza.id) {
            continue;
        }
        let Some(recipe) = super::recipe_of(kitchen, &pizza) else { continue };
        if shelve::shelve(kitchen, &pizza, &place, &recipe) {
            continue;
        }
        let params = Params { ms: recipe.finish_ms, recipe: Some(pizza.recipe.to_string()), ..Params::default() };
        let start = work::build_start(kitchen, Job::Finish, vec![place], params);
        work::open_attempt(kitchen, pizza.id, start);
        orders::apply_pizza_input(kitchen, pizza.id, Input::FinishOpened);
    }
}

/// Takes baked pizzas out of the ovens, starting with the one that would burn first. Pizzas that can no longer be saved come
/// last.
pub(crate) fn unload_baked(kitchen: &mut Kitchen) {
    let mut baked = super::in_state(kitchen, PizzaState::Baked);
    baked.sort_by_key(|p| (work::will_burn(kitchen, p), p.burn_at, p.id));
    for pizza in baked {
        let Some(slot) = pizza.oven.clone().filter(|slot| !off_limits::is_off_limits(kitchen, slot)) else { continue };
        let only_baked = |a: &AttemptId| a.task == TaskId { pizza: pizza.id, job: Job::Bake };
        let untouched = kitchen.devices.lane(&slot).is_some_and(|l| l.busy.iter().all(only_baked));
        let Some(recipe) = kitchen.recipes.for_pizza(&pizza).filter(|_| untouched) else { continue };
        let Some(gripper) = unloader(kitchen, &pizza, recipe) else { continue };
        let transfer_ms = recipe.transfer_ms;
        exits::take_exit(kitchen, pizza.id, &gripper.device, kitchen.now());
        let start = start_unload(kitchen, vec![gripper, slot], transfer_ms);
        work::open_attempt(kitchen, pizza.id, start);
        orders::apply_pizza_input(kitchen, pizza.id, Input::UnloadOpened);
    }
}

/// Builds the parameters of an unload attempt. `touches` contains the gripper and the oven slot.
pub(super) fn start_unload(kitchen: &Kitchen, touches: Vec<Place>, transfer_ms: Millis) -> Start {
    let params = Params { ms: transfer_ms, oven: touches.last().cloned(), ..Params::default() };
    work::build_start(kitchen, Job::Unload, touches, params)
}

/// Picks a robot to unload the pizza. Prefers the reserved robot. The second choice is a free robot that will not be needed for another
/// pizza in the meantime. If all free robots will be needed, picks one anyway, because a baked pizza is more urgent than one that is
/// still baking.
pub(super) fn unloader(kitchen: &Kitchen, pizza: &Pizza, recipe: &Recipe) -> Option<Place> {
    if pizza.oven.as_ref().is_some_and(|slot| !conveyor::is_reachable(kitchen, slot, recipe.transfer_ms / 2)) {
        return None;
    }
    let slot = pizza.oven.as_ref().filter(|slot| access::may_enter(kitchen, slot, Side::Exit))?;
    let gripper = |d: &Device| find_free_gripper(kitchen, d, slot).filter(|_| exits::can_release(kitchen, d));
    let reserved = pizza.exit.as_ref().and_then(|e| kitchen.devices.get(&e.device));
    if let Some(place) = reserved.and_then(gripper) {
        return Some(place);
    }
    let free: Vec<Place> = kitchen.devices.values().filter_map(gripper).collect();
    let (needed, unneeded): (Vec<Place>, Vec<Place>) =
        free.into_iter().partition(|place| is_needed_elsewhere(kitchen, &place.device, pizza, recipe));
    // In a layout, the other pizza may have no robot but its own.
    let may_borrow = reserved.is_none() || !devices::has_layout(kitchen);
    unneeded.into_iter().chain(needed.into_iter().filter(|_| may_borrow)).next()
}

/// Returns the gripper with which a robot can take a pizza from this place now. A shared arm does one thing at a time.
pub(crate) fn find_free_gripper(kitchen: &Kitchen, robot: &Device, place: &Place) -> Option<Place> {
    let is_able = super::may_begin(kitchen, robot) && robot.facts.can_at(Action::Unload, &place.device);
    let lane = is_able.then(|| robot.free_lane()).flatten()?;
    let is_spare_lane =
        robot.lanes.keys().next() != Some(&lane) && robot.facts.is_shared_arm() && devices::has_layout(kitchen);
    (!is_spare_lane).then(|| Place { device: robot.id.clone(), lane })
}

/// Returns true if another pizza could burn while this robot is handling `pizza`.
pub(super) fn is_needed_elsewhere(kitchen: &Kitchen, robot: &DeviceId, pizza: &Pizza, recipe: &Recipe) -> bool {
    let busy_ms = devices::expected_ms(kitchen, robot, Action::Unload, recipe.transfer_ms)
        + kitchen.learned.pace(robot, Action::Finish, &recipe.id).mean_ms(recipe.finish_ms);
    let (done_at, may_delay) = (kitchen.now() + busy_ms, !devices::has_layout(kitchen));
    kitchen.pizzas.list_active().filter(|p| p.id != pizza.id).any(|p| {
        let waits = matches!(p.state, PizzaState::Baking | PizzaState::Baked);
        let by_it = p.exit.as_ref().is_some_and(|e| e.device == *robot);
        let window_ms = conveyor::recipe_in_oven(kitchen, p).filter(|_| may_delay).map_or(0, |r| r.window_ms);
        waits && by_it && p.bake_end.is_some_and(|end| done_at > end + window_ms / 2)
    })
}
