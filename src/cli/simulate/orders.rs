//! Source and arrival times of the simulated orders.

use anyhow::{Context, Result, bail};

use crate::kitchen::Recipe;
use crate::simulate::LinePlan;
use crate::simulate::arrivals::{Rate, at_once, at_rate, from_text};
use crate::simulate::plan::Arrival;

use super::args::Args;
use super::menu::Menu;

/// Default order rate, as a percentage of the first line's maximum throughput.
const LOAD_PERCENT: f64 = 80.0;

/// Source of the orders.
pub enum Orders {
    /// The given number of pizzas, all ordered at the start.
    AtOnce(usize),
    /// Random orders at the given rate, derived from each run's seed.
    AtRate(Rate),
    /// Orders from a file, with the file's path and text.
    Text { path: String, text: String },
    /// Orders from a real kitchen.
    Replay(Vec<Arrival>),
}

impl Orders {
    /// Selects the source from the arguments.
    pub fn of(args: &Args, menu: &Menu, line: LinePlan) -> Result<Self> {
        if let Some(pizzas) = args.at_once {
            return Ok(Self::AtOnce(pizzas as usize));
        }
        if let Some(path) = &args.orders {
            let text =
                std::fs::read_to_string(path).with_context(|| format!("can't read the orders {}", path.display()))?;
            return Ok(Self::Text { path: path.display().to_string(), text });
        }
        let kept_up = limit_per_hour(&menu.recipes(None, args.seed), line);
        Ok(Self::AtRate(Rate {
            pizzas_per_hour: args.rate.unwrap_or(kept_up * LOAD_PERCENT / 100.0),
            span_ms: (args.hours * 3_600_000.0) as u64,
            peak: args.peak,
            items_max: args.items_max,
        }))
    }

    /// Returns the orders for a run.
    pub fn arrivals(&self, menu: &[Recipe], seed: u64) -> Result<Vec<Arrival>> {
        let arrivals = match self {
            Self::AtOnce(pizzas) => at_once(menu, *pizzas, None),
            Self::AtRate(rate) => at_rate(menu, *rate, seed),
            Self::Text { path, text } => from_text(text, menu).with_context(|| format!("the orders {path}"))?,
            Self::Replay(arrivals) => arrivals.clone(),
        };
        if arrivals.is_empty() {
            bail!("there are no orders: use a higher --rate, more --hours, or a file with orders");
        }
        Ok(arrivals)
    }

    /// Returns the required size of the reference set, if known.
    pub fn recipes_wanted(&self) -> Option<usize> {
        match self {
            Self::AtOnce(pizzas) => Some(*pizzas),
            Self::AtRate(_) | Self::Text { .. } | Self::Replay(_) => None,
        }
    }

    /// Returns a description for the report.
    pub fn name(&self) -> String {
        match self {
            Self::AtOnce(pizzas) => format!("{pizzas} pizzas ordered at the start"),
            Self::AtRate(rate) => {
                let hours = rate.span_ms as f64 / 3_600_000.0;
                let peak = if rate.peak == 1.0 {
                    String::new()
                } else {
                    format!(", multiplied by {} in the middle third", rate.peak)
                };
                format!("{:.0} pizzas/h for {hours} h{peak}", rate.pizzas_per_hour)
            }
            Self::Text { path, .. } => format!("orders from {path}"),
            Self::Replay(arrivals) => format!("{} orders from a real kitchen", arrivals.len()),
        }
    }
}

/// Returns the highest rate that a line can sustain, in pizzas per hour.
fn limit_per_hour(mix: &[Recipe], line: LinePlan) -> f64 {
    line.steady_rate(mix).map_or(0.0, |rate| rate.milli_per_hour as f64 / 1_000.0)
}
