//! Formats simulation results as a table or as detailed JSON. The table has one row for each combination of production line and policy.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::time::Duration;

use serde::Serialize;

use brigade_simulate::compare::{Comparison, Question, Summary};
use brigade_simulate::days::Calendar;
use brigade_simulate::result::{OrderResult, Span};
use brigade_simulate::worst::{Period, find_worst_day, find_worst_hour};
use brigade_simulate::{LinePlan, Outcome};

use super::answer::{format_answer, format_table};
use super::args::{Args, Policy};
use super::order_file::FileOrders;
use super::{Scenario, mean};

pub(crate) struct Run {
    pub line: LinePlan,
    pub policy: Policy,
    pub seed: u64,
    pub took: Duration,
    pub outcome: Outcome,
}

/// Summarizes the runs for one combination of production line and policy.
pub(crate) fn summarize(runs: &[Run]) -> Summary {
    Summary::new(runs[0].line, runs[0].policy.as_str(), &runs.iter().map(|run| &run.outcome).collect::<Vec<_>>())
}

/// All runs, with their common parameters.
pub(crate) struct Report {
    about: About,
    runs: Vec<Run>,
    comparison: Option<Comparison>,
    calendar: Option<Calendar>,
}

/// Parameters that all runs have in common.
#[derive(Serialize)]
struct About {
    menu: String,
    orders: String,
    noise_percent: f64,
    robots_mtbf_min: Option<f64>,
    ovens_mtbf_min: Option<f64>,
    seeds: Vec<u64>,
    /// Contents of the whole `--orders` file.
    read: Option<Read>,
    /// Sentences about the input, and about every assumption or change that was made to simulate it.
    notes: Vec<String>,
}

#[derive(Serialize)]
struct Read {
    orders: usize,
    pizzas: usize,
    /// Number of days with orders, or 0 if the file has no dates.
    days: usize,
    /// Names of the dishes that got default times.
    dishes_not_on_menu: Vec<String>,
}

impl Read {
    fn of(FileOrders { file, .. }: &FileOrders) -> Self {
        let dishes_not_on_menu = file.added.iter().map(|recipe| recipe.title.clone()).collect();
        Self {
            orders: file.orders.len(),
            pizzas: file.count_pizzas(),
            days: file.list_days().len(),
            dishes_not_on_menu,
        }
    }
}

/// Results for one combination of production line and policy, averaged over all seeds. Times are in milliseconds.
#[derive(Debug, Serialize)]
pub(crate) struct Row {
    line: String,
    policy: &'static str,
    orders: f64,
    refused: f64,
    ordered_pizzas: f64,
    packed: f64,
    burnt: f64,
    remade: f64,
    makespan_ms: f64,
    lower_bound_ms: f64,
    makespan_by_bound: f64,
    pizzas_per_hour: f64,
    limit_per_hour: f64,
    bottleneck: &'static str,
    one_more_gives_percent: f64,
    flow_p50_ms: f64,
    flow_p95_ms: f64,
    spread_p50_ms: f64,
    spread_p90_ms: f64,
    /// Share of orders that were ready no later than their quoted 95th-percentile estimate. None if no order received a quote.
    quotes_kept_percent: Option<f64>,
    promises_kept_percent: f64,
    device_failures: f64,
    busy_percent: BTreeMap<&'static str, f64>,
    /// None unless the orders come from a file with dates.
    worst_day: Option<Period>,
    /// None unless the orders come from a file with times of day.
    worst_hour: Option<Period>,
    /// Ratio of simulated time to wall-clock time. This is the only nondeterministic figure.
    times_real_time: f64,
}

/// A run, as written to JSON.
#[derive(Serialize)]
struct RunView<'a> {
    policy: &'static str,
    seed: u64,
    #[serde(flatten)]
    outcome: &'a Outcome,
    order_results: &'a [OrderResult],
    /// All tasks. Included only for the first run, and only if it covers a single day.
    #[serde(skip_serializing_if = "Option::is_none")]
    tasks: Option<&'a [Span]>,
}

