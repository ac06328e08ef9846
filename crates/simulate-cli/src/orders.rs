//! Source and arrival times of the simulated orders.

use std::ops::Range;

use anyhow::{Result, bail, ensure};

use brigade_kitchen::{Millis, Recipe};
use brigade_simulate::arrivals::{Rate, at_once, at_rate, at_rate_with_peak};
use brigade_simulate::days::Calendar;
use brigade_simulate::plan::Arrival;
use brigade_simulate::{LinePlan, time_of_day};

use super::args::Args;
use super::menu::Menu;
use super::order_file::FileOrders;
use super::replay::{Day, Replayed};

/// Default order rate, as a percentage of the maximum throughput of the first production line being simulated.
const LOAD_PERCENT: f64 = 80.0;
/// Maximum size of a file of orders. A pizzeria's year takes 3 MB.
pub(super) const FILE_BYTES_MAX: usize = 256 << 20;
/// Maximum number of pizzas in random orders, all of which are held in memory.
const RANDOM_PIZZAS_MAX: f64 = 1_000_000.0;

/// Source of the orders.
#[derive(Clone)]
pub(crate) enum Orders {
    /// The given number of pizzas, all ordered at the start.
    AtOnce(usize),
    /// Orders that arrive randomly at the given rate. They are generated from each run's seed.
    AtRate(Random),
    /// Orders from a file, or from one day in it.
    File(FileOrders),
    /// Orders from a real kitchen.
    Replay(Replayed),
}

impl Orders {
    /// Selects the source from the arguments.
    pub(crate) fn of(args: &Args, menu: &Menu, line: Option<LinePlan>) -> Result<Self> {
        if let Some(pizzas) = args.at_once {
            return Ok(Self::AtOnce(pizzas as usize));
        }
        if let Some(path) = &args.orders {
            let mut options = args.export.to_options(args.time_zone.clone());
            options.sides = menu.list_sides();
            let all = FileOrders::load(path, &menu.recipes(None, args.seed), &options)?;
            // The page and the report show one day at a time.
            let day =
                args.day.or(((args.serve.is_some() || args.report) && all.count_days() > 0).then_some(Day::Busiest));
            return Ok(Self::File(day.map(|day| all.choose_day(day)).transpose()?.unwrap_or(all)));
        }
        let kept_up = line.map_or(0.0, |line| limit_per_hour(&menu.adapt(menu.recipes(None, args.seed), line), line));
        Random::new(args, args.reach.or(args.rate).unwrap_or(kept_up * LOAD_PERCENT / 100.0)).map(Self::AtRate)
    }

    /// Returns the orders for a run.
    pub(crate) fn arrivals(&self, menu: &[Recipe], seed: u64) -> Result<Vec<Arrival>> {
        let arrivals = match self {
            Self::AtOnce(pizzas) => at_once(menu, *pizzas, None),
            Self::AtRate(Random { rate, peak: None, .. }) => at_rate(menu, *rate, seed),
            Self::AtRate(Random { rate, peak: Some(peak), .. }) => at_rate_with_peak(menu, *rate, peak.clone(), seed),
            Self::File(orders) => orders.file.select_arrivals(orders.day).0,
            Self::Replay(replayed) => replayed.arrivals.clone(),
        };
        if arrivals.is_empty() {
            bail!("there are no orders: use a higher --rate, more --hours, or a file with orders");
        }
        Ok(arrivals)
    }

    /// Returns the number of recipes to generate for the reference menu: one per pizza. Returns None unless all pizzas are ordered at the
    /// start.
    pub(crate) fn recipes_wanted(&self) -> Option<usize> {
        match self {
            Self::AtOnce(pizzas) => Some(*pizzas),
            Self::AtRate(_) | Self::File(_) | Self::Replay(_) => None,
        }
    }

    /// Returns the time of day at which the runs start, if known.
    pub(crate) fn start_ms(&self) -> Option<Millis> {
        match self {
            Self::AtOnce(_) => None,
            Self::AtRate(random) => random.start_ms,
            Self::File(_) => self.find_calendar().map(|calendar| calendar.start_ms % time_of_day::DAY_MS),
            Self::Replay(replayed) => replayed.start_ms,
        }
    }

