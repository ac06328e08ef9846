//! `--serve`: serves the "What if" page on the loopback interface. The page only runs simulations; it never changes a kitchen.
//!
//! No token is required. Other websites can't use the server, because it checks the Host header and `/compare` requires JSON.

mod planner;
mod request;
#[cfg(test)]
mod tests;

use std::net::Ipv4Addr;
use std::sync::Arc;

use anyhow::{Context, Result};
use axum::body::Body;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::StreamExt;
use serde_json::Value;
use tokio::net::TcpListener;

use brigade_web::page::{PLANNER, route_files};
use brigade_web::{Limits, is_allowed_host};

use super::{Args, Scenario};
use planner::Planner;
use request::WhatIf;

/// Maximum size of a request body, in bytes. A valid body is about 200 bytes.
const BODY_MAX: usize = 2_048;

/// Serves the page until the process receives SIGINT or SIGTERM.
pub(crate) async fn run(port: u16, args: Args, scenario: Scenario) -> Result<()> {
    let router = router(Planner::new(args, scenario)?);
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
    let listener = listener.with_context(|| format!("can't listen on port {port} (--serve 0 picks a free port)"))?;
    let stop = brigade_host::shutdown::on_signals()?;
    println!("Open http://{}/ in a browser. Press Ctrl-C to stop.", listener.local_addr()?);
    let limits = Limits { connections_max: 64, stop: std::time::Duration::ZERO, ..Limits::default() };
    Ok(brigade_web::serve(listener, router, limits, stop).await?)
}

fn router(planner: Planner) -> Router {
    route_files(Some(PLANNER), |_| String::new())
        .route("/setup", get(describe_setup))
        .route("/compare", post(compare))
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .layer(middleware::from_fn(guard))
        .with_state(Arc::new(planner))
}

/// Rejects requests with an unexpected `Host` header.
async fn guard(request: Request, next: Next) -> Response {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    if !host.is_some_and(|host| is_allowed_host(host, &[])) {
        return (StatusCode::MISDIRECTED_REQUEST, "Unknown host name: open the page at 127.0.0.1").into_response();
    }
    next.run(request).await
}

async fn describe_setup(State(planner): State<Arc<Planner>>) -> Json<Value> {
    Json(planner.describe_setup())
}

/// Responds with one JSON object per line: any number of `progress` messages, followed by a `comparison` or an `error`.
async fn compare(State(planner): State<Arc<Planner>>, Json(what_if): Json<WhatIf>) -> Response {
    if let Err(why) = what_if.check() {
        return (StatusCode::UNPROCESSABLE_ENTITY, why).into_response();
    }
    let mut messages = planner.start(what_if);
    let messages = futures::stream::poll_fn(move |context| messages.poll_recv(context));
    let lines = messages.map(|message| Ok::<_, std::convert::Infallible>(format!("{message}\n")));
    ([(header::CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(lines)).into_response()
}
