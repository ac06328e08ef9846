//! Chooses the cheapest line that meets the goal. If no line meets it, chooses the line that gives the biggest improvement. The `sentences`
//! module and the web page turn this verdict into text.

use serde::Serialize;

use super::stage::list_grown_stages;
use super::{Goal, Layout, Question, Stage, Summary, grow_to_rate};

/// Minimum improvement in the share of on-time orders that justifies a purchase, in percentage points.
const ON_TIME_GAIN_MIN: f64 = 3.0;
/// Minimum factor by which throughput must improve to justify a purchase.
const THROUGHPUT_GAIN_MIN: f64 = 1.05;
/// Minimum factor by which waiting time must improve to justify a purchase.
const WAIT_GAIN_MIN: f64 = 1.2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Advice {
    /// Keep the existing line.
    Keep,
    /// Add devices to the existing line.
    Buy,
    /// Use a line that is not an extension of the existing one.
    Switch,
    /// Use a smaller line. The existing one meets the goal, but is larger than necessary.
    Shrink,
    /// Build this line in a new kitchen.
    Build,
}

/// A metric on which the chosen line beats the existing one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Gain {
    Throughput,
    OnTime,
    Wait,
    Limit,
}

#[derive(Clone, Debug, Serialize)]
pub struct Verdict {
    pub advice: Advice,
    /// Index of the chosen line.
    pub choice: usize,
    /// Whether the chosen line meets the goal. None if there is no goal.
    pub is_enough: Option<bool>,
    /// True if the line was chosen by `--reach`.
    pub is_reached: bool,
    pub gains: Vec<Gain>,
    /// Stages where adding one device did not help in the simulation.
    pub useless: Vec<Stage>,
    /// The smallest line that could sustain the order rate in theory. Set only if the chosen line can't sustain that rate.
    pub at_least: Option<Layout>,
    /// Money that the chosen line saves per day, because fewer orders are late.
    pub savings: Option<f64>,
    /// Number of days needed for the savings to cover the purchase price.
    pub payback_days: Option<f64>,
}

impl Verdict {
    pub(super) fn new(lines: &[Summary], question: &Question) -> Self {
        let reached = question.reached.and_then(|reached| lines.iter().position(|s| s.line.plan == reached.line));
        let choice = reached.unwrap_or_else(|| choose(lines, question));
        let (today, chosen) = (&lines[0], &lines[choice]);
        let is_enough = if reached.is_some() { Some(true) } else { question.goal.is_met_by(chosen) };
        let advice = advise(today, chosen, question);
        let savings = today.late_cost.zip(chosen.late_cost).map(|(a, b)| a - b).filter(|saved| *saved >= 1.0);
        let rate = question.goal.pizzas_per_hour.filter(|_| is_enough == Some(false));
        let at_least = rate.and_then(|rate| grow_to_rate(chosen.line.plan, question.menu, rate));
        Self {
            advice,
            choice,
            is_enough,
            is_reached: reached.is_some(),
            gains: list_gains(today, chosen, reached.is_some()),
            useless: if advice == Advice::Buy { list_useless(lines, chosen) } else { Vec::new() },
            at_least: at_least.filter(|line| *line != chosen.line.plan).map(Layout::from),
            savings,
            payback_days: chosen.price.filter(|price| *price > 0.0).zip(savings).map(|(p, saved)| (p / saved).ceil()),
        }
    }
}

impl Goal {
    /// Returns whether `summary` meets the goal, or None if there is no goal. Uses the rounded on-time percentage, because that is the
    /// value shown to the user.
    pub fn is_met_by(&self, summary: &Summary) -> Option<bool> {
        let keeps_up = self.pizzas_per_hour.is_none_or(|rate| summary.limit_per_hour >= rate);
        Some(summary.on_time_percent.mean.round() >= self.on_time_percent? && keeps_up)
    }
}

/// Returns the index of the best line. Only lines with the same policy as `lines[0]` are considered.
fn choose(lines: &[Summary], question: &Question) -> usize {
    let mut by_cost: Vec<usize> = (0..lines.len()).filter(|n| lines[*n].policy == lines[0].policy).collect();
    question.prices.sort_by_cost(Some(lines[0].line.plan), &mut by_cost, |n| lines[*n].line.plan);
    let enough = by_cost.iter().copied().find(|n| question.goal.is_met_by(&lines[*n]) == Some(true));
    enough.unwrap_or_else(|| by_cost.iter().fold(0, |best, n| if beats(&lines[*n], &lines[best]) { *n } else { best }))
}

/// Returns true if `a` is clearly better than `b`.
fn beats(a: &Summary, b: &Summary) -> bool {
    let on_time_gain = a.on_time_percent.mean - b.on_time_percent.mean;
    let is_faster = has_more_throughput(a, b) || has_shorter_wait(a, b);
    on_time_gain >= ON_TIME_GAIN_MIN || (is_faster && on_time_gain > -ON_TIME_GAIN_MIN)
}

fn has_more_throughput(a: &Summary, b: &Summary) -> bool {
    a.pizzas_per_hour.mean > b.pizzas_per_hour.mean * THROUGHPUT_GAIN_MIN
}

fn has_shorter_wait(a: &Summary, b: &Summary) -> bool {
    a.wait_minutes.mean * WAIT_GAIN_MIN < b.wait_minutes.mean
}

fn advise(today: &Summary, chosen: &Summary, question: &Question) -> Advice {
    if question.reached.is_some_and(|reached| reached.is_new_kitchen) {
        Advice::Build
    } else if today.line.plan == chosen.line.plan {
        Advice::Keep
    } else if !list_grown_stages(today.line.plan, chosen.line.plan).is_empty() {
        Advice::Buy
    } else if question.goal.is_met_by(today) == Some(true) {
        Advice::Shrink
    } else {
        Advice::Switch
    }
}

/// Returns the most significant improvements over the existing line. With `--reach`, throughput is omitted, because the recommendation
/// already states a rate.
fn list_gains(today: &Summary, chosen: &Summary, is_reached: bool) -> Vec<Gain> {
    let mut gains = Vec::new();
    gains.extend((!is_reached && has_more_throughput(chosen, today)).then_some(Gain::Throughput));
    gains.extend((chosen.on_time_percent.mean.round() > today.on_time_percent.mean.round()).then_some(Gain::OnTime));
    if gains.is_empty() && today.line.plan != chosen.line.plan {
        gains.push(if has_shorter_wait(chosen, today) { Gain::Wait } else { Gain::Limit });
    }
    gains
}

/// Returns the stages where an extra device did not help. A stage is omitted if the chosen line adds a device there, because a device that
/// is useless on its own may still help in combination with another new device.
fn list_useless(lines: &[Summary], chosen: &Summary) -> Vec<Stage> {
    let today = &lines[0];
    let is_useless = |stage: &Stage| {
        let grown = lines.iter().find(|summary| summary.line.plan == stage.grow(today.line.plan));
        stage.count(chosen.line.plan) == stage.count(today.line.plan) && grown.is_some_and(|grown| !beats(grown, today))
    };
    Stage::ALL.into_iter().filter(is_useless).collect()
}
