//! Measures how many commands per second one core can apply. The kitchen has 1,000 open pizzas, and the schedule is recomputed after every
//! entry.
//!
//! Run `cargo bench --bench core`. The simulated devices go through the same states as real ones, only faster, so the mix of reports,
//! orders and deadlines is realistic. `apply` encodes the rows as usual, but they are not written to disk.

mod line;

use std::time::Duration;

use line::Bench;

/// Number of pizzas that are open at any time.
const OPEN: u32 = 1_000;

fn main() {
    for (name, before, ovens, after, cameras) in [
        ("default line (2 robots before and 2 after the ovens, 4 ovens, 3 cameras)", 2, 4, 2, 3),
        ("50 devices (12 robots before and 12 after the ovens, 20 ovens, 6 cameras)", 12, 20, 12, 6),
    ] {
        let mut bench = Bench::new([before, ovens, after, cameras], OPEN);
        bench.run(5_000);
        (bench.spent, bench.applied, bench.bytes) = (Duration::ZERO, 0, 0);
        bench.run(60_000);
        let per_second = bench.applied as f64 / bench.spent.as_secs_f64();
        println!(
            "{name}: {per_second:.0} commands/s, {:.1} us and {} bytes of rows per command, {} pizzas packed",
            bench.spent.as_secs_f64() * 1e6 / bench.applied as f64,
            bench.bytes / bench.applied,
            bench.kitchen.meta().packed
        );
    }
}
