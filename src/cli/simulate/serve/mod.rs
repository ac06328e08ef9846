//! `--serve`: serves the page "What if" on loopback. The page only simulates; it never changes a kitchen.
//!
//! There are no tokens. A foreign web page can't use the server, because the Host header is checked and `/compare` requires JSON.

mod planner;
mod request;
#[cfg(test)]
mod tests;

use std::net::Ipv4Addr;
use std::sync::Arc;

use anyhow::{Context, Result};
use axum::body::Body;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::StreamExt;
use serde_json::Value;
use tokio::net::TcpListener;

use crate::web::{Limits, is_allowed_host};

use super::{Args, Scenario};
use planner::Planner;
use request::WhatIf;

const POLICY: &str = "default-src 'none'; img-src data:; style-src 'self'; script-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
/// Maximum size of a request body, in bytes. A valid one has about 200.
const BODY_MAX: usize = 2_048;

const CSS: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";
const FILES: [(&str, &str, &str); 10] = [
    ("/", "text/html; charset=utf-8", include_str!("../../../../assets/planner/index.html")),
    ("/brigade.css", CSS, include_str!("../../../../assets/brigade.css")),
    ("/planner.css", CSS, include_str!("../../../../assets/planner/planner.css")),
    ("/main.js", SCRIPT, include_str!("../../../../assets/planner/main.js")),
    ("/dom.js", SCRIPT, include_str!("../../../../assets/planner/dom.js")),
    ("/form.js", SCRIPT, include_str!("../../../../assets/planner/form.js")),
    ("/result.js", SCRIPT, include_str!("../../../../assets/planner/result.js")),
    ("/chart.js", SCRIPT, include_str!("../../../../assets/planner/chart.js")),
    ("/en.js", SCRIPT, include_str!("../../../../assets/planner/en.js")),
    ("/de.js", SCRIPT, include_str!("../../../../assets/planner/de.js")),
];

/// Serves the page until the process receives SIGINT or SIGTERM.
pub async fn run(port: u16, args: Args, scenario: Scenario) -> Result<()> {
    let router = router(Planner::new(args, scenario)?);
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
    let listener = listener.with_context(|| format!("can't listen on port {port} (--serve 0 picks a free port)"))?;
    let stop = crate::shutdown::on_signals()?;
    println!("Open http://{}/ in a browser. Press Ctrl-C to stop.", listener.local_addr()?);
    let limits = Limits { connections_max: 64, stop: std::time::Duration::ZERO, ..Limits::default() };
    Ok(crate::web::serve(listener, router, limits, stop).await?)
}

fn router(planner: Planner) -> Router {
    let files = FILES.into_iter().fold(Router::new(), |router, (path, kind, text)| {
        router.route(path, get(async move || ([(header::CONTENT_TYPE, kind)], text)))
    });
    files
        .route("/setup", get(describe_setup))
        .route("/compare", post(compare))
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .layer(middleware::from_fn(guard))
        .with_state(Arc::new(planner))
}

/// Rejects foreign host names, and adds the security headers.
async fn guard(request: Request, next: Next) -> Response {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    if !host.is_some_and(|host| is_allowed_host(host, &[])) {
        return (StatusCode::MISDIRECTED_REQUEST, "Unknown host name: open the page at 127.0.0.1").into_response();
    }
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

async fn describe_setup(State(planner): State<Arc<Planner>>) -> Json<Value> {
    Json(planner.describe_setup())
}

/// Responds with one JSON object per line: any number of `progress`, then `comparison` or `error`.
async fn compare(State(planner): State<Arc<Planner>>, Json(what_if): Json<WhatIf>) -> Response {
    if let Err(why) = what_if.check() {
        return (StatusCode::UNPROCESSABLE_ENTITY, why).into_response();
    }
    let mut messages = planner.start(what_if);
    let messages = futures::stream::poll_fn(move |context| messages.poll_recv(context));
    let lines = messages.map(|message| Ok::<_, std::convert::Infallible>(format!("{message}\n")));
    ([(header::CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(lines)).into_response()
}
