//! Handles the web page's what-if requests, one at a time. A request compares at most five production lines, and is cancelled if the page
//! disconnects.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use jiff::civil::Date;
use serde_json::{Value, json};
use tokio::sync::{Mutex, mpsc};

use brigade_simulate::batch::Cancelled;
use brigade_simulate::compare::{Comparison, Summary};
use brigade_simulate::picture::draw_comparison;

use super::super::orders::Orders;
use super::super::replay::Day;
use super::super::show::summarize;
use super::super::{Args, Report, Scenario, simulate_line};
use super::request::{Counts, DEVICES_MAX, WhatIf};

/// Limits on the amount of work per request.
const PIZZAS_MAX: u64 = 3_000;
const SEEDS_MAX: u64 = 3;
const TIME_MAX: Duration = Duration::from_secs(180);
/// Maximum number of cached results. Each is about 1 kB.
const CACHE_MAX: usize = 1_000;

/// Cached results, keyed by day, demand and line layout. Prices are not part of the key, because they do not affect the simulation.
type Cache = BTreeMap<(Option<String>, u32, String), Summary>;

#[derive(Debug, thiserror::Error)]
#[error("the page simulates at most {PIZZAS_MAX} pizzas")]
struct TooLarge;

pub(crate) struct Planner {
    args: Args,
    scenario: Scenario,
    /// The lock is held throughout a simulation, so that requests do not compete for CPU time.
    cache: Arc<Mutex<Cache>>,
}

impl Planner {
    pub(crate) fn new(args: Args, scenario: Scenario) -> Result<Self> {
        let is_small = Counts::of(scenario.lines[0]).is_valid();
        ensure!(is_small, "the page supports at most {DEVICES_MAX} devices at each stage: use a smaller --line");
        Ok(Self { args, scenario, cache: Arc::default() })
    }

    /// Returns the options and initial values for the page's form.
    pub(crate) fn describe_setup(&self) -> Value {
        let file = self.scenario.orders.as_file();
        let in_file = file.iter().flat_map(|orders| orders.file.list_days()).rev().map(|(day, all)| (day, all.len()));
        let days = self.scenario.recording.iter().flat_map(|recording| recording.list_days()).chain(in_file);
        let day = if let Orders::Replay(replayed) = &self.scenario.orders { replayed.day } else { None };
        let day = day.or(file.and_then(|orders| orders.day));
        json!({
            "days": days.map(|(day, orders)| json!({ "day": day.to_string(), "orders": orders })).collect::<Vec<_>>(),
            "day": day.map(|day| day.to_string()),
            "demand_percent": self.scenario.demand_percent,
            "today": Counts::of(self.scenario.lines[0]),
            "devices_max": DEVICES_MAX,
            "prices": self.args.price.unwrap_or_default(),
        })
    }

    /// Starts processing a what-if request. Dropping the receiver cancels the work.
    pub(crate) fn start(self: Arc<Self>, what_if: WhatIf) -> mpsc::Receiver<Value> {
        // Progress messages are dropped if the page falls behind, so a short queue is enough.
        let (sender, receiver) = mpsc::channel(4);
        brigade_host::task::spawn_brief(async move {
            let mut cache = tokio::select! {
                cache = self.cache.clone().lock_owned() => cache,
                () = sender.closed() => return,
            };
            let progress = sender.clone();
            let answer = tokio::task::spawn_blocking(move || self.answer(&what_if, &mut cache, &progress)).await;
            let answer = answer.unwrap_or_else(|panic| Err(panic.into()));
            let _ = sender.send(answer.unwrap_or_else(describe_error)).await;
        });
        receiver
    }

    fn answer(&self, what_if: &WhatIf, cache: &mut Cache, progress: &mpsc::Sender<Value>) -> Result<Value> {
        let (args, scenario) = self.prepare(what_if)?;
        let (until, mut summaries) = (Instant::now() + TIME_MAX, Vec::new());
        if cache.len() > CACHE_MAX {
            cache.clear();
        }
        for (n, line) in scenario.lines.iter().enumerate() {
            let watch = |packed: u64, total: u64| {
                let done = (n as f64 + packed as f64 / total as f64) / scenario.lines.len() as f64;
                let _ = progress.try_send(json!({ "progress": done }));
                if progress.is_closed() || Instant::now() > until {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            };
            let key = (what_if.day.clone(), what_if.demand_percent, line.to_string());
            if !cache.contains_key(&key) {
                cache.insert(
                    key.clone(),
                    summarize(&simulate_line(&args, &scenario, *line, scenario.policies[0], &watch)?),
                );
            }
            summaries.push(cache[&key].clone());
        }
        let menu = scenario.recipes(args.seed);
        let comparison = Comparison::new(summaries, &scenario.question(&args, &menu, what_if.prices, None));
        let mut report = Report::new(&args, &scenario);
        report.add_notes(scenario.describe_menu_changes(&args, &scenario.lines)?);
        let picture = draw_comparison(&comparison, &report.describe_assumptions());
        Ok(json!({ "comparison": comparison, "picture": picture, "notes": report.notes() }))
    }

    /// Applies a what-if request on top of the command-line arguments and scenario.
    fn prepare(&self, what_if: &WhatIf) -> Result<(Args, Scenario)> {
        let (mut args, mut scenario) = (self.args.clone(), self.scenario.clone());
        (scenario.lines, scenario.demand_percent) = (what_if.list_lines(scenario.lines[0]), what_if.demand_percent);
        if let Some(day) = &what_if.day {
            let day = Date::strptime("%Y-%m-%d", day).context("the day must be a date such as 2026-07-24")?;
            scenario.orders = self.select_day(day)?;
        }
        args.seeds = Some((scenario.seeds(&args).count() as u64).min(SEEDS_MAX));
        let plan = scenario.plan(&args, scenario.lines[0], scenario.policies[0], args.seed)?;
        ensure!(plan.count_pizzas() <= PIZZAS_MAX, TooLarge);
        Ok((args, scenario))
    }

    fn select_day(&self, day: Date) -> Result<Orders> {
        if let Some(orders) = self.scenario.orders.as_file() {
            return orders.choose_day(Day::Date(day)).map(Orders::File);
        }
        let recording = self.scenario.recording.as_ref().context("days require --replay or --orders")?;
        recording.select(Some(day), &self.scenario.recipes(self.args.seed)).map(Orders::Replay)
    }
}

/// Returns the final message for a failed request. The page maps each `error` value to a user-facing message.
fn describe_error(error: anyhow::Error) -> Value {
    let is_too_large = error.is::<TooLarge>() || error.is::<Cancelled>();
    json!({ "error": if is_too_large { "too_large" } else { "failed" }, "detail": format!("{error:#}") })
}
