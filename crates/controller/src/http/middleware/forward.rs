//! Forwards writes to the leader, so that clients can send them to any replica. A replica that can't call the leader relays them through
//! one that can.
//!
//! The body is read once, with a size limit, so that the request can be retried during an election. A request is retried only if it is known not to
//! have been applied, or can't take effect twice (see `failover`). Otherwise, its outcome is unknown, and the client must retry the request
//! with the same key.

use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, LOCATION, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout};

use brigade_kitchen::NodeId;
use brigade_replica::Peer;

use super::failover::{Repeatable, wait_until_hopeless};
use crate::http::answer::{LEADER_WAIT, RETRY_PAUSE};
use crate::http::paths;
use crate::http::problems::{Kind, NOT_APPLIED_HEADER, Problem};
use crate::http::state::peers::{Call, CallError};
use crate::http::state::{Api, LARGE_BODIES_MAX};

/// Maximum size of a request body, in bytes.
pub(crate) const BODY_BYTES_MAX: usize = 1 << 20;
/// The routes that take a whole menu, and so a larger body. Only admins get this far.
const MENU_UPLOADS: [&str; 3] = ["/v1/menu/document", "/v1/menu/previews", "/v1/menu/import-previews"];

/// Maximum size of a body that can be read without a permit, in bytes. Larger bodies must wait for one of `LARGE_BODIES_MAX` permits.
/// Without this limit, a thousand clients that never finish sending their bodies could take up a gigabyte of memory.
const SMALL_BODY_BYTES: usize = 64 << 10;

/// A large menu takes more than half of the permits. It can need 200 MB until it is answered, so two would not fit into a small node.
const MENU_PERMITS: u32 = LARGE_BODIES_MAX as u32 / 2 + 1;

/// Maximum time that a large body waits for a permit.
const LARGE_BODY_WAIT: Duration = Duration::from_secs(5);

/// When a body is too large, the server reads and discards the rest of it, up to these size and time limits. If the server stopped reading
/// immediately, the client might not see the response.
const DRAIN_BYTES_MAX: usize = 32 << 20;
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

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

/// Reads the body. For a large body, also returns a permit, which must be held as long as the body is in memory.
async fn read_body(api: &Api, parts: &Parts, body: Body) -> Result<(Bytes, Option<OwnedSemaphorePermit>), Problem> {
    let is_menu = MENU_UPLOADS.contains(&parts.uri.path());
    let bytes_max = if is_menu { brigade_menu::FILE_BYTES_MAX } else { BODY_BYTES_MAX };
    let declared =
        parts.headers.get(CONTENT_LENGTH).and_then(|v| v.to_str().ok()).and_then(|v| v.parse::<usize>().ok());
    let (declared, mut chunks) = (declared.unwrap_or(0), body.into_data_stream());
    // Allocate memory only for the bytes received, not for the declared length.
    let (mut bytes, mut permit) = (Vec::new(), None);
    while let Some(chunk) = chunks.next().await {
        let chunk =
            chunk.map_err(|e| Problem::new(Kind::MalformedJson, format!("the request body is incomplete: {e}")))?;
        // The declared length is checked too, so that an oversized body is refused before it waits for a permit.
        if declared.max(bytes.len() + chunk.len()) > bytes_max {
            drop(timeout(DRAIN_TIMEOUT, drain(chunks)).await);
            let detail = format!("the body is larger than {bytes_max} bytes: send a smaller one");
            return Err(Problem::new(Kind::TooLarge, detail).with("bytes_max", bytes_max));
        }
        if permit.is_none() && bytes.len() + chunk.len() > SMALL_BODY_BYTES {
            permit = Some(acquire_large_body_permit(api, if is_menu { MENU_PERMITS } else { 1 }).await?);
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok((bytes.into(), permit))
}

/// Acquires a permit for a large body. Gives up well before the request times out, so that the client can still be told that nothing was
/// written.
async fn acquire_large_body_permit(api: &Api, count: u32) -> Result<OwnedSemaphorePermit, Problem> {
    let permit = timeout(LARGE_BODY_WAIT, api.0.large_bodies.clone().acquire_many_owned(count)).await;
    let full =
        || Problem::new(Kind::TimeLimit, "too many large requests are in progress: try again, or send a smaller one");
    Ok(permit.map_err(|_| full().not_applied())?.expect("the semaphore is never closed"))
}

/// Reads and discards the rest of the body. If the connection were closed while the client was still sending, the client would see a reset instead of
/// the response.
async fn drain(mut chunks: axum::body::BodyDataStream) {
    let mut bytes_left = DRAIN_BYTES_MAX;
    while let Some(Ok(chunk)) = chunks.next().await {
        let Some(left) = bytes_left.checked_sub(chunk.len()) else { return };
        bytes_left = left;
    }
}
