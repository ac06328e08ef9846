//! Compares two commits' state machines on simulated logs. `make long-logs` runs both halves, with the folder `LOGS` between them.
//!
//! `scripts/compare-logs` copies this file into the earlier commit, so it may use only items that the last release has too.

use std::collections::BTreeMap;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;

use brigade_device_sim::line::{Line, READY_MADE};
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Entry, Kitchen, Row, Rules};

use crate::many::{Plan, run_many};
use crate::run::{Outcome, Simulation};

/// The names of the hashes in `Effects`.
const PARTS: [&str; 3] = ["events", "rows", "archive rows"];

type Effects = [u64; 3];

/// The rows of the state and of the archive, each as keys and values.
type Start = [Vec<(Vec<u8>, Vec<u8>)>; 2];

fn find_folder() -> PathBuf {
    std::env::var_os("LOGS").expect("LOGS names a folder").into()
}

fn hash_value(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn hash_rows<'a>(rows: impl Iterator<Item = &'a Row>) -> u64 {
    hash_value(Vec::from_iter(rows.map(|row| (&row.key, &row.value))))
}

/// Applies the entries up to the switch to the newest rules, which later releases can't replay. Returns the rows, and the other entries.
fn apply_beginning(log: &[Entry]) -> (Start, &[Entry]) {
    let mut kitchen = Kitchen::default();
    let mut archive = InMemory::default();
    let mut rest = log;
    while let Some((entry, later)) = rest.split_first().filter(|_| kitchen.rules() < Rules::NEWEST) {
        let applied = kitchen.apply(kitchen.index() + 1, entry, &archive);
        rows::write(&mut archive, &applied.archive);
        rest = later;
    }
    ([kitchen.rows(), Vec::from_iter(archive)], rest)
}

fn list_effects([state, archive]: Start, log: &[Entry]) -> Vec<Effects> {
    let mut kitchen = Kitchen::from_rows(state).expect("the rows are valid");
    let mut archive = InMemory::from_iter(archive);
    let first = kitchen.index() + 1;
    let apply = |(entry, index)| {
        let applied = kitchen.apply(index, entry, &archive);
        rows::write(&mut archive, &applied.archive);
        let state = hash_rows(applied.rows.iter().chain([&kitchen.first_row()]));
        [hash_value(rows::encode(&applied.events)), state, hash_rows(applied.archive.iter())]
    };
    log.iter().zip(first..).map(apply).collect()
}

/// A run that fails its checks is recorded too: a fault of a release is part of what later ones must repeat.
fn record_run(layout: &str, seed: u64, mut sim: Simulation) -> Outcome {
    sim.run_to_end();
    let log: Vec<Entry> = sim.raft.log.into_iter().map(|logged| logged.entry).collect();
    let path = find_folder().join(format!("{layout}.{seed}"));
    let (start, log) = apply_beginning(&log);
    fs::write(path, rows::encode(&(&start, log, list_effects(start.clone(), log)))).expect("the log can be written");
    Outcome { seed, failure: None, seen: sim.seen, trace: sim.trace, virtual_ms: sim.now }
}

#[test]
#[ignore = "the first half of `make long-logs`"]
fn record_logs_of_all_layouts() {
    let plan = Plan::from_environment();
    run_many(&plan, &|seed, _| record_run("usual", seed, Simulation::new(seed, false, None)));
    run_many(&plan, &|seed, _| record_run("conveyors", seed, crate::conveyors::with_conveyors(seed, false, None)));
    for (name, _) in READY_MADE {
        let line = Line::load(name.as_ref()).expect("the line is valid");
        run_many(&plan, &|seed, _| record_run(name, seed, Simulation::with_line(seed, false, None, Some(&line))));
    }
}

#[test]
#[ignore = "the second half of `make long-logs`"]
fn every_recorded_entry_has_its_recorded_effects() {
    let mut entries = BTreeMap::<String, usize>::new();
    for file in fs::read_dir(find_folder()).expect("the folder exists") {
        let path = file.expect("the folder is readable").path();
        let bytes = fs::read(&path).expect("the log is readable");
        let (start, log, recorded): (Start, Vec<Entry>, Vec<Effects>) =
            rows::decode(&bytes).expect("the log can be decoded");
        for (n, (now, then)) in list_effects(start, &log).into_iter().zip(recorded).enumerate() {
            let part = (0..PARTS.len()).find(|part| now[*part] != then[*part]).map(|part| PARTS[part]);
            assert_eq!(part, None, "{}: entry {} has other effects: {:?}", path.display(), n + 1, log[n]);
        }
        *entries.entry(path.file_stem().expect("it has a name").display().to_string()).or_default() += log.len();
    }
    println!("Entries with the same effects: {entries:?}");
    assert!(entries.len() > READY_MADE.len(), "a layout has no logs");
}
