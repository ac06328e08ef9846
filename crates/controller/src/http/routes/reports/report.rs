//! Handlers for the report on some days, and for the replay of one. `brigade-report` computes both.

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use brigade_api::Language;
use brigade_api::kitchen::replay::DayReplay;
use brigade_api::kitchen::report::KitchenReport;
use brigade_host::clock::wall_ms;
use brigade_report::{Period, build_report, write_csv, write_workbook};

use super::day_schemas::{Day, Week};
use super::files::{FileFormat, attach_workbook};
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

/// Query parameters, such as `?day=yesterday` or `?week=last&format=csv`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReportQuery {
    /// The last business day: `today`, `yesterday`, a weekday such as `friday`, or a date. Default: `today`.
    #[serde(default)]
    #[param(value_type = Option<Day>, inline, example = "yesterday")]
    day: Option<String>,
    /// Number of days. Default: 1.
    #[serde(default)]
    #[param(minimum = 1, maximum = 31)]
    days: Option<u32>,
    /// A week from Monday to Sunday: `this`, `last`, or one of its dates. Can't be combined with `day` or `days`.
    #[serde(default)]
    #[param(value_type = Option<Week>, inline)]
    week: Option<String>,
    /// Response format. Default: CSV if the `Accept` header contains `text/csv`, otherwise JSON.
    #[serde(default)]
    #[param(inline)]
    format: Option<FileFormat>,
    /// For a workbook, the language of its headings. Default: `en`.
    #[serde(default)]
    #[param(inline)]
    language: Language,
    /// For CSV, the only table to return. Default: all tables, each after its name.
    #[serde(default)]
    #[param(value_type = Option<Table>, inline)]
    table: Option<String>,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// The name of a table in the CSV file.
struct Table;

impl utoipa::PartialSchema for Table {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        let text = utoipa::openapi::ObjectBuilder::new().schema_type(utoipa::openapi::Type::String);
        text.enum_values(Some(brigade_report::TABLES)).into()
    }
}

impl ToSchema for Table {}

/// Query parameters, such as `?day=yesterday`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DayQuery {
    /// The business day: `today`, `yesterday`, a weekday such as `friday`, or a date. Default: `today`.
    #[serde(default)]
    #[param(value_type = Option<Day>, inline, example = "yesterday")]
    day: Option<String>,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    pub consistency: Consistency,
}

impl DayQuery {
    pub(crate) fn to_period(&self, api: &Api) -> Result<Period, Problem> {
        let calendar = api.read_calendar();
        Ok(Period::ending_with(self.day.as_deref().unwrap_or("today"), 1, calendar, wall_ms())?)
    }
}

impl ReportQuery {
    fn to_period(&self, api: &Api) -> Result<Period, Problem> {
        let (calendar, now) = (api.read_calendar(), wall_ms());
        match (&self.week, &self.day, self.days) {
            (None, day, days) => {
                Ok(Period::ending_with(day.as_deref().unwrap_or("today"), days.unwrap_or(1), calendar, now)?)
            }
            (Some(week), None, None) => Ok(Period::week_of(week, calendar, now)?),
            (Some(_), ..) => {
                Err(Problem::new(Kind::BadQuery, "week can't be combined with day or days: send only one"))
            }
        }
    }
}

/// `GET /v1/report`: reports the sales, lateness, waste, devices and interruptions of up to 31 business days.
///
/// docs/operate/reports.md defines each figure.
#[utoipa::path(
    get,
    path = "/v1/report",
    operation_id = "show_report",
    tag = "kitchen",
    params(ReportQuery),
    responses(
        (
            status = 200,
            description = "The report as JSON, as a CSV file or as a workbook.",
            content((KitchenReport = "application/json"), (String = "text/csv"),
                (String = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet")),
        ),
    ),
    extensions(("x-problems" = json!([Kind::Storage, Kind::TimeLimit]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    headers: HeaderMap,
    Query(query): Query<ReportQuery>,
) -> Result<Response, Problem> {
    let period = query.to_period(&api)?;
    let report = api.read_past(query.consistency, move |source| build_report(source, &period)).await?.show_to(&caller);
    let format = query.format.unwrap_or_else(|| FileFormat::accepted(&headers));
    if format == FileFormat::Xlsx {
        return Ok(attach_workbook("report", write_workbook(&report.body, query.language)));
    }
    if format == FileFormat::Json && query.table.is_none() {
        return Ok(report.into_response());
    }
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], write_csv(&report.body, query.table.as_deref())?)
        .into_response())
}

/// `GET /v1/report/replay`: replays a business day as it was, and with one more or one fewer of each kind of device.
///
/// The replay runs at the lowest priority. If it needs more than five seconds, the response has the state `running`: ask again.
#[utoipa::path(
    get,
    path = "/v1/report/replay",
    operation_id = "replay_day",
    tag = "kitchen",
    params(DayQuery),
    responses((status = 200, body = DayReplay)),
    extensions(("x-problems" = json!([Kind::Storage, Kind::TimeLimit]))),
)]
pub(crate) async fn replay(
    State(api): State<Api>,
    Query(query): Query<DayQuery>,
) -> Result<Answer<DayReplay>, Problem> {
    let replay = api.replay_day(query.consistency, query.to_period(&api)?).await?;
    Ok(api.read_now(|_, _| replay))
}
