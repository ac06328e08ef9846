//! Checks that a kitchen returns to cooking without a person. Each run has some faults, and ends with the phase in `judge`.
//!
//! `SEEDS`, `FROM` and `SEED` work as in the main simulation. `make long-recovery` runs many seeds.

mod judge;
mod questions;
mod shift;

use std::collections::BTreeSet;

use brigade_kitchen::{Action, DeviceKind, Millis, Rules};

use crate::adapters::Gear;
use crate::agenda::Event;
use crate::failures::{Breakdown, Failure, break_device, list_breakdowns, list_lines};
use crate::many::{Plan, run_many};
use crate::run::Outcome;
use crate::storm::{Fault, FaultPlan};
use judge::{Locks, judge_recovery};
use shift::{Setup, Shift};

/// Mixes the cases. This prime exceeds their number, so consecutive seeds run each case once.
const STRIDE: u64 = 1_000_003;
const FAST: u64 = 4;
/// Time within which a failure's action must occur, and the time for which a passing failure lasts.
const TRIGGER_MS: Millis = 300_000;
const FAILURE_MS: Millis = 45_000;

/// Returns every line with plain and with equipped robots, in an open and in a guarded cell. Robots take the place of people.
fn list_setups() -> Vec<Setup> {
    let mut setups = Vec::new();
    for (name, line) in list_lines() {
        let mut line = (*line).clone();
        for person in line.devices.iter_mut().filter(|device| device.kind == DeviceKind::Human) {
            person.kind = DeviceKind::Both;
        }
        for (gear, is_guarded) in
            [(Gear::Equipped, false), (Gear::Equipped, true), (Gear::Plain, false), (Gear::Plain, true)]
        {
            setups.push(Setup { name, line: line.clone(), gear, is_guarded, rules: Rules::NEWEST, speed: FAST });
        }
    }
    setups
}

fn open_shift(setup: &Setup, seed: u64, is_shown: bool) -> Shift {
    let mut shift = Shift::open(setup.clone(), seed, is_shown, &BTreeSet::new());
    shift.sim.trace.note(|| format!("!! {}, {:?}, guarded: {}", setup.name, setup.gear, setup.is_guarded));
    let warm_up_ms = shift.sim.chance.between(100_000, 500_000) / setup.speed;
    shift.cook_for(warm_up_ms);
    shift
}

/// Runs `seeds` seeds, unless the environment asks for others.
fn run_seeds(seeds: u64, run: &(dyn Fn(u64, bool) -> Outcome + Sync)) {
    let mut plan = Plan::from_environment();
    plan.count = if std::env::var_os("SEEDS").is_some() { plan.count } else { plan.count.min(seeds) };
    let seen = run_many(&plan, run);
    let count = |event: &str| seen.0.get(event).copied().unwrap_or(0);
    let helpless = count("kitchens that need a person");
    let [whole, partly] = ["kitchens that recovered fully", "kitchens that recovered without some devices"].map(count);
    println!("recovered fully: {whole}; without some devices: {partly}; no path left without a person: {helpless}");
    assert!(plan.count < seeds || whole + partly > 0, "no run has left a kitchen that could cook");
}

/// Cooks until the device starts the action, and for a part of a transfer longer. Returns false if that does not happen.
fn await_action(shift: &mut Shift, device: usize, action: Action) -> bool {
    let id = shift.sim.devices[device].id.to_string();
    let until = shift.sim.now + TRIGGER_MS;
    while shift.is_before(until) {
        let facts = shift.step_with_backlog();
        if facts.iter().any(|it| it.event == "started" && it.device == id && it.op.as_deref() == Some(action.as_str()))
        {
            let lead_ms = shift.sim.chance.between(0, 1) * 5_000 / shift.setup.speed;
            shift.pass(lead_ms);
            return true;
        }
    }
    false
}

/// A robot that dies for good during an action, and a passing failure of another device afterwards. Either may be missing.
type Case<'s> = (&'s Setup, Option<Breakdown>, Option<Breakdown>);

