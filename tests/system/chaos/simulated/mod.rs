//! Runs the real program on simulated machines (tools/machines), where time, packets, syncs and threads follow a seed.
//!
//! `make long-failovers` runs many seeds, and `make long-cuts` all partial faults. docs/develop/testing.md says how to repeat one.

mod breakage;
mod clients;
mod effects;
mod files;
mod liveness;
mod output;
mod partial;
mod run;
mod scenario;
mod single;
mod truth;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use brigade_check_history::ReplicaEvent;
use brigade_machines::Barrier;
use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};

use crate::chaos::harness::program;
use partial::{Case, Cut, Service};
use scenario::{Direction, Fault, Kind, Partners, Scenario, Site, Target};
use verdict::{Outcome, simulate};

/// As many seeds as take about two minutes of one processor.
const DEFAULT_SEEDS: u64 = 22;

/// By default, one in this many partial faults is run. It is odd, so that silence and refusal alternate.
const DEFAULT_CUT_STEP: u64 = 57;
/// Default length of a partial fault. It is enough for every limit and for the alarm.
const DEFAULT_CUT_S: u64 = 10;

#[test]
fn every_failover_ends_in_time() {
    let first = read("FROM").unwrap_or(0);
    let seeds = (first..).step_by(read("STEP").unwrap_or(1) as usize);
    let seeds = seeds.take(read("FAILOVER_SEEDS").unwrap_or(DEFAULT_SEEDS) as usize);
    sweep("every_failover_ends", seeds.collect(), read("FAILOVER_SEEDS").is_some(), |seed| {
        play(seed, &Scenario::draw(seed))
    });
}

/// The number of a case is also its seed.
#[test]
fn every_partial_fault_is_survived_or_reported() {
    let cases = partial::list_cases();
    let length_ms = read("CUT_S").unwrap_or(DEFAULT_CUT_S) * 1_000;
    println!("There are {} cases. Each cut lasts {length_ms} ms.", cases.len());
    let step = read("CUT_STEP").unwrap_or(DEFAULT_CUT_STEP) as usize;
    let seeds = (read("FROM").unwrap_or(0)..cases.len() as u64).step_by(step).collect();
    sweep("every_partial_fault", seeds, read("CUT_STEP").is_some(), |seed| {
        play(seed, &cases[seed as usize].describe(seed, length_ms))
    });
}

/// The timeout ends 450 ms after the last heartbeat at the earliest, and a device without a standby needs 550 ms to leave its broker.
#[test]
fn silent_leader_is_replaced_before_any_timeout() {
    run_on_processors(1, || {
        for seed in [1, 2, 3] {
            let outcome = simulate(seed, &Scenario::draw(seed)).unwrap();
            let began_ms = outcome.injected[0].span_ms.start;
            let took_ms = list_charges_ms(&outcome).into_iter().find_map(|at_ms| at_ms.checked_sub(began_ms)).unwrap();
            assert!(took_ms < 120, "seed {seed}: a node took charge after {took_ms} ms");
            assert!(outcome.waited_ms < 400, "seed {seed}: the failover took {} ms", outcome.waited_ms);
        }
    });
}

#[test]
fn only_first_of_repeated_pauses_causes_election() {
    let pause = |at_ms| Fault { kind: Kind::Pause, target: Target::Leader, span_ms: at_ms..at_ms + 150 };
    let scenario = Scenario { faults: [2_000, 6_000, 10_000].map(pause).into(), goal: None, ..Scenario::draw(1) };
    run_on_processors(1, || assert_eq!(list_charges_ms(&simulate(1, &scenario).unwrap()).len(), 2));
}

#[test]
fn one_follower_that_misses_beats_causes_no_election() {
    let kind = Kind::Loss { partners: Partners::Box(1), direction: Direction::Out, pct: 100 };
    let faults = vec![Fault { kind, target: Target::Leader, span_ms: 2_000..4_000 }];
    let scenario = Scenario { faults, goal: None, ..Scenario::draw(1) };
    run_on_processors(1, || assert_eq!(list_charges_ms(&simulate(1, &scenario).unwrap()).len(), 1));
}

#[test]
#[ignore = "cooks for an hour of simulated time"]
fn jittery_links_cause_no_election() {
    let faults = vec![Fault { kind: Kind::Jitter, target: Target::All, span_ms: 0..3_600_000 }];
    let scenario = Scenario { faults, goal: None, ..Scenario::draw(1) };
    run_on_processors(1, || {
        let outcome = simulate(1, &scenario).unwrap();
        let pause_ms = output::measure_longest_pause_ms(&outcome.history, &outcome.injected[0].span_ms);
        assert!(pause_ms < 60_000, "nothing was cooked for {pause_ms} ms");
        assert_eq!(list_charges_ms(&outcome).len(), 1);
    });
}

