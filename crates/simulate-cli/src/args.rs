//! Arguments of `brigade simulate`, and functions that convert them to the simulation's units.

use std::ops::RangeInclusive;
use std::path::PathBuf;

use jiff::tz::TimeZone;

use brigade_kitchen::Millis;
use brigade_kitchen::recipe::{BURN_PRICE, BURN_PRICE_MAX, NMinusOne, Settings};
use brigade_simulate::compare::Prices;
use brigade_simulate::plan::Failures;
use brigade_simulate::{LinePlan, time_of_day};

use super::order_file::ExportArgs;
use super::replay::{Day, parse_zone};
use crate::floor::parse_line;

/// Valid values of `--demand`.
pub(crate) const DEMAND_PERCENT: RangeInclusive<i64> = 10..=300;

#[derive(clap::Args, Clone, Debug)]
pub struct Args {
    /// Your line, as prep robots/ovens/finishing robots [default: the replayed kitchen's, or 2/4/2]
    ///
    /// For example, 2/4x2/2 gives each oven two slots, and 2/4/2/3 adds three cameras.
    ///
    /// 2/1c150:45:30/2 has one conveyor oven. Each pizza bakes for 150 s, enters at least 45 s after the previous one, and must be removed
    /// within 30 s.
    ///
    /// For any other layout, name a line file, or a ready-made one: one-arm, topping-line or two-cells.
    #[arg(long, value_name = "LINE", num_args = 1.., value_delimiter = ',', value_parser = parse_line)]
    line: Vec<LinePlan>,
    /// Additional line layouts to compare, such as 2/5/2,3/4/2
    #[arg(long, value_name = "LINES", num_args = 1.., value_delimiter = ',', value_parser = parse_line)]
    compare: Vec<LinePlan>,
    /// Find the smallest line that makes this many pizzas per hour
    ///
    /// With --line, the search only adds devices to that line.
    #[arg(long, value_name = "PIZZAS", group = "source", value_parser = within::<1, 1_000>)]
    pub reach: Option<f64>,
    /// Require this share of orders to be on time
    #[arg(long, value_name = "PERCENT", default_value = "90", value_parser = within::<1, 100>)]
    pub on_time: f64,
    /// Set prices, such as prep=30000,oven=9000,finish=25000,late=5
    ///
    /// Each price is optional, and "late" is the cost of one late order. If prices are given, the cheapest line that meets the goal is
    /// recommended.
    #[arg(long, value_name = "PRICES")]
    pub price: Option<Prices>,
    /// Serve the "What if" page on this loopback port [default: 7490]
    #[arg(long, value_name = "PORT", num_args = 0..=1, default_missing_value = "7490",
        conflicts_with_all = ["compare", "reach", "at_once", "svg", "timeline", "json", "details"])]
    pub serve: Option<u16>,
    /// Policy that limits oven use as a precaution against robot failures
    ///
    /// To compare several policies, separate them with commas.
    #[arg(long, value_name = "POLICIES", value_enum, default_value = "priced", value_delimiter = ',')]
    policy: Vec<Policy>,
    /// Cost of a burnt pizza, measured in pizzas of lost output
    #[arg(long, value_name = "PIZZAS", default_value_t = BURN_PRICE,
        value_parser = clap::value_parser!(u32).range(1..=i64::from(BURN_PRICE_MAX)))]
    pub burn_price: u32,
    /// Menu to use: built-in, reference, or a file [default: built-in]
    ///
    /// The reference menu has 150 recipes with random times, which depend on the seed. A CSV or xlsx file is read as by
    /// `brigade ctl menu import`. A TOML file needs [[menu.recipes]] with id,
    /// prep_s, bake_s and finish_s. The output of "brigade ctl --json recipes list" also works.
    #[arg(long, value_name = "MENU")]
    pub menu: Option<String>,
    /// Read the orders from a CSV export, or from a list
    ///
    /// An export needs a header row, and columns for the time and the dish. Dishes that are not on the menu get default times.
    ///
    /// A list has one order per line: "[date] time recipe[,recipe] [promise_seconds] [priority]". The time is a time of day, such as
    /// 19:00, or a number of seconds.
    #[allow(rustdoc::broken_intra_doc_links, reason = "in this help text, brackets mark optional parts")]
    #[arg(long, value_name = "FILE", groups = ["source", "recorded"])]
    pub orders: Option<PathBuf>,
    #[command(flatten)]
    pub export: ExportArgs,
    /// Order rate in pizzas per hour [default: 80% of the first --line's capacity]
    #[arg(long, value_name = "PIZZAS", group = "source", value_parser = within::<1, 100_000>)]
    pub rate: Option<f64>,
    /// Number of pizzas ordered all at once when the simulation starts
    #[arg(long, value_name = "PIZZAS", group = "source", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub at_once: Option<u32>,
    /// Replay a real kitchen's orders from a file or a node's URL
    ///
    /// The file must contain the response to GET /v1/orders?status=all (JSON).
    #[arg(long, value_name = "FILE|URL", groups = ["source", "recorded"])]
    pub replay: Option<String>,
    /// Simulate only this day: busiest, friday, yesterday, today or 2026-07-24
    #[arg(long, requires = "recorded", conflicts_with_all = INVENTED)]
    pub day: Option<Day>,
    /// Interpret recorded order times in this time zone [default: the kitchen's, or UTC]
    #[arg(long, value_name = "ZONE", requires = "recorded", conflicts_with_all = INVENTED, value_parser = parse_zone)]
    pub time_zone: Option<TimeZone>,
    /// Scale the number of orders to this percentage
    #[arg(long, value_name = "PERCENT", default_value_t = 100, conflicts_with_all = ["reach", "at_once"],
        value_parser = clap::value_parser!(u32).range(DEMAND_PERCENT))]
    pub demand: u32,
    /// Start taking orders at this time of day, such as 17:00
    #[arg(long, value_name = "TIME", value_parser = time_of_day::parse, conflicts_with_all = OTHER_SOURCES)]
    pub from: Option<Millis>,
    /// Stop taking orders at this time of day
    #[arg(long, value_name = "TIME", value_parser = time_of_day::parse, requires = "from",
        conflicts_with = "hours", conflicts_with_all = OTHER_SOURCES)]
    pub until: Option<Millis>,
    /// Length of the ordering period, in hours
    #[arg(long, default_value = "2", value_parser = within::<0, 168>, conflicts_with_all = OTHER_SOURCES)]
    pub hours: f64,
    /// Order rate multiplier during the peak
    #[arg(long, value_name = "TIMES", default_value = "1", value_parser = within::<0, 20>, conflicts_with_all = OTHER_SOURCES)]
    pub peak: f64,
    /// Set the peak period, such as 19:00-20:00 [default: the middle third]
    #[arg(long, value_name = "FROM-UNTIL", value_parser = parse_period, requires_all = ["from", "peak"],
        conflicts_with_all = OTHER_SOURCES)]
    pub peak_at: Option<(Millis, Millis)>,
    /// Maximum number of pizzas per order
    #[arg(long, value_name = "PIZZAS", default_value_t = 3, conflicts_with_all = OTHER_SOURCES,
        value_parser = clap::value_parser!(u64).range(1..=100))]
    pub items_max: u64,
    /// Default promised time, in minutes from an order's arrival [default: 30, or 1440 with --at-once]
    #[arg(long, value_name = "MINUTES", value_parser = within::<0, 1_440>)]
    promise: Option<f64>,
    /// Number of shelf slots
    ///
    /// An after-oven robot parks a pizza on the shelf when another pizza would otherwise burn.
    #[arg(long, value_name = "SLOTS", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=16))]
    pub shelf: u8,
    /// Give each oven one door, whatever the line file says
    ///
    /// This is the setting `one_door_ovens`, for all ovens but conveyors.
    #[arg(long)]
    pub one_door: bool,
    /// Give each oven slot its own door
    ///
    /// This is the setting `multi_door_ovens`, for all ovens but conveyors.
    #[arg(long, conflicts_with = "one_door")]
    pub multi_door: bool,
    /// Vary the duration of each action by up to this percentage
    #[arg(long, value_name = "PERCENT", default_value = "0", value_parser = within::<0, 90>)]
    pub noise: f64,
    /// Bake on a timer, so that --noise does not affect ovens
    #[arg(long)]
    pub timed_bakes: bool,
    /// Mean time between failures of each robot, in minutes [default: no failures]
    #[arg(long, value_name = "MINUTES", value_parser = within::<0, 1_000_000>)]
    pub robots_mtbf_min: Option<f64>,
    /// Mean time between failures of each oven, in minutes [default: no failures]
    #[arg(long, value_name = "MINUTES", value_parser = within::<0, 1_000_000>)]
    pub ovens_mtbf_min: Option<f64>,
    /// Mean time to repair a failed device, in minutes
    #[arg(long, value_name = "MINUTES", default_value = "5", value_parser = within::<0, 10_000>)]
    mttr_min: f64,
    /// Random seed; the same seed gives the same result
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Number of consecutive seeds to run, starting at --seed [default: 10, or 1 if nothing is random]
    ///
    /// The table shows the mean and the range over all seeds. For orders from ten or more days, the default is 1.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub seeds: Option<u64>,
    /// Write a chart comparing all lines to this SVG file
    ///
    /// If there is nothing to compare, this option draws the same chart as --timeline.
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,
    /// Write the recommended line's timeline to this SVG file
    ///
    /// The chart covers the first run, or its worst day. It shows what each device did, and when the orders were ready.
    #[arg(long, value_name = "FILE")]
    pub timeline: Option<PathBuf>,
    /// Print the owner's report on one day of --orders [default: the busiest]
    ///
    /// It is the report of `brigade ctl report`, for the first --line, in that day's hours and with the file's prices.
    #[arg(long, requires = "orders", conflicts_with_all = ["compare", "serve", "demand", "seeds", "svg", "timeline", "details", "price"])]
    pub report: bool,
    /// Also save the report as a workbook
    #[arg(long, value_name = "FILE", requires = "report")]
    pub xlsx: Option<PathBuf>,
    /// Language of the workbook
    #[arg(long, requires = "xlsx", value_parser = ["en", "de"])]
    pub language: Option<String>,
    /// Currency of the file's prices, such as EUR [default: the menu's]
    #[arg(long, value_name = "CODE", requires = "report", value_parser = super::priced_menu::parse_currency)]
    pub currency: Option<String>,
    /// Print the full table of results
    #[arg(long)]
    pub details: bool,
    /// Print one JSON object with all runs instead of a table
    #[arg(long)]
    pub json: bool,
}

