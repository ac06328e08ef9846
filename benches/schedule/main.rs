//! Benchmarks the scheduler. Reports the numbers of burnt and remade pizzas, the ratio of the makespan to its lower bound, and the duration
//! of a scheduling pass.
//!
//! Run `cargo bench --bench schedule` or `make bench-schedule`. Pass an argument to run only one part: `reference`, `orders`, `shops`,
//! `layouts` or `pass`. The argument `optimum` writes the instances for benches/optimum as JSON, with the kitchen's makespans. The
//! benchmarks only print results, and fail only if their line stands still.

mod layouts;
#[path = "../line/mod.rs"]
mod line;
mod optimum;
mod pass;
mod sets;
mod table;

/// Baseline results for other scheduling policies on the reference set. They come from an earlier model without noise or failures.
const BASELINE: &str = "\
For comparison, the reference set without noise or failures (an earlier model, 150 pizzas):
  loading each pizza into any free oven burns 3.3% of the pizzas at 2/4/2, 44.6% at 3/4/1, 4.1% at 4/4/2, 11% at 6/10/3;
  reserving a robot for the unload before each load burns none, and takes 1.05, 1.11, 1.02, 1.08 times the bound.
";

fn main() {
    // Ignore arguments that start with `--`, because cargo passes --bench.
    let words: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with("--")).collect();
    let wants = |part: &str| words.is_empty() || words.iter().any(|word| word == part);
    if words.iter().any(|word| word == "optimum") {
        optimum::write();
        return;
    }
    if wants("pass") {
        pass::measure();
    }
    if wants("layouts") {
        layouts::measure();
    }
    if wants("reference") {
        table::print("Reference set, 150 pizzas ordered at the start, averaged over 12 seeds", &sets::reference());
        println!("{BASELINE}");
    }
    if wants("orders") {
        table::print("Orders of 1 to 4 pizzas, built-in menu, means of 12 seeds", &sets::orders());
    }
    if wants("shops") {
        table::print("Hybrid flow shops, all pizzas ordered at the start, means of 10 instances", &sets::shops());
    }
}
