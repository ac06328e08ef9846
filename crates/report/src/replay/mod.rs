//! Cooks a day's ready orders again in a simulation: as it was, and with one more or one fewer of each kind of device.
//!
//! The simulation has the devices' measured times and their downtimes. It has no dropped pizzas, remakes or cancelled orders, so the result
//! says how far the unchanged replay is from the real day.

mod advice;
mod menu;
mod variants;

use std::ops::Range;

use brigade_api::Message;
use brigade_api::kitchen::replay::{DayReplay, ReplayResult, ReplayVariant};
use brigade_kitchen::command::PROMISE_MS_MAX;
use brigade_kitchen::orders::is_late;
use brigade_kitchen::{Job, Millis, Settings};
use brigade_simulate::measured::{MeasuredDevice, replay};
use brigade_simulate::plan::Arrival;
use brigade_simulate::time_of_day::HOUR_MS;
use brigade_simulate::{LinePlan, Plan};

use crate::history::History;
use crate::history::closed::Closed;
use crate::history::groups::list_groups;
use crate::history::journal::States;
use crate::spans::{Spans, measure};
use crate::statistics::{compute_mean, find_median};
use crate::{Error, Period, Source};
use menu::{Menu, Timings};
use variants::Line;

/// The time of a replay grows with its pizzas.
const PIZZAS_MAX: usize = 10_000;
/// A short day is repeated until about this many pizzas are cooked. In a single run, chance could hide the effect of a device.
const SAMPLE_PIZZAS: u64 = 200;
const RUNS_MAX: u64 = 4;
/// An order for later arrives at most this long before it is due. Otherwise, the run could begin weeks too early.
const NOTICE_MS: Millis = 2 * HOUR_MS;
/// A shorter downtime is ignored.
const DOWNTIME_MS_MIN: Millis = 1_000;

/// Everything that a replay needs. Running it reads nothing from the kitchen.
pub struct Replay {
    day: String,
    plan: Plan,
    line: Line,
    actual: ReplayResult,
}

impl Replay {
    /// Reads the first day of a period.
    pub fn prepare(source: &dyn Source, period: &Period) -> Result<Self, Error> {
        let history = History::read(source, Period { days: 1, ..period.clone() })?;
        let orders: Vec<&Closed> = history.orders.iter().filter(|order| order.is_ready() && order.pizzas > 0).collect();
        let (menu, settings) =
            (Menu::measure(source, &history), source.read_kitchen(|kitchen| kitchen.settings().clone()));
        let timings = menu.measure_devices(&history);
        let start = orders.iter().map(|order| find_arrival(order)).min().unwrap_or(0);
        let mut plan = Plan::new(LinePlan::EMPTY, menu.list_recipes());
        plan.arrivals = orders.iter().map(|order| to_arrival(order, &menu, start)).collect();
        plan.arrivals.sort_by_key(|arrival| arrival.at);
        (plan.noise_permille, plan.has_timed_bakes, plan.omits_idle_entries) =
            (menu.measure_noise(&history, &timings), true, true);
        plan.link_ms = find_median(history.list_steps().filter(|step| step.job == Job::Prep).map(|step| step.lag_ms))
            .unwrap_or(0)
            / 2;
        plan.settings = remove_limits(settings);
        let line = measure_line(source, &history, timings, start)?;
        let late = orders.iter().filter_map(|order| order.find_delay_ms()).collect();
        let actual = summarize(late, orders.iter().filter_map(|order| order.find_ready_ms()), 0);
        Ok(Self { day: period.first_day().to_string(), plan, line, actual })
    }

    /// Returns the answer for a replay that has not ended yet.
    pub fn describe_running(period: &Period) -> DayReplay {
        build!(DayReplay { day: period.first_day().to_string(), state: "running".to_owned() })
    }

    /// Runs all variants. That takes seconds of processor time.
    pub fn run(self) -> DayReplay {
        let (day, orders) = (self.day.clone(), self.plan.arrivals.len() as u64);
        if let Some(message) = self.find_obstacle() {
            let (state, text) = ("impossible".to_owned(), Some(message.to_english()));
            return build!(DayReplay { day, state, orders, text, message: Some(message) });
        }
        let unchanged = self.simulate(&self.line.list_devices(), &self.plan.settings);
        let variants = self.line.list_variants(&self.plan.settings).map(|variant| {
            let (kind, device) = (variant.kind.as_str().to_owned(), variant.device.to_string());
            let result = self.simulate(&variant.devices, &variant.adapt_settings(&self.plan.settings));
            build!(ReplayVariant { kind, device, change: variant.change, result })
        });
        let variants: Vec<ReplayVariant> = variants.collect();
        let means = unchanged.ready_mean_ms.zip(self.actual.ready_mean_ms);
        build!(DayReplay {
            day,
            state: "done".to_owned(),
            orders,
            advice: Some(advice::advise(&variants, &unchanged, &self.actual)),
            variants,
            deviation_permille: means
                .and_then(|(ms, actual)| ((ms as i64 - actual as i64) * 1_000).checked_div(actual as i64)),
            actual: Some(self.actual.clone()),
            unchanged: Some(unchanged),
        })
    }

