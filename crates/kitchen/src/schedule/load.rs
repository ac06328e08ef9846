//! Loads pizzas into ovens. The slot and the exit are reserved together or not at all. Once both are reserved, the robot loads
//! the pizza.

use crate::attempt::AttemptState;
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::outbox::{After, Params};
use crate::pizza::{Custody, DiscardReason, Exit, Input, Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::{Action, Device};
use crate::{Kitchen, devices, orders, work};

use super::choose::cost;
use super::conveyor::adapt_recipe;
use super::plan::{PassageRequest, Plan};
use super::{choose, conveyor, exits, line, off_limits};

/// A pizza that can go into an oven now, with its reservations.
pub(super) struct Entry {
    pub pizza: Pizza,
    pub recipe: Recipe,
    pub slot: Place,
    pub exit: Exit,
    pub bake_end: Millis,
}

/// Instructs each robot to load its pizza once the oven has accepted the bake task.
pub(super) fn open_loads(kitchen: &mut Kitchen) {
    for pizza in super::in_state(kitchen, PizzaState::Loading) {
        let (Some(slot), Custody::On(gripper)) = (pizza.oven.clone(), pizza.custody.clone()) else { continue };
        let is_obstructed =
            kitchen.devices.get(&slot.device).is_some_and(|oven| conveyor::may_have_untracked_object(kitchen, oven));
        if let Some(load) = kitchen.attempts.latest(pizza.id, Job::Load) {
            // The robot reserved for unloading is unavailable, and there is no replacement. Cancel the load if it has not started.
            if pizza.exit.is_none() && load.started_at.is_none() {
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
            Some((AttemptState::Accepted, false)) if pizza.exit.is_none() => work::abandon_bake(kitchen, pizza.id),
            Some((AttemptState::Accepted, false)) if is_obstructed || off_limits::is_off_limits(kitchen, &slot) => {
                work::abandon_bake(kitchen, pizza.id)
            }
            Some((AttemptState::Accepted, false)) if super::lane_is_ready(kitchen, &gripper, pizza.id) => {
                open_load(kitchen, &pizza, gripper, slot);
            }
            Some(_) => {}
        }
    }
}

fn open_load(kitchen: &mut Kitchen, pizza: &Pizza, gripper: Place, slot: Place) {
    let Some(recipe) = super::recipe_of(kitchen, pizza) else { return };
    let params = Params { ms: recipe.transfer_ms, oven: Some(slot.clone()), ..Params::default() };
    devices::begin_ride(kitchen, &slot);
    let start = work::build_start(kitchen, Job::Load, vec![gripper, slot], params);
    work::open_attempt(kitchen, pizza.id, start);
}

/// Reserves free slots for prepared pizzas, starting with the pizza that has the lowest cost.
pub(super) fn reserve_slots(kitchen: &mut Kitchen) {
    let mut ready = ready_to_load(kitchen);
    let mut tried = Vec::new();
    while !ready.is_empty() {
        let Some(slot) = free_slot(kitchen, &ready, &tried) else { return conveyor::replan_after_spacing(kitchen) };
        let oven = slot.device.clone();
        match best_entry(kitchen, &ready, slot) {
            Ok(entry) => {
                ready.retain(|p| p.id != entry.pizza.id);
                reserve(kitchen, entry);
            }
            // No pizza can go into this oven now, so try the next one. Conveyors differ in the recipes they can bake and in their
            // unloading windows.
            Err(later_ms) if kitchen.devices.has_conveyor() => {
                tried.push(oven);
                if let Some(ms) = later_ms {
                    super::replan_in(kitchen, ms);
                }
            }
            Err(None) => return,
            Err(Some(later_ms)) => return super::replan_in(kitchen, later_ms),
        }
    }
}

/// Returns the prepared pizzas that can be loaded, most urgent first.
pub(super) fn ready_to_load(kitchen: &mut Kitchen) -> Vec<Pizza> {
    let mut ready = super::in_state(kitchen, PizzaState::Prepped);
    ready.retain(|pizza| {
        let is_ready = pizza.place().is_some_and(|gripper| super::lane_is_ready(kitchen, gripper, pizza.id));
        pizza.gate.is_none() && is_ready && !cancel_earlier_bake(kitchen, pizza.id)
    });
    ready
}

/// Returns the pizza with the lowest cost for this slot. If no pizza can be loaded now, returns how long to wait until loading is
/// possible.
fn best_entry(kitchen: &Kitchen, ready: &[Pizza], slot: Place) -> Result<Entry, Option<Millis>> {
    let plan = plan_with_only(kitchen, &slot);
    let shortest = choose::shortest_exit(kitchen, &plan, ready.iter());
    let mut best: Option<(u64, Entry)> = None;
    let mut soonest: Option<Millis> = None;
    for pizza in ready {
        let Some(recipe) = kitchen.recipes.get(&pizza.recipe).filter(|r| may_bake_in(kitchen, &slot, r)) else {
            continue;
        };
        let recipe = &*adapt_recipe(recipe, kitchen.devices.conveyor(&slot.device));
        let request = PassageRequest { recipe, ready_at: plan.now, load_ms: load_ms(kitchen, pizza, recipe) };
        let Some(passage) = plan.passage(request, 0, shortest) else {
            return Err(Some(kitchen.settings().verdict_wait_ms));
        };
        let later_ms = passage.load_at - plan.now;
        if later_ms > 0 {
            soonest = Some(soonest.map_or(later_ms, |s| s.min(later_ms)));
            continue;
        }
        let late_ms = exits::delay_after_loss(kitchen, &plan, recipe, &passage);
        if late_ms > 0 {
            let late_ms = late_ms.max(RETRY_MS_MIN);
            soonest = Some(soonest.map_or(late_ms, |s| s.min(late_ms)));
            continue;
        }
        let cost = cost(&passage, 0, 0);
        if best.as_ref().is_none_or(|(least, _)| cost < *least) {
            let (exit, bake_end) = (passage.exit(&plan), passage.bake_end);
            let (pizza, recipe, slot) = (pizza.clone(), recipe.clone(), slot.clone());
            best = Some((cost, Entry { pizza, recipe, slot, exit, bake_end }));
        }
    }
    best.map(|(_, entry)| entry).ok_or(soonest)
}

/// Returns a plan in which `slot` is the only available oven slot.
fn plan_with_only<'a>(kitchen: &'a Kitchen, slot: &Place) -> Plan<'a> {
    let mut plan = line::build_plan(kitchen);
    plan.slots = vec![line::plan_slot(kitchen, &slot.device, kitchen.now())];
    plan
}

