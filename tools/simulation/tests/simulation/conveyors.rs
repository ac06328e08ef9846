//! Runs the simulation with conveyor ovens. The usual checks detect pizzas that collide at a conveyor's entrance or get mixed up at its
//! exit.
//!
//! `SEEDS` and `SEED` work as in the main simulation.

use brigade_controller::leader::intake::to_facts;
use brigade_kitchen::{Command, Conveyor, Facts, Rules};

use crate::agenda::Event;
use crate::many::Plan;
use crate::run::Simulation;
use crate::seen::Seen;

/// Default number of seeds.
const SEEDS: u64 = 8;

/// The ovens that are replaced with conveyors, as (index in `LINE`, travel time). If these conveyors can't bake a recipe, its pizzas go to
/// the other two ovens.
const BELTS: [(usize, u64); 2] = [(2, 150_000), (3, 180_000)];

pub fn with_conveyors(seed: u64, is_shown: bool, calm: Option<Rules>) -> Simulation {
    let mut sim = Simulation::new(seed, is_shown, calm);
    for (oven, travel_ms) in BELTS {
        let spacing_ms = [32_000, 48_000, 64_000][sim.chance.below(3)] / sim.speed;
        sim.power_off(oven);
        let facts = &mut sim.devices[oven].facts;
        facts.conveyor = Some(Conveyor { travel_ms: travel_ms / sim.speed, spacing_ms, exit_ms: spacing_ms });
        facts.lanes = (0..6).collect();
        sim.power_up(oven);
    }
    sim
}

fn finish(mut sim: Simulation) -> Simulation {
    sim.run_to_end();
    assert_eq!(sim.failure, None);
    sim
}

/// Returns the number of completed bakes on the first conveyor.
fn count_bakes(sim: &Simulation) -> u64 {
    sim.nodes[0].kitchen.device(&sim.devices[BELTS[0].0].id).map_or(0, |oven| oven.successes_total)
}

#[test]
fn pizzas_on_belts_never_collide_or_get_mixed_up_despite_faults() {
    let plan = Plan::from_environment();
    let count = if std::env::var_os("SEEDS").is_some() { plan.count } else { plan.count.min(SEEDS) };
    let (mut seen, mut failures) = (Seen::default(), Vec::new());
    for seed in plan.from..plan.from + count {
        let mut sim = with_conveyors(seed, plan.is_shown, None);
        sim.run_to_end();
        sim.trace.lines.iter().for_each(|line| println!("{line}"));
        seen.add(&sim.seen);
        failures.extend(sim.failure.map(|why| format!("SEED={seed}: {why}")));
    }
    assert!(failures.is_empty(), "{failures:#?}");
    assert!(count < SEEDS || seen.0.contains_key("devices: dropped"), "no pizza fell off a belt");
}

#[test]
fn pizzas_fall_off_belt_only_during_long_outage() {
    for (outage_ms, is_loss_expected) in [(5_000, false), (240_000, true)] {
        let (mut remade, mut has_fallen) = (0, false);
        for seed in 0..2 {
            let mut sim = with_conveyors(seed, false, Some(Rules::NEWEST));
            sim.agenda.at(480_000, Event::Outage(outage_ms));
            sim.run_until(900_000);
            // A long outage also burns pizzas in the two deck ovens.
            sim.checks.burnt = 0;
            let sim = finish(sim);
            assert!(count_bakes(&sim) > 0, "seed {seed}");
            remade += sim.checks.remade;
            has_fallen |= sim.seen.0.contains_key("devices: dropped");
        }
        assert_eq!([remade > 0, has_fallen], [is_loss_expected; 2], "outage of {outage_ms} ms");
    }
}

#[test]
fn conveyor_mistaken_for_deck_oven_bakes_once_its_facts_are_recorded() {
    let mut sim = with_conveyors(1, false, Some(Rules::NEWEST));
    sim.run_until(2_900);
    // Record the oven's facts without the `conveyor` field, as an older release would.
    let (oven, node) = (&sim.devices[BELTS[0].0], sim.in_charge().expect("a node is in charge"));
    let facts = Facts { conveyor: None, ..to_facts(&oven.facts) };
    let command = Command::RecordFacts { device: oven.id.clone(), boot: 0, facts };
    sim.propose(node, command, Some(sim.nodes[node].kitchen.epoch()), crate::raft::Purpose::Other);
    let sim = finish(sim);
    assert!(sim.seen.0.contains_key("refused RejectedInvalid"));
    assert_eq!((count_bakes(&sim) > 0, sim.checks.remade), (true, 0));
}
