//! Results of a run: counts, timings, theoretical bounds and per-device task history.

use std::collections::BTreeMap;

use serde::Serialize;

use brigade_kitchen::report::Job;
use brigade_kitchen::schedule::limit::{Bottleneck, Line, lower_bound};
use brigade_kitchen::{
    Action, DiscardReason, Event, Kitchen, Millis, OrderId, OrderStatus, PizzaId, PizzaState, Recipe, RecipeId, Reply,
};

use super::plan::{Arrival, Plan};

/// One task on one lane of a device.
#[derive(Clone, Debug, Serialize)]
pub struct Span {
    pub device: String,
    pub lane: u8,
    pub job: Job,
    #[serde(serialize_with = "as_text")]
    pub pizza: PizzaId,
    /// Start, in milliseconds from the start of the run.
    pub from: Millis,
    /// End, in milliseconds from the start of the run.
    pub until: Millis,
    /// Why the task was interrupted; empty if it completed.
    pub how: &'static str,
}

fn as_text<S: serde::Serializer>(pizza: &PizzaId, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(pizza)
}

/// Result of an order.
#[derive(Clone, Debug, Serialize)]
pub struct OrderResult {
    /// Time of the order's arrival.
    pub placed_at: Millis,
    pub promised_at: Millis,
    /// Time at which all pizzas were packed. None if that never happened.
    pub ready_at: Option<Millis>,
    /// Number of pizzas.
    pub pizzas: usize,
    /// Time at which the first pizza was packed.
    pub first_packed_at: Option<Millis>,
    /// 95th-percentile estimate of `ready_at`, quoted when the order arrived. The kitchen records a quote for at most one order per second.
    pub quoted_p95_at: Option<Millis>,
    /// True if the order was meant to be ready at its promised time, and not before.
    pub is_for_later: bool,
}

impl OrderResult {
    /// Returns the time between the first and the last packed pizza. None for a single pizza or an unfinished order.
    pub(crate) fn measure_spread_ms(&self) -> Option<Millis> {
        Some(self.ready_at.filter(|_| self.pizzas > 1)? - self.first_packed_at?)
    }
}

/// Outcome of a run. Times are in milliseconds.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// The line, such as 2/4/2.
    pub line: String,
    /// Number of days that were simulated separately; 1 for a single run. Durations and rates exclude the time between the days.
    pub days: usize,
    /// Orders that were accepted.
    pub orders: usize,
    /// Orders that were refused.
    pub refused: usize,
    /// Reason for the first refusal.
    pub refused_why: Option<String>,
    /// Pizzas packed.
    pub packed: u64,
    /// Pizzas that burnt.
    pub burnt: u64,
    /// Pizzas remade for any reason.
    pub remade: u64,
    /// Pizzas remade, by reason.
    pub remade_by: BTreeMap<String, u64>,
    /// Time from the first order to the last packed pizza.
    pub makespan_ms: Millis,
    /// Lower bound on the makespan of any schedule, assuming nominal recipe times and no failures.
    pub lower_bound_ms: Millis,
    /// The bottleneck that determines `lower_bound_ms`.
    pub bounded_by: &'static str,
    /// Makespan divided by lower bound.
    pub makespan_by_bound: f64,
    pub pizzas_per_hour: f64,
    /// Upper bound on sustained throughput, in pizzas per hour.
    pub limit_per_hour: f64,
    /// The stage that determines `limit_per_hour`.
    pub bottleneck: &'static str,
    /// Throughput gain from adding one robot or oven slot to the bottleneck stage, in percent.
    pub one_more_gives_percent: f64,
    /// Median time from an order's arrival until it is ready.
    pub flow_p50_ms: Millis,
    /// 95th percentile of the time from an order's arrival until it is ready.
    pub flow_p95_ms: Millis,
    /// Median time between the first and the last packed pizza, for orders with several pizzas.
    pub spread_p50_ms: Millis,
    /// 90th percentile of the time between the first and the last packed pizza, for orders with several pizzas.
    pub spread_p90_ms: Millis,
    /// Orders that were ready no later than their quoted 95th-percentile estimate.
    pub quotes_kept: u64,
    /// Orders that missed their quoted 95th-percentile estimate.
    pub quotes_missed: u64,
    /// Orders that were ready on time.
    pub promises_kept: usize,
    pub device_failures: u64,
    /// Utilization of each kind of device: the percentage of time spent working or occupied.
    pub busy_percent: BTreeMap<&'static str, f64>,
    /// Result of every order.
    #[serde(skip)]
    pub order_results: Vec<OrderResult>,
    /// Every task.
    #[serde(skip)]
    pub spans: Vec<Span>,
}

/// Statistics collected during a run.
#[derive(Default)]
pub(super) struct Tally {
    orders: BTreeMap<OrderId, OrderResult>,
    refused: usize,
    refused_why: Option<String>,
    remade_by: BTreeMap<String, u64>,
    last_packed: Millis,
    pub device_failures: u64,
}

