//! Measures the schedules of the ready-made lines, with timed bakes and no failures. Also prints their instances for benches/optimum.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use brigade::cli::floor::parse_line;
use brigade_device_sim::line::READY_MADE;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Event, Kitchen};
use brigade_simulate::arrivals::{at_once, reference_menu};
use brigade_simulate::{Outcome, Plan, record_log, run};

const SEEDS: std::ops::Range<u64> = 0..5;

fn create_plan(name: &str, pizzas: usize, seed: u64) -> Plan {
    let line = parse_line(name).expect("the ready-made lines are valid");
    let mut plan = Plan { has_timed_bakes: true, seed, ..Plan::new(line, reference_menu(pizzas, seed + 100)) };
    line.floor.expect("the line comes from a file").assign_programs(&mut plan.menu);
    // The solver works in whole seconds.
    plan.menu
        .iter_mut()
        .flat_map(|r| [&mut r.prep_ms, &mut r.bake_ms, &mut r.finish_ms])
        .for_each(|ms| *ms -= *ms % 1_000);
    plan.arrivals = at_once(&plan.menu, pizzas, Some(24 * 3_600_000));
    plan
}

pub fn measure() {
    println!("Ready-made lines, 150 pizzas ordered at the start, means of 5 seeds");
    println!(
        "{:<14} {:>6} {:>9} {:>9} {:>6} {:>7} {:>13}",
        "line", "noise", "pizzas/h", "to bound", "burnt", "remade", "decision p99"
    );
    for ((name, _), noise) in READY_MADE.into_iter().flat_map(|line| [(line, 0), (line, 10)]) {
        let plans: Vec<Plan> =
            SEEDS.map(|seed| Plan { noise_permille: 10 * noise, ..create_plan(name, 150, seed) }).collect();
        let outcomes: Vec<Outcome> = plans.iter().map(run).collect();
        let mean = |of: fn(&Outcome) -> f64| outcomes.iter().map(of).sum::<f64>() / outcomes.len() as f64;
        let (rate, ratio) = (mean(|o| o.pizzas_per_hour), mean(|o| o.makespan_by_bound));
        let (burnt, remade) = (mean(|o| o.burnt as f64), mean(|o| o.remade as f64));
        let mut times: Vec<Duration> = plans.iter().flat_map(time_decisions).collect();
        times.sort_unstable();
        println!(
            "{name:<14} {noise:>5}% {rate:>9.1} {ratio:>9.3} {burnt:>6.1} {remade:>7.1} {:>13.0?}",
            times[times.len() * 99 / 100]
        );
    }
    println!();
}

/// Returns the time to apply each entry that changes the state of a pizza, and so makes the planner decide again.
fn time_decisions(plan: &Plan) -> Vec<Duration> {
    let (mut kitchen, archive) = (Kitchen::default(), InMemory::default());
    let time = |(entry, index)| {
        let began = Instant::now();
        let applied = kitchen.apply(index, entry, &archive);
        applied.events.iter().any(|event| matches!(event, Event::PizzaChanged { .. })).then(|| began.elapsed())
    };
    record_log(plan).iter().zip(1..).filter_map(time).collect()
}

/// Returns small instances, each with the makespan that the kitchen achieves.
pub fn list_instances() -> Vec<Value> {
    let describe = |name: &str, pizzas, seed| {
        let plan = create_plan(name, pizzas, seed);
        let (floor, outcome) = (plan.line.floor.expect("the line comes from a file"), run(&plan));
        json!({
            "line": name, "devices": floor.devices, "shelves": floor.shelves, "pizzas": plan.menu,
            "makespan_ms": outcome.makespan_ms, "bound_ms": outcome.lower_bound_ms, "remade": outcome.remade,
        })
    };
    let sizes = READY_MADE.into_iter().flat_map(|(name, _)| [(name, 5), (name, 7)]);
    sizes.flat_map(|(name, pizzas)| SEEDS.map(move |seed| describe(name, pizzas, seed))).collect()
}
