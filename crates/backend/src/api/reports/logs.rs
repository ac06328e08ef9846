//! Endpoint that lists the kitchens' log lines, filtered by kitchen, order or device.

use axum::Json as JsonBody;
use axum::extract::State;

use crate::Backend;
use crate::store::LogFilter;

use crate::api::extract::{Operator, Query};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{LogLineView, describe_log_line};

use brigade_api::backend::operation::LogPage;

/// `GET /v1/logs`: lists log lines from kitchens, oldest first.
#[utoipa::path(
    get,
    path = "/v1/logs",
    operation_id = "list_logs",
    tag = "operation",
    params(LogFilter),
    responses((status = 200, body = LogPage)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Query(filter): Query<LogFilter>,
) -> Result<JsonBody<LogPage>, Problem> {
    crate::api::access::groups::check_kitchen(&operator, filter.kitchen.parse().ok().as_ref())?;
    if filter.limit.is_some_and(|limit| !(1..=1_000).contains(&limit)) {
        return Err(Problem::new(Kind::BadQuery, "limit must be between 1 and 1000"));
    }
    let items: Vec<LogLineView> = backend.store().logs(&filter).await?.into_iter().map(describe_log_line).collect();
    let next = items.last().map_or(filter.after, |line| line.seq);
    Ok(JsonBody(LogPage { items, next }))
}
