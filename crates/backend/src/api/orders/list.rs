//! Lists orders in pages, or exports them as one stream, newest first.

use axum::Json as JsonBody;
use axum::body::Body;
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::Backend;
use crate::access::Caller;
use crate::orders::order::State as OrderState;
use crate::store::{OrderFilter, OrderRow};
use brigade_api::Moment;
use brigade_protocol as protocol;
use brigade_web::page_limit;
use brigade_web::search::Search;

use crate::api::extract::{Client, Query};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{OrderPage, describe_order};

/// Maximum number of orders in one page.
const LIMIT_MAX: usize = 500;
/// Maximum number of orders that one request searches.
const SEARCHED_MAX: usize = 5_000;

/// Query parameters `?status=open&kitchen=k1&limit=50&cursor=…`.
#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Status to filter by. Use `all`, `open`, `ended`, an order status in lower case, or a classic status (`new`, `in_progress`,
    /// `completed` or `failed`).
    #[serde(default)]
    #[param(
        pattern = "^(all|open|ended|new|in_progress|completed|waiting|assigned|accepted|starting|ready|collected|cancelled|failed)$"
    )]
    status: Option<String>,
    /// Return only orders with this number, ID or reference, or with these words in the guest's name or phone number.
    #[serde(default)]
    #[param(max_length = 100)]
    search: Option<String>,
    /// Return only this kitchen's orders.
    #[serde(default)]
    #[param(value_type = Option<protocol::Id>)]
    kitchen: Option<String>,
    /// Only orders placed at or after this time. A date means the start of that business day (`site`).
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Only orders placed before this time. A date means the start of that business day (`site`).
    #[param(value_type = Option<Moment>, inline)]
    to: Option<String>,
    /// Maximum number of orders, 1 to 500; the default is 50.
    #[serde(default)]
    #[param(minimum = 1, maximum = 500)]
    limit: Option<usize>,
    /// Value of `next` from the previous page.
    #[serde(default)]
    #[param(pattern = "^[0-9]{1,19}-[A-Za-z0-9_.:-]{1,48}$")]
    cursor: Option<String>,
}

/// `GET /v1/orders`: lists orders in pages, newest first. Clients see only their own orders.
///
/// With `search`, a page may have fewer orders than `limit`, or none, even if more follow. Continue until `next` is null.
#[utoipa::path(
    get,
    path = "/v1/orders",
    operation_id = "list_orders",
    tag = "orders",
    params(ListQuery),
    responses((status = 200, body = OrderPage)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Client(client): Client,
    Query(query): Query<ListQuery>,
) -> Result<JsonBody<OrderPage>, Problem> {
    let limit = page_limit(query.limit, 50, LIMIT_MAX)?;
    let filter = query.to_filter(&backend, &client, limit)?;
    let (rows, next) = search_orders(&backend, filter, &query.to_search()?).await?;
    if rows.iter().any(OrderRow::has_allergy) {
        backend.routing.load_details().await;
    }
    Ok(JsonBody(OrderPage { items: rows.iter().map(|row| describe_order(row, &backend)).collect(), next }))
}

/// Returns a page, and the cursor of the next one.
async fn search_orders(
    backend: &Backend,
    mut filter: OrderFilter,
    search: &Search,
) -> Result<(Vec<OrderRow>, Option<String>), Problem> {
    let limit = filter.limit as usize;
    filter.limit = if search.is_empty() { filter.limit } else { LIMIT_MAX as u32 };
    let mut found = Vec::new();
    let mut searched = 0;
    loop {
        let rows = backend.store().orders(&filter).await?;
        let has_more = rows.len() == filter.limit as usize;
        for row in rows {
            let next = cursor(&row);
            filter.before = Some((row.placed_wall, row.id.clone()));
            found.extend(Some(row).filter(|row| is_match(search, row)));
            searched += 1;
            if found.len() == limit || searched == SEARCHED_MAX {
                return Ok((found, Some(next)));
            }
        }
        if !has_more {
            return Ok((found, None));
        }
    }
}

fn is_match(search: &Search, row: &OrderRow) -> bool {
    search.matches(row.id.as_str(), row.find_daily_number(), &row.body.ticket(), row.amendment.handover.phone.reveal())
}

