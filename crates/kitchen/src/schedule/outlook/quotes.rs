//! Forecasts when orders will be ready, and compares the forecasts with the actual times.
//!
//! The sampled scenarios do not include long outages or orders that have yet to arrive. An adaptive margin accounts for both. It grows
//! whenever an order misses its quoted 95th percentile, and shrinks whenever an order meets it.

use brigade_planner as planner;
use serde::{Deserialize, Serialize};

use crate::schedule::forecast::Quote;
use crate::schedule::{LOOK_AHEAD, QueueKey, forecast, queue_key};
use crate::{Kitchen, Millis, Order, OrderId, PizzaId, PizzaState, Recipe};

use super::survey;
use super::survey::{Survey, average_work};

/// Minimum interval between two orders that are sampled to check the accuracy of forecasts. Each sample requires a forecast. Without this
/// limit, a burst of orders would slow down the processing of log entries.
const SAMPLING_MS: Millis = 1_000;
/// Initial safety margin, in thousandths of the forecast median.
const MARGIN_INITIAL: i64 = 140;
const MARGIN_MIN: i64 = 10;
const MARGIN_MAX: i64 = 1_000;
/// Step sizes for raising and lowering the safety margin. The increases and decreases cancel out when 96.5% of orders are on time.
const MARGIN_UP: i64 = 84;
const MARGIN_DOWN: i64 = 3;
/// Number of orders over which the remake rate is averaged.
const REMAKE_WINDOW: usize = 32;

/// Tracks how accurate past forecasts have been.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calibration {
    /// Number of orders that were ready by their quoted 95th-percentile time.
    pub kept: u64,
    /// Number of orders that missed their quoted 95th-percentile time.
    pub missed: u64,
    /// Current margin, stored as an offset from `MARGIN_INITIAL`.
    margin: i64,
    remake_ppm: usize,
    next_sample_at: Millis,
}

impl Calibration {
    pub(super) fn remake_permille(&self) -> usize {
        self.remake_ppm / 1_000
    }

    /// Returns the current margin. Remakes are an early sign of an outage, so the margin grows with the remake rate, even before any order
    /// is late.
    fn compute_margin(&self) -> i64 {
        MARGIN_INITIAL + self.margin + 6 * self.remake_permille() as i64
    }

    pub(super) fn learn(&mut self, order: &Order, ready_at: Millis) {
        let Some(is_kept) = order.quoted_p95_at.map(|at| ready_at <= at) else { return };
        *(if is_kept { &mut self.kept } else { &mut self.missed }) += 1;
        let margin = MARGIN_INITIAL + self.margin + if is_kept { -MARGIN_DOWN } else { MARGIN_UP };
        self.margin = margin.clamp(MARGIN_MIN, MARGIN_MAX) - MARGIN_INITIAL;
        let remade = order.discarded.iter().filter(|pizza| pizza.reason != crate::DiscardReason::Cancelled).count();
        let ppm = 1_000_000 * remade / (remade + order.pizzas.len()).max(1);
        self.remake_ppm = (self.remake_ppm * (REMAKE_WINDOW - 1) + ppm) / REMAKE_WINDOW;
    }
}

/// Returns the quoted 95th-percentile completion time for a new order, or None if the order is not sampled for calibration.
pub(crate) fn sample_quote(kitchen: &mut Kitchen, order: &Order) -> Option<Millis> {
    let now = kitchen.now();
    let is_timeless = order.is_scheduled || order.items.is_empty();
    if is_timeless || now < kitchen.outlook.calibration.next_sample_at {
        return None;
    }
    kitchen.outlook.calibration.next_sample_at = now + SAMPLING_MS;
    Some(
        now + forecast::quote(kitchen, &order.items, order.priority, Some(order.promised_at.saturating_sub(now)))?
            .p95_ms,
    )
}

