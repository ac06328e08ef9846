//! Renders the result of a comparison as English sentences. The web page has its own strings, in assets/planner.

use crate::LinePlan;

use super::stage::list_grown_stages;
use super::{Advice, Comparison, Gain, Stage, Summary};

const ORDINALS: [&str; 9] = ["second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth"];

impl Comparison {
    /// Returns the recommendation as one sentence.
    pub fn headline(&self) -> String {
        let (today, chosen) = (self.lines[0].line.plan, self.chosen());
        let (line, result) = (chosen.line.plan, self.describe_result());
        let rate = self.goal.pizzas_per_hour.filter(|_| self.verdict.is_reached);
        let for_rate = rate.map_or(String::new(), |rate| format!(" to reach {rate:.0} pizzas an hour"));
        let is_alone = self.lines.iter().all(|summary| summary.line.plan == today);
        match (self.verdict.advice, self.verdict.is_enough) {
            (Advice::Buy, _) => format!("Buy {}{for_rate}: {}.", describe_purchase(today, line), self.describe_gains()),
            (Advice::Switch, _) => format!("Switch to line {line}: {}.", self.describe_gains()),
            (Advice::Shrink, _) => format!("The smaller line {line} is enough: {result}."),
            (Advice::Build, _) => format!("You need {}{for_rate}: {result}.", describe_line(line)),
            (Advice::Keep, Some(true)) if is_alone => format!("Line {line} is enough{for_rate}: {result}."),
            (Advice::Keep, Some(true)) => format!("Buy nothing: line {line} already has {result}."),
            (Advice::Keep, Some(false)) if is_alone => format!("Line {line} is not enough: {result}."),
            (Advice::Keep, None) if is_alone => format!("Line {line} makes {result}."),
            (Advice::Keep, Some(false) | None) => {
                format!("None of the compared lines does better than {line}, which achieves {result}.")
            }
        }
    }

    /// Returns the sentences that follow the headline.
    pub fn explain(&self) -> Vec<String> {
        let useless = self.verdict.useless.iter().map(|stage| self.explain_useless(*stage));
        self.explain_price()
            .into_iter()
            .chain(useless)
            .chain(self.explain_shortfall())
            .chain(self.explain_range())
            .collect()
    }

    pub fn chosen(&self) -> &Summary {
        &self.lines[self.verdict.choice]
    }

    fn describe_result(&self) -> String {
        match self.goal.on_time_percent {
            Some(_) => format!("{}% of orders on time", self.chosen().on_time_percent.mean.round()),
            None => format!("{} pizzas an hour", self.chosen().pizzas_per_hour.mean.round()),
        }
    }

    fn describe_gains(&self) -> String {
        let both = |of: fn(&Summary) -> f64, unit: &str| {
            format!("{}{unit} instead of {}{unit}", of(self.chosen()).round(), of(&self.lines[0]).round())
        };
        let describe = |gain: &Gain| match gain {
            Gain::Throughput => format!("{} pizzas an hour", both(|s| s.pizzas_per_hour.mean, "")),
            Gain::OnTime => format!("{} of orders on time", both(|s| s.on_time_percent.mean, "%")),
            Gain::Wait => format!("guests wait up to {} minutes", both(|s| s.wait_minutes.mean, "")),
            Gain::Limit => format!("a limit of {} pizzas an hour", both(|s| s.limit_per_hour, "")),
        };
        self.verdict.gains.iter().map(describe).collect::<Vec<_>>().join(", and ")
    }

    fn explain_useless(&self, stage: Stage) -> String {
        let today = &self.lines[0];
        let owned =
            if stage.count(today.line.plan) == 1 { "the one you have is busy" } else { "those you have are busy" };
        let busy = today.busy_percent[stage as usize];
        format!("Another {} would not help: {owned} {busy:.0}% of the time.", stage.noun())
    }

    fn explain_shortfall(&self) -> Option<String> {
        let goal = self.goal.on_time_percent.filter(|_| self.verdict.is_enough == Some(false))?;
        let chosen = self.chosen();
        Some(match self.verdict.at_least.as_ref().zip(self.goal.pizzas_per_hour) {
            Some((needed, rate)) => format!(
                "For {rate:.0} pizzas an hour, you {}need at least {} ({}).",
                if self.verdict.choice == 0 { "" } else { "also " },
                describe_purchase(chosen.line.plan, needed.plan),
                needed.name
            ),
            None if chosen.on_time_percent.mean.round() >= goal => {
                format!("In the long run, this line makes at most {:.0} pizzas an hour.", chosen.limit_per_hour)
            }
            None => format!("The goal is {goal}% on time. The {}s are the slowest stage.", chosen.bottleneck.noun()),
        })
    }

    fn explain_price(&self) -> Option<String> {
        let price = self.chosen().price.filter(|price| *price > 0.0).map(format_amount);
        let savings = self.verdict.savings.map(|saved| format!("saves {} a day in late orders", format_amount(saved)));
        match (price, savings, self.verdict.payback_days) {
            (Some(price), Some(savings), Some(days)) => {
                let days =
                    if days == 1.0 { "one such day".to_owned() } else { format!("{} such days", format_amount(days)) };
                Some(format!("The purchase costs {price} and {savings}, so it pays off after {days}."))
            }
            (Some(price), ..) => Some(format!("The purchase costs {price}.")),
            (None, savings, _) => savings.map(|savings| format!("The change {savings}.")),
        }
    }

    fn explain_range(&self) -> Option<String> {
        let (chosen, _) = (self.chosen(), self.goal.on_time_percent?);
        let range = chosen.on_time_percent.format_range()?;
        Some(format!("Across {} runs, line {} had {range}% of orders on time.", chosen.runs, chosen.line.name))
    }
}

/// Describes a line, for example "2 prep robots, 4 ovens and 1 finishing robot".
pub fn describe_line(line: LinePlan) -> String {
    if let Some(floor) = line.floor {
        return crate::words::count(floor.devices.len(), "device");
    }
    join(Stage::ALL.map(|stage| count(stage.count(line), "", stage)).to_vec())
}

/// Describes the extra devices in `line` compared with `owned`, for example "+1 oven". Returns an empty string if the two lines differ in
/// any other way.
pub fn describe_change(owned: LinePlan, line: LinePlan) -> String {
    let describe = |stage: Stage| format!("+{}", count(stage.count_new(Some(owned), line), "", stage));
    list_grown_stages(owned, line).into_iter().map(describe).collect::<Vec<_>>().join(", ")
}

/// Describes the devices to buy, for example "the third oven" or "2 more ovens".
fn describe_purchase(owned: LinePlan, line: LinePlan) -> String {
    let describe =
        |stage: Stage| match (stage.count_new(Some(owned), line), ORDINALS.get(stage.count(line) as usize - 2)) {
            (1, Some(ordinal)) => format!("the {ordinal} {}", stage.noun()),
            (new, _) => count(new, "more ", stage),
        };
    join(list_grown_stages(owned, line).into_iter().map(describe).collect())
}

fn count(number: u32, adjective: &str, stage: Stage) -> String {
    format!("{number} {adjective}{}{}", stage.noun(), if number == 1 { "" } else { "s" })
}

fn join(mut parts: Vec<String>) -> String {
    let last = parts.pop().unwrap_or_default();
    if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) }
}

/// Formats a non-negative amount as a whole number with thousands separators.
pub fn format_amount(amount: f64) -> String {
    match amount.round() as u64 {
        small @ ..1_000 => small.to_string(),
        large => format!("{},{:03}", format_amount((large / 1_000) as f64), large % 1_000),
    }
}