/// `GET /v1/exports/orders`: streams all matching orders, newest first, with one JSON object per line.
///
/// It takes the same filters as the list, and ignores `limit`. If the export fails midway, the connection is aborted.
#[utoipa::path(
    get,
    path = "/v1/exports/orders",
    operation_id = "export_orders",
    tag = "orders",
    params(ListQuery),
    responses((status = 200, body = String, content_type = "application/x-ndjson", description = "One order per line.")),
    extensions(("x-problems" = json!([Kind::TooManyStreams]))),
)]
pub(crate) async fn export(
    State(backend): State<Backend>,
    Client(client): Client,
    Query(query): Query<ListQuery>,
) -> Result<Response, Problem> {
    let mut filter = query.to_filter(&backend, &client, LIMIT_MAX)?;
    let search = query.to_search()?;
    let place = backend.limits.streams.take(client.key());
    let place = place
        .ok_or_else(|| Problem::new(Kind::TooManyStreams, "this token has too many streams: use the list instead"))?;
    backend.routing.load_details().await;
    let mut rows = backend.store().orders(&filter).await?;
    let pages = async_stream::stream! {
        let _place = place;
        while let Some(last) = rows.last() {
            filter.before = Some((last.placed_wall, last.id.clone()));
            let write_line = |row| serde_json::to_string(&describe_order(row, &backend)).unwrap_or_default() + "\n";
            yield Ok(rows.iter().filter(|row| is_match(&search, row)).map(write_line).collect::<String>());
            match (backend.store().orders(&filter).await, backend.tokens.is_still_valid(&client).await) {
                (Ok(next), Ok(true)) => rows = next,
                _ => {
                    yield Err(std::io::Error::other("the export was interrupted"));
                    return;
                }
            }
        }
    };
    Ok(([(CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(pages)).into_response())
}

impl ListQuery {
    fn to_search(&self) -> Result<Search, Problem> {
        Search::parse(self.search.as_deref()).map_err(|why| Problem::new(Kind::BadQuery, why))
    }

    fn to_filter(&self, backend: &Backend, client: &Caller, limit: usize) -> Result<OrderFilter, Problem> {
        let (from, to) = backend.options().site.to_calendar().parse_period(self.from.as_deref(), self.to.as_deref())?;
        Ok(OrderFilter {
            states: states(self.status.as_deref().unwrap_or("all"))?,
            owner: client.holder.scope(),
            group: client.group().map(|group| (group.clone(), client.holder.owner())),
            kitchen: self.kitchen.as_deref().map(id).transpose()?,
            placed: Some(from.unwrap_or(0)..to.unwrap_or(u64::MAX)),
            before: self.cursor.as_deref().map(before).transpose()?,
            limit: limit as u32,
        })
    }
}

fn states(word: &str) -> Result<Vec<OrderState>, Problem> {
    let those = |is: fn(&OrderState) -> bool| OrderState::ALL.into_iter().filter(is).collect::<Vec<_>>();
    let states = match word {
        "all" => return Ok(Vec::new()),
        "open" => those(|s| s.is_open()),
        "ended" => those(|s| !s.is_open()),
        "new" => those(|s| s.classic() == "new"),
        "in_progress" => those(|s| s.classic() == "in_progress"),
        "completed" => those(|s| s.classic() == "completed"),
        word => OrderState::ALL.into_iter().filter(|s| s.as_str().eq_ignore_ascii_case(word)).collect(),
    };
    if states.is_empty() {
        let words = OrderState::ALL.map(|s| s.as_str().to_ascii_lowercase()).join(", ");
        let detail = format!("status must be one of all, open, ended, new, completed, {words}");
        return Err(Problem::new(Kind::BadQuery, detail));
    }
    Ok(states)
}

fn cursor(row: &OrderRow) -> String {
    format!("{}-{}", row.placed_wall, row.id)
}

fn before(cursor: &str) -> Result<(u64, protocol::Id), Problem> {
    let parts =
        cursor.split_once('-').and_then(|(wall, id)| Some((wall.parse().ok()?, id.to_owned().try_into().ok()?)));
    parts.ok_or_else(|| Problem::new(Kind::BadQuery, "cursor must be the `next` value from the previous page"))
}

fn id(text: &str) -> Result<protocol::Id, Problem> {
    text.parse().map_err(|e| Problem::new(Kind::BadQuery, e))
}
