//! Outermost middleware. Enforces the request timeout and adds headers that identify the leader and the serving replica.
//!
//! The remaining steps run in order: the origin check for web pages (`origin`), authentication (`guard`), and forwarding (`forward`). They share one
//! router layer, because each additional layer would clone all layers below it for every request.

use std::time::Duration;

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderName, HeaderValue, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tokio::time::{Instant, timeout};

use super::origin;
use crate::http::access::Caller;
use crate::http::answer::INDEX_HEADER;
use crate::http::paths;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

/// Header with the node ID of the replica that served the request.
pub(crate) const NODE_HEADER: HeaderName = HeaderName::from_static("brigade-node");
/// Header with the node ID of the leader, or `none` if the leader is unknown.
pub(crate) const LEADER_HEADER: HeaderName = HeaderName::from_static("brigade-leader");
/// Header with the kitchen's time zone, in which a client should show times.
pub(crate) const ZONE_HEADER: HeaderName = HeaderName::from_static("brigade-time-zone");

/// Request timeout. It must be longer than the time to forward a request to the leader and commit its entry. Streams and long polls have their own
/// limits.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// Runs a request with a timeout. Adds the `brigade-*` headers to the response if the caller is authorized.
pub(crate) async fn edge(State(api): State<Api>, request: Request, next: Next) -> Response {
    brigade_host::task::strike(request.uri().path());
    let begun = Instant::now();
    let method = request.method().clone();
    let route = request.extensions().get::<MatchedPath>().map_or("none".to_owned(), |p| p.as_str().to_owned());
    // Read the applied index before running the handler, so that the handler sees a state at least as recent as this index.
    let index = api.node().applied_index();
    let mut response = if route == paths::EVENTS {
        origin::check_origin(&api, request, next).await
    } else {
        timeout(REQUEST_TIMEOUT, origin::check_origin(&api, request, next))
            .await
            .unwrap_or_else(|_| too_slow(&method, &route).into_response())
    };
    if response.extensions().get::<Caller>().and_then(Caller::role).is_some() {
        label(&api, index, &mut response);
    }
    count(&method, route, &response, begun);
    response
}

fn too_slow(method: &Method, route: &str) -> Problem {
    if method.is_safe() || route.ends_with("previews") {
        return Problem::new(
            Kind::TimeLimit,
            "this replica did not respond in time: try again, or use another replica",
        );
    }
    Problem::outcome_unknown()
}

fn label(api: &Api, index: u64, response: &mut Response) {
    let leader = api.find_live_leader().map_or(HeaderValue::from_static("none"), HeaderValue::from);
    let headers = response.headers_mut();
    // A forwarded response already has the leader's headers.
    headers.entry(INDEX_HEADER).or_insert(HeaderValue::from(index));
    headers.entry(NODE_HEADER).or_insert(HeaderValue::from(api.node().node_id()));
    headers.entry(LEADER_HEADER).or_insert(leader);
    if let Ok(zone) = HeaderValue::from_str(&api.read_stored().site.time_zone) {
        headers.entry(ZONE_HEADER).or_insert(zone);
    }
}

fn count(method: &Method, route: String, response: &Response, begun: Instant) {
    let method = if method.is_safe() { "read" } else { "write" };
    let status = response.status().as_u16().to_string();
    metrics::counter!("brigade_http_requests_total", "kind" => method, "route" => route.clone(), "status" => status)
        .increment(1);
    metrics::histogram!("brigade_http_request_duration_seconds", "kind" => method, "route" => route)
        .record(begun.elapsed().as_secs_f64());
}
