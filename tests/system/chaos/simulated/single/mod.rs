//! Checks that no single node can stop a kitchen's orders, with a generated table of faults. `make long-single` runs all of it.
//!
//! docs/develop/testing.md describes the table, and says how to repeat a case.

mod clients;
mod links;
mod printer;
mod records;
mod run;
mod settings;
mod site;
mod table;
mod values;
mod verdict;

use std::collections::BTreeMap;
use std::sync::OnceLock;

use anyhow::{Context, Result, anyhow};
use brigade_controller::config::Mode;
use parking_lot::Mutex;
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use super::{read, run_on_processors};
use run::Run;
use site::Files;
use table::{Case, Fault, Role, Step};
use verdict::{Baseline, judge_baseline, judge_case, measure_baseline};

pub use links::LinkFault;

/// The number of cases that run by default.
const DEFAULT_SAMPLE: u64 = 6;

/// The runs whose results several cases share.
#[derive(Default)]
struct Suite {
    /// By mode and role. None if the kitchen did not even cook.
    baselines: [[OnceLock<Option<Baseline>>; 2]; 2],
    /// By role: the verdict on a node that refuses its file, for whichever reason.
    refusals: [OnceLock<Result<String, String>>; 2],
    /// For each kind of run, the numbers that have passed and failed.
    counts: Mutex<BTreeMap<&'static str, [usize; 2]>>,
}

#[test]
fn every_fault_of_one_node_is_survived_and_named() {
    let table = table::list_cases();
    let chosen = choose_cases(&table);
    println!("Running {} of {} cases.", chosen.len(), table.len());
    assert!(!chosen.is_empty(), "no case was chosen");
    let suite = Suite::default();
    let numbers = Mutex::new(chosen.into_iter());
    let take_number = || numbers.lock().next();
    run_on_processors(if read("TABLE_STEP").is_some() { usize::MAX } else { 1 }, || {
        while let Some(number) = take_number() {
            let case = &table[number];
            suite.report(name_kind(case), &format!("{number:3} {case}"), &suite.judge(case));
        }
    });
    let counts = suite.counts.into_inner();
    for (kind, [passed, failed]) in &counts {
        println!("{kind}: {passed} passed, {failed} failed");
    }
    assert!(counts.values().all(|[_, failed]| *failed == 0), "to repeat a case: make long-single CASE=NUMBER");
}

/// Returns the numbers of the cases: `CASE` alone, or those of a shard that contain the text `ONLY`, or a sample of them.
fn choose_cases(table: &[Case]) -> Vec<usize> {
    if let Some(number) = read("CASE") {
        return vec![number as usize];
    }
    let only = std::env::var("ONLY").unwrap_or_default();
    let shard = (read("FROM").unwrap_or(0) as usize..table.len()).step_by(read("TABLE_STEP").unwrap_or(1) as usize);
    let mut numbers: Vec<usize> = shard.filter(|number| table[*number].to_string().contains(&only)).collect();
    if let Some(size) = read("SAMPLE").or(read("TABLE_STEP").is_none().then_some(DEFAULT_SAMPLE)) {
        numbers.shuffle(&mut StdRng::seed_from_u64(read("SEED").unwrap_or(0)));
        numbers.truncate(size as usize);
    }
    numbers
}

fn name_kind(case: &Case) -> &'static str {
    match case.steps[..] {
        [Step { fault: Some(Fault::Link(_)), .. }] => "links",
        [_] => "settings",
        _ => "pairs",
    }
}

impl Suite {
    /// The simulation is deterministic, so a case that would repeat another run gets that run's verdict.
    fn judge(&self, case: &Case) -> Result<String> {
        let Step { role, fault } = case.steps[0];
        let node = role.find_first_node();
        let baseline = self.find_baseline(case.mode, role).context("its baseline has failed")?;
        let play = || simulate(case.mode, role, read("CASE").is_some(), |run| judge_case(run, &case.steps, baseline));
        match fault.filter(|_| case.steps.len() == 1 && read("CASE").is_none()) {
            Some(Fault::Link(link)) if !baseline.flows.iter().any(|flow| link.meets(node, flow)) => {
                Ok("the same as its baseline, because no packet meets the barrier".to_owned())
            }
            Some(Fault::Setting(setting)) => {
                let dir = tempfile::tempdir()?;
                let base = Files::create(dir.path(), case.mode, node)?.describe_node(node)?;
                if !setting.apply(&base, dir.path())?.is_refused {
                    return play();
                }
                let shared = self.refusals[role as usize].get_or_init(|| play().map_err(|error| format!("{error:#}")));
                let explain = |text: &String| format!("the file is refused; {text}");
                shared.as_ref().map(explain).map_err(|error| anyhow!(explain(error)))
            }
            Some(Fault::Link(_)) | None => play(),
        }
    }

    fn find_baseline(&self, mode: Mode, role: Role) -> Option<&Baseline> {
        let measure = || {
            let mut baseline = None;
            let verdict = simulate(mode, role, false, |run| {
                baseline = Some(measure_baseline(run, role)?);
                judge_baseline(run, role)
            });
            let case = Case { mode, steps: vec![Step { role, fault: None }] };
            self.report("baselines", &format!("  - {case}"), &verdict);
            baseline
        };
        self.baselines[mode as usize][role as usize].get_or_init(measure).as_ref()
    }

    fn report(&self, kind: &'static str, name: &str, verdict: &Result<String>) {
        self.counts.lock().entry(kind).or_default()[usize::from(verdict.is_err())] += 1;
        match verdict {
            Ok(summary) => println!("pass {name}: {summary}"),
            Err(error) => println!("FAIL {name}: {error:#}"),
        }
    }
}

/// Runs a kitchen in a directory of its own. A traced run prints its headlines and keeps its files, as each run does with `CHAOS_KEEP`.
fn simulate(mode: Mode, role: Role, is_traced: bool, judge: impl FnOnce(&mut Run) -> Result<String>) -> Result<String> {
    let is_traced = is_traced || std::env::var_os("CHAOS_KEEP").is_some();
    let dir = tempfile::Builder::new().prefix("brigade-single-").disable_cleanup(is_traced).tempdir()?;
    let mut run = Run::new(dir.path(), mode, role)?;
    let verdict = judge(&mut run);
    if is_traced {
        run.print_trace();
        println!("The files are in {}", dir.path().display());
    }
    verdict
}
