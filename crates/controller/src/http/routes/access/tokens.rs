//! Lists, adds and revokes API tokens, and shows callers their own permissions.

use axum::Json as JsonBody;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use serde::Deserialize;
use utoipa::ToSchema;

use brigade_host::clock::wall_ms;
use brigade_kitchen::{AuditContext, Command, Millis, NewToken, Reply, Role, TokenId};
use brigade_web::access::token::{check_lifetime, check_name, respond_with_secret};

use crate::http::access::{self, Caller, Mode};
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Existing, Id, Json, Plain, Query, key_of};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;
use crate::http::views::Items;
use crate::http::views::token::{AccessView, AddedView, TokenView, describe_access, describe_token};
use crate::http::views::words::TokenRoleWord;
use brigade_protocol::Id as IdText;

/// A request to add an API token. The token's ID is taken from the `Idempotency-Key` header.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewTokenBody {
    /// Name of the owner: 1 to 48 letters, digits and `_ . @ -`. The audit log uses this name.
    #[schema(max_length = 48, pattern = r"^[\w.@-]{1,48}$", example = "ann")]
    pub name: String,
    /// Role of the token. It determines which requests are allowed.
    #[schema(value_type = TokenRoleWord)]
    pub role: Role,
    /// Lifetime of the token, in milliseconds. Default: the token never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>, minimum = 1_000, maximum = 315_360_000_000_u64)]
    pub life_ms: Option<Millis>,
}

/// `GET /v1/access`: returns the caller's name, role and permissions.
#[utoipa::path(
    get,
    path = "/v1/access",
    operation_id = "show_access",
    tag = "access",
    responses((status = 200, body = AccessView)),
)]
pub(crate) async fn access(State(api): State<Api>, caller: Caller) -> JsonBody<AccessView> {
    JsonBody(describe_access(&caller, api.sources().access.mode == Mode::Open))
}

/// `GET /v1/tokens`: lists the API tokens, without their secrets.
#[utoipa::path(
    get,
    path = "/v1/tokens",
    operation_id = "list_tokens",
    tag = "access",
    params(Plain),
    responses((status = 200, body = Items<TokenView>)),
)]
pub(crate) async fn list(State(api): State<Api>, Query(q): Query<Plain>) -> Result<Answer<Items<TokenView>>, Problem> {
    let wall = wall_ms();
    let read = api.read(q.consistency, |kitchen, _| kitchen.tokens().map(|t| describe_token(t, wall)).collect());
    Ok(read.await?.map(|items| Items { items }))
}

/// `POST /v1/tokens`: adds an API token and returns its secret.
///
/// The secret is returned only once, with status 201. If the request is repeated with the same idempotency key, the response has status 200
/// and omits the secret. Only a root token can add tokens.
#[utoipa::path(
    post,
    path = "/v1/tokens",
    operation_id = "add_token",
    tag = "access",
    request_body = NewTokenBody,
    params(
        (
            "Idempotency-Key" = IdText,
            Header,
            description = "Token ID, chosen by the caller. Retries must use the same one.",
        ),
    ),
    responses(
        (status = 201, body = AddedView, description = "The token was added."),
        (status = 200, body = AddedView, description = "The token already exists."),
    ),
    extensions(("x-problems" = json!([
        Kind::MissingIdempotencyKey, Kind::BadId, Kind::IdempotencyKeyReused,
    ]))),
)]
pub(crate) async fn add(
    State(api): State<Api>,
    requester: Requester,
    headers: HeaderMap,
    body: Result<Json<NewTokenBody>, Problem>,
) -> Result<Response, Problem> {
    let id: TokenId = key_of(&headers, "token")?;
    let Json(NewTokenBody { name, role, life_ms }) = body?;
    check_name(&name).and(check_lifetime(life_ms)).map_err(|why| Problem::new(Kind::Invalid, why))?;
    let token = access::draw();
    let new = NewToken { id: id.clone(), name, role, hash: access::hash(&token), life_ms };
    let asked = requester.context_from_headers()?;
    let actor = asked.actor.clone();
    let reply = api.write(asked, Command::AddToken { new, first: false, actor }).await?;
    let is_added = reply == Reply::Done;
    let kept = api.read_now(|kitchen, _| kitchen.token(&id).map(|t| describe_token(t, wall_ms())));
    let kept = kept.or(|| brigade_kitchen::Refusal::UnknownToken { token: id.clone() }.into())?;
    Ok(respond_with_secret(is_added, kept.map(|kept| AddedView { token: is_added.then_some(token), kept })))
}

/// `DELETE /v1/tokens/{id}`: revokes an API token.
///
/// The unused sign-in links for the token's owner end too, and so do the unused invitations that they have made. Each replica rejects the
/// token as soon as it has applied the change. To revoke a legacy token whose ID is `.` or `..`, use `~.` or `~..`
/// in the path.
#[utoipa::path(
    delete,
    path = "/v1/tokens/{id}",
    operation_id = "revoke_token",
    tag = "access",
    params(("id" = IdText, Path, description = "Token ID.")),
    responses((status = 200, body = TokenView)),
    extensions(("x-problems" = json!([Kind::UnknownToken, Kind::LastAdmin]))),
)]
pub(crate) async fn revoke(
    State(api): State<Api>,
    caller: Caller,
    requester: Requester,
    Id(Existing(id)): Id<Existing<TokenId>>,
) -> Result<Answer<TokenView>, Problem> {
    let known = api.read_now(|kitchen, _| kitchen.token(&id).map(|t| describe_token(t, wall_ms())));
    if known.body.as_ref().is_some_and(|token| token.root) && !caller.is_root() {
        return Err(Problem::needs_root());
    }
    let even_last = api.sources().access.admin.is_some();
    let asked = requester.context_from_headers()?;
    let actor = asked.actor.clone();
    api.write(asked, Command::RevokeToken { token: id.clone(), even_last, actor }).await?;
    known.or(|| brigade_kitchen::Refusal::UnknownToken { token: id.clone() }.into())
}

/// `POST /v1/tokens/{id}/keep`: lets a token work again after a restore.
///
/// A restore suspends the backup's tokens, because some may have been revoked since.
#[utoipa::path(
    post,
    path = "/v1/tokens/{id}/keep",
    operation_id = "keep_token",
    tag = "access",
    params(("id" = IdText, Path, description = "Token ID.")),
    responses((status = 200, body = TokenView)),
    extensions(("x-problems" = json!([Kind::UnknownToken]))),
)]
pub(crate) async fn keep(
    State(api): State<Api>,
    requester: Requester,
    Id(Existing(id)): Id<Existing<TokenId>>,
) -> Result<Answer<TokenView>, Problem> {
    let unknown = || brigade_kitchen::Refusal::UnknownToken { token: id.clone() }.into();
    let known = api.read(Consistency::Linearizable, |kitchen, _| kitchen.token(&id).cloned()).await?.or(unknown)?.body;
    if known.is_suspended {
        let asked = AuditContext {
            change: format!("{}, kept after a restore", known.new.name),
            ..requester.context_from_headers()?
        };
        let actor = asked.actor.clone();
        api.write(asked, Command::AddToken { new: known.new, first: false, actor }).await?;
    }
    api.read_now(|kitchen, _| kitchen.token(&id).map(|token| describe_token(token, wall_ms()))).or(unknown)
}
