//! Breaks each lasting task, and each kind of input and output: on the leader, on a follower, and on two nodes. The program itself lists
//! its tasks, so a new one is covered without a change here. `make long-breakage` runs all cases.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use super::effects::Injected;
use super::output::{list_starts, measure_longest_pause_ms};
use super::scenario::{Fault, Kind, Mishap, Rush, Scenario, Site, Target};
use super::verdict::{Outcome, simulate};
use super::{read, run_on_processors, sweep};

/// By default, one in this many cases is run.
const DEFAULT_STEP: u64 = 41;
/// Long enough for each limit, and for a node to be named.
const SHORT_MS: u64 = 12_000;
/// A task that cooking does not need is reported once it is 10 s late, and its turns can be 5 s apart.
const STALL_MS: u64 = 17_000;
/// Long enough for a hanging process to end. That is tried only on the leader, which has every task.
const LONG_MS: u64 = 27_000;
/// Time after which two faulty nodes must have turned every headline red, unless the kitchen still cooks.
const RED_MS: u64 = 10_000;

const SITE: Site = Site {
    witness_ms: None,
    has_maintenance: false,
    delay_us: 300,
    sync_us: 2_000,
    turn_us: 500,
    worker_threads: 2,
    snapshot_every: 20_000,
    rush: Some(Rush { pizzas: 45, speed: 40, recipe: "quick" }),
};

/// A task, as `crates/host/src/task/faults.rs` lists it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    name: &'static str,
    is_essential: bool,
    takes_turns: bool,
}

#[derive(Debug)]
struct Case {
    kind: Kind,
    targets: &'static [Target],
    ends_process: bool,
}

#[test]
fn every_broken_task_or_device_is_survived_and_named() {
    let cases = list_cases();
    println!("There are {} cases.", cases.len());
    let step = read("BREAK_STEP").unwrap_or(DEFAULT_STEP) as usize;
    let seeds = (read("FROM").unwrap_or(0)..cases.len() as u64).step_by(step).collect();
    sweep("every_broken_task", seeds, read("BREAK_STEP").is_some(), |seed| cases[seed as usize].run(seed));
}

/// Row 72 of the failure catalogue.
#[test]
fn leader_that_loses_large_packets_or_its_disk_gives_way() {
    run_on_processors(1, || {
        for kind in [Kind::LargePacketLoss, Kind::HangingSyncs] {
            Case { kind, targets: &[Target::Leader], ends_process: false }.run(0).unwrap();
        }
    });
}

#[test]
fn idle_kitchen_finds_hanging_disk_by_itself() {
    // At real speed, the clients place no orders of their own.
    let site = Site { rush: Some(Rush { pizzas: 0, speed: 1, recipe: "quick" }), ..SITE };
    let faults = vec![Fault { kind: Kind::HangingSyncs, target: Target::Follower(1), span_ms: 5_000..70_000 }];
    run_on_processors(1, || {
        let outcome = simulate(0, &Scenario { site, faults: faults.clone(), goal: None }).unwrap();
        assert!(outcome.looks.iter().any(|look| look.nodes == [outcome.injected[0].machine]));
    });
}

fn list_cases() -> Vec<Case> {
    let [of_follower, of_leader] = list_tasks();
    let roles: [(&[Target], _); 3] = [
        (&[Target::Leader], &of_leader),
        (&[Target::Follower(1)], &of_follower),
        (&[Target::Leader, Target::Follower(1)], &of_leader),
    ];
    let mut cases = Vec::new();
    for (targets, tasks) in roles {
        let mut add = |kind, ends_process| cases.push(Case { kind, targets, ends_process });
        add(Kind::HangingSyncs, false);
        add(Kind::LargePacketLoss, false);
        add(Kind::Task { mishap: Mishap::Panic, name: "write" }, true);
        add(Kind::Task { mishap: Mishap::Block, name: "write" }, true);
        for task @ &Task { name, is_essential, takes_turns } in tasks {
            add(Kind::Task { mishap: Mishap::Panic, name }, is_essential);
            add(Kind::Task { mishap: Mishap::Block, name }, true);
            if takes_turns {
                // A task that only the leader has ends with the tenure.
                add(Kind::Task { mishap: Mishap::Stall, name }, is_essential && of_follower.contains(task));
            }
        }
    }
    cases
}