#[derive(Serialize)]
struct FullReport<'a> {
    /// The recommendation, in English sentences.
    answer: String,
    comparison: &'a Comparison,
    about: &'a About,
    rows: Vec<Row>,
    runs: Vec<RunView<'a>>,
}

impl<'a> RunView<'a> {
    fn of(run: &'a Run, with_tasks: bool) -> Self {
        let outcome = &run.outcome;
        let tasks = (with_tasks && outcome.days == 1).then_some(outcome.spans.as_slice());
        Self { policy: run.policy.as_str(), seed: run.seed, outcome, order_results: &outcome.order_results, tasks }
    }
}

impl Report {
    pub(crate) fn new(args: &Args, scenario: &Scenario) -> Self {
        let about = About {
            menu: scenario.menu.name(),
            orders: scenario.describe_orders(),
            noise_percent: args.noise,
            robots_mtbf_min: args.robots_mtbf_min,
            ovens_mtbf_min: args.ovens_mtbf_min,
            seeds: scenario.seeds(args).collect(),
            read: scenario.orders.as_file().map(Read::of),
            notes: scenario.orders.as_file().map(FileOrders::list_notes).unwrap_or_default(),
        };
        Self { about, runs: Vec::new(), comparison: None, calendar: scenario.orders.find_calendar() }
    }

    pub(crate) fn add_notes(&mut self, notes: Vec<String>) {
        self.about.notes.extend(notes);
    }

    pub(crate) fn notes(&self) -> &[String] {
        &self.about.notes
    }

    /// Adds the runs for one combination of production line and policy.
    pub(crate) fn add(&mut self, runs: Vec<Run>) {
        self.runs.extend(runs);
    }

    /// Compares the production lines. Must be called after the last call to `add`.
    pub(crate) fn compare(&mut self, question: &Question) {
        self.comparison = Some(Comparison::new(self.groups().map(summarize).collect(), question));
    }

    pub(crate) fn comparison(&self) -> &Comparison {
        self.comparison.as_ref().expect("the lines are compared before they are shown")
    }

    pub(crate) fn first_run_of_choice(&self) -> &Run {
        &self.groups().nth(self.comparison().verdict.choice).expect("the chosen line has a group of runs")[0]
    }

    pub(crate) fn describe_assumptions(&self) -> String {
        // The caller ends the last sentence.
        format!("{}. {}", self.about.sentence(), self.about.notes.join(" ")).trim_end_matches(['.', ' ']).to_owned()
    }

    /// Prints the report to standard output. A closed pipe (`| head`) is not an error.
    pub(crate) fn print(&self, args: &Args) -> io::Result<()> {
        let text = match (args.json, args.details) {
            (true, _) => self.json() + "\n",
            (false, true) => format!("{}\n{}", format_answer(self.comparison()), self.text()),
            (false, false) => format!("{}\n{}", format_answer(self.comparison()), self.short_text()),
        };
        match io::stdout().write_all(text.as_bytes()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            written => written,
        }
    }

    /// Returns the runs, grouped by production line and policy.
    fn groups(&self) -> impl Iterator<Item = &[Run]> {
        self.runs.chunk_by(|a, b| (a.line, a.policy) == (b.line, b.policy))
    }

    fn rows(&self) -> Vec<Row> {
        self.groups().map(|runs| Row::of(runs, self.calendar)).collect()
    }

    pub(crate) fn json(&self) -> String {
        let runs = self.runs.iter().enumerate().map(|(n, run)| RunView::of(run, n == 0)).collect();
        let (comparison, answer) = (self.comparison(), format_answer(self.comparison()).trim_end().replace('\n', " "));
        let all = FullReport { answer, comparison, about: &self.about, rows: self.rows(), runs };
        serde_json::to_string(&all).expect("a result can be written as JSON")
    }

    /// Returns the full table of results.
    pub(crate) fn text(&self) -> String {
        let rows =
            [HEAD.map(str::to_owned)].into_iter().chain(self.rows().iter().map(Row::cells)).map(Vec::from).collect();
        format!("{}\n\n{}{}", self.introduce_table(), align(rows), self.warnings())
    }

    pub(crate) fn short_text(&self) -> String {
        format!("{}\n\n{}{}", self.introduce_table(), format_table(self.comparison()), self.warnings())
    }