pub(in crate::schedule) fn quote_from_futures(
    kitchen: &Kitchen,
    recipes: &[&Recipe],
    priority: i8,
    promised_at: Millis,
) -> Option<Quote> {
    let last = (-i16::from(priority), promised_at as i64, PizzaId { order: u64::MAX, item: 0, generation: 0 });
    let mut survey = Survey::new(kitchen, &kitchen.pizzas.ids_in(&[PizzaState::Prepped]));
    let ahead = add_pizzas_ahead(kitchen, &mut survey, last);
    let order = (!recipes.is_empty()).then_some(survey.line.orders.len())?;
    survey.line.orders.push(planner::Order {
        due: survey::rank_order(kitchen, priority, promised_at),
        target: super::measure_until(kitchen, promised_at),
        is_timed: false,
        size: recipes.len() as i64,
        work_ms: average_work(recipes.iter().copied()),
        packed_at: Vec::new(),
    });
    let mut recipes = recipes.to_vec();
    recipes.sort_by_key(|recipe| std::cmp::Reverse(recipe.work_ms()));
    for recipe in recipes {
        let recipe = survey
            .index_recipe(recipe, survey.loaders.iter().map(|robot| kitchen.is_available(robot.device)).collect());
        survey.line.jobs.push(planner::Job { recipe, order, ..Default::default() });
    }
    run_forecast(kitchen, &survey, order, ahead)
}

/// Estimates the time until an open order is ready. Returns None if the order is waiting for a person or a device, or is scheduled for
/// later.
pub(crate) fn forecast_order(kitchen: &Kitchen, id: &OrderId) -> Option<Quote> {
    let pizzas =
        || kitchen.orders.get(id).into_iter().flat_map(|order| &order.pizzas).filter_map(|id| kitchen.pizzas.get(id));
    let first = pizzas().next().filter(|pizza| !pizza.is_scheduled)?;
    let mut survey = Survey::new(kitchen, &kitchen.pizzas.ids_in(&[PizzaState::Prepped]));
    let queued: Vec<_> = pizzas().filter(|pizza| pizza.state == PizzaState::Queued).collect();
    let ahead =
        queued.iter().map(|pizza| queue_key(pizza)).min().map_or(0, |key| add_pizzas_ahead(kitchen, &mut survey, key));
    let expected = survey.jobs.len() + queued.len();
    queued.iter().filter(|pizza| pizza.parked.is_none()).for_each(|pizza| survey.add_queued(pizza));
    let order = survey.index_order(first);
    let is_planned = survey.jobs.len() == expected && pizzas().all(|pizza| pizza.incident.is_none());
    run_forecast(kitchen, &survey, order, ahead).filter(|_| is_planned)
}

/// Adds the pizzas that are queued ahead of `last` to `survey`. If there are too many, adds an evenly spaced sample instead. Returns
/// the total number of pizzas ahead of `last`.
fn add_pizzas_ahead<'k>(kitchen: &'k Kitchen, survey: &mut Survey<'k>, last: QueueKey) -> usize {
    let queues =
        [kitchen.pizzas.queue().iter(), kitchen.pizzas.announced().iter(), kitchen.pizzas.unannounced().iter()];
    let mut keys: Vec<&QueueKey> = Vec::with_capacity(queues.iter().map(ExactSizeIterator::len).sum());
    queues.into_iter().for_each(|queue| keys.extend(queue.take_while(|key| **key < last)));
    let count = keys.len().min(LOOK_AHEAD);
    // Pick groups of consecutive pizzas rather than single ones, so that a repeating pattern of recipes does not bias the sample.
    let sample = (0..count).map(|n| keys[n / 8 * 8 * keys.len() / count + n % 8]);
    sample.filter_map(|key| kitchen.pizzas.get(&key.2)).for_each(|pizza| survey.add_queued(pizza));
    keys.len()
}

fn run_forecast(kitchen: &Kitchen, survey: &Survey<'_>, order: usize, pizzas_ahead: usize) -> Option<Quote> {
    let forecast = planner::forecast(
        &survey.line,
        &survey.steps_in_stored_order(),
        order,
        pizzas_ahead.saturating_sub(LOOK_AHEAD),
    )?;
    let margin_ms = forecast.p50 * kitchen.outlook.calibration.compute_margin() / 1_000;
    Some(Quote { p50_ms: forecast.p50 as Millis, p95_ms: (forecast.p95 + margin_ms) as Millis, pizzas_ahead })
}
