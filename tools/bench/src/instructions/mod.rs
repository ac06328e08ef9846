//! `brigade-bench instructions`: counts processor instructions with callgrind, and compares them with the counts in the repository.
//!
//! Unlike times, counts hardly depend on the machine's load. Each workload runs in its own process, where only `count_inside` is counted.

mod baseline;
mod entries;
mod servers;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;

use baseline::{Baseline, TOLERANCE_PERCENT, Verdict};

#[derive(clap::Args)]
pub struct Args {
    /// Workloads to count [default: all]
    #[arg(value_enum)]
    workloads: Vec<Workload>,
    /// File with the recorded counts
    #[arg(long, value_name = "FILE", default_value = "benches/instructions.json")]
    counts: PathBuf,
    /// Record each count that has changed by over 5%, with this reason
    #[arg(long, value_name = "REASON", value_parser = baseline::parse_reason)]
    record: Option<String>,
    /// Keep callgrind's profiles in this directory
    #[arg(long, value_name = "DIR")]
    profiles: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Workload {
    /// An order's way through a leader, from request to response
    LeaderOrder,
    /// Applying a new order behind a long queue
    QueuedOrder,
    /// Applying an entry that moves no pizza
    Entry,
    /// Applying an entry that moves a pizza, with its scheduling pass
    SchedulingPass,
    /// A pizza in `brigade simulate`
    SimulatedPizza,
    /// An order at the backend, with all its exchanges
    BackendOrder,
    /// An exchange without news at the backend
    EmptyPoll,
}

pub fn run(args: &Args) -> Result<()> {
    ensure!(!cfg!(debug_assertions), "the counts are those of a release build: run `make bench-instructions`");
    let mut baseline = Baseline::read(&args.counts)?;
    let scratch = tempfile::tempdir()?;
    let profiles = args.profiles.as_deref().unwrap_or(scratch.path());
    std::fs::create_dir_all(profiles).with_context(|| format!("create {}", profiles.display()))?;
    let mut failed = Vec::new();
    for workload in
        Workload::value_variants().iter().filter(|it| args.workloads.is_empty() || args.workloads.contains(it))
    {
        let name = workload.to_possible_value().expect("no workload is hidden").get_name().to_owned();
        let count = count_workload(&name, profiles)?;
        println!("{name:<16} {count:>10}  {}", baseline.describe_change(&name, count));
        match (baseline.judge_count(&name, count), &args.record) {
            (Verdict::Same, _) => {}
            (Verdict::Lower | Verdict::Higher | Verdict::Unrecorded, Some(reason)) => {
                baseline.record_count(name, count, reason);
                baseline.write(&args.counts)?;
                println!("    Recorded.");
            }
            (Verdict::Lower, None) => println!("    Record this gain, so that it can't be lost unnoticed."),
            (Verdict::Higher, None) => failed.push(format!("{name} has risen by more than {TOLERANCE_PERCENT}%")),
            (Verdict::Unrecorded, None) => failed.push(format!("{name} has no record")),
        }
    }
    ensure!(
        failed.is_empty(),
        "{}. Remove the cost, or run `make bench-instructions REASON='why it is needed'`",
        failed.join(", ")
    );
    Ok(())
}

/// Returns the instructions for one repetition.
fn count_workload(name: &str, profiles: &Path) -> Result<u64> {
    let file = format!("{name}.callgrind");
    let mut valgrind = Command::new("valgrind");
    valgrind.current_dir(profiles).args([
        "--quiet",
        "--tool=callgrind",
        "--toggle-collect=brigade_bench::instructions::count_inside::<*",
    ]);
    // This stops the count again. A leader computes as many forecasts as the clock allows.
    valgrind.arg("--toggle-collect=<brigade_controller::forecasts::Forecasts>::list");
    valgrind.arg(format!("--callgrind-out-file={file}")).arg(std::env::current_exe()?).args(["workload", name]);
    let done = valgrind.output().context("start valgrind, which must be installed")?;
    ensure!(done.status.success(), "{name} failed ({}) {}", done.status, String::from_utf8_lossy(&done.stderr));
    let repetitions =
        String::from_utf8_lossy(&done.stdout).trim().parse().with_context(|| format!("{name} did not finish"))?;
    let profile = std::fs::read_to_string(profiles.join(file))?;
    let total = profile.lines().find_map(|line| line.strip_prefix("totals: ")?.parse::<u64>().ok());
    let count = total.and_then(|total| total.checked_div(repetitions)).filter(|count| *count > 0);
    count.with_context(|| format!("callgrind counted nothing for {name}: use a program that has its symbols"))
}

/// Runs a workload, and prints its number of repetitions.
pub fn run_workload(workload: Workload) -> Result<()> {
    let repetitions = match workload {
        Workload::LeaderOrder => servers::place_orders()?,
        Workload::QueuedOrder => entries::queue_orders()?,
        Workload::Entry => entries::replay_dinner(false)?,
        Workload::SchedulingPass => entries::replay_dinner(true)?,
        Workload::SimulatedPizza => entries::simulate_dinner()?,
        Workload::BackendOrder => servers::make_backend_orders()?,
        Workload::EmptyPoll => servers::poll_backend()?,
    };
    println!("{repetitions}");
    Ok(())
}

/// Callgrind finds this function by its name, and counts the calling thread until it returns.
#[inline(never)]
fn count_inside<T>(work: impl FnOnce() -> T) -> T {
    std::hint::black_box(work())
}
