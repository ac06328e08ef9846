//! Generates the orders for a simulation: as one initial batch, at random with a peak period, or from a file.

use crate::kitchen::recipe::Gates;
use crate::kitchen::{Millis, Recipe, RecipeId};

use super::chance::Chance;
use super::plan::{Arrival, BadPlan};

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

/// Returns recipes like those in the reference set (docs/plan/scheduling.md): random times, a window of 25 s, no cameras. Every pizza in
/// the set has its own recipe, so that the kitchen can't learn times from previous pizzas.
pub fn reference_menu(pizzas: usize, seed: u64) -> Vec<Recipe> {
    let mut chance = Chance::new(seed.wrapping_mul(7_919).wrapping_add(13));
    let mut recipe = |n: usize| Recipe {
        id: format!("p{n}").parse().expect("a letter and a number are a valid ID"),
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
        is_removed: false,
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
    /// Rate multiplier for the middle third of `span_ms`.
    pub peak: f64,
    /// Maximum number of pizzas in an order.
    pub items_max: u64,
}

/// Returns orders that arrive independently of each other (a Poisson process), with a peak in the middle third of the time.
pub fn at_rate(menu: &[Recipe], rate: Rate, seed: u64) -> Vec<Arrival> {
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
        let in_peak = (rate.span_ms / 3..2 * rate.span_ms / 3).contains(&at);
        let now = orders_per_ms * if in_peak { rate.peak } else { 1.0 };
        if chance.unit() < now / most {
            let count = chance.between(1, rate.items_max);
            let items = (0..count).map(|_| menu[chance.between(0, menu.len() as u64 - 1) as usize].id.clone());
            arrivals.push(Arrival { at, items: items.collect(), promise_ms: None, priority: 0, is_for_later: false });
        }
    }
}

/// Parses orders, one per line: `seconds recipe[,recipe…] [promise_seconds] [priority]`. `#` begins a comment.
pub fn from_text(text: &str, menu: &[Recipe]) -> Result<Vec<Arrival>, BadPlan> {
    let mut arrivals = Vec::new();
    for (number, line) in text.lines().enumerate() {
        let line = line.split('#').next().unwrap_or("").trim();
        if !line.is_empty() {
            let arrival = from_line(line, menu).map_err(|why| BadPlan(format!("line {}: {why}", number + 1)))?;
            arrivals.push(arrival);
        }
    }
    arrivals.sort_by_key(|a: &Arrival| a.at);
    Ok(arrivals)
}

fn from_line(line: &str, menu: &[Recipe]) -> Result<Arrival, String> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let [at, items, rest @ ..] = words.as_slice() else {
        return Err("use: seconds recipe[,recipe] [promise_seconds] [priority]".to_owned());
    };
    let seconds = |text: &str| {
        let seconds = text.parse::<f64>().ok().filter(|s| (0.0..=1e7).contains(s));
        seconds.map(|s| (s * 1_000.0) as Millis).ok_or_else(|| format!("{text:?} is not a number of seconds"))
    };
    let recipe = |name: &str| -> Result<RecipeId, String> {
        let known = menu.iter().find(|r| r.id.as_str() == name).map(|r| r.id.clone());
        known.ok_or_else(|| format!("{name:?} is not on the menu"))
    };
    Ok(Arrival {
        is_for_later: false,
        at: seconds(at)?,
        items: items.split(',').map(recipe).collect::<Result<_, _>>()?,
        promise_ms: rest.first().map(|text| seconds(text)).transpose()?,
        priority: match rest.get(1) {
            Some(text) => text.parse().map_err(|_| format!("{text:?} is not a priority: use -128 to 127"))?,
            None => 0,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kitchen::recipe::built_in_menu;

    #[test]
    fn from_text_parses_orders_and_reports_error_line() {
        let menu = built_in_menu();
        let text = "# evening\n90 funghi,diavola 1200 5\n0 margherita  # first\n";
        let arrivals = from_text(text, &menu).unwrap();
        assert_eq!(arrivals.iter().map(|a| a.at).collect::<Vec<_>>(), [0, 90_000]);
        assert_eq!((arrivals[1].promise_ms, arrivals[1].priority), (Some(1_200_000), 5));
        let wrong = from_text("0 margherita\n5 hawaii", &menu).unwrap_err();
        assert_eq!(wrong.to_string(), "line 2: \"hawaii\" is not on the menu");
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
