//! Instances for the benchmark: the reference set, and random hybrid flow shops as in the literature.

use brigade_kitchen::Recipe;
use brigade_kitchen::recipe::built_in_menu;
use brigade_simulate::arrivals::reference_menu;
use brigade_simulate::chance::Chance;

/// A group of similar instances that share a line layout.
pub struct Set {
    /// Name in the printed table.
    pub name: String,
    /// Line layout, such as 2/4/2.
    pub line: &'static str,
    /// Rate at which orders arrive, as a percentage of the line's capacity. Each order has 1 to 4 pizzas. If None, one pizza of each recipe
    /// is ordered at the start of the run.
    pub load_percent: Option<u32>,
    /// The menu of each instance.
    pub instances: Vec<Vec<Recipe>>,
}

/// Line layouts in the reference set. In the last two, robots compete for ovens.
const LINES: [&str; 6] = ["2/4/2", "3/4/1", "4/4/2", "6/10/3", "4/2/4", "6/3/6"];

/// The reference set: prep 45 to 90 s, bake 150 to 270 s, finish 30 to 60 s, transfer 8 s, window 25 s.
pub fn reference() -> Vec<Set> {
    let instances = || (0..12).map(|seed| reference_menu(150, seed)).collect();
    LINES
        .into_iter()
        .map(|line| Set { name: line.to_owned(), line, load_percent: None, instances: instances() })
        .collect()
}

/// Random orders from the built-in menu. The runs at 80% load measure the spread: the time from when an order's first pizza is packed until
/// its last one is. The runs at 200% load measure how much throughput is lost by keeping the spread low.
pub fn orders() -> Vec<Set> {
    let set = |line, load| Set {
        name: format!("{line} {load}%"),
        line,
        load_percent: Some(load),
        instances: vec![built_in_menu(); 12],
    };
    LINES[..4].iter().flat_map(|line| [set(*line, 80), set(*line, 200)]).collect()
}

/// Random hybrid flow shops, generated as in J. Carlier and E. Neron, "An exact method for solving the multi-processor flow-shop", RAIRO
/// Operations Research 34 (2000): 10 or 15 jobs, and times chosen uniformly at random from 3 to 20 units of ten seconds. Each stage has
/// three machines, except for one bottleneck stage in layouts a to c.
///
/// The paper's instances have five or ten stages, whereas ours have three, like the kitchen. In addition, transfers take 8 s and occupy
/// both devices, there is no buffer between stages, and a baked pizza may stay in the oven for at most 25 s.
pub fn shops() -> Vec<Set> {
    let mut sets = Vec::new();
    for jobs in [10, 15] {
        for (layout, line) in [("a", "3/1/3"), ("b", "1/3/3"), ("c", "3/2/3"), ("d", "3/3/3")] {
            let instances = (0..10).map(|seed| shop(jobs, seed)).collect();
            sets.push(Set { name: format!("j{jobs}c3{layout} {line}"), line, load_percent: None, instances });
        }
    }
    sets
}

fn shop(jobs: usize, seed: u64) -> Vec<Recipe> {
    let mut chance = Chance::new(seed * 31 + jobs as u64);
    let mut times = || 10_000 * chance.between(3, 20);
    let with_random_times = |mut recipe: Recipe| {
        (recipe.prep_ms, recipe.bake_ms, recipe.finish_ms) = (times(), times(), times());
        recipe
    };
    reference_menu(jobs, seed).into_iter().map(with_random_times).collect()
}