fn list_charges_ms(outcome: &Outcome) -> Vec<u64> {
    let charges = outcome.history.replicas().filter(|(_, f)| matches!(f.deed, ReplicaEvent::TookCharge { .. }));
    let mut times_ms: Vec<u64> = charges.map(|(_, fact)| fact.t_ms).collect();
    times_ms.sort_unstable();
    times_ms
}

/// The delayed leader has sent its last entries only to the witness, which must therefore lead for a moment.
#[test]
fn witness_campaigns_once_it_has_refused_only_candidate() {
    run_on_processors(1, || drop(simulate(603, &Scenario::draw(603)).unwrap()));
}

/// With a distant witness, an audition takes long. The delayed leader's tenure breaks in the middle of it.
#[test]
fn slow_leader_hands_over_although_its_tenure_breaks() {
    run_on_processors(1, || {
        let outcome = simulate(8_905_821, &Scenario::draw(8_905_821)).unwrap();
        let charges = outcome.history.replicas().filter(|(_, f)| matches!(f.deed, ReplicaEvent::TookCharge { .. }));
        let during_fault = charges.filter(|(_, fact)| outcome.injected[0].span_ms.contains(&fact.t_ms));
        assert_eq!(during_fault.map(|(_, fact)| fact.replica).collect::<Vec<_>>(), [2]);
    });
}

/// A round trip between the two takes more than half a second, which the site's timers tolerate for a long time.
#[test]
fn distant_witness_forwards_orders_to_delayed_leader() {
    let faults = vec![Fault { kind: Kind::Delay { ms: 246 }, target: Target::Leader, span_ms: 1_182..13_000 }];
    let site = Site { witness_ms: Some(35), ..Scenario::draw(448).site };
    let scenario = Scenario { site, faults, goal: None };
    run_on_processors(1, || drop(simulate(14, &scenario).unwrap()));
}

/// The follower hears its leader again before it has the entries of the last minute, in which the ovens were emptied.
#[test]
fn follower_raises_no_alarm_while_it_catches_up() {
    let cut = Cut { service: Service::Raft, from: 1, to: Some(2), barrier: Barrier::Silence };
    let scenario = Case { cut, has_witness: true, has_maintenance: false }.describe(214, 60_000);
    run_on_processors(1, || drop(simulate(214, &scenario).unwrap()));
}

/// The new node asks the address of the one that it replaces, and so hears its own answer while it catches up.
#[test]
fn replacement_reports_no_standstill_while_it_catches_up() {
    run_on_processors(1, || drop(simulate(265, &Scenario::draw(265)).unwrap()));
}

/// Row 44 of the failure catalogue. Without its probes, the leader would need about 4 s to hand over.
#[test]
fn leader_with_dead_broker_connections_hands_over() {
    cut_from_all_boxes(Service::Mqtt, 1, false, |Outcome { waited_ms, .. }| {
        assert!(waited_ms <= 3_000, "the longest wait was {waited_ms} ms");
    });
}

/// Row 71. The only box that may take charge loses its brokers, or its place in Raft.
#[test]
fn standstill_beside_node_in_maintenance_is_reported_and_recorded() {
    cut_from_all_boxes(Service::Mqtt, 2, true, |Outcome { looks, .. }| {
        let alarm = looks.iter().find(|look| look.machine == 2 && look.level == "alarm");
        assert!(alarm.is_some_and(|alarm| alarm.says("no_broker")), "{alarm:?}");
    });
    cut_from_all_boxes(Service::Raft, 2, true, drop);
}

/// `check` adds to the checks that every simulation must pass.
fn cut_from_all_boxes(service: Service, from: u64, has_maintenance: bool, check: fn(Outcome)) {
    let cut = Cut { service, from, to: None, barrier: Barrier::Silence };
    let scenario = Case { cut, has_witness: true, has_maintenance }.describe(0, DEFAULT_CUT_S * 1_000);
    run_on_processors(1, || check(simulate(0, &scenario).unwrap()));
}

fn read(name: &str) -> Option<u64> {
    std::env::var(name).ok().filter(|text| !text.is_empty()).map(|text| text.parse().unwrap())
}

/// Returns the outcome, and its row in the table of times.
fn play(seed: u64, scenario: &Scenario) -> anyhow::Result<(&'static str, Outcome)> {
    Ok((scenario.goal.map_or("other faults: longest wait", |goal| goal.name), simulate(seed, scenario)?))
}

