//! Forwards writes to the leader, so that clients can send them to any replica. A replica that can't call the leader relays them through
//! one that can.
//!
//! The body is read once, with a size limit, so that the request can be retried during an election. A request is retried only if it is known not to
//! have been applied, or can't take effect twice (see `failover`). Otherwise, its outcome is unknown, and the client must retry the request
//! with the same key.

use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, LOCATION, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tokio::time::{Instant, timeout};

use brigade_kitchen::NodeId;
use brigade_replica::Peer;

use super::body::read_body;
use super::failover::{Repeatable, wait_until_hopeless};
use crate::http::answer::{LEADER_WAIT, RETRY_PAUSE};
use crate::http::paths;
use crate::http::problems::{Kind, NOT_APPLIED_HEADER, Problem};
use crate::http::state::Api;
use crate::http::state::peers::{Call, CallError};

/// A request whose first try took longer than this is not sent again, because the second try might exceed the request timeout.
const REPEAT_WITHIN: Duration = Duration::from_secs(5);

/// Header with the node ID of the replica that forwarded the request. A request with this header is not forwarded again.
const FORWARDED_HEADER: HeaderName = HeaderName::from_static("brigade-forwarded-by");
/// Header with the node ID of the cut-off replica that relayed the request. A request with this header is not relayed again.
const RELAYED_HEADER: HeaderName = HeaderName::from_static("brigade-relayed-by");

/// Serves reads locally and routes writes to the leader. The backend's polling requests always go to the leader, even if they are
/// read-only, because the backend uses the responses to decide what to send to the kitchen.
pub(crate) async fn to_leader(api: &Api, request: Request, next: Next) -> Response {
    let for_leader = request.uri().path() == paths::EXCHANGE;
    if request.method().is_safe() && !for_leader && !(is_fresh_order_read(&request) && api.find_relay().await.is_some())
    {
        return next.run(request).await;
    }
    write(api, request, next).await.unwrap_or_else(IntoResponse::into_response)
}

/// Returns true for a read of orders that needs the leader. A till must be able to follow the order that it has just placed.
fn is_fresh_order_read(request: &Request) -> bool {
    let is_stale = request.uri().query().is_some_and(|query| query.split('&').any(|pair| pair == "consistency=stale"));
    request.uri().path().starts_with("/v1/orders") && !is_stale && !is_passed_on(request.headers())
}

fn is_passed_on(headers: &HeaderMap) -> bool {
    headers.contains_key(FORWARDED_HEADER) || headers.contains_key(RELAYED_HEADER)
}

async fn write(api: &Api, request: Request, next: Next) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let (body, _held) = read_body(api, &parts, body).await?;
    let began = Instant::now();
    // The leader does not repeat its own requests. If it can't commit, a second try would only double the client's wait.
    let repeatable = Repeatable::classify(&parts).filter(|_| !api.node().is_leading());
    match (send_to_leader(api, &parts, &body, &next).await, repeatable) {
        (Err(problem), Some(repeatable))
            if problem.kind() == Kind::OutcomeUnknown && began.elapsed() < REPEAT_WITHIN =>
        {
            repeatable.conclude(send_to_leader(api, &parts, &body, &next).await)
        }
        (result, _) => result,
    }
}

/// Waits for a leader if there is none, and passes the request to it.
async fn send_to_leader(api: &Api, parts: &Parts, body: &Bytes, next: &Next) -> Result<Response, Problem> {
    let limit = Instant::now() + LEADER_WAIT;
    let mut status = api.node().watch_status();
    loop {
        let problem = match try_once(api, parts, body, next.clone()).await {
            Ok(response) => return Ok(response),
            Err(problem) => problem,
        };
        let is_forwarded = parts.headers.contains_key(FORWARDED_HEADER);
        if problem.kind() != Kind::NoLeader || is_forwarded || Instant::now() > limit {
            return Err(problem);
        }
        // Check again for a leader when the status changes, or after a short pause.
        drop(timeout(RETRY_PAUSE, status.changed()).await);
    }
}

/// Tries to handle the request once. `Kind::NoLeader` means that nothing was written, so the request is safe to retry.
async fn try_once(api: &Api, parts: &Parts, body: &Bytes, next: Next) -> Result<Response, Problem> {
    if let Some((node, relay)) = api.find_relay().await.filter(|_| !is_passed_on(&parts.headers)) {
        return Box::pin(forward(api, (node, &relay), RELAYED_HEADER, parts, body)).await;
    }
    if api.node().is_leading() {
        let request = Request::from_parts(parts.clone(), Body::from(body.clone()));
        let response = next.run(request).await;
        let led = response.extensions().get() != Some(&Kind::NoLeader);
        return if led { Ok(response) } else { Err(Problem::no_leader()) };
    }
    // Forwarding is boxed, so that the leader's own requests do not carry its size.
    Box::pin(forward_to_leader(api, parts, body)).await
}

async fn forward_to_leader(api: &Api, parts: &Parts, body: &Bytes) -> Result<Response, Problem> {
    let leader = api.node().leader().map(|leader| leader.node).filter(|leader| *leader != api.node().node_id());
    match leader.and_then(|leader| api.node().peers().remove_entry(&leader)) {
        Some((leader, at)) if !parts.headers.contains_key(FORWARDED_HEADER) => tokio::select! {
            biased;
            result = forward(api, (leader, &at), FORWARDED_HEADER, parts, body) => result,
            () = wait_until_hopeless(api, leader, Repeatable::classify(parts)) => Err(Problem::outcome_unknown()),
        },
        _ => Err(Problem::no_leader()),
    }
}

/// Sends the request to the API of another replica, and names this replica in the header `mark`.
async fn forward(
    api: &Api,
    (node, at): (NodeId, &Peer),
    mark: HeaderName,
    parts: &Parts,
    body: &Bytes,
) -> Result<Response, Problem> {
    let target = parts.uri.path_and_query().map_or("/", |p| p.as_str());
    let mut headers: HeaderMap = parts.headers.clone();
    for hop in ["host", "connection", "content-length", "transfer-encoding", "expect", "keep-alive", "upgrade", "te"] {
        headers.remove(hop);
    }
    // This replica has already checked the `Origin` header. Remove it, because the leader might not recognize the origin.
    headers.remove("origin");
    headers.insert(mark, HeaderValue::from(api.node().node_id()));
    match api.call_member((node, at), Call { method: parts.method.clone(), target, headers, body: body.clone() }).await
    {
        Ok(response) if response.headers().contains_key(NOT_APPLIED_HEADER) => Err(Problem::no_leader()),
        Ok(response) => Ok(relay_response(response)),
        Err(CallError::Unsent) => Err(Problem::no_leader()),
        Err(CallError::Unanswered(error)) => {
            tracing::debug!(node, %error, "Node {node} did not respond to a forwarded request: {error}");
            Err(Problem::outcome_unknown())
        }
    }
}

fn relay_response(answer: Response<Bytes>) -> Response {
    let (axum::http::response::Parts { status, headers, .. }, body) = answer.into_parts();
    let mut response = (status, body).into_response();
    let ours = |name: &HeaderName| name.as_str().starts_with("brigade-");
    let passed = |name: &HeaderName| {
        ours(name) || [CACHE_CONTROL, CONTENT_TYPE, LOCATION, RETRY_AFTER, WWW_AUTHENTICATE].contains(name)
    };
    response.headers_mut().remove(CONTENT_TYPE);
    response.headers_mut().extend(
        headers.into_iter().filter_map(|(name, value)| name.map(|n| (n, value))).filter(|(name, _)| passed(name)),
    );
    response
}
