//! `--reach`: searches for the smallest line that sustains a given rate and completes enough orders on time.
//!
//! The search starts with the smallest line that could sustain the rate in theory. It then tries adding up to two devices, starting with
//! the cheapest combination. If none of those lines meets the target, the best one becomes the starting point for another round. If more
//! than one round is needed, the result is not guaranteed to be the smallest line.

use anyhow::{Context, Result, bail};

use brigade_simulate::batch::{Watch, run_all};
use brigade_simulate::compare::{Stage, grow_to_rate};
use brigade_simulate::{LinePlan, Plan, arrivals};

use super::show::summarize;
use super::{Args, Progress, Run, Scenario, simulate_line};

/// Maximum number of search rounds. Each round tries up to ten lines.
const ROUNDS_MAX: usize = 4;

/// Score of a line that misses the target. Scores are compared by throughput first, and then by the share of orders on time.
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
struct Score {
    pizzas_per_hour: f64,
    on_time_percent: f64,
}

/// Finds the smallest line that meets the target, and returns its simulation runs. The search uses only the first policy.
pub(crate) fn search(args: &Args, scenario: &Scenario, rate: f64, progress: &Progress) -> Result<Vec<Run>> {
    let smallest = scenario.owned.unwrap_or_else(|| "1/1/1".parse().expect("1/1/1 is a line"));
    let start = grow_to_rate(smallest, &scenario.recipes(args.seed), rate);
    let start = start.with_context(|| format!("no line can make {rate} pizzas an hour: use a lower --reach"))?;
    let (mut best, mut best_score, mut tried) = (start, Score::default(), Vec::new());
    for _ in 0..ROUNDS_MAX {
        let base = best;
        for line in list_candidates(args, scenario, base, &mut tried) {
            progress.begin(format!("candidate {line}"));
            match try_line(args, scenario, line, rate, &|packed, total| progress.show(packed, total))? {
                Ok(runs) => return Ok(runs),
                Err(score) if score > best_score => (best, best_score) = (line, score),
                Err(_) => {}
            }
        }
        if best == base {
            break;
        }
    }
    bail!("found no line for {rate} pizzas an hour: {}", explain_failure(best, best_score, rate))
}

/// Returns candidate lines, cheapest first. Each candidate is `base` with up to two extra devices. Skips candidates that are already in
/// `tried`, and adds the rest to `tried`.
fn list_candidates(args: &Args, scenario: &Scenario, base: LinePlan, tried: &mut Vec<LinePlan>) -> Vec<LinePlan> {
    let grow = |line: LinePlan| Stage::ALL.map(|stage| stage.grow(line));
    let all: Vec<LinePlan> =
        [base].into_iter().chain(grow(base)).chain(grow(base).into_iter().flat_map(grow)).collect();
    let mut lines = super::args::without_duplicates(all.iter().filter(|line| !tried.contains(line)));
    // Among lines of equal cost, those with a higher throughput limit are more likely to meet the target.
    let menu = scenario.recipes(args.seed);
    lines.sort_by_cached_key(|line| std::cmp::Reverse(line.steady_rate(&menu).map(|rate| rate.milli_per_hour)));
    args.price.unwrap_or_default().sort_by_cost(scenario.owned, &mut lines, |line| *line);
    tried.extend(&lines);
    lines
}

/// Simulates a line. Returns its runs if it meets the target, and its score otherwise.
fn try_line(
    args: &Args,
    scenario: &Scenario,
    line: LinePlan,
    rate: f64,
    watch: Watch,
) -> Result<Result<Vec<Run>, Score>> {
    let pizzas_per_hour = measure_capacity(args, scenario, line, rate, watch)?.min(rate);
    if pizzas_per_hour < rate {
        return Ok(Err(Score { pizzas_per_hour, on_time_percent: 0.0 }));
    }
    let runs = simulate_line(args, scenario, line, scenario.policies[0], watch)?;
    let on_time_percent = summarize(&runs).on_time_percent.mean.round();
    Ok(if on_time_percent >= args.on_time { Ok(runs) } else { Err(Score { pizzas_per_hour, on_time_percent }) })
}

/// Returns the throughput that the line achieves with a full queue. The share of on-time orders is not enough to judge a line: in a short
/// run, orders can be on time even though the queue keeps growing.
fn measure_capacity(args: &Args, scenario: &Scenario, line: LinePlan, rate: f64, watch: Watch) -> Result<f64> {
    let plan_batch = |seed| -> Result<Plan> {
        let plan = scenario.plan(args, line, scenario.policies[0], seed)?;
        let pizzas = (rate as usize).clamp(30, 300).next_multiple_of(plan.menu.len());
        Ok(Plan { arrivals: arrivals::at_once(&plan.menu, pizzas, Some(24 * 3_600_000)), ..plan })
    };
    let seeds = scenario.seeds(args).take(if args.varies_with_seed() { 4 } else { 1 });
    let results = run_all(&seeds.map(plan_batch).collect::<Result<Vec<_>>>()?, watch)?;
    // Estimate the steady-state rate as the throughput limit × (lower bound / makespan). The time needed to fill and drain the line does
    // not distort this ratio, because it is part of both the lower bound and the makespan.
    let rates = results.iter().map(|(outcome, _)| outcome.limit_per_hour / outcome.makespan_by_bound.max(1.0));
    Ok(rates.sum::<f64>() / results.len() as f64)
}

fn explain_failure(best: LinePlan, score: Score, rate: f64) -> String {
    let Score { pizzas_per_hour, on_time_percent } = score;
    match pizzas_per_hour < rate {
        true => format!("the best one, {best}, makes only {pizzas_per_hour:.0} an hour. Start from a larger --line"),
        false => format!(
            "the best one, {best}, has {on_time_percent}% of orders on time. Use a longer --promise or a lower --on-time"
        ),
    }
}
