//! Measures the difference between the requested and the actual ready times of scheduled orders, at 80% load. Uses the real state machine,
//! scheduler and recipe times.

use brigade_kitchen::recipe::built_in_menu;
use brigade_simulate::arrivals::{Rate, at_rate};
use brigade_simulate::{Plan, run};

const HOUR: u64 = 3_600_000;

/// Simulates a period of service in which every fifth order is placed an hour in advance. Returns the lateness of each scheduled order, in
/// seconds.
fn measure_lateness(line: &str, hours: u64, seed: u64) -> Vec<i64> {
    let mut plan = Plan { seed, noise_permille: 100, ..Plan::new(line.parse().unwrap(), built_in_menu()) };
    let pizzas_per_hour = 0.8 * plan.line.steady_rate(&plan.menu).unwrap().milli_per_hour as f64 / 1_000.0;
    plan.arrivals = at_rate(&plan.menu, Rate { pizzas_per_hour, span_ms: hours * HOUR, peak: 1.0, items_max: 3 }, seed);
    for (n, arrival) in plan.arrivals.iter_mut().enumerate() {
        match n % 5 {
            4 => (arrival.is_for_later, arrival.promise_ms) = (true, Some(HOUR)),
            _ => arrival.at += HOUR,
        }
    }
    plan.arrivals.sort_by_key(|arrival| arrival.at);
    let outcome = run(&plan);
    assert_eq!(outcome.refused_why, None);
    let later = outcome.order_results.iter().filter(|order| order.promised_at - order.placed_at == HOUR);
    later.map(|order| (order.ready_at.unwrap() as i64 - order.promised_at as i64) / 1_000).collect()
}

fn assert_punctual(line: &str, hours: u64, seeds: u64) {
    let mut all: Vec<i64> = (0..seeds).flat_map(|seed| measure_lateness(line, hours, seed)).collect();
    all.sort_unstable();
    let punctual = all.iter().filter(|late_s| late_s.abs() <= 120).count();
    let percentiles = [0, 5, 50, 95, 100].map(|percent| all[(all.len() - 1) * percent / 100]);
    println!(
        "{line}: {punctual} of {} within 2 minutes; seconds late (min, p5, median, p95, max): {percentiles:?}",
        all.len()
    );
    assert!(punctual * 100 >= all.len() * 99, "{all:?}");
}

#[test]
fn scheduled_orders_are_ready_within_two_minutes_of_requested_time() {
    assert_punctual("2/4/2", 4, 1);
}

#[test]
#[ignore = "simulates 160 hours: make long-later"]
fn scheduled_orders_are_on_time_across_many_simulated_days() {
    assert_punctual("2/4/2", 8, 15);
    assert_punctual("4/8/4", 8, 5);
}
