//! Judges slow and frozen nodes by what the kitchen cooks in a rush.

use std::ops::Range;

use brigade_check_history::History;
use parking_lot::Mutex;

use super::files::BOXES;
use super::run_on_processors;
use super::scenario::{Fault, Kind, Rush, Scenario, Site, Target};
use super::verdict::{Outcome, simulate};

/// The simulator adds up to half to each delay, so these are round trips of 200 and 400 ms on average.
const SLOW_NODES: [Kind; 4] = [
    Kind::DelayBetweenBoxes { ms: 80 },
    Kind::DelayBetweenBoxes { ms: 160 },
    Kind::Stutter { run_ms: 30, pause_ms: 170, in_step: true },
    Kind::Stutter { run_ms: 30, pause_ms: 170, in_step: false },
];

const QUICK_RUSH: Rush = Rush { pizzas: 30, speed: 40, recipe: "quick" };

/// Returns the times at which a device began a task.
pub fn list_starts(history: &History) -> Vec<u64> {
    history.devices().filter(|(_, fact)| fact.event == "started").map(|(_, fact)| fact.t_ms).collect()
}

/// Returns the longest time within `span` in which no device began a task.
pub fn measure_longest_pause_ms(history: &History, span: &Range<u64>) -> u64 {
    crate::chaos::harness::measure_longest_gap(list_starts(history), span)
}

fn cook_through(seed: u64, rush: Rush, faults: Vec<Fault>) -> Outcome {
    let site = Site { rush: Some(rush), snapshot_every: 20_000, ..Scenario::draw(seed).site };
    simulate(seed, &Scenario { site, faults, goal: None }).unwrap()
}

/// Returns a fault without any effect, which makes the run last longer.
fn keep_cooking_after(fault: &Fault) -> Fault {
    let span_ms = fault.span_ms.end + 8_000..fault.span_ms.end + 8_500;
    Fault { kind: Kind::Drift { ppm: 0 }, target: Target::All, span_ms }
}

fn assert_no_device_is_blamed(outcome: &Outcome) {
    let devices = outcome.devices["items"].as_array().expect("the devices were read");
    let blamed: Vec<_> = devices.iter().filter(|it| it["failures_total"] != 0).map(|it| &it["id"]).collect();
    assert!(!devices.is_empty() && blamed.is_empty(), "{blamed:?}");
}

fn assert_each_box_warns(outcome: &Outcome, kind: Kind) {
    for machine in BOXES {
        let mut looks = outcome.looks.iter().filter(|look| look.machine == machine);
        assert!(looks.any(|look| look.says("delay") || look.says("slow_control")), "{kind:?}: box {machine}");
    }
}

/// Row 73 of the failure catalogue. The leader dies in the middle, so an election must settle at this delay too.
#[test]
fn distant_nodes_elect_leader_and_keep_cooking() {
    run_on_processors(1, || {
        let kind = Kind::DelayBetweenBoxes { ms: 160 };
        let delay = Fault { kind, target: Target::All, span_ms: 0..40_000 };
        let kill = Fault { kind: Kind::Kill, target: Target::Leader, span_ms: 20_000..39_000 };
        let outcome = cook_through(super::read("SEED").unwrap_or(0), QUICK_RUSH, vec![delay, kill]);
        let pause_ms = measure_longest_pause_ms(&outcome.history, &outcome.injected[0].span_ms);
        println!("The longest pause was {pause_ms} ms.");
        assert!(pause_ms <= 10_000, "nothing was cooked for {pause_ms} ms");
        assert_each_box_warns(&outcome, kind);
    });
}

#[test]
fn delay_beyond_limit_is_red_and_counts_against_no_device() {
    run_on_processors(1, || {
        let delay = Fault { kind: Kind::DelayBetweenBoxes { ms: 560 }, target: Target::All, span_ms: 0..40_000 };
        let outcome = cook_through(0, QUICK_RUSH, vec![delay.clone(), keep_cooking_after(&delay)]);
        let Range { start, end } = outcome.injected[0].span_ms;
        let late: Vec<_> =
            outcome.looks.iter().filter(|it| it.span_ms.start > start + 20_000 && it.span_ms.end < end).collect();
        assert!(!late.is_empty() && late.iter().all(|look| look.level == "alarm"), "{late:?}");
        assert!(list_starts(&outcome.history).iter().any(|at| *at > end), "the kitchen did not cook again");
        assert_no_device_is_blamed(&outcome);
    });
}

/// Six pizzas fill each oven twice.
#[test]
#[ignore = "cooks for an hour of simulated time"]
fn slow_nodes_keep_nine_tenths_of_output_at_real_speed() {
    const PIZZAS: usize = 6;
    let healthy = Kind::Drift { ppm: 0 };
    let kinds = Mutex::new([healthy].into_iter().chain(SLOW_NODES));
    let take_kind = || kinds.lock().next();
    let times_ms = Mutex::new(Vec::new());
    run_on_processors(usize::MAX, || {
        while let Some(kind) = take_kind() {
            let fault = Fault { kind, target: Target::All, span_ms: 0..550_000 };
            let outcome = cook_through(0, Rush { pizzas: PIZZAS as u64, speed: 1, recipe: "margherita" }, vec![fault]);
            let last = outcome.history.devices().filter(|(_, fact)| fact.event == "packed").nth(PIZZAS - 1);
            let took_ms = last.expect("too few pizzas").1.t_ms - outcome.injected[0].span_ms.start;
            println!("{kind:?}: {PIZZAS} pizzas in {took_ms} ms");
            times_ms.lock().push((kind, took_ms));
            if kind != healthy {
                assert_each_box_warns(&outcome, kind);
            }
        }
    });
    let times_ms = times_ms.into_inner();
    let (_, healthy_ms) = times_ms.iter().find(|(kind, _)| *kind == healthy).unwrap();
    assert!(times_ms.iter().all(|(_, took_ms)| 9 * took_ms <= 10 * healthy_ms), "{times_ms:?}");
}

/// Row 74. Where the freeze finds the tasks decides the race with their reports, so it begins at several moments.
#[test]
fn freeze_of_all_nodes_counts_against_no_device() {
    run_on_processors(1, || {
        for (seed, length_ms) in (0..).zip([5_000, 30_000, 30_000, 30_000, 120_000]) {
            let begins_ms = 3_000 + seed * 330;
            let fault = Fault { kind: Kind::Pause, target: Target::All, span_ms: begins_ms..begins_ms + length_ms };
            println!("seed {seed}, {length_ms} ms");
            assert_no_device_is_blamed(&cook_through(
                seed,
                QUICK_RUSH,
                vec![fault.clone(), keep_cooking_after(&fault)],
            ));
        }
    });
}