    pub(crate) fn as_file(&self) -> Option<&FileOrders> {
        match self {
            Self::File(orders) => Some(orders),
            Self::AtOnce(_) | Self::AtRate(_) | Self::Replay(_) => None,
        }
    }

    /// Returns the calendar of a file that has times of day.
    pub(crate) fn find_calendar(&self) -> Option<Calendar> {
        self.as_file().and_then(|orders| orders.file.select_arrivals(orders.day).1)
    }

    /// Returns the calendar of a file that has dates.
    pub(crate) fn find_dates(&self) -> Option<Calendar> {
        self.find_calendar().filter(|calendar| calendar.first_day.is_some())
    }

    /// Returns a description for the report.
    pub(crate) fn name(&self) -> String {
        match self {
            Self::AtOnce(pizzas) => format!("{pizzas} pizzas ordered at the start"),
            Self::AtRate(random) => random.name(),
            Self::File(FileOrders { path, day: None, .. }) => format!("orders from {path}"),
            Self::File(FileOrders { path, day: Some(day), .. }) => format!("orders from {path} on {day}"),
            Self::Replay(replayed) => replayed.name.clone(),
        }
    }
}

/// Parameters of random orders.
#[derive(Clone)]
pub(crate) struct Random {
    pub rate: Rate,
    /// Time of day at which ordering starts.
    start_ms: Option<Millis>,
    /// Peak period, relative to the start of ordering. If None, the peak is the middle third of the ordering period.
    peak: Option<Range<Millis>>,
}

impl Random {
    fn new(args: &Args, pizzas_per_hour: f64) -> Result<Self> {
        let since_start = |at| time_of_day::measure(args.from.unwrap_or(0), at);
        let span_ms = args.until.map_or((args.hours * 3_600_000.0) as u64, since_start);
        ensure!(args.until.is_none() || span_ms > 0, "--until equals --from: for a whole day, use --hours 24");
        let peak = args.peak_at.map(|(from, until)| since_start(from)..since_start(until));
        let is_inside = peak.as_ref().is_none_or(|peak| !peak.is_empty() && peak.end <= span_ms);
        ensure!(is_inside, "--peak-at is outside the ordering period: change it, or change --from or --until");
        let peak_ms = peak.as_ref().map_or(span_ms / 3, |peak| peak.end - peak.start);
        let pizzas = pizzas_per_hour * (span_ms as f64 + (args.peak - 1.0) * peak_ms as f64) / 3_600_000.0;
        ensure!(
            pizzas <= RANDOM_PIZZAS_MAX,
            "these orders have {pizzas:.0} pizzas, but the limit is {RANDOM_PIZZAS_MAX}: lower --rate, --hours or --peak"
        );
        let rate = Rate { pizzas_per_hour, span_ms, peak: args.peak, items_max: args.items_max };
        Ok(Self { rate, start_ms: args.from, peak })
    }

    fn name(&self) -> String {
        let Rate { pizzas_per_hour, span_ms, peak, .. } = self.rate;
        let format = |period: Range<Millis>| {
            let [from, until] =
                [period.start, period.end].map(|at| self.start_ms.map(|start| time_of_day::format(start + at)));
            Some(format!("from {} to {}", from?, until?))
        };
        let period = format(0..span_ms).unwrap_or_else(|| format!("for {} h", span_ms as f64 / 3_600_000.0));
        let peak_period = format(self.peak.clone().unwrap_or(span_ms / 3..2 * span_ms / 3));
        let peak_period = peak_period.unwrap_or_else(|| "in the middle third".to_owned());
        let peak = if peak == 1.0 { String::new() } else { format!(", multiplied by {peak} {peak_period}") };
        format!("{pizzas_per_hour:.0} pizzas/h {period}{peak}")
    }
}

/// Returns the highest rate that a line can sustain, in pizzas per hour.
fn limit_per_hour(mix: &[Recipe], line: LinePlan) -> f64 {
    line.steady_rate(mix).map_or(0.0, |rate| rate.milli_per_hour as f64 / 1_000.0)
}
