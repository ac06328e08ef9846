//! Estimates how long a new order would take. Computing a quote does not change the state.
//!
//! Since rules version 6, quotes come from `outlook`. The rest of this comment describes earlier versions.
//!
//! The forecast schedules pizzas one at a time: first those in progress, then those ahead in the queue, and finally those in the new order.
//! It runs twice, once with each device's mean times and once with its 90th-percentile times. For pizzas far ahead in the queue, only their
//! total work is considered.

use std::collections::{BTreeSet, VecDeque};

use crate::ids::{Millis, RecipeId};
use crate::limit::{Mix, steady_rate};
use crate::pizza::{Pizza, PizzaState};
use crate::recipe::Recipe;
use crate::{Action, Kitchen, PizzaId};

use super::plan::{Pacing, PassageRequest, Plan};
use super::{QueueKey, limit, line, outlook};

/// Maximum number of queued pizzas that are simulated individually. If more are queued, the forecast simulates those closest to the new
/// order.
const PLANNED_AHEAD: usize = 400;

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
    let last = recipes.iter().map(|r| key(priority, promised_at, r)).max()?;
    let ahead: Vec<&Pizza> =
        waiting_keys(kitchen).into_iter().take_while(|k| *k < last).filter_map(|k| kitchen.pizzas.get(&k.2)).collect();
    let ready_in = |pacing| Some(forecast(kitchen, pacing, &ahead, &recipes)?.saturating_sub(kitchen.now()));
    let p50_ms = ready_in(Pacing::Mean)?;
    let p95_ms = ready_in(Pacing::Slow)?.max(p50_ms);
    Some(Quote { p50_ms, p95_ms, pizzas_ahead: ahead.len() })
}

/// Returns all waiting pizzas, most urgent first, including those that still need the backend's acknowledgement before they can start.
fn waiting_keys(kitchen: &Kitchen) -> BTreeSet<QueueKey> {
    kitchen
        .pizzas
        .queue()
        .iter()
        .chain(kitchen.pizzas.unannounced().iter())
        .chain(kitchen.pizzas.announced())
        .copied()
        .collect()
}

fn forecast(kitchen: &Kitchen, pacing: Pacing, ahead: &[&Pizza], own: &[&Recipe]) -> Option<Millis> {
    let mut line = Forecast { kitchen, pacing, plan: line::plan_at(kitchen, pacing), robots: VecDeque::new() };
    if line.plan.slots.is_empty() || line.plan.robots.is_empty() {
        return None;
    }
    line.add_prep_robots();
    let (far, near) = ahead.split_at(ahead.len().saturating_sub(PLANNED_AHEAD));
    line.delay_by_work_of(far);
    for pizza in near {
        let recipe = kitchen.recipes.get(&pizza.recipe)?;
        // Skip pizzas that no available oven can bake, because they don't delay the new order.
        if line.plan.slots.iter().any(|slot| slot.suits(recipe)) {
            line.cook(recipe)?;
        }
    }
    own.iter().map(|recipe| line.cook(recipe)).try_fold(0, |latest, ready| Some(latest.max(ready?)))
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

/// Returns the queue key for a newly ordered pizza.
fn key(priority: i8, promised_at: Millis, recipe: &Recipe) -> QueueKey {
    let last = PizzaId { order: u64::MAX, item: 0, generation: 0 };
    (-i16::from(priority), promised_at as i64 - recipe.work_ms() as i64, last)
}

/// A simulation of the kitchen's devices, starting now.
struct Forecast<'k> {
    kitchen: &'k Kitchen,
    pacing: Pacing,
    plan: Plan<'k>,
    /// Times at which the before-oven robots become free, earliest first.
    robots: VecDeque<Millis>,
}

impl Forecast<'_> {
    /// Adds the before-oven robots to the forecast. Any pizzas that the robots are already holding go into the ovens first.
    fn add_prep_robots(&mut self) {
        let kitchen = self.kitchen;
        let mut held: Vec<(Millis, &Recipe)> = Vec::new();
        let mut loading = 0;
        for pizza in kitchen.pizzas.list_active() {
            let Some(recipe) = kitchen.recipes.get(&pizza.recipe) else { continue };
            match pizza.state {
                PizzaState::Prepping => held.push((pizza.since + self.prep_ms(recipe), recipe)),
                PizzaState::Prepped => held.push((self.plan.now, recipe)),
                PizzaState::Loading => loading += 1,
                _ => {}
            }
        }
        let up = kitchen.devices.values().filter(|d| d.is_up() && d.facts.can(Action::Prep)).count();
        held.sort_by_key(|(at, _)| *at);
        let busy = held.len() + loading;
        self.robots = (0..up.saturating_sub(busy)).map(|_| self.plan.now).collect();
        self.robots.extend((0..loading).map(|_| self.plan.now));
        for (ready_at, recipe) in held {
            self.pass(recipe, ready_at.max(self.plan.now));
        }
    }

    fn prep_ms(&self, recipe: &Recipe) -> Millis {
        let all = self.kitchen.learned.get(&(None, Action::Prep)).map_or_else(Default::default, |l| l.pace(&recipe.id));
        self.pacing.of(all).mean_ms(recipe.prep_ms)
    }

    /// Plans the loading, baking and unloading of a prepared pizza, and returns the time at which the pizza is finished. Also records that
    /// the before-oven robot becomes free once it has loaded the pizza.
    fn pass(&mut self, recipe: &Recipe, ready_at: Millis) -> Option<Millis> {
        let slot = self.plan.next_slot(|slot| slot.suits(recipe))?;
        let passage = self.plan.passage(PassageRequest { recipe, ready_at, load_ms: recipe.transfer_ms }, slot, 0)?;
        self.plan.book(slot, recipe, &passage);
        let free_at = passage.load_at + recipe.transfer_ms;
        let at = self.robots.partition_point(|r| *r <= free_at);
        self.robots.insert(at, free_at);
        Some(passage.done_at)
    }

    fn cook(&mut self, recipe: &Recipe) -> Option<Millis> {
        let begun_at = self.robots.pop_front()?;
        self.pass(recipe, begun_at + self.prep_ms(recipe))
    }

    /// Adds the time needed to make the pizzas in `far` as a delay to all before-oven robots and oven slots.
    fn delay_by_work_of(&mut self, far: &[&Pizza]) {
        let mix: Mix = far.iter().filter_map(|p| self.kitchen.recipes.get(&p.recipe)).collect();
        let Some(rate) = steady_rate(&mix, limit::line(self.kitchen)) else { return };
        let span = mix.pizzas() * 3_600_000_000 / rate.milli_per_hour;
        self.robots.iter_mut().for_each(|at| *at += span);
        self.plan.slots.iter_mut().for_each(|slot| slot.free_at += span);
    }
}
