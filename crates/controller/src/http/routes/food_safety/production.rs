//! Counts packed and discarded pizzas by time, recipe or device. The counts come from the food-safety records, so all replicas agree.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use brigade_api::kitchen::production::{Production, ProductionRow};
use brigade_kitchen::food_safety::{COLUMNS, text};
use brigade_kitchen::formula::{escape_cell, unescape_cell};
use brigade_net::clock::wall_ms;
use brigade_web::timestamp::Moment;
use brigade_web::{parse_rfc3339, rfc3339};

use super::reader::Reader;
use super::{Format, PAGE_MAX, Range, accepted};
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::site::SiteConfig;

/// Maximum number of records per request: about six months' worth for a busy kitchen.
const RECORDS_MAX: u64 = 200_000;
const QUARTER_HOUR_MS: u64 = 900_000;
const DEVICE_COLUMNS: [&str; 5] = ["prep_device", "load_device", "oven", "unload_device", "finish_device"];

/// Query parameters, such as `?by=recipe&from=2026-07-01&format=csv`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ProductionQuery {
    /// How to group the pizzas. Default: `day`.
    #[serde(default)]
    #[param(inline)]
    by: Grouping,
    /// Count only orders closed at or after this time. A date without a time means the start of that business day. Default: yesterday.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Count only orders closed before this time. A date without a time means the start of that business day.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    to: Option<String>,
    /// Response format. Default: CSV if the `Accept` header contains `text/csv`, otherwise JSON.
    #[serde(default)]
    #[param(inline)]
    format: Option<Format>,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// How pizzas are grouped within each business day. With `device`, a pizza is counted once for every device that handled it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Grouping {
    #[default]
    Day,
    QuarterHour,
    Recipe,
    Device,
}

/// Rows by day and group.
type Totals = BTreeMap<(String, String), ProductionRow>;

/// `GET /v1/production`: counts packed and discarded pizzas by day, quarter hour, recipe or device.
#[utoipa::path(
    get,
    path = "/v1/production",
    operation_id = "show_production",
    tag = "kitchen",
    params(ProductionQuery),
    responses(
        (
            status = 200,
            description = "The counts as JSON or as a CSV file.",
            content((Production = "application/json"), (String = "text/csv")),
        ),
    ),
    extensions(("x-problems" = json!([Kind::Storage]))),
)]
pub async fn show(
    State(api): State<Api>,
    headers: HeaderMap,
    Query(query): Query<ProductionQuery>,
) -> Result<Response, Problem> {
    let site = &api.sources().cluster.site;
    let today = site.find_business_day(wall_ms());
    let yesterday = today.yesterday().ok().and_then(|date| site.find_day_start(date).ok());
    let (from, to) = site.to_calendar().parse_period(query.from.as_deref(), query.to.as_deref())?;
    let records = api.read(query.consistency, |kitchen, _| kitchen.meta().food.records).await?;
    api.wait_until_written(records.index).await?;
    let range = Reader::new(&api).range(from.or(yesterday), to, None, records.body).await?;
    let items: Vec<_> = count(&api, range, query.by).await?.into_values().collect();
    if query.format.unwrap_or_else(|| accepted(&headers)) == Format::Csv {
        return Ok(
            ([(header::CONTENT_TYPE, "text/csv; charset=utf-8; header=present")], to_csv(&items)).into_response()
        );
    }
    let today_starts_at = rfc3339(site.find_day_start(today).unwrap_or_default());
    Ok(records.map(|_| Production { today_starts_at, items }).into_response())
}

async fn count(api: &Api, mut range: Range, by: Grouping) -> Result<Totals, Problem> {
    if range.last.saturating_sub(range.after) > RECORDS_MAX {
        let detail = format!("the period has more than {RECORDS_MAX} pizzas: choose a shorter one with from and to");
        return Err(Problem::new(Kind::BadQuery, detail));
    }
    let (reader, mut totals) = (Reader::new(api), Totals::new());
    loop {
        let records = reader.page(range, PAGE_MAX).await?;
        let Some(last) = records.last() else { return Ok(totals) };
        range.after = last.number;
        records.iter().for_each(|record| add(&mut totals, &record.line, by, &api.sources().cluster.site));
    }
}

fn add(totals: &mut Totals, line: &str, by: Grouping, site: &SiteConfig) {
    let fields = text::fields(line).unwrap_or_default();
    let field = |name| {
        COLUMNS.iter().zip(&fields).find(|(column, _)| **column == name).map_or("", |(_, text)| unescape_cell(text))
    };
    if matches!(field("ended"), "CLEANED" | "HANDED_OUT") {
        return;
    }
    let wall = parse_rfc3339(field("recorded_at")).unwrap_or_default();
    let groups: BTreeSet<String> = match by {
        Grouping::Day => [String::new()].into(),
        Grouping::QuarterHour => [rfc3339(wall - wall % QUARTER_HOUR_MS)].into(),
        Grouping::Recipe => [field("recipe").to_owned()].into(),
        Grouping::Device => DEVICE_COLUMNS.map(field).into_iter().filter(|id| !id.is_empty()).map(From::from).collect(),
    };
    let day = site.find_business_day(wall).to_string();
    for group in groups {
        let new = || ProductionRow { day: day.clone(), group: group.clone(), ..ProductionRow::default() };
        let row = totals.entry((day.clone(), group.clone())).or_insert_with(new);
        *(if field("ended") == "PACKED" { &mut row.packed } else { &mut row.discarded }) += 1;
        row.burnt += u64::from(field("reason") == "BURNT");
    }
}

fn to_csv(rows: &[ProductionRow]) -> String {
    // No quotes are needed, because dates and IDs contain no commas or quotes.
    let line =
        |r: &ProductionRow| format!("{},{},{},{},{}\r\n", r.day, escape_cell(&r.group), r.packed, r.discarded, r.burnt);
    "day,group,packed,discarded,burnt\r\n".to_owned() + &rows.iter().map(line).collect::<String>()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count_as_csv(by: Grouping) -> String {
        let site =
            SiteConfig { time_zone: "America/Chicago".into(), day_starts_at: "04:00".into(), ..Default::default() };
        let mut totals = Totals::new();
        // The first two times are 03:59 and 04:00 local time, just before and exactly at the start of the business day.
        for (time, ended, reason) in [("08:59", "PACKED", ""), ("09:00", "PACKED", ""), ("09:14", "DISCARDED", "BURNT")]
        {
            let at = format!("2026-07-04T{time}:00.000Z");
            let known = [("recorded_at", &*at), ("ended", ended), ("reason", reason), ("recipe", "funghi")];
            let known = BTreeMap::from_iter(known.into_iter().chain([("prep_device", "r1"), ("load_device", "r1")]));
            add(&mut totals, &text::csv(COLUMNS.map(|name| known.get(name).copied().unwrap_or(""))), by, &site);
        }
        to_csv(&totals.into_values().collect::<Vec<_>>()).split_whitespace().skip(1).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn pizzas_are_counted_once_in_their_business_day() {
        assert_eq!(count_as_csv(Grouping::Day), "2026-07-03,,1,0,0 2026-07-04,,1,1,1");
        assert_eq!(count_as_csv(Grouping::Recipe), "2026-07-03,funghi,1,0,0 2026-07-04,funghi,1,1,1");
        assert_eq!(count_as_csv(Grouping::Device), "2026-07-03,r1,1,0,0 2026-07-04,r1,1,1,1");
        assert!(count_as_csv(Grouping::QuarterHour).ends_with(" 2026-07-04,2026-07-04T09:00:00.000Z,1,1,1"));
    }
}