    /// Returns the lines above the table: the worst periods, the parameters and the notes.
    fn introduce_table(&self) -> String {
        let mut lines = self.describe_worst();
        lines.extend((!lines.is_empty()).then(String::new));
        lines.into_iter().chain([self.about.sentence()]).chain(self.about.notes.clone()).collect::<Vec<_>>().join("\n")
    }

    fn describe_worst(&self) -> Vec<String> {
        let (Some(calendar), comparison) = (self.calendar, self.comparison()) else { return Vec::new() };
        let mut lines = Vec::new();
        for ((row, summary), runs) in self.rows().into_iter().zip(&comparison.lines).zip(self.groups()) {
            let (name, day) = (comparison.name(summary), row.worst_day.filter(|_| runs[0].outcome.days > 1));
            lines.extend(day.map(|day| format!("Worst day on {name}: {}.", day.describe(calendar))));
            lines.extend(row.worst_hour.map(|hour| format!("Worst hour on {name}: {}.", hour.describe(calendar))));
        }
        lines
    }

    fn warnings(&self) -> String {
        let (rows, mut text) = (self.rows(), String::new());
        if rows.iter().any(|row| row.burnt > 0.0) && !self.about.has_failures() && self.about.noise_percent == 0.0 {
            text += "\nSome pizzas were burnt even though no device failed. Either the line has too few robots for its ovens, or the recipes' window is too short.\n";
        }
        if let Some((row, why)) = self.refusal(&rows) {
            text += &format!("\n{}: some orders were refused. Reason for the first refusal: {why}\n", row.line);
        }
        text
    }

    fn refusal<'a>(&self, rows: &'a [Row]) -> Option<(&'a Row, String)> {
        let run = self.runs.iter().find(|run| run.outcome.refused > 0)?;
        let row = rows.iter().find(|row| row.line == run.outcome.line)?;
        Some((row, run.outcome.refused_why.clone().unwrap_or_default()))
    }
}

impl About {
    fn has_failures(&self) -> bool {
        self.robots_mtbf_min.is_some() || self.ovens_mtbf_min.is_some()
    }

    fn sentence(&self) -> String {
        let mut parts = vec![format!("{}, {}", self.orders, self.menu)];
        if self.noise_percent > 0.0 {
            parts.push(format!("times vary by up to {}%", self.noise_percent));
        }
        parts.extend(self.robots_mtbf_min.map(|min| format!("each robot fails every {min} min on average")));
        parts.extend(self.ovens_mtbf_min.map(|min| format!("each oven fails every {min} min on average")));
        match self.seeds.as_slice() {
            [seed] => parts.push(format!("seed {seed}")),
            [first, .., last] => parts.push(format!("averaged over seeds {first} to {last}")),
            [] => {}
        }
        parts.join("; ")
    }
}

/// Column headers. Units are printed in the cells.
const HEAD: [&str; 16] = [
    "LINE",
    "N-1",
    "PACKED",
    "BURNT",
    "REMADE",
    "MAKESPAN",
    "/BOUND",
    "RATE",
    "LIMIT",
    "BOTTLENECK",
    "READY P50/P95",
    "SPREAD P50/P90",
    "IN TIME",
    "BY QUOTE",
    "BUSY B/O/A",
    "SPEED",
];

