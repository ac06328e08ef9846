//! Middleware that limits the time of every request, and records metrics.

use std::time::Duration;

use axum::extract::{DefaultBodyLimit, MatchedPath, Request};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tokio::time::{Instant, timeout};

use super::problems::{Kind, Problem};

/// Timeout for ordinary requests; longer than any transaction. Long polls use `LONG_POLL_TIMEOUT`.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// Timeout for long polls. It must exceed the maximum wait time for both kitchen exchanges and order polls.
const LONG_POLL_TIMEOUT: Duration = Duration::from_secs(75);

/// Applies the limits to a request and records its metrics.
pub(crate) async fn edge(mut request: Request, next: Next) -> Response {
    let started = Instant::now();
    // `body` limits the size.
    DefaultBodyLimit::disable().apply(&mut request);
    let is_read = request.method().is_safe();
    let route = request.extensions().get::<MatchedPath>().map_or("none".to_owned(), |p| p.as_str().to_owned());
    let limit = match route.as_str() {
        "/v1/kitchens/{id}/exchange" | "/v1/ticks" => LONG_POLL_TIMEOUT,
        "/v1/orders/{id}" if is_read => LONG_POLL_TIMEOUT,
        _ => REQUEST_TIMEOUT,
    };
    // For a stream, the timeout applies only until the response headers are sent.
    let response = timeout(limit, next.run(request)).await.unwrap_or_else(|_| too_slow().into_response());
    let (kind, status) = (if is_read { "read" } else { "write" }, response.status().as_u16().to_string());
    metrics::counter!("brigade_backend_http_requests_total", "kind" => kind, "route" => route.clone(), "status" => status)
        .increment(1);
    metrics::histogram!("brigade_backend_http_request_duration_seconds", "kind" => kind, "route" => route)
        .record(started.elapsed().as_secs_f64());
    response
}

fn too_slow() -> Problem {
    let detail = "the request may or may not have been applied. It is safe to repeat it with the same ID or key";
    Problem::new(Kind::TimeLimit, detail)
}