/// Options that select an order source and conflict with `--hours`, `--peak` and `--items-max`.
const OTHER_SOURCES: [&str; 3] = ["orders", "at_once", "replay"];

/// Options that generate orders, and conflict with the options for recorded orders.
const INVENTED: [&str; 3] = ["at_once", "rate", "reach"];

/// Spare capacity kept in case an after-oven robot fails; see `NMinusOne`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Policy {
    /// Keep no spare capacity
    Off,
    /// Reserve capacity to empty the ovens in time if one robot fails; pizzas may be parked on the shelf
    Shelf,
    /// Reserve capacity to finish every pizza in time if one robot fails
    Strict,
    /// Reserve capacity based on --burn-price and the observed failure rate
    Priced,
}

impl Policy {
    /// Returns the policy's name on the command line.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl From<Policy> for NMinusOne {
    fn from(policy: Policy) -> Self {
        match policy {
            Policy::Off => Self::Off,
            Policy::Shelf => Self::Shelf,
            Policy::Strict => Self::Strict,
            Policy::Priced => Self::Priced,
        }
    }
}

impl Args {
    /// Returns the line layouts to simulate, without duplicates and in the order in which they were specified. `recorded` is the layout of
    /// the kitchen being replayed.
    pub(crate) fn lines_or(&self, recorded: Option<LinePlan>) -> Vec<LinePlan> {
        let default = recorded.or("2/4/2".parse().ok()).filter(|_| self.line.is_empty() && !self.is_new_kitchen());
        without_duplicates(default.iter().chain(&self.line).chain(&self.compare))
    }

