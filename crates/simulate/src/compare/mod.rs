//! Compares simulated lines and recommends one. The terminal output, the chart and the web page all show the same `Comparison`.

mod prices;
mod sentences;
mod stage;
mod summary;
#[cfg(test)]
mod tests;
mod verdict;

use serde::Serialize;

use brigade_kitchen::{Millis, Recipe};

pub use prices::Prices;
pub use sentences::{describe_change, describe_line, format_amount};
pub use stage::{Layout, Stage, grow_to_rate};
pub use summary::{Figure, Summary};
pub use verdict::{Advice, Gain, Verdict};

use super::LinePlan;

/// Requirements that a line must meet.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Goal {
    /// Minimum percentage of orders that must be ready on time. None for a single batch of pizzas, where only throughput matters.
    pub on_time_percent: Option<f64>,
    /// The order rate that the line must sustain. None if the simulation replays recorded orders.
    pub pizzas_per_hour: Option<f64>,
}

/// The line found by `--reach`.
#[derive(Clone, Copy, Debug)]
pub struct Reached {
    pub line: LinePlan,
    /// True if there is no existing line to extend.
    pub is_new_kitchen: bool,
}

/// Parameters for recommending a line, such as the goal and the prices. The simulation results are passed separately.
pub struct Question<'a> {
    pub goal: Goal,
    pub prices: Prices,
    pub menu: &'a [Recipe],
    pub reached: Option<Reached>,
    /// Time of day at which the runs start, if known.
    pub start_ms: Option<Millis>,
}

/// Results of all lines, with a recommendation.
#[derive(Clone, Debug, Serialize)]
pub struct Comparison {
    pub goal: Goal,
    pub start_ms: Option<Millis>,
    /// One entry for each line and policy. The first entry is the existing line.
    pub lines: Vec<Summary>,
    pub verdict: Verdict,
}

impl Comparison {
    /// Compares each entry in `lines` with the first one. `lines` must not be empty.
    pub fn new(mut lines: Vec<Summary>, question: &Question) -> Self {
        let is_new_kitchen = question.reached.is_some_and(|reached| reached.is_new_kitchen);
        let owned = (!is_new_kitchen).then_some(lines[0].line.plan);
        for summary in &mut lines {
            summary.price = question.prices.price_change(owned, summary.line.plan);
            summary.late_cost = question.prices.late.map(|price| price * summary.late_orders);
        }
        let verdict = Verdict::new(&lines, question);
        Self { goal: question.goal, start_ms: question.start_ms, lines, verdict }
    }

    /// Returns the display name for an entry in `lines`, including its policy if several policies were compared.
    pub fn name(&self, summary: &Summary) -> String {
        match self.lines.iter().all(|other| other.policy == summary.policy) {
            true => summary.line.name.clone(),
            false => format!("{} {}", summary.line.name, summary.policy),
        }
    }

    /// Returns a label for an entry in `lines`. The existing line is labelled "today". A line that extends it is labelled with the extra
    /// devices, such as "+1 oven". Any other line gets an empty label, as do all lines for a new kitchen.
    pub fn label(&self, summary: &Summary) -> String {
        let (first, line) = (self.lines[0].line.plan, summary.line.plan);
        match self.verdict.advice {
            Advice::Build => String::new(),
            _ if first == line => "today".to_owned(),
            _ => describe_change(first, line),
        }
    }
}
