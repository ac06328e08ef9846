//! Counts packed and discarded pizzas by time, recipe or device. The counts come from the food-safety records, so all replicas agree.
//!
//! They follow the report's definitions. A packed pizza counts when its order is first closed, unless it is discarded later. A discarded
//! pizza counts when it is discarded.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use brigade_api::kitchen::production::{Production, ProductionRow};
use brigade_api::{Moment, parse_rfc3339, rfc3339};
use brigade_host::clock::wall_ms;
use brigade_kitchen::formula::{escape_cell, unescape_cell};
use brigade_kitchen::orders::food_safety::{COLUMNS, text};
use brigade_web::calendar::Calendar;

use super::reader::Reader;
use super::{Format, PAGE_MAX, Range, accepted};
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

/// Maximum number of records per request: about six months' worth for a busy kitchen.
const RECORDS_MAX: u64 = 200_000;
/// The records of a week before and after the period are read too, because an order can be closed twice.
const MARGIN_MS: u64 = 7 * 86_400_000;
const QUARTER_HOUR_MS: u64 = 900_000;
const DEVICE_COLUMNS: [&str; 5] = ["prep_device", "load_device", "oven", "unload_device", "finish_device"];

/// Query parameters, such as `?by=recipe&from=2026-07-01&format=csv`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ProductionQuery {
    /// How to group the pizzas. Default: `day`.
    #[serde(default)]
    #[param(inline)]
    by: Grouping,
    /// Count only pizzas at or after this time. A date without a time means the start of that business day. Default: yesterday.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Count only pizzas before this time. A date without a time means the start of that business day.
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
pub(crate) async fn show(
    State(api): State<Api>,
    headers: HeaderMap,
    Query(query): Query<ProductionQuery>,
) -> Result<Response, Problem> {
    let calendar = api.read_calendar();
    let today = calendar.find_day(wall_ms());
    let (from, to) = calendar.parse_period(query.from.as_deref(), query.to.as_deref())?;
    let from = from.unwrap_or_else(|| calendar.find_day_start(today.yesterday().unwrap_or(today)));
    let records = api.read(query.consistency, |kitchen, _| kitchen.meta().food.records).await?;
    api.wait_until_written(records.index).await?;
    let pizzas = read_pizzas(&api, from, to, records.body, query.by).await?;
    let items: Vec<_> = pizzas.count(from..to.unwrap_or(u64::MAX), query.by, &calendar).into_values().collect();
    if query.format.unwrap_or_else(|| accepted(&headers)) == Format::Csv {
        return Ok(
            ([(header::CONTENT_TYPE, "text/csv; charset=utf-8; header=present")], to_csv(&items)).into_response()
        );
    }
    let today_starts_at = rfc3339(calendar.find_day_start(today));
    Ok(records.map(|_| Production { today_starts_at, items }).into_response())
}

async fn read_pizzas(api: &Api, from: u64, to: Option<u64>, records: u64, by: Grouping) -> Result<Pizzas, Problem> {
    let reader = Reader::new(api);
    let Range { after, last } = reader.range(Some(from), to, None, records).await?;
    if last.saturating_sub(after) > RECORDS_MAX {
        let detail = format!("the period has more than {RECORDS_MAX} pizzas: choose a shorter one with from and to");
        return Err(Problem::new(Kind::BadQuery, detail));
    }
    let wider = (from.saturating_sub(MARGIN_MS), to.map(|to| to.saturating_add(MARGIN_MS)));
    let mut range = reader.range(Some(wider.0), wider.1, None, records).await?;
    let mut pizzas = Pizzas::default();
    loop {
        let records = reader.page(range, PAGE_MAX).await?;
        let Some(last) = records.last() else { return Ok(pizzas) };
        range.after = last.number;
        records.iter().for_each(|record| pizzas.add(&record.line, by));
    }
}

/// The last record of each pizza.
#[derive(Default)]
struct Pizzas {
    by_id: BTreeMap<String, Pizza>,
    first_closings: BTreeMap<String, u64>,
}

struct Pizza {
    wall: u64,
    is_packed: bool,
    is_burnt: bool,
    /// Its recipe or its devices, if the pizzas are grouped by those.
    names: BTreeSet<String>,
}

impl Pizzas {
    fn add(&mut self, line: &str, by: Grouping) {
        let fields = text::fields(line).unwrap_or_default();
        let field = |name| {
            COLUMNS.iter().zip(&fields).find(|(column, _)| **column == name).map_or("", |(_, text)| unescape_cell(text))
        };
        if matches!(field("ended"), "CLEANED" | "HANDED_OUT") {
            return;
        }
        let recorded_wall = parse_rfc3339(field("recorded_at")).unwrap_or_default();
        let closed_wall = *self.first_closings.entry(field("order").to_owned()).or_insert(recorded_wall);
        let is_packed = field("ended") == "PACKED";
        let wall = if is_packed { closed_wall } else { parse_rfc3339(field("ended_at")).unwrap_or(recorded_wall) };
        let names = match by {
            Grouping::Day | Grouping::QuarterHour => [String::new()].into(),
            Grouping::Recipe => [field("recipe").to_owned()].into(),
            Grouping::Device => {
                DEVICE_COLUMNS.map(field).into_iter().filter(|id| !id.is_empty()).map(From::from).collect()
            }
        };
        self.by_id
            .insert(field("pizza").to_owned(), Pizza { wall, is_packed, is_burnt: field("reason") == "BURNT", names });
    }

    fn count(&self, period: std::ops::Range<u64>, by: Grouping, calendar: &Calendar) -> Totals {
        let mut totals = Totals::new();
        for pizza in self.by_id.values().filter(|pizza| period.contains(&pizza.wall)) {
            let day = calendar.find_day(pizza.wall).to_string();
            for name in &pizza.names {
                let quarter = || rfc3339(pizza.wall - pizza.wall % QUARTER_HOUR_MS);
                let group = if by == Grouping::QuarterHour { quarter() } else { name.clone() };
                let new = || ProductionRow { day: day.clone(), group: group.clone(), ..ProductionRow::default() };
                let row = totals.entry((day.clone(), group.clone())).or_insert_with(new);
                *(if pizza.is_packed { &mut row.packed } else { &mut row.discarded }) += 1;
                row.burnt += u64::from(pizza.is_burnt);
            }
        }
        totals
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
        let mut pizzas = Pizzas::default();
        // 08:59 and 09:00 are just before and exactly at the start of the business day. The last pizza is packed, and then written off.
        for (pizza, time, ended, reason) in [
            ("1", "08:59", "PACKED", ""),
            ("4", "08:59", "PACKED", ""),
            ("2", "09:00", "PACKED", ""),
            ("4", "09:14", "DISCARDED", "BURNT"),
        ] {
            let at = format!("2026-07-04T{time}:00.000Z");
            let known = [("recorded_at", &*at), ("ended", ended), ("reason", reason), ("recipe", "funghi")];
            let more = [("prep_device", "r1"), ("load_device", "r1"), ("order", pizza), ("pizza", pizza)];
            let known = BTreeMap::from_iter(known.into_iter().chain(more));
            pizzas.add(&text::csv(COLUMNS.map(|name| known.get(name).copied().unwrap_or(""))), by);
        }
        let totals = pizzas.count(0..u64::MAX, by, &Calendar::new("America/Chicago", "04:00").unwrap());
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