    pub(crate) fn has_line(&self) -> bool {
        !self.line.is_empty()
    }

    /// Returns true if the user is planning a new kitchen, that is, if `--reach` is given without `--line`.
    pub fn is_new_kitchen(&self) -> bool {
        self.reach.is_some() && !self.has_line()
    }

    /// Returns all policies without duplicates.
    pub(crate) fn policies(&self) -> Vec<Policy> {
        without_duplicates(self.policy.iter())
    }

    /// Returns the default promised time. With `--at-once` the default is one day, because that mode measures makespan, not lateness.
    pub fn promise_ms(&self) -> Millis {
        let otherwise = if self.at_once.is_some() { 24 * 3_600_000 } else { Settings::default().promise_ms };
        self.promise.map_or(otherwise, minutes)
    }

    /// Returns the mean time between failures and the mean time to repair.
    pub fn failures(&self) -> Failures {
        let mtbf = |value: Option<f64>| value.map_or(0, minutes);
        Failures {
            robots_mtbf_ms: mtbf(self.robots_mtbf_min),
            ovens_mtbf_ms: mtbf(self.ovens_mtbf_min),
            mttr_ms: minutes(self.mttr_min),
            bad_permille: 0,
        }
    }

    /// Returns true if device behaviour depends on the seed.
    pub(crate) fn varies_with_seed(&self) -> bool {
        self.noise > 0.0 || self.robots_mtbf_min.is_some() || self.ovens_mtbf_min.is_some()
    }

    pub fn noise_permille(&self) -> u64 {
        (self.noise * 10.0).round() as u64
    }
}

pub(crate) fn without_duplicates<'a, T: Copy + PartialEq + 'a>(all: impl Iterator<Item = &'a T>) -> Vec<T> {
    let mut once = Vec::new();
    for one in all {
        if !once.contains(one) {
            once.push(*one);
        }
    }
    once
}

/// Converts minutes to milliseconds. Returns at least 1, because 0 means never.
fn minutes(minutes: f64) -> Millis {
    ((minutes * 60_000.0).round() as Millis).max(1)
}

/// Parses two times of day, such as `19:00-20:00`.
fn parse_period(text: &str) -> Result<(Millis, Millis), String> {
    let (from, until) = text.split_once('-').ok_or("use two times of day, such as 19:00-20:00")?;
    Ok((time_of_day::parse(from)?, time_of_day::parse(until)?))
}

/// Parses a number in the range `FROM..=TO`.
fn within<const FROM: u32, const TO: u32>(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok().filter(|n| (f64::from(FROM)..=f64::from(TO)).contains(n));
    number.ok_or_else(|| format!("use a number from {FROM} to {TO}"))
}
