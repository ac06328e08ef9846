//! A few seeds for `make test`. They differ from those of the sweeps, so that CI runs no seed twice.

use brigade_device_sim::line::{Line, READY_MADE};

use crate::many::{Plan, run_many};
use crate::run::{Simulation, finish, run};

const ONE_SEED: Plan = Plan { from: 1_000, count: 1, is_shown: false, stops_early: false };

#[test]
fn default_line_survives_a_few_seeds() {
    let seen = run_many(&Plan { count: 3, ..ONE_SEED }, &run);
    seen.assert_occurred(&["leaders killed"]);
}

#[test]
fn each_ready_made_line_survives_a_seed() {
    for (name, _) in READY_MADE {
        println!("line {name}");
        let line = Line::load(name.as_ref()).expect("the line is valid");
        run_many(&ONE_SEED, &|seed, is_shown| finish(seed, Simulation::with_line(seed, is_shown, None, Some(&line))));
    }
}