impl Row {
    fn of(runs: &[Run], calendar: Option<Calendar>) -> Self {
        let outcomes: Vec<&Outcome> = runs.iter().map(|run| &run.outcome).collect();
        let first = &runs[0];
        let pizzas = |o: &Outcome| o.order_results.iter().map(|order| order.pizzas).sum::<usize>() as f64;
        let busy = |stage: &'static str| (stage, mean(runs, |o| o.busy_percent.get(stage).copied().unwrap_or(0.0)));
        let quoted = mean(runs, |o| (o.quotes_kept + o.quotes_missed) as f64);
        let took: f64 = runs.iter().map(|run| run.took.as_secs_f64()).sum();
        Self {
            line: first.outcome.line.clone(),
            policy: first.policy.as_str(),
            orders: mean(runs, |o| o.orders as f64),
            refused: mean(runs, |o| o.refused as f64),
            ordered_pizzas: mean(runs, pizzas),
            packed: mean(runs, |o| o.packed as f64),
            burnt: mean(runs, |o| o.burnt as f64),
            remade: mean(runs, |o| o.remade as f64),
            makespan_ms: mean(runs, |o| o.makespan_ms as f64),
            lower_bound_ms: mean(runs, |o| o.lower_bound_ms as f64),
            makespan_by_bound: mean(runs, |o| o.makespan_by_bound),
            pizzas_per_hour: mean(runs, |o| o.pizzas_per_hour),
            limit_per_hour: mean(runs, |o| o.limit_per_hour),
            bottleneck: first.outcome.bottleneck,
            one_more_gives_percent: mean(runs, |o| o.one_more_gives_percent),
            flow_p50_ms: mean(runs, |o| o.flow_p50_ms as f64),
            flow_p95_ms: mean(runs, |o| o.flow_p95_ms as f64),
            spread_p50_ms: mean(runs, |o| o.spread_p50_ms as f64),
            spread_p90_ms: mean(runs, |o| o.spread_p90_ms as f64),
            quotes_kept_percent: (quoted > 0.0).then(|| 100.0 * mean(runs, |o| o.quotes_kept as f64) / quoted),
            promises_kept_percent: mean(runs, |o| 100.0 * o.promises_kept as f64 / o.orders.max(1) as f64),
            device_failures: mean(runs, |o| o.device_failures as f64),
            busy_percent: ["before", "ovens", "after"].into_iter().map(busy).collect(),
            worst_day: calendar.and_then(|calendar| find_worst_day(&outcomes, calendar)),
            worst_hour: calendar.and_then(|calendar| find_worst_hour(&outcomes, calendar)),
            times_real_time: runs.iter().map(|r| r.outcome.makespan_ms as f64 / 1e3).sum::<f64>() / took.max(1e-6),
        }
    }

    fn cells(&self) -> [String; HEAD.len()] {
        let of_packed = |count: f64| match count {
            0.0 => "0".to_owned(),
            count => format!("{} ({:.1}%)", short(count), 100.0 * count / self.packed.max(1.0)),
        };
        let packed = match self.packed == self.ordered_pizzas {
            true => short(self.packed),
            false => format!("{} of {}", short(self.packed), short(self.ordered_pizzas)),
        };
        let minutes = |ms: f64| format!("{:.1}", ms / 60_000.0);
        let busy = |stage| self.busy_percent.get(stage).copied().unwrap_or(0.0);
        [
            self.line.clone(),
            self.policy.to_owned(),
            packed,
            of_packed(self.burnt),
            of_packed(self.remade),
            format!("{} min", minutes(self.makespan_ms)),
            format!("{:.3}", self.makespan_by_bound),
            format!("{:.1}/h", self.pizzas_per_hour),
            format!("{:.1}/h", self.limit_per_hour),
            format!("{}, one more +{:.0}%", self.bottleneck, self.one_more_gives_percent),
            format!("{} / {} min", minutes(self.flow_p50_ms), minutes(self.flow_p95_ms)),
            format!("{} / {} min", minutes(self.spread_p50_ms), minutes(self.spread_p90_ms)),
            format!("{:.0}%", self.promises_kept_percent),
            self.quotes_kept_percent.map_or("-".to_owned(), |percent| format!("{percent:.0}%")),
            format!("{:.0}/{:.0}/{:.0}%", busy("before"), busy("ovens"), busy("after")),
            format!("{:.0} x", self.times_real_time),
        ]
    }
}

/// Formats aligned plain text, like `brigade ctl`.
pub(crate) fn align(rows: Vec<Vec<String>>) -> String {
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..rows[0].len()).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}"));
        format!("{}\n", cells.collect::<Vec<_>>().join("  ").trim_end())
    };
    rows.iter().map(line).collect()
}

/// Formats a whole number without decimals, and any other number with one decimal.
fn short(number: f64) -> String {
    if number.fract() == 0.0 { format!("{number:.0}") } else { format!("{number:.1}") }
}
