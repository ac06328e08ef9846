//! Estimates how long a new order would take. Computing a quote does not change the state.

use super::limit::steady_rate;
use super::{limit, outlook};
use crate::{Item, Kitchen, Millis, Recipe};

/// Expected time from now until an order is ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quote {
    /// Median.
    pub p50_ms: Millis,
    /// 95th percentile.
    pub p95_ms: Millis,
    /// Number of waiting pizzas that are ahead of the order.
    pub pizzas_ahead: usize,
}

/// Returns a quote for an order with these items, or None if a stage has no working device or a recipe is not on the menu.
pub(crate) fn quote(kitchen: &Kitchen, items: &[Item], priority: i8, promise_ms: Option<Millis>) -> Option<Quote> {
    let pizzas = items.iter().filter(|item| !kitchen.recipes.is_side(item));
    let recipes: Vec<&Recipe> = pizzas.map(|item| kitchen.recipes.for_item(item)).collect::<Option<_>>()?;
    if recipes.is_empty() && !items.is_empty() {
        return Some(Quote { p50_ms: 0, p95_ms: 0, pizzas_ahead: 0 });
    }
    let promised_at = kitchen.now() + promise_ms.unwrap_or(kitchen.settings().promise_ms);
    outlook::quote_from_futures(kitchen, &recipes, priority, promised_at)
}

/// Estimates the time to finish all open pizzas plus `items`, assuming that the line runs at its steady-state throughput. The cost of
/// this call does not depend on the number of open pizzas.
pub(crate) fn ready_by_rate(kitchen: &Kitchen, items: &[Item]) -> Option<Millis> {
    let recipe_of = |pizza| kitchen.recipes.for_pizza(kitchen.pizzas.get(&pizza)?);
    let mut mix = kitchen.pizzas.queue().most_urgent_work(recipe_of);
    mix.add(kitchen.pizzas.unannounced().most_urgent_work(recipe_of));
    mix.extend(items.iter().filter_map(|item| kitchen.recipes.for_item(item)));
    let queued = kitchen.pizzas.queue().iter().chain(kitchen.pizzas.unannounced().iter()).take(super::LOOK_AHEAD);
    let sample =
        queued.filter_map(|key| recipe_of(key.2)).chain(items.iter().filter_map(|item| kitchen.recipes.for_item(item)));
    let rate = match limit::measure_workload(kitchen, sample) {
        Some(workload) => workload.steady_rate(),
        None => steady_rate(&mix, limit::line(kitchen)),
    };
    let (rate, longest) = (rate?, mix.longest_ms()?);
    let pizzas = u64::from(kitchen.pizzas.count_open()) + kitchen.recipes.count_pizzas(items) as u64;
    Some(longest + (pizzas - 1) * 3_600_000_000 / rate.milli_per_hour)
}
