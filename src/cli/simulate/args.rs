//! Arguments of `brigade simulate`, and functions that convert them to the simulation's units.

use std::path::PathBuf;

use crate::kitchen::Millis;
use crate::kitchen::recipe::{BURN_PRICE, BURN_PRICE_MAX, NMinusOne, Settings};
use crate::simulate::LinePlan;
use crate::simulate::plan::Failures;

#[derive(clap::Args, Clone, Debug)]
pub struct Args {
    /// Numbers of before-oven robots, ovens and after-oven robots, separated by slashes
    ///
    /// For example, 2/4x2/2 gives each oven two slots, and 2/4/2/3 adds three cameras.
    ///
    /// 2/1c150:45:30/2 has one conveyor oven. Every pizza bakes for 150 s, follows the previous one after at least 45 s, and must be taken
    /// within 30 s.
    #[arg(long, value_name = "LINE", default_value = "2/4/2", value_delimiter = ',')]
    line: Vec<LinePlan>,
    /// Additional line layouts to compare, such as 2/5/2,3/4/2
    #[arg(long, value_name = "LINES", value_delimiter = ',')]
    compare: Vec<LinePlan>,
    /// Policy for limiting oven occupancy to tolerate a robot failure
    ///
    /// To compare several policies, separate them with commas.
    #[arg(long, value_name = "POLICIES", value_enum, default_value = "priced", value_delimiter = ',')]
    policy: Vec<Policy>,
    /// Pizzas of output to give up to avoid one burnt pizza
    #[arg(long, value_name = "PIZZAS", default_value_t = BURN_PRICE,
        value_parser = clap::value_parser!(u32).range(1..=i64::from(BURN_PRICE_MAX)))]
    pub burn_price: u32,
    /// Menu to use: built-in, reference, or a TOML file [default: built-in]
    ///
    /// The reference menu has 150 recipes with random times, which depend on the seed. A file must contain [[menu.recipes]].
    #[arg(long, value_name = "MENU")]
    pub menu: Option<String>,
    /// Read the orders from this file, one per line
    ///
    /// The format is "seconds recipe[,recipe] [promise_seconds] [priority]".
    #[arg(long, value_name = "FILE", group = "source")]
    pub orders: Option<PathBuf>,
    /// Order rate in pizzas per hour [default: 80% of the first --line's capacity]
    #[arg(long, value_name = "PIZZAS", group = "source", value_parser = within::<1, 100_000>)]
    pub rate: Option<f64>,
    /// Number of pizzas to order in one batch at the start
    #[arg(long, value_name = "PIZZAS", group = "source", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub at_once: Option<u32>,
    /// Replay a real kitchen's orders from a file or a replica's URL
    ///
    /// The file must contain the response to GET /v1/orders?status=all (JSON).
    #[arg(long, value_name = "FILE|URL", group = "source")]
    pub replay: Option<String>,
    /// Length of the ordering period, in hours
    #[arg(long, default_value = "2", value_parser = within::<0, 168>, conflicts_with_all = OTHER_SOURCES)]
    pub hours: f64,
    /// Order rate multiplier for the middle third of the ordering period
    #[arg(long, value_name = "TIMES", default_value = "1", value_parser = within::<0, 20>, conflicts_with_all = OTHER_SOURCES)]
    pub peak: f64,
    /// Maximum number of pizzas per order
    #[arg(long, value_name = "PIZZAS", default_value_t = 3, conflicts_with_all = OTHER_SOURCES,
        value_parser = clap::value_parser!(u64).range(1..=100))]
    pub items_max: u64,
    /// Default promised time, in minutes from an order's arrival [default: 30, or 1440 with --at-once]
    #[arg(long, value_name = "MINUTES", value_parser = within::<0, 1_440>)]
    promise: Option<f64>,
    /// Number of shelf slots
    ///
    /// After-oven robots put a pizza on the shelf if another pizza would otherwise burn.
    #[arg(long, value_name = "SLOTS", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=16))]
    pub shelf: u8,
    /// Vary the duration of each action by up to this percentage
    #[arg(long, value_name = "PERCENT", default_value = "0", value_parser = within::<0, 90>)]
    pub noise: f64,
    /// End each bake with a timer, so that --noise skips ovens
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
    /// The table shows averages over all seeds.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub seeds: Option<u64>,
    /// Draw the first run as a chart in this SVG file
    ///
    /// The chart shows what each device did, and when the orders were ready.
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,
    /// Print one JSON object with all runs instead of a table
    #[arg(long)]
    pub json: bool,
}

/// Order sources that conflict with `--hours`, `--peak` and `--items-max`.
const OTHER_SOURCES: [&str; 3] = ["orders", "at_once", "replay"];

/// Spare capacity kept in case an after-oven robot fails; see `NMinusOne`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Policy {
    /// Keep no spare capacity
    Off,
    /// Reserve capacity to empty the ovens in time if one robot fails, using the shelf if needed
    Shelf,
    /// Reserve capacity to finish every pizza in time if one robot fails
    Strict,
    /// Reserve as much as --burn-price justifies at the observed failure rate
    Priced,
}

impl Policy {
    /// Returns the policy's name on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Shelf => "shelf",
            Self::Strict => "strict",
            Self::Priced => "priced",
        }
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
    /// Returns all lines without duplicates, in the given order.
    pub fn lines(&self) -> Vec<LinePlan> {
        without_duplicates(self.line.iter().chain(&self.compare))
    }

    /// Returns all policies without duplicates.
    pub fn policies(&self) -> Vec<Policy> {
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
    pub fn varies_with_seed(&self) -> bool {
        self.noise > 0.0 || self.robots_mtbf_min.is_some() || self.ovens_mtbf_min.is_some()
    }

    pub fn noise_permille(&self) -> u64 {
        (self.noise * 10.0).round() as u64
    }
}

fn without_duplicates<'a, T: Copy + PartialEq + 'a>(all: impl Iterator<Item = &'a T>) -> Vec<T> {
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

/// Parses a number in the range `FROM..=TO`.
fn within<const FROM: u32, const TO: u32>(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok().filter(|n| (f64::from(FROM)..=f64::from(TO)).contains(n));
    number.ok_or_else(|| format!("use a number from {FROM} to {TO}"))
}
