//! `brigade ctl report`: prints the report on a day or a week, and what would have helped on that day.

mod replay;
mod sections;

use clap::Args;

use brigade_api::kitchen::replay::DayReplay;
use brigade_api::kitchen::report::KitchenReport;

use super::orders::escape;
use super::{Failure, Out, Session, parse};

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
    /// Skip the replay of the day with more or fewer devices.
    #[arg(long)]
    no_replay: bool,
}

pub(super) async fn run(session: &Session, report: Report, out: Out<'_>) -> Result<(), Failure> {
    let path = report.to_path();
    if report.csv.is_some() {
        return Ok(out.write_all(&session.client.download(&path, || Ok(Vec::new())).await?)?);
    }
    let mut answer = session.client.get(&path).await?;
    let KitchenReport { first_day, last_day, .. } = parse(&answer)?;
    let is_replayed = first_day == last_day && !report.no_replay;
    if session.json && is_replayed {
        answer["replay"] = replay::fetch(session, &first_day).await?;
    }
    session.print(out, &answer, sections::describe)?;
    if is_replayed && !session.json {
        out.flush()?;
        session.print::<DayReplay>(out, &replay::fetch(session, &first_day).await?, replay::describe)?;
    }
    Ok(())
}

impl Report {
    fn to_path(&self) -> String {
        let format = if self.csv.is_some() { "csv" } else { "json" };
        let days = self.days.map(|days| days.to_string());
        let named = [
            ("day", self.day.clone()),
            ("days", days),
            ("week", self.week.clone()),
            ("table", self.csv.clone().flatten()),
        ];
        let query: String =
            named.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", escape(&value?)))).collect();
        format!("/v1/report?format={format}{query}")
    }
}
