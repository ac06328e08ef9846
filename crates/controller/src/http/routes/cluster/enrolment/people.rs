//! Signs in a person or a screen that has a link.

use axum::extract::State;
use axum::response::Response;

use brigade_api::kitchen::enrolment::{PersonGrant, PersonRequest};
use brigade_kitchen::enrolment::Newcomer;

use super::{conceal, derive_claim};
use crate::enrolment::keys::derive_token;
use crate::http::access::{Invited, hash};
use crate::http::extract::Json;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

/// `POST /v1/enrolment/person`: exchanges the secret in a sign-in link for an API token.
///
/// Send the link's `code` as the bearer token.
#[utoipa::path(
    post,
    path = "/v1/enrolment/person",
    operation_id = "sign_in",
    tag = "access",
    request_body = PersonRequest,
    responses((status = 200, body = PersonGrant)),
    extensions(("x-problems" = json!([Kind::CodeRefused]))),
)]
pub(crate) async fn sign_in(
    State(api): State<Api>,
    invited: Invited,
    headers: axum::http::HeaderMap,
    Json(PersonRequest { key }): Json<PersonRequest>,
) -> Result<Response, Problem> {
    // The secret makes the token strong even if the caller's key is not.
    let token = derive_token(&format!("{} {key}", brigade_web::bearer(&headers).unwrap_or_default()));
    api.redeem(invited, derive_claim(&key, "person")?, Newcomer::Person { token: hash(&token) }).await?;
    Ok(conceal(api.read_now(|_, _| PersonGrant { token })))
}
