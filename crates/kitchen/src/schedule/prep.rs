//! Finds the queued pizzas that may start, and starts their preparation.

use super::{LOOK_AHEAD, conveyor};
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::orders::order::OrderStatus;
use crate::orders::pizza::{Custody, Input, Pizza, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::work::outbox::Params;
use crate::{Action, Device, Kitchen, backend, devices, menu, orders, work};

/// Returns the queued pizzas that are allowed to start, most urgent first.
pub(super) fn list_startable(kitchen: &Kitchen) -> impl Iterator<Item = &Pizza> {
    let ovens = if kitchen.pizzas.queue().is_empty() { Vec::new() } else { list_usable_ovens(kitchen) };
    // This runs for every log entry, so each pizza is looked up only once.
    let queued = kitchen.pizzas.queue().iter().filter_map(|(_, _, id)| kitchen.pizzas.get(id));
    queued.filter(move |pizza| {
        backend::lease_allows(kitchen, pizza)
            && is_bakeable(kitchen, &ovens, pizza)
            && menu::has_ingredients(kitchen, pizza)
    })
}

/// Returns the pizzas that can be started next: the most urgent one, and those that are allowed to overtake it.
pub(crate) fn prep_candidates(kitchen: &Kitchen) -> Vec<&Pizza> {
    let waiting: Vec<&Pizza> = list_startable(kitchen).take(LOOK_AHEAD).collect();
    let Some(first) = waiting.first().copied() else { return waiting };
    let latest = first.promised_at + kitchen.settings().overtake_ms;
    waiting.into_iter().filter(|p| p.priority == first.priority && p.promised_at <= latest).collect()
}

/// Returns true if at least one oven is allowed to bake this pizza. A pizza with no such oven is not started.
pub(super) fn has_oven_for(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    is_bakeable(kitchen, &list_usable_ovens(kitchen), pizza)
}

fn list_usable_ovens(kitchen: &Kitchen) -> Vec<&Device> {
    // A conveyor may not be able to bake every recipe, so in a kitchen with a conveyor, consider only the ovens that are available now.
    // This prevents a pizza from holding up the queue when no available oven can bake it.
    let has_conveyor = kitchen.devices.has_conveyor();
    let is_usable =
        |d: &Device| !has_conveyor || (kitchen.is_available(d) && !conveyor::may_have_untracked_object(kitchen, d));
    match devices::find_available_paths(kitchen) {
        Some(paths) => paths.list_ovens().into_iter().filter(|d| is_usable(d)).collect(),
        None => kitchen.devices.values().filter(|d| d.facts.can(Action::Bake) && is_usable(d)).collect(),
    }
}

fn is_bakeable(kitchen: &Kitchen, ovens: &[&Device], pizza: &Pizza) -> bool {
    let recipe = kitchen.recipes.for_pizza(pizza);
    recipe.is_some_and(|recipe| ovens.iter().any(|oven| devices::may_bake(kitchen, oven, recipe)))
}

pub(crate) fn is_begun(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    kitchen.orders.get(&pizza.order).is_some_and(|o| o.status == OrderStatus::InProgress)
}

pub(crate) fn begin_prep(kitchen: &mut Kitchen, id: PizzaId, robot: Place) {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let Some(recipe) = kitchen.recipes.for_pizza(pizza) else { return };
    // Another pizza in the same plan may have used up the last portion of an ingredient.
    if !menu::can_supply(kitchen, pizza, &robot.device) {
        return super::replan_in(kitchen, 0);
    }
    let params = Params { ms: recipe.prep_ms, recipe: Some(pizza.recipe.to_string()), ..Params::default() };
    let start = work::build_start(kitchen, Job::Prep, vec![robot.clone()], params);
    work::open_attempt(kitchen, id, start);
    devices::enter_line(kitchen, &robot);
    kitchen.pizzas.set_custody(id, Custody::On(robot));
    orders::apply_pizza_input(kitchen, id, Input::PrepOpened);
}

/// Returns the mean and the 90th percentile of the time that this robot is expected to take to prepare the recipe.
pub(crate) fn prep_ms(kitchen: &Kitchen, recipe: &Recipe, robot: &DeviceId) -> (Millis, Millis) {
    let pace = kitchen.learned.pace(robot, Action::Prep, &recipe.id);
    (pace.mean_ms(recipe.prep_ms), pace.p90_ms(recipe.prep_ms))
}
