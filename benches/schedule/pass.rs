//! Measures one scheduling pass with 50 devices and 64 to 5,000 open pizzas. The time must not increase with the length of the queue.

use std::time::Duration;

use super::line::Bench;

/// Numbers of before-oven robots, ovens, after-oven robots and cameras.
const DEVICES: [u8; 4] = [12, 20, 12, 6];

/// Prints the latency of full scheduling passes. An entry triggers a full pass if a before-oven robot is idle.
pub fn measure() {
    println!("Time to apply one entry with a full scheduling pass, for 50 devices, in microseconds");
    println!(
        "{:>12} {:>8} {:>8} {:>8} {:>8} {:>8} {:>12}",
        "open pizzas", "passes", "p50", "p95", "p99", "max", "all entries"
    );
    for open in [64, 500, 1_000, 5_000] {
        let mut bench = Bench::new(DEVICES, open);
        bench.run(5_000 + u64::from(open));
        (bench.spent, bench.applied) = (Duration::ZERO, 0);
        bench.passes.clear();
        bench.run(30_000);
        let mut passes = std::mem::take(&mut bench.passes);
        passes.sort_unstable();
        let at = |percent: usize| passes.get((passes.len() * percent / 100).min(passes.len().saturating_sub(1)));
        let us = |time: Option<&Duration>| time.map_or(0.0, |t| t.as_secs_f64() * 1e6);
        let mean = bench.spent.as_secs_f64() * 1e6 / bench.applied as f64;
        let [p50, p95, p99, max] = [50, 95, 99, 100].map(|percent| us(at(percent)));
        println!("{open:>12} {:>8} {p50:>8.1} {p95:>8.1} {p99:>8.1} {max:>8.1} {mean:>12.1}", passes.len());
    }
    println!();
}
