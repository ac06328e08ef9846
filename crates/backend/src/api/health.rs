//! Endpoints for supervisors and monitoring. They don't require a token, and reveal nothing about individual orders.

use std::fmt::Write;

use axum::body::Bytes;
use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;

use crate::Backend;
use brigade_web::telemetry;

use super::problems::{Kind, Problem};

/// `GET /livez`: checks that the process is responding.
#[utoipa::path(
    get,
    path = "/livez",
    operation_id = "check_liveness",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
)]
pub async fn livez() -> &'static str {
    "alive\n"
}

/// `GET /readyz`: checks that the database is responding.
#[utoipa::path(
    get,
    path = "/readyz",
    operation_id = "check_readiness",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
    extensions(("x-problems" = json!([Kind::Storage]))),
)]
pub async fn readyz(State(backend): State<Backend>) -> Result<&'static str, Problem> {
    if backend.store().is_up().await {
        return Ok("ready\n");
    }
    Err(Problem::new(Kind::Storage, "the database is not responding"))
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
pub async fn metrics(State(backend): State<Backend>) -> Result<impl IntoResponse, Problem> {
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
    for (state, count) in backend.kitchens_by_state() {
        let _ = writeln!(page, "brigade_backend_kitchens{{status=\"{state}\"}} {count}");
    }
    page.push_str(&telemetry::record()());
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], page))
}

impl Backend {
    fn kitchens_by_state(&self) -> std::collections::BTreeMap<String, u64> {
        let (directory, now) = (self.directory(), self.now());
        directory.list(self.options(), now).fold(std::collections::BTreeMap::new(), |mut counts, kitchen| {
            let state = kitchen.find_status(now.wall);
            *counts.entry(state.as_str().to_ascii_lowercase()).or_default() += 1;
            counts
        })
    }
}

/// `GET /openapi.json`: returns the OpenAPI description of this API.
pub async fn openapi(json: Bytes) -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/json")], json)
}