pub(super) fn load_ms(kitchen: &Kitchen, pizza: &Pizza, recipe: &Recipe) -> Millis {
    let robot = pizza.place().map(|p| &p.device);
    robot.map_or(recipe.transfer_ms, |r| devices::expected_ms(kitchen, r, Action::Load, recipe.transfer_ms))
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

pub(super) fn reserve(kitchen: &mut Kitchen, entry: Entry) {
    let Entry { pizza, recipe, slot, exit, bake_end } = entry;
    let params = Params {
        ms: recipe.bake_ms,
        program: Some(recipe.oven_program.clone()),
        window_ms: Some(recipe.window_ms),
        travel_ms: kitchen.devices.conveyor(&slot.device).map(|belt| belt.travel_ms),
        ..Params::default()
    };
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
    let robot = pizza.place().filter(|_| kitchen.rules().lets_bakes_await_slow_loads());
    let watchdog_ms = robot.map_or(0, |p| work::watchdog_ms(kitchen, &p.device, Action::Load, recipe.transfer_ms));
    watchdog_ms.max(2 * recipe.transfer_ms)
}

fn may_bake_in(kitchen: &Kitchen, slot: &Place, recipe: &Recipe) -> bool {
    kitchen.devices.get(&slot.device).is_some_and(|oven| devices::may_bake(kitchen, oven, recipe))
}

/// Returns a free slot in which one of these pizzas may be baked. Skips the ovens in `tried`.
fn free_slot(kitchen: &Kitchen, ready: &[Pizza], tried: &[DeviceId]) -> Option<Place> {
    let slot = |d: &Device| {
        let suits =
            |p: &Pizza| kitchen.recipes.get(&p.recipe).is_none_or(|recipe| devices::may_bake(kitchen, d, recipe));
        let able = super::may_begin(kitchen, d) && d.facts.can(Action::Bake) && ready.iter().any(suits);
        let lane = able.then(|| d.free_lane()).flatten()?;
        Some(Place { device: d.id.clone(), lane })
    };
    kitchen
        .devices
        .values()
        .filter(|d| !tried.contains(&d.id) && conveyor::find_entry_wait(kitchen, d).is_none())
        .find_map(slot)
}

/// Minimum wait before `delay_after_loss` is checked again, in milliseconds. Checking more often would not help, because the result changes
/// only when a robot finishes its work.
const RETRY_MS_MIN: Millis = 250;