impl Tally {
    pub(crate) fn placed(&mut self, id: OrderId, arrival: &Arrival, now: Millis, reply: &Reply, kitchen: &Kitchen) {
        match reply {
            Reply::Refused(why) => {
                self.refused += 1;
                self.refused_why.get_or_insert_with(|| why.to_string());
            }
            _ => {
                let promised_at = kitchen.order(&id).map_or(now, |o| o.promised_at);
                let quoted_p95_at = kitchen.order(&id).and_then(|o| o.quoted_p95_at);
                let pizzas = arrival.items.len();
                self.orders.insert(
                    id,
                    OrderResult {
                        placed_at: now,
                        promised_at,
                        ready_at: None,
                        pizzas,
                        first_packed_at: None,
                        quoted_p95_at,
                        is_for_later: arrival.is_for_later,
                    },
                );
            }
        }
    }

    pub(crate) fn count(&mut self, events: &[Event], now: Millis) {
        for event in events {
            match event {
                Event::PizzaDiscarded { reason, .. } => {
                    *self.remade_by.entry(word(reason)).or_insert(0) += 1;
                }
                Event::PizzaChanged { to: PizzaState::Packed, order, .. } => {
                    self.last_packed = now;
                    if let Some(order) = self.orders.get_mut(order) {
                        order.first_packed_at.get_or_insert(now);
                    }
                }
                Event::OrderChanged { order, status: OrderStatus::Ready } => {
                    if let Some(order) = self.orders.get_mut(order) {
                        order.ready_at = Some(now);
                    }
                }
                _ => {}
            }
        }
    }

    pub(crate) fn into_orders(self) -> Vec<OrderResult> {
        self.orders.into_values().collect()
    }

    pub(crate) fn into_outcome(self, plan: &Plan, kitchen: &Kitchen, spans: Vec<Span>, now: Millis) -> Outcome {
        let recipes: BTreeMap<_, &Recipe> = plan.menu.iter().map(|r| (&r.id, r)).collect();
        let asked: Vec<Recipe> =
            plan.arrivals.iter().flat_map(|a| &a.items).filter_map(|id| Some((*recipes.get(id)?).clone())).collect();
        let (lower_bound_ms, by) = bound_of(plan, &recipes).map_or((0, "nothing"), |(ms, by)| (ms, by.as_str()));
        let steady = plan.line.steady_rate(&asked);
        let first = plan.arrivals.iter().map(|a| a.at).min().unwrap_or(0);
        let makespan_ms = self.last_packed.saturating_sub(first);
        let packed = kitchen.meta().packed;
        let orders: Vec<OrderResult> = self.orders.into_values().collect();
        let (flows, spreads) = measure_orders(&orders);
        let hours = makespan_ms.max(1) as f64 / 3_600_000.0;
        Outcome {
            line: plan.line.to_string(),
            days: 1,
            orders: orders.len(),
            refused: self.refused,
            refused_why: self.refused_why,
            packed,
            burnt: self.remade_by.get("BURNT").copied().unwrap_or(0),
            remade: self.remade_by.values().sum(),
            remade_by: self.remade_by,
            makespan_ms,
            lower_bound_ms,
            bounded_by: by,
            makespan_by_bound: makespan_ms as f64 / lower_bound_ms.max(1) as f64,
            pizzas_per_hour: packed as f64 / hours,
            limit_per_hour: steady.map_or(0.0, |s| s.milli_per_hour as f64 / 1_000.0),
            bottleneck: steady.map_or("nothing", |s| s.bottleneck.as_str()),
            one_more_gives_percent: steady.map_or(0.0, |s| s.gain_permille as f64 / 10.0),
            flow_p50_ms: quantile(&flows, 50),
            flow_p95_ms: quantile(&flows, 95),
            spread_p50_ms: quantile(&spreads, 50),
            spread_p90_ms: quantile(&spreads, 90),
            quotes_kept: kitchen.meta().calibration.kept,
            quotes_missed: kitchen.meta().calibration.missed,
            promises_kept: orders.iter().filter(|o| o.ready_at.is_some_and(|at| at <= o.promised_at)).count(),
            device_failures: self.device_failures,
            busy_percent: busy(plan, &spans, now.max(1)),
            order_results: orders,
            spans,
        }
    }
}

/// Returns the sorted times from arrival until ready, and the sorted spreads.
pub(super) fn measure_orders(orders: &[OrderResult]) -> (Vec<Millis>, Vec<Millis>) {
    let mut flows: Vec<Millis> = orders.iter().filter_map(|o| Some(o.ready_at? - o.placed_at)).collect();
    flows.sort_unstable();
    let mut spreads: Vec<Millis> = orders.iter().filter_map(OrderResult::measure_spread_ms).collect();
    spreads.sort_unstable();
    (flows, spreads)
}

