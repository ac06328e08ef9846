//! Reports accepted orders that no oven can bake, for example after a belt was slowed down or `bake_ms_max` was lowered.
//!
//! There is one incident for each recipe. It closes itself once the orders can be baked again, or have ended.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::message::{Ending, OrderReason};
use crate::orders::intake::closing;
use crate::{
    Action, Kitchen, Millis, Misfit, OrderId, Pizza, PizzaState, Question, Recipe, RecipeId, devices, people, schedule,
};

/// Maximum number of orders that an incident names.
const NAMED_MAX: usize = 10;
/// How long a pizza waits for an oven before it is reported. An open door cools an oven for a moment, and a robot may soon return.
const OVEN_WAIT_MS: Millis = 300_000;

/// The orders that wait for one recipe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stranded {
    pub recipe: RecipeId,
    pub cause: Misfit,
    /// The oldest of the orders.
    pub orders: Vec<OrderId>,
}

impl Stranded {
    pub(crate) fn describe(&self) -> String {
        let orders = self.orders.iter().map(OrderId::as_str).collect::<Vec<_>>().join(", ");
        let cause = self.cause.describe(&self.recipe);
        format!("Orders can't be baked ({orders}): {cause}. Correct the recipe or the oven, or choose `give_up`")
    }
}

/// Returns the pizzas of this recipe that still need an oven, oldest first.
fn list_unbaked<'k>(kitchen: &'k Kitchen, recipe: &'k Recipe) -> impl Iterator<Item = &'k Pizza> {
    let is_unbaked =
        |pizza: &Pizza| matches!(pizza.state, PizzaState::Queued | PizzaState::Prepping | PizzaState::Prepped);
    kitchen.pizzas.list_of(&recipe.id).filter(move |pizza| is_unbaked(pizza) && has_recipe(kitchen, pizza, recipe))
}

/// Tells the sizes with their own times apart.
fn has_recipe(kitchen: &Kitchen, pizza: &Pizza, recipe: &Recipe) -> bool {
    kitchen.recipes.for_pizza(pizza).is_some_and(|own| std::ptr::eq(own, recipe))
}

/// Returns the reason why no oven can bake the recipe, and the kitchen time from which this is worth an incident.
fn find_cause(kitchen: &Kitchen, recipe: &Recipe, has_layout: bool) -> Option<(Misfit, Millis)> {
    if let Some(misfit) = devices::find_misfit(kitchen, recipe) {
        return Some((misfit, 0));
    }
    let find_since =
        || list_unbaked(kitchen, recipe).filter(|pizza| !pizza.is_scheduled).map(|pizza| pizza.since).min();
    if has_layout && let Some(misfit) = devices::find_missing_path(kitchen, recipe, true) {
        return Some((misfit, find_since()? + OVEN_WAIT_MS));
    }
    if kitchen.devices.values().all(|device| device.chamber_c.is_none()) {
        return None;
    }
    // The kitchen's status already reports ovens that are down or preheating.
    let ovens =
        || kitchen.devices.values().filter(|device| device.facts.can(Action::Bake) && kitchen.is_available(device));
    let is_off_range = ovens().any(|oven| oven.chamber_c.is_some_and(|celsius| !recipe.bakes_at(celsius)));
    if !is_off_range || ovens().any(|oven| devices::may_bake(kitchen, oven, recipe)) {
        return None;
    }
    let is_baking = |pizza: &Pizza| pizza.recipe == recipe.id && pizza.oven.is_some();
    let since = find_since()?;
    let range = recipe.bake_temp_c.unwrap_or_default();
    let cause = Misfit::Temperature { min_c: range.min, max_c: range.max };
    (!kitchen.pizzas.list_active().any(is_baking)).then_some((cause, since + OVEN_WAIT_MS))
}

/// Returns the stranded orders by recipe, each with the kitchen time from which they must be reported.
fn list_stranded(kitchen: &Kitchen) -> Vec<(Stranded, Millis)> {
    let has_layout = devices::has_layout(kitchen);
    let find = |recipe: &Recipe| {
        let (cause, report_at) = find_cause(kitchen, recipe, has_layout)?;
        let mut seen = BTreeSet::new();
        let orders = list_unbaked(kitchen, recipe).map(|pizza| &pizza.order).filter(|id| seen.insert(*id));
        let orders: Vec<OrderId> = orders.take(NAMED_MAX).cloned().collect();
        (!orders.is_empty()).then(|| (Stranded { recipe: recipe.id.clone(), cause, orders }, report_at))
    };
    let ordered = kitchen.pizzas.list_kinds().filter_map(|(id, size)| kitchen.recipes.for_size(id, size.as_ref()));
    let mut stranded: Vec<_> = ordered.filter_map(find).collect();
    stranded.dedup_by(|(a, _), (b, _)| a.recipe == b.recipe);
    stranded
}

fn list_reported(kitchen: &Kitchen) -> impl Iterator<Item = (u64, &Stranded)> {
    kitchen.incidents.open().filter_map(|incident| match &incident.question {
        Question::NoOven(stranded) => Some((incident.id, stranded)),
        _ => None,
    })
}

/// Raises, updates and closes the incidents about stranded orders.
pub(crate) fn report_stranded_orders(kitchen: &mut Kitchen) {
    let mut reported: Vec<(u64, Stranded)> = list_reported(kitchen).map(|(id, known)| (id, known.clone())).collect();
    for (stranded, report_at) in list_stranded(kitchen) {
        let known = reported.extract_if(.., |(_, known)| known.recipe == stranded.recipe).next();
        match known {
            Some((_, known)) if known == stranded => {}
            Some((incident, _)) => kitchen.incidents.update(incident, Question::NoOven(stranded)),
            None if report_at > kitchen.now() => schedule::replan_in(kitchen, report_at - kitchen.now()),
            None => drop(people::raise_incident(kitchen, Question::NoOven(stranded), None)),
        }
    }
    for (incident, _) in reported {
        people::close_incident(kitchen, incident, Ending::NoOrderStranded);
    }
}

/// Fails the orders that an incident names. If more orders are stranded, the next incident names them.
pub(crate) fn give_up_stranded_orders(kitchen: &mut Kitchen, stranded: &Stranded) {
    let why = OrderReason::NoOven { recipe: stranded.recipe.clone() };
    stranded.orders.iter().for_each(|order| closing::fail_order(kitchen, order, why.clone()));
}

/// Invariant: every queued pizza has an oven that could bake it, or an incident names its recipe.
pub(crate) fn stranded_orders_are_reported(k: &Kitchen) -> Result<(), String> {
    let applies = k.in_charge().is_some();
    let is_reported = |pizza: &&Pizza| list_reported(k).any(|(_, known)| known.recipe == pizza.recipe);
    let lacks_oven = |pizza: &&Pizza| k.recipes.for_pizza(pizza).is_some_and(|r| devices::check_bake(k, r).is_err());
    let queued = k.pizzas.values().filter(|pizza| applies && pizza.state == PizzaState::Queued);
    match queued.filter(lacks_oven).find(|pizza| !is_reported(pizza)) {
        Some(pizza) => Err(format!("no oven can bake {}, and no incident says so", pizza.id)),
        None => Ok(()),
    }
}
