//! Formats a comparison for the terminal: a plain-English recommendation and a short table.

use brigade_simulate::compare::{Comparison, Figure, Summary, format_amount};

use super::show::align;

/// Returns the headline and its explanation, with one or two sentences per line.
pub(crate) fn format_answer(comparison: &Comparison) -> String {
    [comparison.headline()].into_iter().chain(comparison.explain()).map(|sentence| sentence + "\n").collect()
}

/// Returns the short table with its legend. Omits the columns that are empty in all rows.
pub(crate) fn format_table(comparison: &Comparison) -> String {
    let column = |title: &str, cell: &dyn Fn(&Summary) -> String| -> Vec<String> {
        [title.to_owned()].into_iter().chain(comparison.lines.iter().map(cell)).collect()
    };
    let mut columns = vec![
        column("LINE", &|s| comparison.name(s)),
        column("CHANGE", &|s| if comparison.lines.len() > 1 { comparison.label(s) } else { String::new() }),
        column("ON TIME", &|s| format_figure(s.on_time_percent, "%")),
        column("PIZZAS/H", &|s| format_figure(s.pizzas_per_hour, "")),
        column("LIMIT", &|s| s.limit_per_hour.round().to_string()),
        column("WAIT", &|s| format_figure(s.wait_minutes, " min")),
        column("SPREAD", &|s| format!("{:.1} min", s.spread_minutes)),
        column("BURNT", &|s| if s.burnt > 0.0 { format!("{:.1}", s.burnt) } else { String::new() }),
        column("PRICE", &|s| s.price.map(format_amount).unwrap_or_default()),
        column("LATE COST", &|s| s.late_cost.map(format_amount).unwrap_or_default()),
    ];
    columns.retain(|cells| cells[1..].iter().any(|cell| !cell.is_empty()));
    let row = |n: usize| columns.iter().map(|cells| cells[n].clone()).collect();
    let ranges =
        if comparison.lines[0].runs > 1 { "Ranges show the lowest and highest result across runs. " } else { "" };
    format!(
        "{}\n{LEGEND}\n{ranges}Add --details for all figures.\n",
        align((0..=comparison.lines.len()).map(row).collect())
    )
}

const LEGEND: &str = "LINE: prep robots/ovens/finishing robots. PIZZAS/H: average, including idle time. LIMIT: maximum pizzas an hour.\n\
                      WAIT: time until an order is ready (p95). SPREAD: time between an order's first and last pizza (p90).";

fn format_figure(figure: Figure, unit: &str) -> String {
    let range = figure.format_range().map_or(String::new(), |range| format!(" ({range})"));
    format!("{}{unit}{range}", figure.mean.round())
}
