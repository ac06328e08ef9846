//! Middleware that authenticates every request under `/v1/`, and records refused changes in the audit log.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{MatchedPath, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use brigade_net::listener::{Owner, Slot};
use brigade_web::access::Denial;
use brigade_web::{Peer, ProblemKind, bearer};

use crate::Backend;
use crate::access::Caller;
use crate::health::Priority;
use crate::store::AuditEntry;

use super::requester::{Actions, add_word, describe_request, read_word};
use crate::api::body::read_body;
use crate::api::problems::{Kind, Problem};

/// Authenticates the request, and passes the `Caller` to the handler. For a write request, also passes the request's `AuditEntry`.
pub(crate) async fn guard(
    State((backend, actions)): State<(Backend, Arc<Actions>)>,
    route: MatchedPath,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let action = actions.find(request.method(), route.as_str());
    // If the route does not support the method, there is no action to audit. Pass the request on, and let the router reject it.
    let Some(action) = action.filter(|_| route.as_str().starts_with("/v1/")) else {
        return Ok(next.run(request).await);
    };
    // An exchange is judged again once its content is known.
    // A platform signs an order that is paid for, and repeats it only briefly, so that is never shed.
    if action != "import_order" || bearer(request.headers()).is_some() {
        backend.core.admit(if action == "exchange" { Priority::Outcome } else { Priority::Order })?;
    }
    let (mut parts, body) = request.into_parts();
    let (found, body) = match bearer(&parts.headers) {
        Some(secret) => (backend.tokens.identify(secret).await?, body),
        None if action == "import_order" => {
            Box::pin(crate::api::orders::signatures::find_signer(&backend, &mut parts, body)).await?
        }
        None => (None, body),
    };
    let caller = admit(&backend, &parts, found).await?;
    if backend.options().serverless {
        Box::pin(backend.serverless.catch_up()).await?;
    }
    parts.extensions.insert(caller.clone());
    let is_allowed = super::groups::check_operation(&caller, action, &mut parts).await;
    if parts.method.is_safe() {
        is_allowed?;
        return Ok(next.run(Request::from_parts(parts, body)).await);
    }
    let mut entry = describe_request(&caller, action, &mut parts).await;
    let response = match is_allowed.and_then(|()| add_word(read_word(&parts.headers), &mut entry)) {
        Ok(()) => {
            parts.extensions.insert(entry.clone());
            handle_write(&backend, action, parts, body, next).await.into_response()
        }
        Err(problem) => problem.into_response(),
    };
    if let Some(kind) = find_refusal(action, &response) {
        Box::pin(record_refusal(&backend, &caller, AuditEntry { refusal: kind.spec().1.to_owned(), ..entry })).await;
    }
    Ok(response)
}

async fn handle_write(
    backend: &Backend,
    action: &str,
    mut parts: Parts,
    body: Body,
    next: Next,
) -> Result<Response, Problem> {
    let (body, share) = read_body(backend, &parts, body).await?;
    // The handler of an exchange gets the share, because a long poll must give it back before it waits.
    let _share = if action == "exchange" { parts.extensions.insert(share) } else { Some(share) };
    Ok(next.run(Request::from_parts(parts, body.into())).await)
}

async fn admit(backend: &Backend, parts: &Parts, found: Option<Caller>) -> Result<Caller, Problem> {
    let (peer, now) = (parts.extensions.get::<Peer>().map(|peer| peer.0.ip()), backend.core.now());
    let caller = backend.limits.gate.admit(found, peer, now.ms, now.wall)?;
    if let Some(slot) = parts.extensions.get::<Slot>() {
        slot.assign_owner(Owner::Named(caller.key()));
    }
    backend.tokens.record_use(&caller).await;
    Ok(caller)
}

/// Fails if the token has expired or been revoked since the request began.
pub(crate) async fn check_again(backend: &Backend, caller: &Caller) -> Result<(), Problem> {
    if backend.tokens.is_still_valid(caller).await? { Ok(()) } else { Err(Denial::Unauthenticated.into()) }
}

/// Returns the response's problem type if the refusal should be recorded in the audit log. Requests to the exchange and quote endpoints are
/// routine, so their refusals are recorded only if permission was denied.
fn find_refusal(action: &str, response: &Response) -> Option<Kind> {
    let is_routine =
        matches!(action, "exchange" | "quote_order" | "preview_rollout" | "preview_menu" | "preview_menu_import")
            && response.status() != StatusCode::FORBIDDEN;
    response.extensions().get().copied().filter(|_| response.status().is_client_error() && !is_routine)
}

async fn record_refusal(backend: &Backend, caller: &Caller, entry: AuditEntry) {
    // Round the time down to whole seconds. This token bucket refills slowly, and the rate limiter rounds each refill down. With
    // millisecond precision, a flood of requests would make every refill so small that it rounds to zero.
    if backend.limits.refusals.take(caller.key(), backend.core.now().ms / 1_000 * 1_000).is_err() {
        return;
    }
    if let Err(error) = backend.store().record(entry).await {
        tracing::warn!(%error, "Failed to record a refused request in the audit log: {error}");
    }
}
