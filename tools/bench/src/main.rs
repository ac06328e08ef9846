//! The `brigade-bench` command. Benchmarks Brigade on this machine, and compares each result with the relevant hardware limit and with
//! alternatives such as etcd.
//!
//! Controllers, backends, brokers and devices are started from the `brigade` binary in the same directory as `brigade-bench`. They
//! communicate over loopback and share one disk. See docs/develop/performance.md for the methodology. Absolute figures are noisy and vary
//! between machines, so quote ratios instead. Only `instructions` fails because of a poor result.

mod backend;
mod bare;
mod boxes;
mod broker;
mod distribution;
mod events;
mod evidence;
mod failover;
mod faults;
mod goals;
mod hosts;
mod http1;
mod idle;
mod instructions;
mod intake;
mod kitchen;
mod latency;
mod listener;
mod load;
mod machine;
mod memory;
mod plot;
mod process;
mod raw;
mod rivals;
mod rows;
mod signatures;

use std::collections::BTreeMap;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Result, bail};
use clap::Parser;
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use brigade_host::shutdown;
use distribution::{Distribution, Spread};

/// Benchmark Brigade and compare the results with this machine's hardware limits
#[derive(Parser)]
#[command(version, max_term_width = 100, args_conflicts_with_subcommands = true)]
struct Cli {
    #[command(subcommand)]
    part: Option<Part>,
    #[command(flatten)]
    args: Args,
}

#[derive(clap::Subcommand)]
enum Part {
    /// Count processor instructions, and fail if they exceed the recorded counts
    Instructions(instructions::Args),
    /// Run one workload of `instructions`
    #[command(hide = true)]
    Workload { workload: instructions::Workload },
    /// Run one replica of the bare log, which serves as a baseline
    #[command(hide = true)]
    BareReplica(bare::node::Args),
    /// Run some of the kitchens of the backend benchmark
    #[command(hide = true)]
    Kitchens(backend::kitchens::Args),
}

/// Benchmark selection and options.
#[derive(clap::Args, Clone, Debug)]
struct Args {
    /// Benchmarks to run; `raw` is always included [default: all except `faults`, `busy`, `memory`, `signed` and those of the backend]
    #[arg(value_enum)]
    what: Vec<What>,
    /// Trials per failover scenario; etcd gets one fifth as many (minimum five)
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    trials: u32,
    /// Rows of the table of `faults` to measure [default: all nine]
    #[arg(long, value_delimiter = ',', value_parser = clap::value_parser!(u8).range(1..=9))]
    rows: Vec<u8>,
    /// Duration of each load measurement, after a 1 s warm-up
    #[arg(long, value_name = "SECONDS", default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=600))]
    span: u64,
    /// How long to measure idle replicas, and each load of `busy`
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    idle: u64,
    /// Number of archived orders for the `memory` measurement
    #[arg(long, default_value_t = 100_000)]
    archived: u32,
    /// Sizes of the chain for the `backend` benchmark
    #[arg(long, value_delimiter = ',', default_value = "10,1000", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    kitchens: Vec<u32>,
    /// Dedicated PostgreSQL server on this machine, for the backend benchmarks [default: a SQLite file]
    #[arg(long, value_name = "URL")]
    database: Option<String>,
    /// Keep the files and logs of `failover` in this directory, which must not exist yet
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
    /// Print JSON instead of tables
    #[arg(long)]
    json: bool,
    /// Write plots (SVG) to this directory
    #[arg(long, value_name = "DIR")]
    svg: Option<PathBuf>,
}

/// A benchmark group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum What {
    /// Machine baselines: fdatasync, loopback and broker latency
    Raw,
    /// Bare replicated log performance, with 1, 16, 64 and 256 clients
    Bare,
    /// Order throughput and latency, with 1, 16, 64 and 256 clients
    Intake,
    /// Order-to-instruction, order-to-event and report-to-instruction latency
    Latency,
    /// Recovery time after a leader failure, broker failure or leadership transfer
    Failover,
    /// Recovery time of a kitchen made by `brigade init`, after its leading box is killed or goes silent
    Boxes,
    /// Recovery time after nine faults of the leader, beside etcd; needs its own network namespace
    Faults,
    /// Needless elections of a kitchen and of etcd, beside busy processes
    Busy,
    /// Memory and CPU usage of idle replicas, and restart time
    Idle,
    /// etcd, NATS JetStream and RabbitMQ, if installed
    Rivals,
    /// Replica memory usage with many archived orders
    Memory,
    /// The main backend with kitchens that each make 15 orders an hour
    Backend,
    /// The main backend at up to three times its capacity
    Overload,
    /// The main backend's lists, with 10,000 and 100,000 past orders
    Lists,
    /// Head office's commands with 1,000 kitchens, and large exports
    Office,
    /// Time to sign and to verify one instruction
    Signature,
    /// Latency and failover, with and without signatures
    Signed,
}

