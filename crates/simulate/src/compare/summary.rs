//! Condenses the simulation results for one line layout into the few figures that a buyer needs.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::result::{OrderResult, quantile};
use crate::time_of_day::DAY_MS;
use crate::{LinePlan, Outcome};
use brigade_kitchen::Millis;

use super::{Layout, Stage};

/// Maximum number of points in `Summary::waits`. More points would show mostly noise.
const POINTS_MAX: u64 = 32;

/// Mean and range of a measurement over all seeds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Figure {
    pub mean: f64,
    pub min: f64,
    pub max: f64,
}

impl Figure {
    fn measure(outcomes: &[&Outcome], of: impl Fn(&Outcome) -> f64) -> Self {
        let values = || outcomes.iter().map(|outcome| of(outcome));
        let mean = values().sum::<f64>() / outcomes.len() as f64;
        Self { mean, min: values().fold(f64::MAX, f64::min), max: values().fold(f64::MIN, f64::max) }
    }

    /// Formats the range as `61 to 92`. None if both ends round to the same number.
    pub fn format_range(&self) -> Option<String> {
        let (min, max) = (self.min.round(), self.max.round());
        (min != max).then(|| format!("{min} to {max}"))
    }
}

/// Simulation results for one combination of line layout and policy.
#[derive(Clone, Debug, Serialize)]
pub struct Summary {
    pub line: Layout,
    pub policy: &'static str,
    pub runs: usize,
    /// Throughput: the number of packed pizzas, divided by the time from the first order to the last packed pizza.
    pub pizzas_per_hour: Figure,
    /// Upper bound on the sustained throughput.
    pub limit_per_hour: f64,
    /// Share of the orders that were ready by their promised time. Refused orders count as late.
    pub on_time_percent: Figure,
    /// 95th percentile of the time until an order is ready. Scheduled orders are excluded.
    pub wait_minutes: Figure,
    /// 90th percentile of the time between packing an order's first pizza and packing its last.
    pub spread_minutes: f64,
    /// Late orders per day. A run without dates counts as one day.
    pub late_orders: f64,
    pub burnt: f64,
    pub bottleneck: Stage,
    /// Utilization of each stage, in the order of `Stage::ALL`.
    pub busy_percent: [f64; 3],
    /// Waiting times over the course of the run. Each point is a pair: a time since the start, and the mean wait (in minutes) of the orders
    /// placed around that time. Several days are laid over each other.
    pub waits: Vec<(Millis, f64)>,
    /// Total price of the devices that would have to be bought, if known.
    pub price: Option<f64>,
    /// Cost of late orders per day, if known.
    pub late_cost: Option<f64>,
}

impl Summary {
    /// Summarizes `outcomes`, which must not be empty.
    pub fn new(line: LinePlan, policy: &'static str, outcomes: &[&Outcome]) -> Self {
        let measure = |of: &dyn Fn(&Outcome) -> f64| Figure::measure(outcomes, of);
        let busy = |stage| measure(&|o| o.busy_percent.get(stage).copied().unwrap_or(0.0)).mean;
        Self {
            line: line.into(),
            policy,
            runs: outcomes.len(),
            pizzas_per_hour: measure(&|o| o.pizzas_per_hour),
            limit_per_hour: measure(&|o| o.limit_per_hour).mean,
            on_time_percent: measure(&|o| 100.0 * o.promises_kept as f64 / (o.orders + o.refused).max(1) as f64),
            wait_minutes: measure(&measure_wait_p95),
            spread_minutes: measure(&|o| o.spread_p90_ms as f64 / 60_000.0).mean,
            late_orders: measure(&|o| (o.orders + o.refused - o.promises_kept) as f64 / o.days as f64).mean,
            burnt: measure(&|o| o.burnt as f64).mean,
            bottleneck: match outcomes[0].bottleneck {
                "prep" => Stage::Prep,
                "finish" => Stage::Finish,
                _ => Stage::Oven,
            },
            busy_percent: ["before", "ovens", "after"].map(busy),
            waits: trace_waits(outcomes),
            price: None,
            late_cost: None,
        }
    }
}

fn measure_wait(order: &OrderResult) -> Option<Millis> {
    Some(order.ready_at.filter(|_| !order.is_for_later)? - order.placed_at)
}

fn measure_wait_p95(outcome: &Outcome) -> f64 {
    let mut waits: Vec<Millis> = outcome.order_results.iter().filter_map(measure_wait).collect();
    waits.sort_unstable();
    quantile(&waits, 95) as f64 / 60_000.0
}

fn trace_waits(outcomes: &[&Outcome]) -> Vec<(Millis, f64)> {
    let orders = || outcomes.iter().flat_map(|outcome| &outcome.order_results);
    let has_days = outcomes.iter().any(|outcome| outcome.days > 1);
    let place = |order: &OrderResult| if has_days { order.placed_at % DAY_MS } else { order.placed_at };
    let last = orders().map(place).max().unwrap_or(0);
    let step = (last / POINTS_MAX + 1).next_multiple_of(600_000);
    let mut periods: BTreeMap<u64, Vec<Millis>> = BTreeMap::new();
    for (order, wait) in orders().filter_map(|order| Some((order, measure_wait(order)?))) {
        periods.entry(place(order) / step).or_default().push(wait);
    }
    let mean = |waits: &[Millis]| waits.iter().sum::<Millis>() as f64 / waits.len() as f64 / 60_000.0;
    periods.iter().map(|(n, waits)| (n * step + step / 2, mean(waits))).collect()
}