    fn find_obstacle(&self) -> Option<Message> {
        match self.plan.count_pizzas() as usize {
            0 => Some(Message::new("replay.no_orders")),
            1..=PIZZAS_MAX if self.line.can_cook(&self.plan.settings) => None,
            1..=PIZZAS_MAX => Some(Message::new("replay.no_line")),
            _ => Some(Message::new("replay.too_many").with("count", PIZZAS_MAX)),
        }
    }

    /// Returns the mean of several runs.
    fn simulate(&self, devices: &[MeasuredDevice], settings: &Settings) -> ReplayResult {
        let seeds = 1..=(SAMPLE_PIZZAS / self.plan.count_pizzas()).clamp(1, RUNS_MAX);
        let runs: Vec<_> = seeds
            .map(|seed| simulate_once(&Plan { seed, settings: settings.clone(), ..self.plan.clone() }, devices))
            .collect();
        let average = |read: fn(&ReplayResult) -> u64| {
            (runs.iter().map(read).sum::<u64>() + runs.len() as u64 / 2) / runs.len() as u64
        };
        build!(ReplayResult {
            late_orders: average(|run| run.late_orders),
            late_ms: average(|run| run.late_ms),
            ready_mean_ms: compute_mean(runs.iter().filter_map(|run| run.ready_mean_ms)),
            unfinished_orders: runs.iter().map(|run| run.unfinished_orders).max().unwrap_or(0),
        })
    }
}

fn simulate_once(plan: &Plan, devices: &[MeasuredDevice]) -> ReplayResult {
    let orders = replay(plan, devices);
    let ready = || orders.iter().filter_map(|order| Some((order, order.ready_at?)));
    let lateness = ready().map(|(order, at)| (at as i64 - order.promised_at as i64, order.is_for_later));
    let late = lateness.filter(|(ms, is_for_later)| is_late(*ms, *is_for_later)).map(|(ms, _)| ms.unsigned_abs());
    let times = ready().filter(|(order, _)| !order.is_for_later).map(|(order, at)| at - order.placed_at);
    summarize(late.collect(), times, plan.arrivals.len() - ready().count())
}

fn summarize(late_ms: Vec<u64>, ready_ms: impl Iterator<Item = u64>, unfinished: usize) -> ReplayResult {
    build!(ReplayResult {
        late_orders: late_ms.len() as u64,
        late_ms: late_ms.iter().sum(),
        ready_mean_ms: compute_mean(ready_ms),
        unfinished_orders: unfinished as u64,
    })
}

fn find_arrival(order: &Closed) -> u64 {
    order.placed_wall.max(if order.is_for_later { order.promised_wall.saturating_sub(NOTICE_MS) } else { 0 })
}

fn to_arrival(order: &Closed, menu: &Menu, start: u64) -> Arrival {
    let wall = find_arrival(order);
    Arrival {
        at: wall - start,
        items: order.items[..order.pizzas].iter().filter_map(|item| menu.find_id(item)).collect(),
        promise_ms: Some(order.promised_wall.saturating_sub(wall).clamp(1, PROMISE_MS_MAX)),
        priority: order.priority,
        is_for_later: order.is_for_later,
    }
}

/// The real kitchen accepted these orders, so the simulated one must too. Cleaning is part of the downtimes.
fn remove_limits(settings: Settings) -> Settings {
    Settings {
        adopt_at_once: true,
        admit_late_ms: 30 * 24 * HOUR_MS,
        pizzas_per_order_max: 1_000,
        open_pizzas_max: 1_000_000,
        robot_cleaning_ms: 0,
        oven_cleaning_ms: 0,
        ..settings
    }
}

/// `start` is the wall-clock time at which the run begins.
fn measure_line(source: &dyn Source, history: &History, mut timings: Timings, start: u64) -> Result<Line, Error> {
    let end = history.orders.last().map_or(start, |order| order.closing.wall).max(start);
    let states = States::read(source, start..end)?;
    let to_run = |spans: Spans| -> Vec<Range<Millis>> {
        spans
            .iter()
            .filter(|span| measure(span) >= DOWNTIME_MS_MIN)
            .map(|span| span.start - start..span.end - start)
            .collect()
    };
    let mut groups = Vec::new();
    for group in list_groups(source, history) {
        let mut devices = Vec::new();
        for (id, facts) in group.devices {
            let mut device = MeasuredDevice::new(id.clone(), facts);
            device.timings = timings.remove(&id).unwrap_or_default();
            device.downtimes = to_run(states.select(|state| state.devices.get(&id) != Some(&true)));
            devices.push(device);
        }
        groups.push(devices);
    }
    Ok(Line { groups, standstills: to_run(states.select(|state| !state.devices.values().any(|is_up| *is_up))) })
}
