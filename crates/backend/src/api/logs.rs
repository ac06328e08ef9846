//! Endpoint to list kitchen logs, filtered by kitchen, order or device.

use axum::Json as JsonBody;
use axum::extract::State;
use serde::Serialize;
use utoipa::ToSchema;

use crate::Backend;
use crate::store::LogFilter;

use super::extract::{Operator, Query};
use super::problems::{Kind, Problem};
use super::views::LogView;

/// Log lines from kitchens.
#[derive(Debug, Serialize, ToSchema)]
pub struct Lines {
    /// Log lines, oldest first.
    items: Vec<LogView>,
    /// Pass this as `after` to get the lines that follow.
    next: u64,
}

/// `GET /v1/logs`: lists log lines from kitchens, oldest first.
#[utoipa::path(
    get,
    path = "/v1/logs",
    operation_id = "list_logs",
    tag = "operation",
    params(LogFilter),
    responses((status = 200, body = Lines)),
)]
pub async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Query(filter): Query<LogFilter>,
) -> Result<JsonBody<Lines>, Problem> {
    if filter.limit.is_some_and(|limit| !(1..=1_000).contains(&limit)) {
        return Err(Problem::new(Kind::BadQuery, "limit must be 1 to 1000"));
    }
    let items: Vec<LogView> = backend.store().logs(&filter).await?.into_iter().map(LogView::of).collect();
    let next = items.last().map_or(filter.after, |line| line.seq);
    Ok(JsonBody(Lines { items, next }))
}
