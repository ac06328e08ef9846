//! The last phase of a run: the faults have ended, some devices stay dead, no person comes, and orders keep arriving.

use std::collections::BTreeMap;
use std::sync::Mutex;

use brigade_kitchen::{Millis, Rules};

use super::questions::{Loss, judge_questions};
use super::shift::{Output, Setup, Shift};
use crate::adapters::Gear;
use crate::run::Outcome;

/// The share of a fresh kitchen's output that a kitchen must reach.
const GOAL_PCT: u64 = 90;
/// At the latest, a round must begin this long after the faults. That covers the longest quarantine, and a robot's time on the bench.
const RECOVERY_MS: Millis = 20 * 60_000;
/// Time after the faults in which a robot may still be missing, because it is in quarantine.
const AFTERMATH_MS: Millis = 120_000;

type Round = [Output; 3];
type Shape = (&'static str, Gear, u64, Loss);

/// The output of each fresh kitchen that has been measured.
static FRESH: Mutex<BTreeMap<Shape, Round>> = Mutex::new(BTreeMap::new());

/// Whether a request to empty an oven is excused if no robot could have done the job when it was raised.
#[derive(Clone, Copy, PartialEq)]
pub enum Locks {
    Excused,
    Judged,
}

/// Ends the faults, and fails the run unless the kitchen recovers.
pub fn judge_recovery(mut shift: Shift, seed: u64, locks: Locks) -> Outcome {
    end_faults(&mut shift);
    let is_excused = locks == Locks::Excused && !shift.setup.is_guarded;
    let locked_before =
        if is_excused && shift.sim.failure.is_none() { shift.sim.read_kitchen_time() + AFTERMATH_MS } else { 0 };
    let give_up_at = shift.sim.now + RECOVERY_MS;
    let mut verdict = Ok(());
    if shift.sim.failure.is_none() {
        shift.finish_orders();
    }
    while shift.is_before(give_up_at) {
        let round = shift.measure_round();
        verdict = judge_questions(&shift, locked_before).and_then(|loss| compare_output(&mut shift, &loss, round));
        if verdict.is_ok() {
            break;
        }
    }
    let mut sim = shift.sim;
    verdict.unwrap_or_else(|why| sim.fail(why));
    // Pizzas may burn here, but none of them may be served.
    sim.checks.burnt = 0;
    sim.judge();
    Outcome { seed, failure: sim.failure, seen: sim.seen, trace: sim.trace, virtual_ms: sim.now }
}

/// Repairs everything but the dead devices. Unlike the end of a usual run, this sends no operator to release anything.
fn end_faults(shift: &mut Shift) {
    shift.sim.heal();
    shift.sim.is_healed = false;
    shift.sim.fault_plan.every_ms = 0;
    // A fault that has been scheduled, such as a frozen node, may still be on its way.
    shift.pass(70_000);
}

fn compare_output(shift: &mut Shift, loss: &Loss, mut round: Round) -> Result<(), String> {
    let fresh = measure_fresh_kitchen(&shift.setup, loss);
    let keeps_up = |(own, fresh): (&Output, &Output)| {
        own.pizzas >= fresh.pizzas && 100 * own.pizzas as u64 * fresh.ms >= GOAL_PCT * fresh.pizzas as u64 * own.ms
    };
    // On a line with two programs, the same rush can take a fifth longer in one run than in another. So measure a slow one again.
    let is_only_rush_slow = round[2].pizzas >= fresh[2].pizzas && !keeps_up((&round[2], &fresh[2]));
    if is_only_rush_slow {
        round[2] = shift.measure_round()[2];
    }
    if !round.iter().zip(&fresh).all(keeps_up) {
        return Err(format!("the output is {round:?}, but a fresh kitchen without {loss:?} has {fresh:?}"));
    }
    shift.sim.seen.count(match fresh[2].pizzas {
        0 => "kitchens that need a person",
        _ if *loss == Loss::default() => "kitchens that recovered fully",
        _ => "kitchens that recovered without some devices",
    });
    Ok(())
}

/// Measures the second round, because a kitchen first has to learn the pace of its devices.
fn measure_fresh_kitchen(setup: &Setup, loss: &Loss) -> Round {
    let shape = (setup.name, setup.gear, setup.speed, loss.clone());
    if let Some(round) = FRESH.lock().unwrap().get(&shape) {
        return *round;
    }
    let setup = Setup { line: loss.narrow(&setup.line), rules: Rules::NEWEST, ..setup.clone() };
    let mut fresh = Shift::open(setup, 0, false, &loss.devices);
    let first = fresh.measure_round();
    let round = if first[2].pizzas > 0 { fresh.measure_round() } else { first };
    assert_eq!(fresh.sim.failure, None, "a fresh kitchen without {loss:?} has failed");
    FRESH.lock().unwrap().insert(shape, round);
    round
}
