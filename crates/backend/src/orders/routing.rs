//! Chooses the kitchen for an order. `choose_kitchen` is pure, total and deterministic, and uses only integer arithmetic.
//!
//! Kitchens that can't take the order are excluded, each with a reason. The others are compared first by lateness and then by cost. The
//! cost is the time until the order reaches the customer, plus a penalty if the kitchen is degraded. If several kitchens are nearly as good
//! as the best one, the order goes to the one with the lowest recent load relative to its throughput. Ties are broken by ID. The caller
//! provides the travel times (`serving::check_kitchen`).

use brigade_protocol::exchange::{QuoteMs, Report};
use brigade_protocol::{Id, Item, Millis};

use super::explain::{Exclusion, Explanation, Numbers, Other};

pub use brigade_api::backend::kitchen::KitchenState;

/// Cost tolerance, in milliseconds. A kitchen is treated as tied with the best kitchen if their costs differ by no more than this.
const NEAR_MS: Millis = 30_000;
/// Like `NEAR_MS`, but as a percentage of the best kitchen's cost. The larger of the two limits applies.
const NEAR_PCT: u64 = 10;
/// Cost penalty for a degraded kitchen, whose quotes may be too optimistic. In milliseconds.
const DEGRADED_MS: Millis = 60_000;
/// Throughput to assume if a kitchen does not report its own, in thousandths of a pizza per hour.
pub(crate) const RATE_UNKNOWN_MILLI: u64 = 60_000;
/// Maximum number of alternative kitchens listed in an explanation.
pub(super) const OTHERS_MAX: usize = 5;

/// An order's requirements.
#[derive(Clone, Debug)]
pub struct Wanted<'a> {
    /// One item for each pizza.
    pub items: &'a [Item],
    pub note: &'a str,
    /// Time at which a scheduled order is due, in milliseconds since 1970.
    pub due_wall: Option<u64>,
    /// Time until the order is due, in milliseconds from now.
    pub promise_ms: Millis,
    /// Maximum acceptable lateness, in milliseconds. The order is rejected if its expected lateness is greater. None means no limit.
    pub late_ms_max: Option<Millis>,
    /// Kitchen to exclude because it has just returned the order.
    pub returned_by: Option<&'a Id>,
}

/// A kitchen that may get the order.
#[derive(Clone, Debug)]
pub struct Candidate<'a> {
    pub id: &'a Id,
    pub state: KitchenState,
    /// The kitchen's last report.
    pub report: &'a Report,
    /// Number of assigned pizzas that the kitchen's report does not include yet.
    pub unreported_pizzas: u64,
    /// Number of recently assigned pizzas; decays over time.
    pub recent_pizzas: u64,
    /// Travel time to the customer, in milliseconds.
    pub travel_ms: Millis,
}

/// The chosen kitchen and the reasons for the choice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub kitchen: Id,
    pub why: Explanation,
}

/// Why no kitchen can take the order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoKitchen {
    /// No kitchen can make the order at the moment. Lists some of the kitchens and why they were excluded.
    Now(Vec<Other>),
    /// No kitchen can deliver the order in time.
    TooLate {
        /// Earliest time at which the order could reach the customer, in milliseconds from now.
        earliest_ms: Millis,
    },
}

#[derive(Clone, Copy)]
struct Scored<'a> {
    id: &'a Id,
    numbers: Numbers,
}

/// Chooses the best kitchen for an order.
pub fn choose_kitchen(wanted: &Wanted<'_>, candidates: &[Candidate<'_>]) -> Result<Choice, NoKitchen> {
    let mut scored = Vec::with_capacity(candidates.len());
    let mut excluded = Vec::new();
    for candidate in candidates {
        match score(wanted, candidate) {
            Ok(numbers) => scored.push(Scored { id: candidate.id, numbers }),
            Err(reason) if excluded.len() < OTHERS_MAX => excluded.push(Other::excluded(candidate.id, reason)),
            Err(_) => {}
        }
    }
    let Some(best) = scored.iter().min_by_key(|s| (s.numbers.late_ms, s.numbers.cost_ms, s.id)).copied() else {
        return Err(NoKitchen::Now(excluded));
    };
    if wanted.late_ms_max.is_some_and(|max_ms| best.numbers.late_ms > max_ms) {
        let earliest_ms =
            scored.iter().map(|s| s.numbers.ready_ms.saturating_add(s.numbers.travel_ms)).min().unwrap_or_default();
        return Err(NoKitchen::TooLate { earliest_ms });
    }
    let near = scored.iter().filter(|s| is_near(&s.numbers, &best.numbers));
    let chosen = near.min_by_key(|s| (s.numbers.share_ms, s.numbers.cost_ms, s.id)).copied().unwrap_or(best);
    Ok(Choice { kitchen: chosen.id.clone(), why: explain(chosen, &mut scored, excluded) })
}

