//! Generates the orders for a simulation: as one initial batch, or at random with a peak period.

use std::ops::Range;

use brigade_kitchen::recipe::Gates;
use brigade_kitchen::{Millis, Recipe};

use super::chance::Chance;
use super::plan::Arrival;

/// Returns single-pizza orders that all arrive at the start, cycling through the menu.
pub fn at_once(menu: &[Recipe], pizzas: usize, promise_ms: Option<Millis>) -> Vec<Arrival> {
    let order = |n: usize| Arrival {
        at: 0,
        items: vec![menu[n % menu.len()].id.clone()],
        promise_ms,
        priority: 0,
        is_for_later: false,
    };
    (0..pizzas).map(order).collect()
}

/// Returns recipes like those in the reference set (docs/plan/scheduling.md): random times, a window of 25 s, no cameras. Generates a
/// separate recipe for each simulated pizza, so that the kitchen can't learn durations from earlier pizzas.
pub fn reference_menu(pizzas: usize, seed: u64) -> Vec<Recipe> {
    let mut chance = Chance::new(seed.wrapping_mul(7_919).wrapping_add(13));
    let mut recipe = |n: usize| Recipe {
        id: format!("p{n}").parse().expect("a letter followed by digits is a valid ID"),
        version: 0,
        title: format!("Pizza {n} of the reference set"),
        prep_ms: chance.between(45_000, 90_000),
        transfer_ms: 8_000,
        bake_ms: chance.between(150_000, 270_000),
        window_ms: 25_000,
        stale_ms: 900_000,
        finish_ms: chance.between(30_000, 60_000),
        oven_program: "reference".to_owned(),
        gates: Gates::default(),
        allergens: Default::default(),
        uses: Default::default(),
        sizes: Default::default(),
        options: Default::default(),
        params: Default::default(),
        price: None,
        bake_temp_c: None,
        kind: Default::default(),
        category: String::new(),
        holding_ms: None,
        is_removed: false,
        allergens_unconfirmed: false,
        allergen_details: Default::default(),
        option_allergen_details: Default::default(),
        free_of: None,
        option_free_of: Default::default(),
        allergen_law: None,
        remove_precautions: Default::default(),
    };
    (0..pizzas).map(&mut recipe).collect()
}

/// Rate at which orders arrive.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rate {
    /// Pizzas per hour outside the peak.
    pub pizzas_per_hour: f64,
    /// Length of the ordering period.
    pub span_ms: Millis,
    /// Rate multiplier during the peak.
    pub peak: f64,
    /// Maximum number of pizzas in an order.
    pub items_max: u64,
}

/// Returns orders that arrive independently of each other (a Poisson process), with a peak in the middle third of the ordering period.
pub fn at_rate(menu: &[Recipe], rate: Rate, seed: u64) -> Vec<Arrival> {
    at_rate_with_peak(menu, rate, rate.span_ms / 3..2 * rate.span_ms / 3, seed)
}

/// Like `at_rate`, but the peak period is given by the `peak` argument. Its times are measured from the start of the run.
pub fn at_rate_with_peak(menu: &[Recipe], rate: Rate, peak: Range<Millis>, seed: u64) -> Vec<Arrival> {
    let mut chance = Chance::new(seed ^ 0x5EED_0F0D_DE55);
    let items_mean = (1 + rate.items_max) as f64 / 2.0;
    let orders_per_ms = rate.pizzas_per_hour / items_mean / 3_600_000.0;
    let most = orders_per_ms * rate.peak.max(1.0);
    let mut arrivals = Vec::new();
    let mut at = 0;
    loop {
        at += chance.span((1.0 / most).round() as Millis).max(1);
        if at >= rate.span_ms {
            return arrivals;
        }
        let in_peak = peak.contains(&at);
        let now = orders_per_ms * if in_peak { rate.peak } else { 1.0 };
        if chance.unit() < now / most {
            let count = chance.between(1, rate.items_max);
            let items = (0..count).map(|_| menu[chance.between(0, menu.len() as u64 - 1) as usize].id.clone());
            arrivals.push(Arrival { at, items: items.collect(), promise_ms: None, priority: 0, is_for_later: false });
        }
    }
}

/// Scales the number of orders to `percent` percent by dropping or duplicating orders at random. A duplicate arrives up to ten minutes
/// after its original.
pub fn scale(arrivals: Vec<Arrival>, percent: u32, seed: u64) -> Vec<Arrival> {
    let mut chance = Chance::new(seed ^ 0x5CA1_ED00);
    let mut scaled = Vec::new();
    for arrival in arrivals {
        for copy in 0..percent / 100 + u32::from(chance.happens(u64::from(percent % 100) * 10)) {
            let delay = if copy == 0 { 0 } else { chance.between(0, 600_000) };
            scaled.push(Arrival { at: arrival.at + delay, ..arrival.clone() });
        }
    }
    scaled.sort_by_key(|a| a.at);
    scaled
}

#[cfg(test)]
mod tests {
    use super::*;
    use brigade_kitchen::recipe::built_in_menu;

    #[test]
    fn scale_adds_or_drops_orders() {
        let arrivals = at_once(&built_in_menu(), 1_000, None);
        assert_eq!(scale(arrivals.clone(), 100, 1), arrivals);
        for (percent, expected) in [(50, 450..550), (130, 1_250..1_350), (200, 2_000..2_001)] {
            let scaled = scale(arrivals.clone(), percent, 1);
            assert!(expected.contains(&scaled.len()) && scaled.is_sorted_by_key(|a| a.at), "{percent}");
        }
    }

    #[test]
    fn arrivals_match_base_and_peak_rates() {
        let menu = built_in_menu();
        let rate = Rate { pizzas_per_hour: 60.0, span_ms: 30 * 3_600_000, peak: 2.0, items_max: 3 };
        let arrivals = at_rate(&menu, rate, 3);
        let pizzas = |from: u64, to: u64| {
            arrivals.iter().filter(|a| (from..to).contains(&(a.at / 3_600_000))).map(|a| a.items.len()).sum::<usize>()
        };
        assert!((540..660).contains(&pizzas(0, 10)), "{}", pizzas(0, 10));
        assert!((1_100..1_300).contains(&pizzas(10, 20)), "{}", pizzas(10, 20));
    }
}
