//! Serves the food-safety records of packed and discarded pizzas, as JSON pages or as one CSV file.
//!
//! Records are returned exactly as the kitchen wrote them, so clients can verify the hash chain independently
//! (docs/operate/food-safety.md).

mod facts;
pub(crate) mod production;
mod reader;

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use serde_json::{Map, Value};
use utoipa::{IntoParams, ToSchema};

use brigade_kitchen::formula::unescape_cell;
use brigade_kitchen::orders::food_safety::{COLUMNS, Chain, text};

use super::files::FileFormat;
use crate::http::answer::INDEX_HEADER;
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use brigade_api::Moment;
use reader::{Reader, Record};

use brigade_api::kitchen::food_safety::{ChainView, FoodPage};

/// Maximum number of records per page.
const PAGE_MAX: usize = 500;

/// Query parameters, such as `?from=2026-07-01&to=2026-08-01&limit=50&cursor=…&format=csv`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FoodQuery {
    /// Return only records written at or after this time. A date without a time means the start of that business day.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Return only records written before this time. A date without a time means the start of that business day.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    to: Option<String>,
    /// Maximum number of records to return. JSON: 50 by default, and at most 500 per page. CSV: all records by default.
    #[serde(default)]
    #[param(minimum = 1)]
    limit: Option<usize>,
    /// Value of `next` from the previous page. Default: return the first page.
    #[serde(default)]
    cursor: Option<u64>,
    /// Response format. Default: CSV if the `Accept` header contains `text/csv`, otherwise JSON.
    #[serde(default)]
    #[param(inline)]
    format: Option<FileFormat>,
    /// For a workbook, the language of its headings. Default: `en`.
    #[serde(default)]
    #[param(inline)]
    language: brigade_api::Language,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// Response format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Format {
    /// A JSON page.
    Json,
    /// A CSV file.
    Csv,
}

/// Requested range of record numbers, from `after` (exclusive) to `last` (inclusive).
#[derive(Clone, Copy, Debug)]
struct Range {
    after: u64,
    last: u64,
}

/// `GET /v1/food-safety`: returns the food-safety records of packed and discarded pizzas.
///
/// A record is written when the pizza's order is closed. docs/operate/food-safety.md explains the columns.
#[utoipa::path(
    get,
    path = "/v1/food-safety",
    operation_id = "list_food_safety_records",
    tag = "kitchen",
    params(FoodQuery),
    responses(
        (
            status = 200,
            description = "A page of records as JSON, or all requested records as a CSV file or a workbook.",
            content((FoodPage = "application/json"), (String = "text/csv"),
                (String = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet")),
        ),
    ),
    extensions(("x-problems" = json!([Kind::Storage, Kind::TimeLimit]))),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    Query(query): Query<FoodQuery>,
) -> Result<Response, Problem> {
    let (from, to) = api.read_calendar().parse_period(query.from.as_deref(), query.to.as_deref())?;
    let chain = api.read(query.consistency, |kitchen, _| kitchen.meta().food.clone()).await?;
    api.wait_until_written(chain.index).await?;
    let reader = Reader::new(&api);
    let range = reader.range(from, to, query.cursor, chain.body.records).await?;
    if query.limit == Some(0) {
        return Err(Problem::new(Kind::BadQuery, "limit must be at least 1"));
    }
    let format = query.format.unwrap_or_else(|| FileFormat::accepted(&headers));
    if format == FileFormat::Xlsx {
        return facts::write_workbook(&api, range, query.limit, query.language).await;
    }
    if format == FileFormat::Csv {
        let file = file(reader, range, query.limit.unwrap_or(usize::MAX));
        return Ok(([(INDEX_HEADER, HeaderValue::from(chain.index))], file).into_response());
    }
    let records = reader.page(range, query.limit.unwrap_or(50).min(PAGE_MAX)).await?;
    let mut found = page(&records, range, &chain.body);
    found.items = facts::add_facts(&api, found.items).await?;
    Ok(chain.map(|_| found).into_response())
}

pub(crate) fn accepted(headers: &HeaderMap) -> Format {
    let accept = headers.get(header::ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    if accept.contains("text/csv") { Format::Csv } else { Format::Json }
}

fn page(records: &[Record], range: Range, chain: &Chain) -> FoodPage {
    let last = records.last().map(|record| record.number).filter(|last| *last < range.last);
    FoodPage {
        items: records.iter().map(item).collect(),
        next: last.map(|number| number.to_string()),
        header: text::csv(COLUMNS),
        chain: ChainView { records: chain.records, head: chain.head().to_owned() },
    }
}

fn item(record: &Record) -> Map<String, Value> {
    let fields = text::fields(&record.line).unwrap_or_default();
    let named = COLUMNS.iter().zip(fields).filter(|(_, field)| !field.is_empty());
    let named = named.map(|(name, field)| ((*name).to_owned(), Value::from(unescape_cell(&field))));
    named.chain([("line".to_owned(), Value::from(record.line.as_str()))]).collect()
}

/// Streams the records as a CSV file, so they do not all have to fit in memory. If a record can't be read, the connection is closed early.
fn file(reader: Reader, range: Range, limit: usize) -> Response {
    let lines = async_stream::stream! {
        yield Ok(format!("{}\r\n", text::csv(COLUMNS)));
        let (mut range, mut left) = (range, limit);
        while left > 0 {
            let records = match reader.page(range, left.min(PAGE_MAX)).await {
                Ok(records) => records,
                Err(problem) => {
                    yield Err(std::io::Error::other(format!("{problem:?}")));
                    return;
                }
            };
            let Some(last) = records.last().map(|record| record.number) else { return };
            (range.after, left) = (last, left - records.len());
            yield Ok(records.into_iter().map(|record| record.line + "\r\n").collect::<String>());
        }
    };
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8; header=present"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"food-safety.csv\""),
    ];
    (headers, Body::from_stream(lines)).into_response()
}