fn list_cases(setups: &[Setup], has_both: bool) -> Vec<Case<'_>> {
    let mut cases = Vec::new();
    for setup in setups {
        let devices = &setup.line.devices;
        let all = (0..devices.len()).flat_map(|device| list_breakdowns(&setup.line, device));
        // A healthy line discards nothing.
        let passing: Vec<Breakdown> = all.filter(|it| it.action != Action::Discard).collect();
        let deaths = passing.iter().filter(|it| it.failure == Failure::Silent);
        if has_both {
            for death in deaths.filter(|it| devices[it.device].kind.is_robot()) {
                let others = passing.iter().filter(|it| it.device != death.device);
                cases.extend(others.map(|other| (setup, Some(*death), Some(*other))));
            }
        } else {
            cases.extend(deaths.map(|death| (setup, Some(*death), None)));
            cases.extend(passing.iter().map(|it| (setup, None, Some(*it))));
        }
    }
    cases
}

fn run_case(cases: &[Case<'_>], seed: u64, is_shown: bool) -> Outcome {
    let (setup, death, passing) = cases[(seed * STRIDE) as usize % cases.len()];
    let mut shift = open_shift(setup, seed, is_shown);
    if let Some(Breakdown { device, action, .. }) = death {
        await_action(&mut shift, device, action);
        shift.kill_for_good(device);
    }
    if let Some(breakdown) = passing.filter(|it| await_action(&mut shift, it.device, it.action)) {
        shift.sim.trace.note(|| format!("!! {breakdown:?}"));
        break_device(&mut shift.sim, breakdown);
    }
    shift.cook_for(FAILURE_MS);
    judge_recovery(shift, seed, Locks::Excused)
}

fn enumerate_cases(has_both: bool, seeds: u64) {
    let setups = list_setups();
    let cases = list_cases(&setups, has_both);
    println!("{} cases", cases.len());
    run_seeds(seeds, &|seed, is_shown| run_case(&cases, seed, is_shown));
}

#[test]
fn output_returns_after_single_failure() {
    enumerate_cases(false, 24);
}

#[test]
fn output_returns_after_dead_robot_and_passing_failure() {
    enumerate_cases(true, 16);
}

#[test]
fn output_returns_after_random_faults() {
    let setups = list_setups();
    run_seeds(24, &|seed, is_shown| {
        let mut shift = open_shift(&setups[seed as usize % setups.len()], seed, is_shown);
        shift.sim.fault_plan = FaultPlan { every_ms: 10_000, ..FaultPlan::random(&mut shift.sim) };
        shift.sim.agenda.at(shift.sim.now, Event::InjectFault);
        for _ in 0..2 {
            shift.cook_for(60_000);
            let device = shift.sim.chance.below(shift.sim.count_installed());
            if shift.sim.chance.happens(2_500) {
                shift.kill_for_good(device);
            }
        }
        judge_recovery(shift, seed, Locks::Excused)
    });
}

/// Returns the lines with deck ovens, with equipped robots and the default settings, at normal speed.
fn list_equipped(rules: Rules) -> Vec<Setup> {
    let is_chosen = |it: &Setup| {
        ["default", "single", "two-cells"].contains(&it.name) && it.gear == Gear::Equipped && !it.is_guarded
    };
    list_setups().into_iter().filter(is_chosen).map(|setup| Setup { speed: 1, rules, ..setup }).collect()
}

/// The nodes lose their power too, unless the seed is odd. Each machine needs its own time to start.
fn cut_power(shift: &mut Shift, seed: u64) {
    for node in (0..shift.sim.nodes.len()).filter(|_| seed.is_multiple_of(2)) {
        shift.sim.crash(node, true);
        shift.sim.repair_later(Fault::Dead(node), 3_000, 10_000);
    }
    for device in 0..shift.sim.count_installed() {
        shift.sim.lose_power(device);
        shift.sim.repair_later(Fault::NoPower(device), 3_000, 10_000);
    }
}

fn run_power_cut(setups: &[Setup], seed: u64, is_shown: bool) -> Outcome {
    let mut shift = open_shift(&setups[seed as usize % setups.len()], seed, is_shown);
    cut_power(&mut shift, seed);
    let cut_at = shift.sim.now;
    let mut back_at = cut_at;
    while !shift.step_with_backlog().iter().any(|it| it.event == "started" && it.op.as_deref() == Some("prep")) {
        if shift.sim.devices[..shift.sim.count_installed()].iter().any(|device| device.running.is_none()) {
            back_at = shift.sim.now;
        }
        if !shift.is_before(back_at + 60_000) {
            shift.sim.fail("no pizza was started within a minute of the power's return".to_owned());
            break;
        }
    }
    shift.sim.trace.note(|| format!("!! the first pizza started {} ms after the cut", shift.sim.now - cut_at));
    judge_recovery(shift, seed, Locks::Judged)
}

#[test]
fn equipped_robots_recover_from_power_cut() {
    let guard = |setup| Setup { is_guarded: true, ..setup };
    let setups = Vec::from_iter(list_equipped(Rules::NEWEST).into_iter().map(guard));
    run_seeds(6, &|seed, is_shown| run_power_cut(&setups, seed, is_shown));
}

/// The power returns at night, and the first person comes ten minutes later.
fn run_power_cut_with_late_tap(setups: &[Setup], seed: u64, is_shown: bool) -> Outcome {
    let mut shift = open_shift(&setups[seed as usize % setups.len()], seed, is_shown);
    shift.sim.all_clear.away_until = shift.sim.now + 600_000;
    cut_power(&mut shift, seed);
    shift.pass(590_000);
    if shift.sim.read_kitchen().devices().any(|it| it.facts.can(Action::Bake) && !it.awaits_all_clear) {
        shift.sim.fail("an oven was left on".to_owned());
    }
    judge_recovery(shift, seed, Locks::Judged)
}

#[test]
fn arms_wait_for_tap_after_power_cut_and_then_recover() {
    let setups = list_equipped(Rules::NEWEST);
    run_seeds(6, &|seed, is_shown| run_power_cut_with_late_tap(&setups, seed, is_shown));
}

/// Shows that the judge can fail.
#[test]
fn kitchen_whose_all_clear_never_comes_is_not_judged_as_recovered() {
    let mut shift = open_shift(&list_equipped(Rules::NEWEST)[0], 0, false);
    shift.sim.all_clear.away_until = shift.sim.now + 86_400_000;
    cut_power(&mut shift, 0);
    assert!(judge_recovery(shift, 0, Locks::Judged).failure.is_some());
}

#[test]
fn output_returns_after_nodes_freeze_until_pizzas_burn() {
    let is_chosen = |it: &Setup| it.name == "default" && !it.is_guarded;
    let setups: Vec<Setup> = list_setups().into_iter().filter(is_chosen).collect();
    run_seeds(4, &|seed, is_shown| {
        let mut shift = open_shift(&setups[seed as usize % setups.len()], seed, is_shown);
        let thaw_at = shift.sim.now + 120_000;
        shift.sim.nodes.iter_mut().for_each(|node| node.paused_until = thaw_at);
        shift.pass(119_000);
        // A real node notices its own pause, and takes charge anew.
        (0..shift.sim.nodes.len()).for_each(|node| shift.sim.end_tenure(node, "it has been frozen"));
        shift.pass(1_000);
        let mut outcome = judge_recovery(shift, seed, Locks::Judged);
        if !outcome.seen.0.contains_key("kitchens that recovered fully") {
            outcome.failure.get_or_insert("a device or a place was lost".to_owned());
        }
        outcome
    });
}

#[test]
fn robots_with_default_time_limits_unload_on_timer() {
    let mut shift = open_shift(&list_equipped(Rules::NEWEST)[0], 0, false);
    shift.cook_for(900_000);
    assert_eq!(shift.sim.failure, None);
    assert!(shift.sim.seen.0.contains_key("timed unloads"));
}
