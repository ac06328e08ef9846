//! Runs the real program on simulated machines (tools/machines), where time, packets, syncs and threads follow a seed.
//!
//! `make long-failovers` runs many seeds. docs/develop/testing.md says how to repeat one.

mod clients;
mod effects;
mod files;
mod liveness;
mod run;
mod scenario;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

use brigade_check_history::ReplicaEvent;
use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};

use crate::chaos::harness::program;
use scenario::{Fault, Kind, Scenario, Target};
use verdict::simulate;

/// As many seeds as take about two minutes of one processor.
const DEFAULT_SEEDS: u64 = 22;

#[test]
fn every_failover_ends_in_time() {
    let read = |name| std::env::var(name).ok().filter(|text| !text.is_empty()).map(|text| text.parse::<u64>().unwrap());
    let first = read("SEED").or(read("FROM")).unwrap_or(0);
    let step = read("STEP").unwrap_or(1);
    let end = first + step * read("SEED").map_or(read("FAILOVER_SEEDS").unwrap_or(DEFAULT_SEEDS), |_| 1);
    let (next, has_failed, stops_early) = (AtomicU64::new(first), AtomicBool::new(false), read("STOP_EARLY").is_some());
    let waits_ms = parking_lot::Mutex::new(BTreeMap::<_, Vec<(u64, u64)>>::new());
    run_on_processors(read("FAILOVER_SEEDS").map_or(1, |_| usize::MAX), || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(step, Relaxed));
        for seed in seeds.take_while(|seed| *seed < end && !(stops_early && has_failed.load(Relaxed))) {
            let scenario = Scenario::draw(seed);
            match simulate(seed, &scenario) {
                Ok(outcome) => waits_ms.lock().entry(scenario.goal).or_default().push((outcome.waited_ms, seed)),
                Err(error) => {
                    let command = format!("SEED={seed} cargo heavy --test system every_failover_ends");
                    println!("seed {seed} failed: {error}\nTo repeat it: CHAOS_PROGRAM={} {command}\n", program());
                    has_failed.store(true, Relaxed);
                }
            }
        }
    });
    print_waits(waits_ms.into_inner());
    assert!(!has_failed.into_inner(), "some seeds failed");
}

/// The sample for `make test`. These seeds are outside the sweep, and have the same faults as its first two.
#[test]
fn a_few_failovers_end_in_time() {
    run_pinned(1, || {
        for seed in [32, 33] {
            simulate(seed, &Scenario::draw(seed)).unwrap_or_else(|error| panic!("seed {seed} failed: {error}"));
        }
    });
}

#[test]
fn seed_gives_same_trace_twice() {
    run_on_processors(1, || {
        // The leader loses its power, and starts again.
        let [first, second] = [2, 2].map(|seed| simulate(seed, &Scenario::draw(seed)).unwrap());
        assert!(first.history == second.history && first.trace == second.trace);
    });
}

/// Row 70 of the failure catalogue. The boxes pause together with the first seed, and at different times with the second.
#[test]
fn leader_stays_and_headline_warns_if_all_boxes_are_starved() {
    run_on_processors(1, || {
        for (seed, in_step) in [(0, true), (1, false)] {
            let kind = Kind::Stutter { run_ms: 30, pause_ms: 170, in_step };
            // A fault without any effect makes the clients read the headlines again after the repair.
            let later = Fault { kind: Kind::Drift { ppm: 0 }, target: Target::All, span_ms: 27_000..27_500 };
            let faults = vec![Fault { kind, target: Target::All, span_ms: 0..23_000 }, later];
            let outcome = simulate(seed, &Scenario { faults, goal: None, ..Scenario::draw(seed) }).unwrap();
            let charges = outcome.history.replicas().filter(|(_, f)| matches!(f.deed, ReplicaEvent::TookCharge { .. }));
            assert_eq!(charges.map(|(_, fact)| fact.replica).collect::<BTreeSet<_>>().len(), 1, "seed {seed}");
            for machine in files::BOXES {
                let is_own = |line: &&str| line.contains(&format!("\"machine\":{machine}"));
                let warns = |line: &str| line.contains("headline.slow_control");
                let warnings: Vec<bool> = outcome.headlines.lines().filter(is_own).map(warns).collect();
                assert!(warnings.contains(&true) && warnings.ends_with(&[false]), "seed {seed}, box {machine}");
            }
        }
    });
}

/// Like `run_pinned`, at a low priority: simulated time can wait for the tests that use real time.
fn run_on_processors(count: usize, work: impl Fn() + Sync) {
    run_pinned(count, || {
        rustix::process::nice(10).unwrap();
        work();
    });
}

/// Runs `work` once on each of `count` processors. Its processes inherit the processor, which makes their turns much cheaper.
fn run_pinned(count: usize, work: impl Fn() + Sync) {
    // If every test began with the first processor, they would all share it.
    let current = sched_getcpu();
    let processors = (current..CpuSet::MAX_CPU).chain(0..current);
    let (allowed, work) = (sched_getaffinity(None).unwrap(), &work);
    std::thread::scope(|scope| {
        for processor in processors.filter(|processor| allowed.is_set(*processor)).take(count) {
            scope.spawn(move || {
                let mut only = CpuSet::new();
                only.set(processor);
                sched_setaffinity(None, &only).unwrap();
                work();
            });
        }
    });
}

fn print_waits(waits_ms: BTreeMap<Option<scenario::Goal>, Vec<(u64, u64)>>) {
    println!("{:40} {:>6} {:>9} {:>9} {:>9} {:>9}", "fault", "seeds", "median ms", "p99", "max", "its seed");
    for (goal, mut waits_ms) in waits_ms {
        waits_ms.sort_unstable();
        let [(median, _), (p99, _), (max, seed)] =
            [50, 99, 100].map(|pct| waits_ms[(waits_ms.len() * pct).div_ceil(100) - 1]);
        let name = goal.map_or("random faults: longest wait", |goal| goal.name);
        println!("{name:40} {:>6} {median:>9} {p99:>9} {max:>9} {seed:>9}", waits_ms.len());
    }
}
