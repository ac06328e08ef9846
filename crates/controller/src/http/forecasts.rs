//! Caches the forecasts of open orders.
//!
//! A forecast samples many futures while the kitchen is locked. Lists and new orders therefore share a budget, so that they can't slow
//! down the log. If the budget is used up, an order keeps its previous forecast, or has none.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use brigade_kitchen::{Kitchen, Millis, Order};

/// Age at which a forecast is computed again.
const REFRESH_MS: Millis = 5_000;
/// Age at which a forecast is no longer shown.
const EXPIRY_MS: Millis = 30_000;
/// The budget grows by one forecast in this time, up to `BURST`.
const INTERVAL_MS: Millis = 50;
const BURST: u64 = 40;

/// Expected completion of an order, in kitchen time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forecast {
    pub p50_at: Millis,
    pub p95_at: Millis,
}

impl Forecast {
    /// Computes a forecast without the cache. Returns None if the order is waiting for a person, a device or its release.
    pub fn compute(order: &Order, kitchen: &Kitchen) -> Option<Self> {
        let quote = kitchen.forecast_order(&order.id)?;
        Some(Self { p50_at: kitchen.now() + quote.p50_ms, p95_at: kitchen.now() + quote.p95_ms })
    }
}

#[derive(Default)]
pub struct Forecasts(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    /// Time of the computation and its result, by order number.
    entries: BTreeMap<u64, (Millis, Option<Forecast>)>,
    /// The budget is full again at this time.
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
    /// Refreshes the oldest forecasts first. `compute` receives a position in `numbers`.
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

    /// Returns how many of the wanted forecasts may be computed now.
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
    fn long_list_is_forecast_in_turns_within_budget() {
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
