//! Prints the results for each instance set and scheduling policy under three conditions: exact task durations, noisy task durations, and
//! robot failures.

use brigade_kitchen::Settings;
use brigade_kitchen::recipe::NMinusOne;
use brigade_simulate::arrivals::{Rate, at_once, at_rate};
use brigade_simulate::plan::{Arrival, Failures};
use brigade_simulate::{Outcome, Plan, run};

use super::sets::Set;

/// How a run deviates from the planned task durations.
#[derive(Clone, Copy)]
struct Times {
    name: &'static str,
    noise_permille: u64,
    failures: Failures,
}

const NEVER: Failures = Failures { robots_mtbf_ms: 0, ovens_mtbf_ms: 0, mttr_ms: 0, bad_permille: 0 };
/// Each robot fails every 30 minutes on average, for five minutes.
const ROBOTS: Failures = Failures { robots_mtbf_ms: 1_800_000, mttr_ms: 300_000, ..NEVER };

const ALL_TIMES: [Times; 3] = [
    Times { name: "as planned", noise_permille: 0, failures: NEVER },
    Times { name: "10% noise", noise_permille: 100, failures: NEVER },
    Times { name: "robots fail", noise_permille: 0, failures: ROBOTS },
];

/// Policies to compare, as (N-1 policy, shelf slots, label).
const POLICIES: [(NMinusOne, u8, &str); 4] = [
    (NMinusOne::Off, 0, "off"),
    (NMinusOne::Priced, 0, "priced"),
    (NMinusOne::Priced, 4, "priced+4"),
    (NMinusOne::Strict, 0, "strict"),
];

/// Totals across all instances in a set.
#[derive(Default)]
struct Sum {
    runs: f64,
    packed: f64,
    burnt: f64,
    remade: f64,
    by_bound: f64,
    by_bound_max: f64,
    flow_p95_ms: f64,
    device_failures: f64,
    per_hour: f64,
    spread_p90_ms: f64,
    quotes_kept: f64,
    quotes: f64,
}

/// Simulates all sets with each policy, and prints the results as a table.
pub fn print(title: &str, sets: &[Set]) {
    println!("{title}");
    let head = [
        "line", "policy", "times", "burnt", "burnt %", "remade", "/bound", "worst", "p95 min", "failures", "per hour",
        "spread s", "by p95 %",
    ];
    println!("{}", row(&head.map(str::to_owned)));
    for times in ALL_TIMES {
        for set in sets {
            for (policy, shelf, name) in POLICIES {
                let sum = sum(set, policy, shelf, times);
                println!("{}", row(&sum.cells(&set.name, name, times.name)));
            }
        }
    }
    println!();
}

/// Returns random orders that would keep the line busy for 2.4 hours at full capacity. `percent` sets the load: at 80%, for example, the
/// orders arrive over 3 hours.
fn order_at_load(plan: &Plan, percent: u32, seed: u64) -> Vec<Arrival> {
    let limit = plan.line.steady_rate(&plan.menu).expect("every line in a set can cook").milli_per_hour;
    let pizzas_per_hour = limit as f64 * f64::from(percent) / 100_000.0;
    at_rate(
        &plan.menu,
        Rate { pizzas_per_hour, span_ms: 240 * 3_600_000 / u64::from(percent), peak: 1.0, items_max: 4 },
        seed,
    )
}

fn sum(set: &Set, policy: NMinusOne, shelf: u8, times: Times) -> Sum {
    let mut sum = Sum::default();
    for (seed, menu) in (0..).zip(&set.instances) {
        let mut plan = Plan::new(set.line.parse().expect("every line in a set is valid"), menu.clone());
        plan.arrivals = match set.load_percent {
            Some(percent) => order_at_load(&plan, percent, seed),
            None => at_once(menu, menu.len(), Some(24 * 3_600_000)),
        };
        // Accept every order, because the benchmark measures the time until all pizzas are packed.
        plan.settings = Settings {
            n_minus_one: policy,
            open_pizzas_max: 100_000,
            admit_late_ms: 30 * 24 * 3_600_000,
            shelves: (shelf > 0)
                .then(|| ("shelf1".parse().expect("shelf1 is a valid ID"), shelf))
                .into_iter()
                .collect(),
            ..Settings::default()
        };
        (plan.noise_permille, plan.failures, plan.seed) = (times.noise_permille, times.failures, seed);
        sum.add(&run(&plan));
    }
    sum
}

impl Sum {
    fn add(&mut self, outcome: &Outcome) {
        self.runs += 1.0;
        self.packed += outcome.packed as f64;
        self.burnt += outcome.burnt as f64;
        self.remade += outcome.remade as f64;
        self.by_bound += outcome.makespan_by_bound;
        self.by_bound_max = self.by_bound_max.max(outcome.makespan_by_bound);
        self.flow_p95_ms += outcome.flow_p95_ms as f64;
        self.device_failures += outcome.device_failures as f64;
        self.per_hour += outcome.pizzas_per_hour;
        self.spread_p90_ms += outcome.spread_p90_ms as f64;
        self.quotes_kept += outcome.quotes_kept as f64;
        self.quotes += (outcome.quotes_kept + outcome.quotes_missed) as f64;
    }

    fn cells(&self, line: &str, policy: &str, times: &str) -> [String; 13] {
        [
            line.to_owned(),
            policy.to_owned(),
            times.to_owned(),
            format!("{:.0}", self.burnt),
            format!("{:.2}", 100.0 * self.burnt / self.packed.max(1.0)),
            format!("{:.0}", self.remade),
            format!("{:.3}", self.by_bound / self.runs),
            format!("{:.3}", self.by_bound_max),
            format!("{:.1}", self.flow_p95_ms / self.runs / 60_000.0),
            format!("{:.0}", self.device_failures),
            format!("{:.1}", self.per_hour / self.runs),
            format!("{:.0}", self.spread_p90_ms / self.runs / 1_000.0),
            if self.quotes > self.runs {
                format!("{:.1}", 100.0 * self.quotes_kept / self.quotes)
            } else {
                "-".to_owned()
            },
        ]
    }
}

fn row(cells: &[String; 13]) -> String {
    let [first, policy, times, numbers @ ..] = cells;
    let numbers: Vec<String> = numbers.iter().map(|cell| format!("{cell:>8}")).collect();
    format!("{first:14} {policy:9} {times:12} {}", numbers.join(" "))
}
