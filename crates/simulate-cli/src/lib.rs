//! `brigade simulate`: runs the real scheduler against a simulated line of devices, in virtual time.
//!
//! The command is intended for capacity planning. It compares line layouts and policies, recommends a layout, and replays real orders on a
//! different layout. It does not start any replicas or devices; see `crate::simulate`.
//!
//! This crate is internal: its items may change in any release. `brigade::cli` re-exports the released ones.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

// Unlike the standard macros, these don't panic if the reader has gone.
#[macro_use(println, eprintln)]
extern crate brigade_host;

mod answer;
mod args;
mod day_report;
pub mod floor;
pub mod menu;
pub mod order_file;
mod orders;
pub mod priced_menu;
mod progress;
mod reach;
pub mod replay;
mod scenario;
mod serve;
mod show;

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result};

use brigade_kitchen::Millis;
use brigade_simulate::batch::{Watch, run_all};
use brigade_simulate::compare::describe_line;
use brigade_simulate::days::run_days;
use brigade_simulate::worst::find_worst_day;
use brigade_simulate::{LinePlan, Outcome, picture};

pub use args::Args;
use args::Policy;
use progress::Progress;
use scenario::{Scenario, scenario};
use show::{Report, Run};

/// Exit code when the kitchen is unreachable.
const UNREACHABLE: u8 = 3;

/// Runs the simulation. Exit codes: 1 if a file is invalid or no line reaches the goal, 3 if the kitchen is unreachable.
pub async fn run(args: Args) -> ExitCode {
    let scenario = match scenario(&args).await {
        Ok(scenario) => scenario,
        Err(error) => {
            let is_unreachable = error.downcast_ref::<replay::Unreachable>().is_some();
            let code = brigade_host::exit::exit_code(Err(error));
            return if is_unreachable { ExitCode::from(UNREACHABLE) } else { code };
        }
    };
    brigade_host::exit::exit_code(match args.serve {
        Some(port) => serve::run(port, args, scenario).await,
        None if args.report => day_report::print_report(&args, &scenario),
        None => simulate(&args, &scenario),
    })
}

fn simulate(args: &Args, scenario: &Scenario) -> Result<()> {
    let mut report = Report::new(args, scenario);
    simulate_all(args, scenario, &mut report)?;
    Ok(report.print(args)?)
}

/// Simulates every line with every policy, compares the results, and draws the charts.
fn simulate_all(args: &Args, scenario: &Scenario, report: &mut Report) -> Result<()> {
    let progress = Progress::start();
    let mut found = args.reach.map(|rate| reach::search(args, scenario, rate, &progress)).transpose()?;
    let found_line = found.as_ref().map(|runs| runs[0].line);
    let lines = list_lines(scenario, found_line);
    let pairs: Vec<_> = lines.iter().flat_map(|line| scenario.policies.iter().map(|policy| (*line, *policy))).collect();
    for (n, (line, policy)) in pairs.iter().copied().enumerate() {
        progress.begin(format!("line {line} ({} of {})", n + 1, pairs.len()));
        report.add(match found.take_if(|runs| (runs[0].line, runs[0].policy) == (line, policy)) {
            Some(runs) => runs,
            None => simulate_line(args, scenario, line, policy, &|packed, total| progress.show(packed, total))?,
        });
    }
    report.add_notes(scenario.describe_menu_changes(args, &lines)?);
    let menu = scenario.recipes(args.seed);
    report.compare(&scenario.question(args, &menu, args.price.unwrap_or_default(), found_line));
    draw_pictures(args, scenario, report)
}

/// Returns the existing layout, if any, followed by the layout found by `--reach` and the other layouts from the command line.
fn list_lines(scenario: &Scenario, found: Option<LinePlan>) -> Vec<LinePlan> {
    args::without_duplicates(scenario.owned.iter().chain(&found).chain(&scenario.lines))
}

/// Simulates one combination of line and policy, once for each seed.
fn simulate_line(args: &Args, scenario: &Scenario, line: LinePlan, policy: Policy, watch: Watch) -> Result<Vec<Run>> {
    let plans = scenario.seeds(args).map(|seed| scenario.plan(args, line, policy, seed)).collect::<Result<Vec<_>>>()?;
    let results = match scenario.orders.find_dates() {
        Some(calendar) => run_days(&plans, calendar, watch)?,
        None => run_all(&plans, watch)?,
    };
    let results = results.into_iter().zip(&plans);
    Ok(results.map(|((outcome, took), plan)| Run { line, policy, seed: plan.seed, took, outcome }).collect())
}

fn draw_pictures(args: &Args, scenario: &Scenario, report: &Report) -> Result<()> {
    let comparison = report.comparison();
    let draw_timeline = || draw_timeline(args, scenario, report.first_run_of_choice(), comparison.start_ms);
    match args.svg.as_deref() {
        Some(path) if comparison.lines.len() == 1 && args.reach.is_none() => write_picture(path, draw_timeline()?)?,
        Some(path) => write_picture(path, picture::draw_comparison(comparison, &report.describe_assumptions()))?,
        None => {}
    }
    args.timeline.as_deref().map_or(Ok(()), |path| write_picture(path, draw_timeline()?))
}

/// Draws a run. Of several days, draws only the worst. That day is simulated again, because its tasks were not kept.
fn draw_timeline(args: &Args, scenario: &Scenario, run: &Run, start_ms: Option<Millis>) -> Result<String> {
    let (line, policy, seed) = (run.line, run.policy, run.seed);
    let title = format!("{} (Line {line}, N-1 policy {}, seed {seed})", describe_line(line), policy.as_str());
    let plan = scenario.plan(args, line, policy, seed)?;
    let worst = scenario.orders.find_dates().filter(|_| run.outcome.days > 1).and_then(|calendar| {
        let worst = find_worst_day(&[&run.outcome], calendar)?;
        let (day, at) = calendar.plan_day(&plan, worst.at)?;
        Some((format!("{title} on the worst day, {}", worst.date?), calendar.start_ms + at, day))
    });
    Ok(match worst {
        Some((title, start_ms, day)) => {
            picture::draw_timeline(&title, Some(start_ms), &day, &brigade_simulate::run(&day))
        }
        None => picture::draw_timeline(&title, start_ms, &plan, &run.outcome),
    })
}

fn write_picture(path: &Path, svg: String) -> Result<()> {
    std::fs::write(path, svg).with_context(|| format!("can't write the picture to {}", path.display()))
}

/// Returns the mean of a metric over several runs.
fn mean(runs: &[Run], of: impl Fn(&Outcome) -> f64) -> f64 {
    runs.iter().map(|run| of(&run.outcome)).sum::<f64>() / runs.len().max(1) as f64
}

#[cfg(test)]
mod tests;
