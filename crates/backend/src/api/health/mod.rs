//! Endpoints for supervisors, schedulers and monitoring. Only a tick requires a token. They reveal nothing about individual orders.

pub(crate) mod health_reports;

use std::fmt::Write;

use axum::body::Bytes;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;

use crate::Backend;
use crate::health::DEAD_CALLS;
use brigade_web::telemetry;

use super::extract::Operator;
use super::problems::{Kind, Problem};

/// A task counts as stalled once it has made no progress for this many times `database_timeout_ms`.
const STALLED_CALLS: u64 = 3;

/// `GET /livez`: checks that the process is responding, and that no background task has stalled for good.
#[utoipa::path(
    get,
    path = "/livez",
    operation_id = "check_liveness",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
    extensions(("x-problems" = json!([Kind::Stalled]))),
)]
pub(crate) async fn livez(State(backend): State<Backend>) -> Result<&'static str, Problem> {
    if let Some(failure) = brigade_host::task::find_failure() {
        return Err(Problem::new(Kind::Stalled, format!("{failure}: restart this instance")));
    }
    check_tasks(&backend, DEAD_CALLS).map(|()| "alive\n")
}

fn check_tasks(backend: &Backend, calls: u64) -> Result<(), Problem> {
    let stalled = |task| Problem::new(Kind::Stalled, format!("the {task} has stalled: restart this instance"));
    backend.core.find_stalled_task(calls).map(stalled).map_or(Ok(()), Err)
}

/// `GET /readyz`: checks that the database accepts writes, and that the background tasks make progress.
#[utoipa::path(
    get,
    path = "/readyz",
    operation_id = "check_readiness",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
    extensions(("x-problems" = json!([Kind::Storage, Kind::Stalled]))),
)]
pub(crate) async fn readyz(State(backend): State<Backend>) -> Result<&'static str, Problem> {
    if let Err(error) = backend.store().check_health().await {
        tracing::warn!(%error, "The backend is not ready: {}", error.explain());
        return Err(Problem::new(Kind::Storage, "the database is not responding, or is read-only: see the log"));
    }
    check_tasks(&backend, STALLED_CALLS).map(|()| "ready\n")
}

/// `POST /v1/ticks`: does the periodic work once. A scheduler calls this for a serverless backend.
#[utoipa::path(post, path = "/v1/ticks", operation_id = "tick", tag = "operation", responses((status = 204)))]
pub(crate) async fn tick(State(backend): State<Backend>, Operator(_): Operator) -> Result<StatusCode, Problem> {
    backend.serverless.tick().await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `GET /metrics`: returns metrics in Prometheus' text format.
#[utoipa::path(
    get,
    path = "/metrics",
    operation_id = "show_metrics",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
    extensions(("x-problems" = json!([Kind::Storage]))),
)]
pub(crate) async fn metrics(State(backend): State<Backend>) -> Result<impl IntoResponse, Problem> {
    if backend.options().serverless {
        backend.serverless.catch_up().await?;
    }
    let mut page = String::new();
    let orders = backend.store().orders_by_state().await?;
    page.push_str("# HELP brigade_backend_orders Number of orders, by status.\n# TYPE brigade_backend_orders gauge\n");
    for (state, count) in orders {
        // Writing to a String can't fail.
        let _ = writeln!(page, "brigade_backend_orders{{status=\"{}\"}} {count}", state.as_str().to_ascii_lowercase());
    }
    page.push_str(
        "# HELP brigade_backend_kitchens Number of kitchens, by status.\n# TYPE brigade_backend_kitchens gauge\n",
    );
    for (state, count) in count_kitchens_by_state(&backend) {
        let _ = writeln!(page, "brigade_backend_kitchens{{status=\"{state}\"}} {count}");
    }
    page.push_str(&telemetry::record()());
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], page))
}

fn count_kitchens_by_state(backend: &Backend) -> std::collections::BTreeMap<String, u64> {
    let (directory, now) = (backend.kitchens.directory(), backend.core.now());
    directory.list(backend.options(), now).fold(std::collections::BTreeMap::new(), |mut counts, kitchen| {
        let state = kitchen.find_status(now.wall);
        *counts.entry(state.as_str().to_ascii_lowercase()).or_default() += 1;
        counts
    })
}

/// `GET /openapi.json`: returns the OpenAPI description of this API.
pub(crate) async fn openapi(json: Bytes) -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/json")], json)
}
