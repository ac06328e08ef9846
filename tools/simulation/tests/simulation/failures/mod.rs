//! Enumerates the ways in which devices can fail, instead of sampling them. Every case runs with no person for several minutes, and again
//! with a slow one.
//!
//! `make test-all` runs a sample of the single failures. `make long-failures` runs all of them, and the pairs.

mod cases;
mod judge;
pub mod person;
mod trial;

use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};

pub use cases::{Breakdown, Failure, list_breakdowns, list_lines};
pub use trial::break_device;

use cases::{Case, list_late_sensors, list_pairs, list_singles};
use trial::{Trial, Verdict};

/// Mixes the cases, so that a fault on any line shows early. This prime exceeds the number of cases, so each runs exactly once.
const STRIDE: usize = 1_000_003;

/// The number of single failures that `make test` runs.
const SMOKE_CASES: usize = 4;

/// Runs a case. The scheduler may have no need for the second of two robots, so a single failure that does not occur gets another run, in
/// which the other robots are slow.
fn run_case(cases: &[Case], number: usize, is_shown: bool) -> Verdict {
    let create = || Trial::new(&cases[number], number as u64, is_shown);
    let is_missed =
        |verdict: &Verdict| !verdict.is_reached && verdict.failure.is_none() && cases[number].breakdowns.len() == 1;
    let verdict =
        Some(create().run()).filter(|verdict| !is_missed(verdict)).unwrap_or_else(|| create().with_slow_peers().run());
    if is_missed(&verdict) {
        Verdict { failure: Some("the failure never occurred".to_owned()), ..verdict }
    } else {
        verdict
    }
}

/// Returns the turns that belong to `SHARD` of `SHARDS`, or all of them.
fn select_turns(cases: &[Case]) -> Range<usize> {
    let read = |name, default| std::env::var(name).map_or(default, |text| text.parse().expect("a whole number"));
    let start = |shard| cases.len() * shard / read("SHARDS", 1);
    start(read("SHARD", 0))..start(read("SHARD", 0) + 1)
}

/// Runs some turns of the mixed order on all cores. These cases are always the same, and keep their numbers. Returns the number of cases
/// in which every failure occurred.
fn run_sample(cases: &[Case], turns: Range<usize>) -> usize {
    if let Some(number) = std::env::var("CASE").ok().and_then(|text| text.parse::<usize>().ok()) {
        let verdict = run_case(cases, number, true);
        println!("{}\n{}", verdict.trace.join("\n"), cases[number]);
        assert_eq!(verdict.failure, None);
        return cases.len();
    }
    let [next, reached, failed] = [turns.start, 0, 0].map(AtomicUsize::new);
    let work = || loop {
        let turn = next.fetch_add(1, Ordering::Relaxed);
        if turn >= turns.end {
            return;
        }
        let number = turn * STRIDE % cases.len();
        let verdict = run_case(cases, number, false);
        reached.fetch_add(usize::from(verdict.is_reached), Ordering::Relaxed);
        if let Some(why) = verdict.failure {
            println!("CASE={number} {}: {why}", cases[number]);
            failed.fetch_add(1, Ordering::Relaxed);
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    let reached = reached.into_inner();
    println!("{} cases; in {reached} of them, every failure occurred", turns.len());
    assert_eq!(failed.into_inner(), 0, "the cases above have failed");
    reached
}

#[test]
fn a_few_single_failures_are_safe_without_person() {
    run_sample(&list_singles(), 0..SMOKE_CASES);
}

#[test]
fn sample_of_single_failures_is_safe_without_person() {
    let singles = list_singles();
    run_sample(&singles, SMOKE_CASES..singles.len() / 4);
}

#[test]
#[ignore = "takes eight minutes of processor time; `make long-failures` runs it"]
fn every_single_failure_is_safe_without_person() {
    let singles = list_singles();
    run_sample(&singles, select_turns(&singles));
}

/// The first failure can keep the second device from ever getting its action, so not every pair occurs.
#[test]
#[ignore = "runs thousands of cases"]
fn every_pair_of_failures_is_safe_without_person() {
    let pairs = list_pairs();
    let turns = select_turns(&pairs);
    assert!(run_sample(&pairs, turns.clone()) > turns.len() / 2);
}

#[test]
fn late_sensor_causes_no_question_failure_or_remake() {
    let cases = list_late_sensors();
    run_sample(&cases, 0..cases.len());
}
