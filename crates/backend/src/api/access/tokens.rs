//! Endpoints to list, add and revoke tokens. The routes and fields are the same as in the kitchen's API.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use axum::{Extension, Json as JsonBody};

pub(crate) use brigade_api::backend::token::{AddedView, NewTokenBody, TokenRoleWord, TokenView, Tokens};
use brigade_api::fields::Extensible::Known;
use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use brigade_protocol as protocol;
use brigade_web::access::token::respond_with_secret;

use crate::access::HOUR_MS;
use crate::store::{AuditEntry, Holder, Role, TokenRow};
use crate::{Backend, NewToken};

use crate::api::extract::{Id, Json, Operator, key_of, require_root};
use crate::api::problems::{Kind, Problem};

fn describe_token(row: TokenRow) -> TokenView {
    TokenView {
        ends_at: row.ends_wall().map(rfc3339),
        ended: row.ends_wall().is_some_and(|ends| ends <= wall_ms()),
        suspended: row.is_suspended,
        id: row.id,
        group: row.group.map(String::from),
        name: row.holder.name,
        role: Known(row.holder.role),
        added_at: rfc3339(row.added_wall),
        added_by: row.added_by,
        last_used: row.used_hour.map(|hour| rfc3339(hour.saturating_mul(HOUR_MS))),
    }
}

pub fn describe_tokens(rows: Vec<TokenRow>) -> Tokens {
    Tokens { items: rows.into_iter().map(describe_token).collect() }
}

/// `GET /v1/tokens`: lists the tokens, without their secrets.
#[utoipa::path(
    get,
    path = "/v1/tokens",
    operation_id = "list_tokens",
    tag = "access",
    responses((status = 200, body = Tokens)),
)]
pub(crate) async fn list(State(backend): State<Backend>, Operator(_): Operator) -> Result<JsonBody<Tokens>, Problem> {
    Ok(JsonBody(describe_tokens(backend.store().tokens().await?)))
}

/// `POST /v1/tokens`: adds a token and returns its secret.
#[utoipa::path(
    post,
    path = "/v1/tokens",
    operation_id = "add_token",
    tag = "access",
    params(("Idempotency-Key" = protocol::Id, Header, description = "Token ID, chosen by the caller. Retries must use the same one.")),
    request_body = NewTokenBody,
    responses(
        (status = 201, body = AddedView, description = "The token was added."),
        (status = 200, body = AddedView, description = "The token already exists."),
    ),
    extensions(("x-problems" = json!([Kind::MissingIdempotencyKey, Kind::BadId, Kind::IdempotencyKeyReused]))),
)]
pub(crate) async fn add(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    headers: HeaderMap,
    Json(body): Json<NewTokenBody>,
) -> Result<Response, Problem> {
    require_root(&operator)?;
    let role = match body.role {
        TokenRoleWord::Client => Role::Client,
        TokenRoleWord::Operator => Role::Operator,
    };
    let new = NewToken { id: key_of(&headers)?, holder: Holder { role, name: body.name }, life_ms: body.life_ms };
    let (row, token) = backend.tokens.issue_token(new, body.group, entry).await?;
    Ok(respond_with_secret(token.is_some(), JsonBody(AddedView { token, stored: describe_token(row) })))
}

/// `DELETE /v1/tokens/{id}`: revokes a token, and closes its event streams.
#[utoipa::path(
    delete,
    path = "/v1/tokens/{id}",
    operation_id = "revoke_token",
    tag = "access",
    params(("id" = protocol::Id, Path, description = "Token ID.")),
    responses((status = 200, body = TokenView)),
    extensions(("x-problems" = json!([Kind::UnknownToken]))),
)]
pub(crate) async fn revoke(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<TokenView>, Problem> {
    Ok(JsonBody(describe_token(backend.tokens.revoke_token(&id, entry).await?)))
}

/// `POST /v1/tokens/{id}/keep`: lets a token work again after a restore.
///
/// A restore suspends the tokens that may have been revoked since the backup. Only `operator_token` can keep one.
#[utoipa::path(
    post,
    path = "/v1/tokens/{id}/keep",
    operation_id = "keep_token",
    tag = "access",
    params(("id" = protocol::Id, Path, description = "Token ID.")),
    responses((status = 200, body = TokenView)),
    extensions(("x-problems" = json!([Kind::UnknownToken]))),
)]
pub(crate) async fn keep(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<TokenView>, Problem> {
    require_root(&operator)?;
    Ok(JsonBody(describe_token(backend.tokens.keep_token(&id, entry).await?)))
}
