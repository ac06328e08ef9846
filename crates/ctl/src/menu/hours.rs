//! `brigade ctl hours`: shows and changes the opening hours.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::fields::Extensible;
use brigade_api::hours::{HoursBody, HoursView};

use super::typed_hours::{ALL_DAY, WEEKDAYS, make_room_for_nights, read_periods, read_weekdays};
use crate::output::table::pairs;
use crate::output::time::time;
use crate::{Failure, Out, Session, parse, span, text};

const PATH: &str = "/v1/kitchen/hours";

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Hours {
    /// Show the opening hours, and whether the kitchen is open.
    #[default]
    Show,
    /// Set the hours of some weekdays or of one date.
    Set(Day),
    /// Remove the exception for a date.
    Unset {
        /// Date, such as 2027-12-25.
        date: String,
    },
    /// Set how long before closing the last order is accepted.
    LastOrder {
        /// Minutes before closing.
        minutes: u32,
    },
    /// Replace all opening hours.
    Put {
        /// JSON file with the hours, as printed by `--json hours show`.
        file: PathBuf,
    },
    /// Remove the opening hours, so that the kitchen is always open.
    Remove,
}

#[derive(Clone, Debug, Args)]
pub struct Day {
    /// Weekdays such as `mon-fri` or `sat,sun`, or a date such as 2027-12-25.
    days: String,
    /// Periods such as 11:00-14:30 5pm-1am, or `closed`.
    #[arg(required = true)]
    periods: Vec<String>,
}

pub async fn run(session: &Session, hours: Hours, out: Out<'_>) -> Result<(), Failure> {
    let answer = match hours {
        Hours::Show => session.client.get(PATH).await?,
        Hours::Remove => session.client.send(Method::DELETE, PATH, json!({})).await?,
        Hours::Put { file } => crate::json_file::JsonFile::read(&file)?.enter("hours").put(session, PATH).await?,
        Hours::Set(day) => change(session, |hours| day.apply_to(hours)).await?,
        Hours::Unset { date } => {
            change(session, |hours| drop(hours["exceptions"].as_object_mut().map(|dates| dates.remove(&date)))).await?
        }
        Hours::LastOrder { minutes } => {
            change(session, |hours| hours["last_order_ms"] = json!(u64::from(minutes) * 60_000)).await?
        }
    };
    session.print(out, &answer, describe)
}

/// Edits the present hours, and starts again if someone else changes them meanwhile. A kitchen without hours starts from being open all
/// day, so that setting one day closes no other.
async fn change(session: &Session, edit: impl Fn(&mut Value)) -> Result<Value, Failure> {
    loop {
        let view: HoursView = parse(&session.client.get(PATH).await?)?;
        let weekly = WEEKDAYS.map(|day| (day.to_owned(), vec![ALL_DAY.to_owned()])).into();
        let mut hours = json!(view.hours.unwrap_or(Extensible::Known(HoursBody { weekly, ..HoursBody::default() })));
        edit(&mut hours);
        let query = view.version.map(|version| format!("?version={version}")).unwrap_or_default();
        match session.client.send(Method::PUT, &format!("{PATH}{query}"), hours).await {
            Err(Failure::Refused(refused)) if refused.word == "version-changed" => {}
            result => return result,
        }
    }
}

impl Day {
    fn apply_to(&self, hours: &mut Value) {
        let (periods, warnings) = read_periods(&self.periods);
        warnings.iter().for_each(|warning| eprintln!("Warning: {}", text(warning)));
        if self.days.starts_with(|c: char| c.is_ascii_digit()) {
            hours["exceptions"][&self.days] = json!(periods);
            return;
        }
        for day in read_weekdays(&self.days) {
            hours["weekly"][day] = json!(periods);
        }
        make_room_for_nights(&mut hours["weekly"]);
    }
}

fn describe(view: &HoursView) -> String {
    let Some(Extensible::Known(hours)) = &view.hours else {
        return pairs(&[("hours", view.hours.as_ref().map_or("always open".to_owned(), |hours| text(json!(hours))))]);
    };
    let list = |periods: Option<&Vec<String>>| match periods.filter(|periods| !periods.is_empty()) {
        Some(periods) => text(periods.join(" ")),
        None => "closed".to_owned(),
    };
    let mut lines = vec![("now", describe_present(view)), ("time zone", text(&view.time_zone))];
    lines.extend(WEEKDAYS.map(|day| (day, list(hours.weekly.get(day)))));
    lines.extend(hours.exceptions.iter().map(|(date, periods)| (date.as_str(), list(Some(periods)))));
    lines.extend(
        (hours.last_order_ms > 0).then(|| ("last order", format!("{} before closing", span(hours.last_order_ms)))),
    );
    let outside = format!("{}: move or cancel them", text(view.orders_outside.join(", ")));
    lines.extend((!view.orders_outside.is_empty()).then_some(("due while closed", outside)));
    let returned = format!("{}: they fail unless another kitchen can take them", text(&view.orders_returned));
    lines.extend((!view.orders_returned.is_empty()).then_some(("handed back", returned)));
    pairs(&lines)
}

fn describe_present(view: &HoursView) -> String {
    match (view.open, &view.opens_at, &view.closes_at) {
        (true, Some(opens), _) => format!("open, but takes no orders for now until {}", time(opens)),
        (true, None, Some(closes)) => format!("open until {}", time(closes)),
        (true, None, None) => "open".to_owned(),
        (false, Some(opens), _) => format!("closed until {}", time(opens)),
        (false, None, _) => "closed".to_owned(),
    }
}
