//! Extractors for handlers: IDs, queries, JSON bodies and the caller. Each extractor returns an error response if its input is invalid.
//!
//! Every handler that uses the backend must also take a `Client`, `Operator` or `Caller` argument. These extractors require a token that
//! `guard` has accepted. A test checks this by calling every route in the OpenAPI document without a token.

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;

use brigade_web::access::Denial;
use brigade_web::extract::{SEND_KEY, idempotency_key};

use crate::access::Caller;
use crate::store::{Holder, Role};

use super::problems::{Kind, Problem};

brigade_web::extractors!();

/// A caller with a client's or an operator's token.
pub(crate) struct Client(pub Caller);

/// A caller with an operator's token.
pub(crate) struct Operator(pub Caller);

impl<S: Send + Sync> FromRequestParts<S> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        parts.extensions.get().cloned().ok_or_else(|| Denial::Unauthenticated.into())
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Client {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let caller = Caller::from_request_parts(parts, state).await?;
        match caller.holder.role {
            Role::Client | Role::Operator => Ok(Self(caller)),
            Role::Kitchen => Err(forbidden(&caller.holder, "a client or an operator")),
        }
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Operator {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let caller = Caller::from_request_parts(parts, state).await?;
        match caller.holder.role {
            Role::Operator => Ok(Self(caller)),
            Role::Client | Role::Kitchen => Err(forbidden(&caller.holder, "an operator")),
        }
    }
}

/// Fails unless the caller used the token from the configuration. Without this check, an attacker with a stolen token could retain access
/// by issuing new tokens.
pub(crate) fn require_root(caller: &Caller) -> Result<(), Problem> {
    let detail =
        "only operator_token can issue tokens: use it, or run `brigade backend token` or `brigade backend register`";
    if caller.is_root() { Ok(()) } else { Err(Problem::new(Kind::Forbidden, detail)) }
}

/// Builds the 403 response for a token with the wrong role, and logs it as a possible unauthorized access attempt.
pub(crate) fn forbidden(holder: &Holder, needed: &str) -> Problem {
    let (role, name) = (holder.role.as_str(), &holder.name);
    tracing::warn!(role, name, "Rejected the token of {role} {name}: the request requires a token for {needed}");
    Problem::new(Kind::Forbidden, format!("this token belongs to {role} {name}: use a token for {needed}"))
}

/// Parses the `Idempotency-Key` header, which contains the ID of a new order or token.
pub(crate) fn key_of(headers: &HeaderMap) -> Result<brigade_protocol::Id, Problem> {
    let key = idempotency_key(headers).ok_or_else(|| Problem::new(Kind::MissingIdempotencyKey, SEND_KEY))?;
    key.parse().map_err(|e| Problem::new(Kind::BadId, e))
}
