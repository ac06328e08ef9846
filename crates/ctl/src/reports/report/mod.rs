//! `brigade ctl report`: prints the report on a day or a week, and what would have helped on that day.

mod replay;
mod sections;

use std::path::PathBuf;

use clap::Args;
use serde_json::{Value, json};

use brigade_api::kitchen::replay::DayReplay;
use brigade_api::kitchen::report::KitchenReport;

use crate::orders::escape;
use crate::{Failure, Out, Session, parse, text};

#[derive(Clone, Debug, Args)]
pub struct Report {
    /// Business day: today, yesterday, friday or 2026-07-28. [default: today]
    #[arg(long)]
    day: Option<String>,
    /// Number of days, from 1 to 31, that end with --day.
    #[arg(long)]
    days: Option<u32>,
    /// Week from Monday to Sunday: this, last, or one of its dates.
    #[arg(long, conflicts_with_all = ["day", "days"])]
    week: Option<String>,
    /// Print all tables as CSV, or only the named one.
    ///
    /// The tables are totals, findings, days, hours, dishes, waste, mishaps, devices, steps and interruptions.
    #[arg(long, value_name = "TABLE", num_args = 0..=1)]
    csv: Option<Option<String>>,
    /// Save a workbook with a sheet for each table.
    #[arg(long, value_name = "FILE", conflicts_with = "csv")]
    xlsx: Option<PathBuf>,
    /// Language of the workbook.
    #[arg(long, requires = "xlsx", value_parser = ["en", "de"])]
    language: Option<String>,
    /// Skip the replay of the day with more or fewer devices.
    #[arg(long)]
    no_replay: bool,
}

pub async fn run(session: &Session, report: Report, out: Out<'_>) -> Result<(), Failure> {
    let path = report.to_path();
    if report.csv.is_some() {
        return Ok(out.write_all(&session.client.download(&path, || Ok(Vec::new())).await?)?);
    }
    if let Some(file) = report.xlsx {
        return save_download(session, &path, file, out).await;
    }
    let mut answer = match session.client.get(&path).await {
        Err(failure) if failure.lacks_route() => return crate::chain::report::run(session, &path, out).await,
        answer => answer?,
    };
    let KitchenReport { first_day, last_day, .. } = parse(&answer)?;
    let mut replay = None;
    if first_day == last_day && !report.no_replay && !session.client.is_relayed() {
        answer["replay"] = replay::fetch(session, &first_day).await?;
        replay = Some(parse::<DayReplay>(&answer["replay"])?);
    }
    session.print(out, &answer, |report| describe(report, replay.as_ref()))
}

/// Formats a report, and the replay of its day, for the terminal.
pub fn describe(report: &KitchenReport, replay: Option<&DayReplay>) -> String {
    let sentences = report.summary.iter().chain(replay.and_then(|replay| replay.advice.as_ref()));
    let lead: String = sentences.map(|sentence| format!("{}\n", text(&sentence.text))).collect();
    let parts = [lead, sections::describe(report), replay.map(replay::describe).unwrap_or_default()];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n")
}

pub(crate) async fn save_download(session: &Session, path: &str, file: PathBuf, out: Out<'_>) -> Result<(), Failure> {
    let bytes = session.client.download(path, || Ok(Vec::new())).await?;
    std::fs::write(&file, bytes).map_err(|why| Failure::File { path: file.clone(), why })?;
    session.print(out, &json!({ "file": file.to_string_lossy() }), |_: &Value| format!("Saved {}\n", file.display()))
}

impl Report {
    fn to_path(&self) -> String {
        let format = match (&self.csv, &self.xlsx) {
            (Some(_), _) => "csv",
            (None, Some(_)) => "xlsx",
            (None, None) => "json",
        };
        let days = self.days.map(|days| days.to_string());
        let named = [
            ("day", self.day.clone()),
            ("days", days),
            ("week", self.week.clone()),
            ("table", self.csv.clone().flatten()),
            ("language", self.language.clone()),
        ];
        let query: String =
            named.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", escape(&value?)))).collect();
        format!("/v1/report?format={format}{query}")
    }
}