/// Runs the seeds, or only `SEED`, and prints their times. `test` is the filter that repeats one.
fn sweep(
    test: &str,
    seeds: Vec<u64>,
    uses_all_processors: bool,
    run: impl Fn(u64) -> anyhow::Result<(&'static str, Outcome)> + Sync,
) {
    let seeds = parking_lot::Mutex::new(read("SEED").map_or(seeds, |seed| vec![seed]).into_iter());
    let has_failed = AtomicBool::new(false);
    let take_seed = || seeds.lock().next().filter(|_| !(read("STOP_EARLY").is_some() && has_failed.load(Relaxed)));
    let waits_ms = parking_lot::Mutex::new(BTreeMap::<_, Vec<(u64, u64)>>::new());
    let record = |name, ms, seed| waits_ms.lock().entry(name).or_default().push((ms, seed));
    run_on_processors(if uses_all_processors { usize::MAX } else { 1 }, || {
        while let Some(seed) = take_seed() {
            match run(seed) {
                Ok((row, outcome)) => {
                    record(row, outcome.waited_ms, seed);
                    record("standstill that a headline denied", outcome.denied_ms, seed);
                }
                Err(error) => {
                    let command = format!("SEED={seed} cargo heavy --test system {test}");
                    println!("seed {seed} failed: {error:#}\nTo repeat it: CHAOS_PROGRAM={} {command}\n", program());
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
///
/// A leader without a quorum pauses its heartbeats for 750 ms at a time. If the followers recover in such a pause, they rightly replace
/// it. The repair therefore comes at moments that span a whole cycle of pause and probe.
#[test]
fn leader_stays_and_headline_warns_if_all_boxes_are_starved() {
    run_on_processors(1, || {
        for (seed, in_step) in [(0, true), (1, false)] {
            let moments = (23_000..24_500).step_by(250);
            let warned = moments.filter(|repair_ms| starve_all_boxes(seed, in_step, *repair_ms)).count();
            assert!(warned > 0, "seed {seed}: no run kept its leader, so none could show the warning");
        }
    });
}

/// Returns true if the leader kept its place after the repair too.
fn starve_all_boxes(seed: u64, in_step: bool, repair_ms: u64) -> bool {
    let kind = Kind::Stutter { run_ms: 30, pause_ms: 170, in_step };
    // A fault without any effect keeps the clients reading the headlines after the repair.
    let later = Fault { kind: Kind::Drift { ppm: 0 }, target: Target::All, span_ms: 28_000..28_500 };
    let faults = vec![Fault { kind, target: Target::All, span_ms: 0..repair_ms }, later];
    let outcome = simulate(seed, &Scenario { faults, goal: None, ..Scenario::draw(seed) }).unwrap();
    let run = format!("seed {seed}, repaired at {repair_ms} ms");
    let count_leaders = |until_ms| {
        let charges = outcome.history.replicas().filter(|(_, f)| matches!(f.deed, ReplicaEvent::TookCharge { .. }));
        charges.filter(|(_, fact)| fact.t_ms < until_ms).map(|(_, fact)| fact.replica).collect::<BTreeSet<_>>().len()
    };
    assert_eq!(count_leaders(outcome.injected[0].span_ms.end), 1, "{run}");
    assert!(count_leaders(u64::MAX) <= 2, "{run}");
    let has_stayed = count_leaders(u64::MAX) == 1;
    for machine in files::BOXES {
        let looks = outcome.looks.iter().filter(|look| look.machine == machine);
        let warnings: Vec<bool> = looks.map(|look| look.says("slow_control") || look.says("delay")).collect();
        assert!(warnings.ends_with(&[false]), "{run}: box {machine} still warns");
        assert!(warnings.contains(&true) || !has_stayed, "{run}: box {machine} never warned");
    }
    has_stayed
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

fn print_waits(waits_ms: BTreeMap<&str, Vec<(u64, u64)>>) {
    println!("{:40} {:>6} {:>9} {:>9} {:>9} {:>9}", "fault", "seeds", "median ms", "p99", "max", "its seed");
    for (name, mut waits_ms) in waits_ms {
        waits_ms.sort_unstable();
        let [(median, _), (p99, _), (max, seed)] =
            [50, 99, 100].map(|pct| waits_ms[(waits_ms.len() * pct).div_ceil(100) - 1]);
        println!("{name:40} {:>6} {median:>9} {p99:>9} {max:>9} {seed:>9}", waits_ms.len());
    }
}