/// Returns the tasks of a follower and of the leader, from a run without a fault.
fn list_tasks() -> [BTreeSet<Task>; 2] {
    let outcome = simulate(0, &Scenario { site: SITE, faults: Vec::new(), goal: None }).unwrap();
    let read_task = |line: &str| {
        let words: Vec<&'static str> = line.to_owned().leak().split(' ').collect();
        Task { name: words[0], is_essential: words[1] == "true", takes_turns: words[2] == "true" }
    };
    let mut lists: Vec<BTreeSet<Task>> = outcome.tasks.iter().map(|it| it.lines().map(read_task).collect()).collect();
    lists.sort_by_key(BTreeSet::len);
    assert!(lists[0].len() < lists[2].len() && !lists[0].is_empty(), "a release build can't break its tasks");
    [lists[0].clone(), lists[2].clone()]
}

impl Case {
    fn run(&self, seed: u64) -> Result<(&'static str, Outcome)> {
        let is_alone = self.targets.len() == 1;
        let length_ms = match self.kind {
            kind if kind.is_hang() && self.targets == [Target::Leader] => LONG_MS,
            Kind::Task { mishap: Mishap::Stall, .. } if is_alone => STALL_MS,
            _ => SHORT_MS,
        };
        let place = |target: &Target| Fault { kind: self.kind, target: *target, span_ms: 2_000..2_000 + length_ms };
        let scenario = Scenario { site: SITE, faults: self.targets.iter().map(place).collect(), goal: None };
        let mut outcome = simulate(seed, &scenario)?;
        let fault = outcome.injected[0].clone();
        outcome.waited_ms = measure_longest_pause_ms(&outcome.history, &fault.span_ms);
        let judged = if is_alone { self.judge_one(&outcome, &fault) } else { judge_two(&outcome, &fault) };
        judged.map_err(|error| error.context(format!("{self:?}")))?;
        let row = match (is_alone, self.kind.is_hang()) {
            (true, true) => "one node hangs: longest pause",
            (true, false) => "other fault on one node: longest pause",
            (false, _) => "two nodes: longest pause",
        };
        Ok((row, outcome))
    }

    fn judge_one(&self, outcome: &Outcome, fault: &Injected) -> Result<()> {
        let limit_ms = if self.kind.is_hang() { 10_000 } else { 5_000 };
        ensure!(outcome.waited_ms <= limit_ms, "nothing was cooked for {} ms", outcome.waited_ms);
        let has_ended = outcome.exits.contains(&fault.machine);
        let had_time = !self.kind.is_hang() || self.targets == [Target::Leader];
        ensure!((self.ends_process && had_time) == has_ended, "has the process ended? {has_ended}");
        let of_others = || outcome.looks.iter().filter(|look| look.machine != fault.machine);
        ensure!(of_others().any(|look| look.nodes.contains(&fault.machine)), "no headline named the node");
        let wrong = of_others().find(|look| look.nodes.iter().any(|node| *node != fault.machine));
        ensure!(wrong.is_none(), "a healthy node was named: {wrong:?}");
        Ok(())
    }
}

/// Two nodes can lose a task that cooking does not need, and a third can lead instead of both.
fn judge_two(outcome: &Outcome, fault: &Injected) -> Result<()> {
    let due_ms = fault.span_ms.start + RED_MS;
    let is_cooking = list_starts(&outcome.history).iter().any(|at| (due_ms - 2_000..fault.span_ms.end).contains(at));
    let late = outcome.looks.iter().filter(|look| look.span_ms.start >= due_ms && look.span_ms.end < fault.span_ms.end);
    let late: Vec<_> = late.collect();
    ensure!(is_cooking || (!late.is_empty() && late.iter().all(|look| look.level == "alarm")), "not red: {late:?}");
    Ok(())
}
