//! Estimates how long a new order would take.
//!
//! The forecast schedules pizzas one at a time: first those in progress, then those ahead in the queue, and finally those in the new order.
//! It runs twice, once with each device's mean times and once with its 90th-percentile times. For pizzas far ahead in the queue, only their
//! total work is considered.

use std::collections::{BTreeSet, VecDeque};

use super::line;
use super::plan::{PassageRequest, Plan};
use crate::limit::{self, Mix, steady_rate};
use crate::schedule::QueueKey;
use crate::schedule::forecast::Quote;
use crate::schedule::robot::Pacing;
use crate::{Action, Kitchen, Millis, Pizza, PizzaId, PizzaState, Recipe};

/// Maximum number of queued pizzas that are simulated individually. If more are queued, the forecast simulates those closest to the new
/// order.
const PLANNED_AHEAD: usize = 400;

/// Returns a quote for an order with these recipes, or None if a stage has no working device.
pub(crate) fn quote(kitchen: &Kitchen, recipes: &[&Recipe], priority: i8, promised_at: Millis) -> Option<Quote> {
    let last = recipes.iter().map(|r| key(priority, promised_at, r)).max()?;
    let ahead: Vec<&Pizza> =
        waiting_keys(kitchen).into_iter().take_while(|k| *k < last).filter_map(|k| kitchen.pizzas.get(&k.2)).collect();
    let ready_in = |pacing| Some(forecast(kitchen, pacing, &ahead, recipes)?.saturating_sub(kitchen.now()));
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
