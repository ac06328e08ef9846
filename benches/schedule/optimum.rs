//! Prints the problem instances for the solver in benches/optimum, as a single JSON object. The object also includes the makespan that the
//! kitchen achieves on each instance.

use brigade_kitchen::recipe::NMinusOne;
use brigade_simulate::arrivals::{at_once, reference_menu};
use brigade_simulate::{Plan, run};

/// Problem sizes: each line layout is paired with two pizza counts. The counts are small enough for the solver to handle.
const SIZES: [(&str, [usize; 2]); 3] = [("1/2/1", [6, 8]), ("2/3/1", [6, 8]), ("2/4/2", [7, 9])];
/// Seeds for the instances of each size.
const SEEDS: std::ops::Range<u64> = 0..5;

/// Writes the instances to standard output.
pub fn write() {
    let mut instances = Vec::new();
    for (line, sizes) in SIZES {
        for pizzas in sizes {
            instances.extend(SEEDS.map(|seed| instance(line, pizzas, seed)));
        }
    }
    let layouts = serde_json::json!(super::layouts::list_instances());
    println!("{{\"instances\": [\n{}\n], \"layouts\": {layouts}}}", instances.join(",\n"));
}

fn instance(line: &str, pizzas: usize, seed: u64) -> String {
    let menu = reference_menu(pizzas, seed + 100);
    let mut plan = Plan::new(line.parse().expect("every line in SIZES is valid"), menu.clone());
    plan.arrivals = at_once(&menu, pizzas, Some(24 * 3_600_000));
    plan.settings.n_minus_one = NMinusOne::Priced;
    let outcome = run(&plan);
    let jobs: Vec<[u64; 3]> = menu.iter().map(|r| [r.prep_ms, r.bake_ms, r.finish_ms]).collect();
    format!(
        "{{\"line\": \"{line}\", \"seed\": {seed}, \"transfer_ms\": {}, \"window_ms\": {}, \"jobs_ms\": {jobs:?}, \"bound_ms\": {}, \
         \"makespan_ms\": {}, \"burnt\": {}}}",
        menu[0].transfer_ms, menu[0].window_ms, outcome.lower_bound_ms, outcome.makespan_ms, outcome.burnt
    )
}