/// All results of a run.
#[derive(Debug, Default, Serialize)]
struct Figures {
    #[serde(skip_serializing_if = "Option::is_none")]
    machine: Option<machine::Machine>,
    #[serde(skip_serializing_if = "Option::is_none")]
    raw: Option<raw::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    bare: Option<bare::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    intake: Option<intake::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    latency: Option<latency::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    failover: Option<failover::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    boxes: Option<boxes::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    faults: Option<faults::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    busy: Option<Vec<faults::busy::Elections>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    idle: Option<idle::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rivals: Option<rivals::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    memory: Option<memory::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    backend: Option<backend::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    overload: Option<backend::overload::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lists: Option<backend::lists::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    office: Option<backend::office::Figures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    signature: Option<signatures::Cost>,
    #[serde(skip_serializing_if = "Option::is_none")]
    signed: Option<signatures::Comparison>,
    /// Groups that could not be measured, with the reason.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    failed: BTreeMap<&'static str, String>,
    /// Rows of the summary table, derived from the results above.
    rows: Vec<rows::Row>,
    /// Performance goals, evaluated against the results.
    goals: Vec<goals::Goal>,
}

#[tokio::main]
async fn main() -> ExitCode {
    let cli = Cli::parse();
    let done = match cli.part {
        Some(Part::Instructions(args)) => instructions::run(&args),
        Some(Part::Workload { workload }) => tokio::task::block_in_place(|| instructions::run_workload(workload)),
        Some(Part::BareReplica(args)) => bare::node::run(args).await,
        Some(Part::Kitchens(args)) => backend::kitchens::run(args).await,
        None => run(cli.args).await,
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("brigade-bench: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Returns the path of the program to measure.
fn program() -> Result<PathBuf> {
    let program = std::env::current_exe()?.with_file_name("brigade");
    if !program.exists() {
        bail!("{} is missing: build it with `cargo build`, in the same profile", program.display());
    }
    Ok(program)
}

/// Runs the benchmarks, and prints a table or JSON. Stops all child processes on a signal.
async fn run(args: Args) -> Result<()> {
    // Fail early, because the benchmarks take minutes.
    if args.keep.as_deref().is_some_and(Path::exists) {
        bail!("the directory for --keep already exists: choose a new one");
    }
    brigade::cli::local::processes::use_program(program()?);
    let stop = shutdown::on_signals()?;
    let measured = tokio::select! {
        measured = measure(&args, &stop) => measured?,
        () = stop.cancelled() => bail!("stopped"),
    };
    let figures = Figures { rows: measured.rows(), goals: measured.goals(), ..measured };
    if let Some(dir) = &args.svg {
        plot::write(&figures, dir)?;
    }
    if args.json {
        println!("{}", serde_json::to_string(&figures)?);
    } else {
        figures.print();
    }
    match figures.failed.first_key_value() {
        None => Ok(()),
        Some((group, why)) => bail!("some figures could not be measured: {group}: {why}"),
    }
}

impl Args {
    fn wants(&self, what: What) -> bool {
        let is_default = self.what.is_empty()
            && !matches!(
                what,
                What::Faults
                    | What::Busy
                    | What::Memory
                    | What::Backend
                    | What::Overload
                    | What::Lists
                    | What::Office
                    | What::Signed
            );
        self.what.contains(&what) || is_default
    }
}

/// Runs the selected benchmark groups. The machine's baselines are measured twice, at the start and at the end, because disk speed varies
/// over time.
async fn measure(args: &Args, stop: &CancellationToken) -> Result<Figures> {
    let machine = Some(machine::Machine::here());
    if args.wants(What::Faults) {
        hosts::ensure_isolation().await?;
    }
    print_progress("raw limits");
    let before = raw::measure().await?;
    let figures = groups(args, stop).await;
    print_progress("raw limits again");
    let raw = Some(before.merge_fastest(raw::measure().await?));
    Ok(Figures { machine, raw, ..figures })
}

async fn groups(args: &Args, stop: &CancellationToken) -> Figures {
    let (span, idle) = (Duration::from_secs(args.span), Duration::from_secs(args.idle));
    let mut groups = Groups { args, failed: BTreeMap::new() };
    let figures = Figures {
        bare: groups.measure(What::Bare, "the bare log", bare::measure(span)).await,
        intake: groups.measure(What::Intake, "orders", intake::measure(span, stop)).await,
        latency: groups
            .measure(What::Latency, "one order at a time", latency::measure(2 * args.trials, false, stop))
            .await,
        idle: groups.measure(What::Idle, "idle replicas, and restarts", idle::measure(idle, stop)).await,
        rivals: groups.measure(What::Rivals, "rivals", rivals::measure(span, args.trials, stop)).await,
        failover: groups
            .measure(What::Failover, "failovers", failover::measure(args.trials, args.keep.as_deref(), false, stop))
            .await,
        boxes: groups.measure(What::Boxes, "failed boxes", boxes::measure(args.trials)).await,
        faults: groups.measure(What::Faults, "faults of the leader", faults::measure(args.trials, &args.rows)).await,
        busy: groups.measure(What::Busy, "elections on a busy machine", faults::busy::measure(idle)).await,
        memory: groups.measure(What::Memory, "memory", memory::measure(args.archived, stop)).await,
        backend: groups.measure(What::Backend, "backend", backend::measure(args)).await,
        overload: groups.measure(What::Overload, "overload", backend::overload::measure(args)).await,
        lists: groups.measure(What::Lists, "lists", backend::lists::measure(args)).await,
        office: groups.measure(What::Office, "office", backend::office::measure(args)).await,
        signature: groups.measure(What::Signature, "one signature", async { signatures::measure_cost() }).await,
        signed: groups
            .measure(What::Signed, "signed and unsigned kitchens", signatures::compare_kitchens(args.trials, stop))
            .await,
        ..Figures::default()
    };
    Figures { failed: groups.failed, ..figures }
}

/// Runs the selected groups. If a group fails, its error is recorded, and the other groups' results are kept.
struct Groups<'a> {
    args: &'a Args,
    failed: BTreeMap<&'static str, String>,
}

impl Groups<'_> {
    async fn measure<T>(
        &mut self,
        what: What,
        name: &'static str,
        group: impl Future<Output = Result<T>>,
    ) -> Option<T> {
        if !self.args.wants(what) {
            return None;
        }
        print_progress(name);
        match group.await {
            Ok(figures) => Some(figures),
            Err(error) => {
                self.failed.insert(name, format!("{error:#}"));
                None
            }
        }
    }
}

/// Prints progress to standard error.
fn print_progress(what: &str) {
    eprintln!("Measuring {what} …");
}

/// Prints a note with a timestamp, so that the event can be found in the logs.
fn print_timestamped(what: &str) {
    eprintln!("{} {what}", rfc3339(wall_ms()));
}

impl Figures {
    fn print(&self) {
        self.machine.iter().for_each(machine::Machine::print);
        rows::print(&self.rows);
        if let Some(failover) = &self.failover {
            failover.print();
        }
        if let Some(rivals) = &self.rivals {
            rivals.print();
        }
        goals::print(&self.goals);
        self.faults.iter().for_each(faults::Figures::print);
        self.busy.iter().flatten().for_each(faults::busy::Elections::print);
        self.memory.iter().for_each(memory::Figures::print);
        self.backend.iter().for_each(backend::Figures::print);
        self.overload.iter().for_each(backend::overload::Figures::print);
        self.lists.iter().for_each(backend::lists::Figures::print);
        self.office.iter().for_each(backend::office::Figures::print);
        self.signature.iter().for_each(signatures::Cost::print);
        self.signed.iter().for_each(signatures::Comparison::print);
    }
}
