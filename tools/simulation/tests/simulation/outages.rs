//! Measures how many pizzas are lost if the controllers can't communicate for a while. Baking continues in the meantime. The kitchens run
//! at real-time speed.
//!
//! `cargo heavy --test simulation -- --ignored --nocapture outages` prints the table in
//! docs/develop/reliability.md. `OUTAGE_MS` and `RULES` select a single row. `TRACE=1` prints the runs that lost a pizza.

use brigade_kitchen::{Millis, OrderStatus, Rules};

use crate::agenda::Event;
use crate::run::Simulation;

/// Number of simulated kitchens for each figure, unless SEEDS is set.
const KITCHENS: u64 = 100;

/// The longest outage that must cost no pizza.
const HARMLESS_MS: Millis = 20_000;

/// Pizza losses, summed over all simulated kitchens.
#[derive(Default)]
struct Cost {
    /// Number of pizzas that were discarded and remade.
    remade: u32,
    /// Number of pizzas that burnt in their ovens.
    burnt: usize,
    /// Number of burnt pizzas that were served.
    served: usize,
}

fn cost(seeds: u64, rules: Rules, span_ms: Millis) -> Cost {
    let mut cost = Cost::default();
    for seed in 0..seeds {
        let mut sim = Simulation::new(seed, setting::<u8>("TRACE").is_some(), Some(rules));
        if span_ms > 0 {
            sim.agenda.at(480_000 + seed * 1_777 % 180_000, Event::Outage(span_ms));
        }
        sim.run_to_end();
        let node = sim.in_charge().expect("a node is in charge at the end");
        let archive = &sim.nodes[node].archive;
        let ended =
            sim.orders.iter().filter_map(|o| brigade_kitchen::orders::order::archived_order(archive, &o.new.id));
        let ready = ended.filter(|a| a.order.status == OrderStatus::Ready).flat_map(|a| a.order.pizzas);
        let is_burnt = |pizza: &String| sim.checks.spoiled.get(pizza).is_some_and(|why| why == "burnt");
        cost.served += ready.map(|pizza| pizza.to_string()).filter(is_burnt).count();
        cost.burnt += sim.checks.spoiled.values().filter(|why| *why == "burnt").count();
        if sim.trace.is_on && sim.checks.remade > 0 {
            println!("seed {seed}\n{}", sim.trace.lines.join("\n"));
        }
        cost.remade += sim.checks.remade;
    }
    cost
}

fn setting<T: std::str::FromStr>(name: &str) -> Option<T> {
    std::env::var(name).ok()?.parse().ok()
}

#[test]
#[ignore = "takes minutes: see the top of this file"]
fn measure_pizzas_lost_in_outages() {
    let seeds = setting("SEEDS").unwrap_or(KITCHENS);
    println!("{seeds} kitchens per row; pizzas per kitchen: remade, burnt in the oven");
    for span_ms in setting("OUTAGE_MS").map_or(vec![0, 5_000, 20_000, 60_000, 120_000], |ms| vec![ms]) {
        for rules in setting("RULES").map_or(vec![Rules::NEWEST], |rules| vec![Rules(rules)]) {
            let Cost { remade, burnt, served } = cost(seeds, rules, span_ms);
            let each = |count: usize| count as f64 / seeds as f64;
            println!("{:>4} s  rules {rules}  {:6.2} {:6.2}", span_ms / 1_000, each(remade as usize), each(burnt));
            assert_eq!(served, 0, "burnt pizzas were handed out");
            assert!(span_ms > HARMLESS_MS || (remade, burnt) == (0, 0), "a short outage has cost pizzas");
        }
    }
}
