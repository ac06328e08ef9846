//! Simulates a whole kitchen in virtual time. All random choices are derived from a seed. The state machine, the decision logic and the
//! device sessions are real; the machines are simulated. There are no sockets or threads.
//!
//! `make long-simulate SEEDS=10000` runs many seeds. `SEED=17 make long-simulate` runs a single seed and prints its trace.

mod adapters;
mod agenda;
mod all_clear;
mod ambush;
mod backend;
mod backups;
mod bodies;
mod bus;
mod chance;
mod changes;
mod checks;
mod clock;
mod comparison;
mod conveyors;
mod deadlines;
mod device;
mod ears;
mod failures;
mod fleet;
mod golden;
mod hazards;
mod honesty;
mod later;
mod layouts;
mod looking_back;
mod many;
mod menu;
mod node;
mod outages;
mod people;
mod proofs;
mod raft;
mod recovery;
mod run;
mod seen;
mod smoke;
mod stations;
mod storm;
mod tenure;
mod trace;
mod voice;

use many::{Plan, run_many};

/// The same allocator that the program uses. It is faster than the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Events that occur fewer than ten times in CI's seeds, so that a harmless change could remove them. Only a thorough run requires them.
const RARE_EVENTS: &[&str] = &["devices: raw", "refused Duplicate", "devices: shelved"];

/// Events that must occur in CI's seeds. If one never occurs, the test has not exercised all the faults that it claims to cover.
const COMMON_EVENTS: &[&str] = &[
    "cooks absent",
    "late sensors",
    "jams",
    "stations cleared for a person",
    "kitchens founded without a node",
    "cold ovens",
    "nights without power",
    "overdue orders decided",
    "stranded orders decided",
    "wrong clocks outvoted",
    "leaders killed",
    "orders for later",
    "changes of items",
    "pizzas cancelled",
    "followers killed",
    "all controllers killed",
    "controllers frozen",
    "controllers frozen while sending",
    "messages sent late",
    "controllers cut off",
    "controllers cut off from a broker",
    "brokers killed",
    "clocks jumped",
    "snapshots installed",
    "entries committed by the next leader",
    "entries lost with their leader",
    "heartbeats not answered for lack of a quorum lease",
    "leadership handed over",
    "leadership handed over by a node that missed heartbeats",
    "order requests repeated",
    "order requests repeated much later",
    "repeated requests for an existing order",
    "cancellations",
    "questions answered",
    "devices lost",
    "timed unloads",
    "devices without power",
    "devices cut off",
    "devices with faults",
    "devices switched to the next broker",
    "periods of network degradation",
    "outages: no link between the controllers",
    "outages: two controllers frozen",
    "outages: two controllers dead",
    "outages: no broker",
    "faults at the start of a task",
    "faults at the start of a pizza transfer",
    "faults at the start of an inspection",
    "faults after an instruction",
    "faults while a device is being declared lost",
    "stale reports redelivered",
    "refused StaleEpoch",
    "refused StaleBoot",
    "refused RejectedBusy",
    "tasks expired",
    "failed JAMMED",
    "devices: burnt",
    "emergency stops",
    "emergency stops confirmed",
    "devices with a duplicate ID connected",
    "duplicate device IDs resolved",
    "recipes changed",
    "menu changes",
    "orders with options",
    "orders for a dish that is sold out",
    "refill requests answered",
    "robots moved out by the cook",
    "robots sent home",
    "rules version raised",
    "pizzas reported as bad",
    "judged FAIL",
    "judged UNSURE",
    "orders assigned to this kitchen",
    "orders assigned to the other kitchen",
    "orders cancelled at the backend",
    "connections to the backend cut",
    "backends restarted",
    "orders moved after their lease expired",
    "orders returned by the other kitchen",
];

#[test]
fn every_order_ends_and_nothing_runs_twice_despite_faults() {
    let plan = Plan::from_environment();
    let seen = run_many(&plan, &run::run);
    if plan.is_sweep() {
        seen.assert_occurred(COMMON_EVENTS);
    }
    if plan.is_thorough() {
        seen.assert_occurred(RARE_EVENTS);
    }
}

#[test]
fn same_seed_produces_same_trace() {
    for seed in [1, 2] {
        let (first, second) = (run::run(seed, true), run::run(seed, true));
        assert!(first.trace.lines.len() > 1_000, "seed {seed} has a trace");
        assert!(first.trace.lines == second.trace.lines, "seed {seed} produced two different traces");
    }
}

#[test]
fn removal_incident_text_has_expected_prefix() {
    let pizza: brigade_kitchen::PizzaId = "17.2.0".parse().expect("a valid ID");
    assert!(checks::removal_question(pizza).starts_with("Pizza 17.2.0 is not for the customer"));
}
