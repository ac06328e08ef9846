//! Endpoints to preview, start, release and roll back changes of recipes and settings.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};

use brigade_api::backend::rollout::{PreviewView, ReleaseBody, RolloutBody, RolloutView};
use brigade_protocol as protocol;
use brigade_web::Items;

use super::extract::{Id, Json, MaybeJson, Operator};
use super::problems::{Kind, Problem};
use super::requester::Word;
use crate::Backend;
use crate::store::AuditEntry;

/// Maximum number of rollouts returned. It exceeds the number that can be unfinished.
const LIMIT: u32 = 30;

/// `POST /v1/rollout-previews`: checks a rollout and shows what it would change, without starting it.
#[utoipa::path(
    post,
    path = "/v1/rollout-previews",
    operation_id = "preview_rollout",
    tag = "operation",
    request_body = RolloutBody,
    responses((status = 200, body = PreviewView)),
)]
pub async fn preview(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Json(body): Json<RolloutBody>,
) -> Result<JsonBody<PreviewView>, Problem> {
    Ok(JsonBody(backend.preview_rollout(body).await?))
}

/// `GET /v1/rollouts`: lists the unfinished rollouts, and then the latest finished ones.
#[utoipa::path(
    get,
    path = "/v1/rollouts",
    operation_id = "list_rollouts",
    tag = "operation",
    responses((status = 200, body = Items<RolloutView>)),
)]
pub async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Items<RolloutView>>, Problem> {
    let rollouts = backend.store().rollouts(LIMIT).await?;
    Ok(JsonBody(Items { items: rollouts.into_iter().map(|rollout| backend.describe_rollout(rollout)).collect() }))
}

/// `PUT /v1/rollouts/{id}`: starts or schedules a change of recipes or settings. The request is safe to repeat.
#[utoipa::path(
    put,
    path = "/v1/rollouts/{id}",
    operation_id = "add_rollout",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Rollout ID, chosen by the caller.")),
    request_body = RolloutBody,
    responses((status = 201, body = RolloutView), (status = 200, body = RolloutView)),
    extensions(("x-problems" = json!([Kind::IdempotencyKeyReused, Kind::RolloutState]))),
)]
pub async fn put(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(body): Json<RolloutBody>,
) -> Result<(StatusCode, JsonBody<RolloutView>), Problem> {
    let (rollout, is_new) = backend.add_rollout(id, body, None, entry).await?;
    Ok((if is_new { StatusCode::CREATED } else { StatusCode::OK }, JsonBody(backend.describe_rollout(rollout))))
}

/// `GET /v1/rollouts/{id}`: shows a rollout, and how many kitchens run it.
#[utoipa::path(
    get,
    path = "/v1/rollouts/{id}",
    operation_id = "show_rollout",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Rollout ID.")),
    responses((status = 200, body = RolloutView)),
    extensions(("x-problems" = json!([Kind::UnknownRollout]))),
)]
pub async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<RolloutView>, Problem> {
    Ok(JsonBody(backend.describe_rollout(backend.find_rollout(&id).await?)))
}

/// `POST /v1/rollouts/{id}/release`: sends a change from its group to all kitchens, now or at a set time.
#[utoipa::path(
    post,
    path = "/v1/rollouts/{id}/release",
    operation_id = "release_rollout",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Rollout ID.")),
    request_body(content = Option<ReleaseBody>),
    responses((status = 200, body = RolloutView)),
    extensions(("x-problems" = json!([Kind::UnknownRollout, Kind::RolloutState]))),
)]
pub async fn release(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(body): MaybeJson<ReleaseBody>,
) -> Result<JsonBody<RolloutView>, Problem> {
    Ok(JsonBody(backend.describe_rollout(backend.release_rollout(&id, body, entry).await?)))
}

/// `POST /v1/rollouts/{id}/rollback`: returns every kitchen to the recipes and settings that it had before the rollout.
#[utoipa::path(
    post,
    path = "/v1/rollouts/{id}/rollback",
    operation_id = "roll_back_rollout",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Rollout ID.")),
    request_body(content = Option<Word>),
    responses((status = 200, body = RolloutView)),
    extensions(("x-problems" = json!([Kind::UnknownRollout, Kind::RolloutState]))),
)]
pub async fn roll_back(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<JsonBody<RolloutView>, Problem> {
    said.add_to(&mut entry)?;
    Ok(JsonBody(backend.describe_rollout(backend.roll_back(&id, entry).await?)))
}
