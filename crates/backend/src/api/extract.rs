//! Extractors for handlers: IDs, queries, JSON bodies and the caller. Each returns an error response if its input is invalid.
//!
//! Every handler that uses the backend must also take one of `Client`, `Operator` or `Caller`, which check the token. A test checks this by
//! calling every route in the OpenAPI document without a token.

use axum::extract::{FromRef, FromRequestParts};
use axum::http::request::Parts;

use crate::Backend;
use crate::store::{Holder, Role};

use super::problems::{Kind, Problem};

brigade_web::extractors!();

/// The holder of any valid token.
pub struct Caller(pub Holder);

/// A caller with a client's or an operator's token.
pub struct Client(pub Holder);

/// A caller with an operator's token.
pub struct Operator(pub Holder);

impl<S: Send + Sync> FromRequestParts<S> for Caller
where
    Backend: FromRef<S>,
{
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let token = brigade_web::bearer(&parts.headers);
        let token = token.ok_or_else(|| Problem::unauthenticated("send the header authorization: Bearer TOKEN"))?;
        let holder = Backend::from_ref(state).store().holder(token).await?;
        holder
            .map(Self)
            .ok_or_else(|| Problem::unauthenticated("the token is not valid: ask an operator for a new one"))
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Client
where
    Backend: FromRef<S>,
{
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let Caller(holder) = Caller::from_request_parts(parts, state).await?;
        match holder.role {
            Role::Client | Role::Operator => Ok(Self(holder)),
            Role::Kitchen => Err(forbidden(&holder, "a client or an operator")),
        }
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Operator
where
    Backend: FromRef<S>,
{
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let Caller(holder) = Caller::from_request_parts(parts, state).await?;
        match holder.role {
            Role::Operator => Ok(Self(holder)),
            Role::Client | Role::Kitchen => Err(forbidden(&holder, "an operator")),
        }
    }
}

/// Builds the 403 response for a token with the wrong role, and logs it as a possible unauthorized access attempt.
pub fn forbidden(holder: &Holder, needed: &str) -> Problem {
    let (role, name) = (holder.role.as_str(), &holder.name);
    tracing::warn!(role, name, "Rejected the token of {role} {name}: the request requires a token for {needed}");
    Problem::new(Kind::Forbidden, format!("this token belongs to {role} {name}: use a token for {needed}"))
}