/// Returns the estimates for this kitchen, or the reason why it is excluded.
fn score(wanted: &Wanted<'_>, candidate: &Candidate<'_>) -> Result<Numbers, Exclusion> {
    let penalty_ms = match candidate.state {
        KitchenState::Normal => 0,
        KitchenState::Degraded => DEGRADED_MS,
        KitchenState::Draining => return Err(Exclusion::Draining),
        KitchenState::OutOfOrder => return Err(Exclusion::OutOfOrder),
        KitchenState::Unreachable => return Err(Exclusion::Unreachable),
        KitchenState::Closed => return Err(Exclusion::Closed(None)),
        KitchenState::Unknown => return Err(Exclusion::NotReported),
    };
    if wanted.returned_by == Some(candidate.id) {
        return Err(Exclusion::Returned);
    }
    super::offers::check_menu(wanted, candidate.report)?;
    let QuoteMs { p50_ms: ready_p50_ms, p95_ms: ready_ms } =
        estimate(wanted.items, candidate.report, candidate.unreported_pizzas)?;
    let cost_ms = ready_ms.saturating_add(candidate.travel_ms).saturating_add(penalty_ms);
    let late_ms = ready_ms.saturating_add(candidate.travel_ms).saturating_sub(wanted.promise_ms);
    let share_ms = candidate.recent_pizzas.saturating_mul(compute_pizza_ms(candidate.report));
    Ok(Numbers { late_ms, cost_ms, ready_ms, ready_p50_ms, travel_ms: candidate.travel_ms, share_ms })
}

/// Estimates when the items would be ready in a kitchen. `unreported_pizzas` is the number of queued pizzas that the kitchen's report does
/// not include yet. Those pizzas are ahead of `items` in the queue.
pub(crate) fn estimate(items: &[Item], report: &Report, unreported_pizzas: u64) -> Result<QuoteMs, Exclusion> {
    let ahead = (report.count_pizzas(items) + unreported_pizzas).saturating_sub(1);
    let ahead_ms = ahead.saturating_mul(compute_pizza_ms(report));
    let mut slowest = QuoteMs::default();
    for recipe in items.iter().map(|item| Id::from(&item.recipe)) {
        let quote = report.quotes.get(&recipe).ok_or(Exclusion::NotOffered(recipe))?;
        slowest = QuoteMs { p50_ms: slowest.p50_ms.max(quote.p50_ms), p95_ms: slowest.p95_ms.max(quote.p95_ms) };
    }
    Ok(QuoteMs { p50_ms: slowest.p50_ms.saturating_add(ahead_ms), p95_ms: slowest.p95_ms.saturating_add(ahead_ms) })
}

/// Returns the time between one pizza and the next when the kitchen is running at full throughput.
fn compute_pizza_ms(report: &Report) -> Millis {
    let rate_milli = report.limit_milli_per_hour.or(report.rate_milli_per_hour).filter(|rate| *rate > 0);
    3_600_000_000 / rate_milli.unwrap_or(RATE_UNKNOWN_MILLI)
}

fn is_near(one: &Numbers, best: &Numbers) -> bool {
    let room_ms = NEAR_MS.max(best.cost_ms / 100 * NEAR_PCT);
    one.late_ms <= best.late_ms.saturating_add(NEAR_MS) && one.cost_ms <= best.cost_ms.saturating_add(room_ms)
}

fn explain(chosen: Scored<'_>, scored: &mut [Scored<'_>], excluded: Vec<Other>) -> Explanation {
    let able = scored.len();
    // Only the kitchens that will be listed in the explanation need to be sorted.
    let named = OTHERS_MAX.min(scored.len().saturating_sub(1));
    if named < scored.len() {
        scored.select_nth_unstable_by_key(named, |s| (s.numbers.late_ms, s.numbers.cost_ms, s.id));
    }
    let mut nearest: Vec<&Scored<'_>> = scored[..=named].iter().filter(|s| s.id != chosen.id).collect();
    nearest.sort_unstable_by_key(|s| (s.numbers.late_ms, s.numbers.cost_ms, s.id));
    let others = nearest.into_iter().map(|s| Other::scored(s.id, s.numbers, &chosen.numbers)).take(OTHERS_MAX);
    let mut others: Vec<Other> = others.collect();
    others.extend(excluded);
    others.truncate(OTHERS_MAX);
    Explanation { kitchen: chosen.id.clone(), able: able as u64, numbers: chosen.numbers, others }
}

#[cfg(test)]
mod tests;
