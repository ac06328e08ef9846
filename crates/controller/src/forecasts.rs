//! Caches the forecasts of open orders.
//!
//! Computing a forecast simulates many random scenarios while holding the lock on the kitchen, which slows down log processing. The number
//! of computations is therefore limited by a budget. All requests that list or place orders share this budget. Once it is used up, each
//! order shows its previous forecast, if any.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use brigade_kitchen::{Kitchen, Millis, Order, OrderStatus, PizzaState};
use brigade_protocol::exchange::Step;

/// Age at which a forecast is recomputed.
const REFRESH_MS: Millis = 5_000;
/// Age at which a forecast is no longer shown.
const EXPIRY_MS: Millis = 30_000;
/// Refill interval of the forecast budget. The budget grows by one forecast per interval, up to a maximum of `BURST`.
const INTERVAL_MS: Millis = 50;
const BURST: u64 = 40;

/// Expected completion time of an order, on the kitchen's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forecast {
    pub p50_at: Millis,
    pub p95_at: Millis,
}

impl Forecast {
    /// Computes a forecast, bypassing the cache. Returns None if the order is waiting for a person or a device, or has not been released
    /// yet.
    pub(crate) fn compute(order: &Order, kitchen: &Kitchen) -> Option<Self> {
        let quote = kitchen.forecast_order(&order.id)?;
        Some(Self { p50_at: kitchen.now() + quote.p50_ms, p95_at: kitchen.now() + quote.p95_ms })
    }

    /// Returns the median and the 95th percentile in milliseconds since 1970. Neither value is ever in the past.
    pub fn to_wall(self, kitchen: &Kitchen, now: Millis) -> (u64, u64) {
        let convert = |at: Millis| (kitchen.wall() + at.max(now)).saturating_sub(kitchen.now());
        (convert(self.p50_at), convert(self.p95_at))
    }
}

/// Returns the step to show to the guest, or None if the order is not in progress.
pub(crate) fn find_step(order: &Order, kitchen: &Kitchen) -> Option<Step> {
    let states = || order.pizzas.iter().filter_map(|id| kitchen.pizza(*id)).map(|pizza| pizza.state);
    let is_in_oven = |state| matches!(state, PizzaState::Loading | PizzaState::Baking | PizzaState::Baked);
    let is_raw = |state| matches!(state, PizzaState::Queued | PizzaState::Prepping | PizzaState::Prepped);
    (order.status == OrderStatus::InProgress).then(|| match (states().any(is_in_oven), states().any(is_raw)) {
        (true, _) => Step::Baking,
        (false, true) => Step::Preparing,
        (false, false) => Step::Packing,
    })
}

#[derive(Default)]
pub struct Forecasts(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    /// Cached forecasts, keyed by order number. Each forecast is stored with the time at which it was computed.
    entries: BTreeMap<u64, (Millis, Option<Forecast>)>,
    /// Time at which the budget will be fully refilled.
    full_at: Millis,
}

impl Forecasts {
    /// Returns the forecast of each order.
    pub fn list(&self, orders: &[&Order], kitchen: &Kitchen, now: Millis) -> Vec<Option<Forecast>> {
        let numbers: Vec<u64> = orders.iter().map(|order| order.number).collect();
        self.0.lock().list(&numbers, now, |n| Forecast::compute(orders[n], kitchen))
    }

    pub fn get(&self, order: &Order, kitchen: &Kitchen, now: Millis) -> Option<Forecast> {
        self.list(&[order], kitchen, now)[0]
    }
}

impl Cache {
    /// Returns the forecasts for the orders in `numbers`, refreshing the oldest ones first. `compute` is called with an index into
    /// `numbers`.
    fn list(
        &mut self,
        numbers: &[u64],
        now: Millis,
        mut compute: impl FnMut(usize) -> Option<Forecast>,
    ) -> Vec<Option<Forecast>> {
        let computed_at = |n: &usize| self.entries.get(&numbers[*n]).map(|(at, _)| *at);
        let is_due = |n: &usize| computed_at(n).is_none_or(|at| now.abs_diff(at) >= REFRESH_MS);
        let mut due: Vec<usize> = (0..numbers.len()).filter(is_due).collect();
        due.sort_by_key(computed_at);
        due.truncate(self.take_budget(due.len(), now));
        if !due.is_empty() {
            self.entries.retain(|_, (at, _)| now.abs_diff(*at) < EXPIRY_MS);
        }
        self.entries.extend(due.into_iter().map(|n| (numbers[n], (now, compute(n)))));
        let find = |number| self.entries.get(number).filter(|(at, _)| now.abs_diff(*at) < EXPIRY_MS)?.1;
        numbers.iter().map(find).collect()
    }

    /// Reserves budget for computing up to `wanted` forecasts. Returns how many may be computed.
    fn take_budget(&mut self, wanted: usize, now: Millis) -> usize {
        let used_ms = self.full_at.saturating_sub(now).min(BURST * INTERVAL_MS);
        let granted = (BURST - used_ms.div_ceil(INTERVAL_MS)).min(wanted as u64);
        self.full_at = now + used_ms + granted * INTERVAL_MS;
        granted as usize
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forecasts_for_long_list_are_computed_in_batches_within_budget() {
        let (mut cache, numbers): (_, Vec<u64>) = (Cache::default(), (0..100).collect());
        let mut count = |now| {
            let mut computed = 0;
            let all = cache.list(&numbers, now, |_| {
                computed += 1;
                Some(Forecast { p50_at: now, p95_at: now })
            });
            (computed, all.iter().flatten().count())
        };
        assert_eq!([0, 0, 500, 10_000, 20_000].map(&mut count), [(40, 40), (0, 40), (10, 50), (40, 90), (40, 100)]);
        assert_eq!(count(20_000 + EXPIRY_MS), (40, 40));
    }
}