/// Maximum number of arrival times that `bound_of` samples, in addition to the last one.
const SAMPLES_MAX: usize = 64;

/// Returns a lower bound on the makespan, and the bottleneck that determines it.
///
/// Consider the orders that arrive at or after time t. If they need at least a duration d to complete, the run can't end before t + d. This
/// function evaluates t + d for a sample of arrival times, and returns the highest value.
fn bound_of(plan: &Plan, recipes: &BTreeMap<&RecipeId, &Recipe>) -> Option<(Millis, Bottleneck)> {
    let mut moments: Vec<Millis> = plan.arrivals.iter().map(|a| a.at).collect();
    moments.sort_unstable();
    moments.dedup();
    let (first, last) = (*moments.first()?, *moments.last()?);
    let step = moments.len().div_ceil(SAMPLES_MAX);
    let from = |moment: Millis| {
        let later = plan.arrivals.iter().filter(|a| a.at >= moment).flat_map(|a| &a.items);
        let pizzas: Vec<Recipe> = later.filter_map(|id| Some((*recipes.get(id)?).clone())).collect();
        let of_floor = plan.line.floor.map(|floor| floor.measure_workload(&pizzas).lower_bound());
        of_floor.or_else(|| lower_bound(&pizzas, limits_of(plan))).map(|(ms, by)| (moment - first + ms, by))
    };
    moments.into_iter().step_by(step).chain([last]).filter_map(from).max_by_key(|(ms, _)| *ms)
}

/// Converts the plan's line layout to the `Line` type used by `lower_bound` and `steady_rate`.
pub(crate) fn limits_of(plan: &Plan) -> Line {
    let line = plan.line;
    if let Some(floor) = line.floor {
        let count = |actions: &[Action]| {
            let able = floor.devices.iter().filter(|device| actions.iter().any(|action| device.facts.can(*action)));
            able.map(|device| device.lanes.len() as u32).sum()
        };
        return Line {
            before: count(&[Action::Prep, Action::Load]),
            slots: count(&[Action::Bake]),
            after: count(&[Action::Shelve, Action::Finish]),
        };
    }
    let places = line.conveyor.map_or(u32::MAX, |belt| belt.count_places());
    Line { before: line.before, slots: line.ovens * line.slots_per_oven.min(places), after: line.after }
}

/// Returns a percentile of a sorted list, or 0 for an empty list.
pub(crate) fn quantile(sorted: &[Millis], percent: usize) -> Millis {
    match sorted.len() {
        0 => 0,
        n => sorted[(n * percent).div_ceil(100).clamp(1, n) - 1],
    }
}

fn word(reason: &DiscardReason) -> String {
    serde_json::to_value(reason).ok().and_then(|v| v.as_str().map(str::to_owned)).unwrap_or_default()
}

fn busy(plan: &Plan, spans: &[Span], now: Millis) -> BTreeMap<&'static str, f64> {
    let line = limits_of(plan);
    let share = |jobs: &[Job], executors: u32| {
        let work: Millis = spans.iter().filter(|s| jobs.contains(&s.job)).map(|s| s.until - s.from).sum();
        100.0 * work as f64 / (now as f64 * f64::from(executors.max(1)))
    };
    BTreeMap::from([
        ("before", share(&[Job::Prep, Job::Pick, Job::Load], line.before)),
        ("ovens", share(&[Job::Load, Job::Bake, Job::Unload], line.slots)),
        ("after", share(&[Job::Unload, Job::Shelve, Job::Fetch, Job::Finish], line.after)),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use brigade_kitchen::recipe::built_in_menu;

    #[test]
    fn lower_bound_includes_arrival_time_of_last_order() {
        let mut plan = Plan::new("2/4/2".parse().unwrap(), built_in_menu());
        let order = |at| Arrival {
            at,
            items: vec!["funghi".parse().unwrap()],
            promise_ms: None,
            priority: 0,
            is_for_later: false,
        };
        plan.arrivals = vec![order(60_000), order(3_660_000)];
        let recipes = plan.menu.iter().map(|r| (&r.id, r)).collect();
        let funghi = plan.menu.iter().find(|r| r.id.as_str() == "funghi").unwrap();
        assert_eq!(bound_of(&plan, &recipes), Some((3_600_000 + funghi.work_ms(), Bottleneck::LongestJob)));
        plan.arrivals.clear();
        assert_eq!(bound_of(&plan, &BTreeMap::new()), None);
    }

    #[test]
    fn quantile_uses_nearest_rank() {
        let values: Vec<u64> = (1..=100).collect();
        assert_eq!((quantile(&values, 50), quantile(&values, 95), quantile(&values, 100)), (50, 95, 100));
        assert_eq!((quantile(&[7], 5), quantile(&[], 50)), (7, 0));
    }
}
