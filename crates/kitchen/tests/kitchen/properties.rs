//! Runs random steps on a simulated kitchen. After every entry, the invariants must hold and the replicas must be identical. No physical
//! step may be done twice. Once all faults have been repaired, every accepted order must reach a final status.
//!
//! `PROPTEST_CASES=5000 cargo heavy --test kitchen properties` runs more cases.

use proptest::prelude::*;
use proptest::test_runner::{Config, TestCaseError};

use crate::chaos::{self, Step};
use crate::line::Line;

/// Number of cases in a normal run.
const CASES: u32 = 120;

fn config() -> Config {
    let cases = std::env::var("PROPTEST_CASES").ok().and_then(|n| n.parse().ok()).unwrap_or(CASES);
    Config { cases, failure_persistence: None, max_shrink_iters: 2_000, ..Config::default() }
}

/// Strings that must appear in the traces, one per kind of event. If a string never appears, the random runs do not cover that event.
const MUST_OCCUR: [&str; 21] = [
    "AttemptUnknown",
    "NEVER_NAMED",
    "PROVEN_BY_TIME",
    "REBOOTED",
    "CANCELLED",
    "REJECTED_",
    "Where is pizza",
    "There is an object in",
    "No camera judged",
    "fails on different devices",
    "is not for the customer",
    "reported an emergency stop",
    "JudgedBad",
    "RemakePizza",
    "BakeFailed",
    "Dropped",
    "reason: Stale",
    "reason: Burnt",
    "status: Returned",
    "Escalated",
    "it passed its self-test",
];

fn run(steps: &[Step]) -> Result<(), String> {
    play(steps).1
}

fn play(steps: &[Step]) -> (Line, Result<(), String>) {
    let mut line = Line::mixed();
    line.order("first", &["seen", "plain"]);
    for step in steps {
        chaos::play(&mut line, step);
        if let Some(wrong) = line.wrong() {
            return (line, Err(wrong));
        }
    }
    chaos::heal(&mut line);
    let verdict = chaos::judge(&line);
    (line, verdict)
}

#[test]
fn random_runs_exercise_every_kind_of_fault() {
    use proptest::strategy::ValueTree;
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let mut missing: Vec<&str> = MUST_OCCUR.to_vec();
    for _ in 0..300 {
        let steps = chaos::steps().new_tree(&mut runner).expect("steps can be generated").current();
        let (line, verdict) = play(&steps);
        verdict.expect("the run must not violate any invariant");
        missing.retain(|word| !line.trace.iter().any(|l| l.contains(word)));
        if missing.is_empty() {
            return;
        }
    }
    panic!("no run covered {missing:?}");
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn every_order_ends_after_random_faults_are_repaired(steps in chaos::steps()) {
        run(&steps).map_err(TestCaseError::fail)?;
    }
}
