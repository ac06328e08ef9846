//! Endpoints that sum up the chain for head office.

use std::collections::BTreeMap;

use axum::Json as JsonBody;
use axum::extract::State;

use brigade_api::backend::operation::StatisticsView;
use brigade_api::backend::overview::ComparedPage;
use brigade_protocol::statistics::is_fact;
use brigade_web::page_limit;

use crate::Backend;
use crate::api::extract::{Operator, Query};
use crate::api::problems::{Kind, Problem};
use crate::kitchens::overview::{DAYS_MAX, OverviewQuery, Sort};

/// `GET /v1/overview`: lists kitchens in pages, with those that have a problem first. Also compares their output, sales, punctuality and waste.
#[utoipa::path(
    get,
    path = "/v1/overview",
    operation_id = "show_overview",
    tag = "kitchens",
    params(OverviewQuery),
    responses((status = 200, body = ComparedPage)),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Query(mut query): Query<OverviewQuery>,
) -> Result<JsonBody<ComparedPage>, Problem> {
    let limit = page_limit(query.limit, 24, 200)?;
    if query.days.is_some_and(|days| !(1..=DAYS_MAX).contains(&days)) {
        return Err(Problem::new(Kind::BadQuery, format!("days must be between 1 and {DAYS_MAX}")));
    }
    if matches!(query.sort, Some(Sort::Output | Sort::Punctuality | Sort::Waste | Sort::Sales)) {
        query.days.get_or_insert(7);
    }
    Ok(JsonBody(backend.kitchens.list_overview(&query, limit, |kitchen| operator.covers(kitchen)).await?))
}

/// `GET /v1/statistics`: shows the backend and kitchen counters.
#[utoipa::path(
    get,
    path = "/v1/statistics",
    operation_id = "show_statistics",
    tag = "operation",
    responses((status = 200, body = StatisticsView)),
)]
pub(crate) async fn statistics(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<StatisticsView>, Problem> {
    let orders = backend.store().orders_by_state().await?;
    let mut kitchens = BTreeMap::new();
    let mut sum: BTreeMap<String, u64> = BTreeMap::new();
    for row in backend.kitchens.directory().rows() {
        let counts = row.report.as_ref().map(|report| report.statistics.clone()).unwrap_or_default();
        for (name, count) in counts.iter().filter(|(name, _)| !is_fact(name)) {
            let total = sum.entry(name.clone()).or_default();
            *total = total.saturating_add(*count);
        }
        kitchens.insert(row.registration.id.to_string(), counts);
    }
    let orders = orders.into_iter().map(|(state, count)| (state.as_str().to_ascii_lowercase(), count)).collect();
    Ok(JsonBody(StatisticsView { orders, sum, kitchens }))
}
