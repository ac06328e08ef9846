//! Combines the outcomes of separately simulated days. The time between the days counts in no figure.

use std::collections::BTreeMap;

use brigade_kitchen::{Millis, Recipe};

use super::result::{OrderResult, Span, measure_orders, quantile};
use super::{Outcome, Plan};

/// Returns the outcome of `plan`. Each day is given with the time at which it starts. There must be at least one day.
pub(crate) fn merge_days(plan: &Plan, days: Vec<(Millis, Outcome)>) -> Outcome {
    let sum = |of: fn(&Outcome) -> u64| days.iter().map(|(_, day)| of(day)).sum::<u64>();
    let (packed, makespan_ms, lower_bound_ms) = (sum(|o| o.packed), sum(|o| o.makespan_ms), sum(|o| o.lower_bound_ms));
    let order_results: Vec<OrderResult> =
        days.iter().flat_map(|(start, day)| day.order_results.iter().map(|order| delay_order(order, *start))).collect();
    let (flows, spreads) = measure_orders(&order_results);
    let recipes: BTreeMap<_, &Recipe> = plan.menu.iter().map(|recipe| (&recipe.id, recipe)).collect();
    let asked = plan.arrivals.iter().flat_map(|arrival| &arrival.items).filter_map(|id| recipes.get(id).copied());
    let steady = plan.line.find_steady_rate(asked);
    let longest = &days.iter().max_by_key(|(_, day)| day.lower_bound_ms).expect("there is at least one day").1;
    Outcome {
        line: plan.line.to_string(),
        days: days.len(),
        orders: order_results.len(),
        refused: sum(|o| o.refused as u64) as usize,
        refused_why: days.iter().find_map(|(_, day)| day.refused_why.clone()),
        packed,
        burnt: sum(|o| o.burnt),
        remade: sum(|o| o.remade),
        remade_by: add_up(days.iter().flat_map(|(_, day)| day.remade_by.clone())),
        makespan_ms,
        lower_bound_ms,
        bounded_by: longest.bounded_by,
        makespan_by_bound: makespan_ms as f64 / lower_bound_ms.max(1) as f64,
        pizzas_per_hour: packed as f64 * 3_600_000.0 / makespan_ms.max(1) as f64,
        limit_per_hour: steady.map_or(0.0, |s| s.milli_per_hour as f64 / 1_000.0),
        bottleneck: steady.map_or("nothing", |s| s.bottleneck.as_str()),
        one_more_gives_percent: steady.map_or(0.0, |s| s.gain_permille as f64 / 10.0),
        flow_p50_ms: quantile(&flows, 50),
        flow_p95_ms: quantile(&flows, 95),
        spread_p50_ms: quantile(&spreads, 50),
        spread_p90_ms: quantile(&spreads, 90),
        quotes_kept: sum(|o| o.quotes_kept),
        quotes_missed: sum(|o| o.quotes_missed),
        promises_kept: sum(|o| o.promises_kept as u64) as usize,
        device_failures: sum(|o| o.device_failures),
        busy_percent: add_up(days.iter().flat_map(|(_, day)| weigh_busy(day, makespan_ms))),
        order_results,
        spans: days.iter().flat_map(|(start, day)| day.spans.iter().map(|span| delay_span(span, *start))).collect(),
    }
}

fn add_up<K: Ord, V: Default + std::ops::AddAssign>(entries: impl Iterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut sums = BTreeMap::<K, V>::new();
    entries.for_each(|(key, value)| *sums.entry(key).or_default() += value);
    sums
}

/// Returns a day's contribution to the utilization over `total_ms`.
fn weigh_busy(day: &Outcome, total_ms: Millis) -> impl Iterator<Item = (&'static str, f64)> {
    let weight = day.makespan_ms as f64 / total_ms.max(1) as f64;
    day.busy_percent.iter().map(move |(stage, percent)| (*stage, percent * weight))
}

fn delay_order(order: &OrderResult, ms: Millis) -> OrderResult {
    let delay = |at: Option<Millis>| at.map(|at| at + ms);
    OrderResult {
        placed_at: order.placed_at + ms,
        promised_at: order.promised_at + ms,
        ready_at: delay(order.ready_at),
        first_packed_at: delay(order.first_packed_at),
        quoted_p95_at: delay(order.quoted_p95_at),
        ..order.clone()
    }
}

fn delay_span(span: &Span, ms: Millis) -> Span {
    Span { from: span.from + ms, until: span.until + ms, ..span.clone() }
}
