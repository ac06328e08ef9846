//! Estimates how long a new order would take. Computing a quote does not change the state.

use super::{limit, outlook};
use crate::limit::steady_rate;
use crate::{Kitchen, Millis, Recipe, RecipeId, legacy};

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
pub(crate) fn quote(kitchen: &Kitchen, items: &[RecipeId], priority: i8, promise_ms: Option<Millis>) -> Option<Quote> {
    let recipes: Vec<&Recipe> = items.iter().map(|id| kitchen.recipes.get(id)).collect::<Option<_>>()?;
    let promised_at = kitchen.now() + promise_ms.unwrap_or(kitchen.settings().promise_ms);
    if kitchen.rules().quotes_from_futures() {
        return outlook::quote_from_futures(kitchen, &recipes, priority, promised_at);
    }
    legacy::scheduler::quote(kitchen, &recipes, priority, promised_at)
}

/// Estimates the time to finish all open pizzas plus `items`, assuming that the line runs at its steady-state throughput. The cost of
/// this call does not depend on the number of open pizzas.
pub(crate) fn ready_by_rate(kitchen: &Kitchen, items: &[RecipeId]) -> Option<Millis> {
    let recipe_of = |pizza| kitchen.recipes.get(&kitchen.pizzas.get(&pizza)?.recipe);
    let mut mix = kitchen.pizzas.queue().most_urgent_work(recipe_of);
    mix.add(kitchen.pizzas.unannounced().most_urgent_work(recipe_of));
    mix.extend(items.iter().filter_map(|id| kitchen.recipes.get(id)));
    let (rate, longest) = (steady_rate(&mix, limit::line(kitchen))?, mix.longest_ms()?);
    let pizzas = u64::from(kitchen.pizzas.count_open()) + items.len() as u64;
    Some(longest + (pizzas - 1) * 3_600_000_000 / rate.milli_per_hour)
}
