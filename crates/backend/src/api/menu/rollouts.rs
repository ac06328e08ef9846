//! Endpoints to preview, start, release and roll back changes of recipes and settings.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};
use serde::Serialize;
use utoipa::ToSchema;

use brigade_api::Items;
use brigade_api::backend::rollout::{PreviewView, ReleaseBody, RolloutBody, RolloutView};
use brigade_api::menu::MenuFinding;
use brigade_protocol as protocol;

use crate::Backend;
use crate::api::access::requester::{Word, add_word};
use crate::api::extract::{Id, Json, MaybeJson, Operator};
use crate::api::problems::{Kind, Problem};
use crate::configuration::impact::{Change, list_losses};
use crate::store::AuditEntry;

/// Maximum number of rollouts returned. It exceeds the number that can be unfinished.
const LIMIT: u32 = 30;

/// A rollout after a step. `schemas` adds `warnings` to the description of `RolloutView`.
#[derive(Serialize)]
pub(crate) struct StepView {
    #[serde(flatten)]
    rollout: RolloutView,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<MenuFinding>,
}

/// The allergens, sizes, toppings and limits that kitchens would lose by each step.
#[derive(Serialize, ToSchema)]
pub(crate) struct StepPreviews {
    release: Vec<MenuFinding>,
    rollback: Vec<MenuFinding>,
}

/// `POST /v1/rollout-previews`: checks a rollout and shows what it would change, without starting it.
#[utoipa::path(
    post,
    path = "/v1/rollout-previews",
    operation_id = "preview_rollout",
    tag = "operation",
    request_body = RolloutBody,
    responses((status = 200, body = PreviewView)),
)]
pub(crate) async fn preview(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Json(mut body): Json<RolloutBody>,
) -> Result<JsonBody<PreviewView>, Problem> {
    backend.configurations.complete_recipes(None, &mut body.recipes).await?;
    Ok(JsonBody(backend.configurations.check_rollout(body).await?.into()))
}

/// `GET /v1/rollouts`: lists the unfinished rollouts, and then the latest finished ones.
#[utoipa::path(
    get,
    path = "/v1/rollouts",
    operation_id = "list_rollouts",
    tag = "operation",
    responses((status = 200, body = Items<RolloutView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Items<RolloutView>>, Problem> {
    let rollouts = backend.store().rollouts(LIMIT).await?;
    Ok(JsonBody(Items {
        items: rollouts.into_iter().map(|rollout| backend.configurations.describe_rollout(rollout)).collect(),
    }))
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
pub(crate) async fn put(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(mut body): Json<RolloutBody>,
) -> Result<(StatusCode, JsonBody<StepView>), Problem> {
    backend.configurations.complete_rollout(&id, &mut body.recipes).await?;
    let (rollout, checked) = backend.configurations.add_rollout(id, body, None, entry).await?;
    let status = if checked.is_some() { StatusCode::CREATED } else { StatusCode::OK };
    let warnings = checked.map(|checked| [checked.losses, checked.mistakes].concat()).unwrap_or_default();
    Ok((status, JsonBody(StepView { rollout: backend.configurations.describe_rollout(rollout), warnings })))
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
pub(crate) async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<RolloutView>, Problem> {
    Ok(JsonBody(backend.configurations.describe_rollout(backend.configurations.find_rollout(&id).await?)))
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
pub(crate) async fn release(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(body): MaybeJson<ReleaseBody>,
) -> Result<JsonBody<StepView>, Problem> {
    let warnings =
        list_losses(&backend.configurations, Change::Release(&backend.configurations.find_rollout(&id).await?)).await?;
    let rollout =
        backend.configurations.describe_rollout(backend.configurations.release_rollout(&id, body, entry).await?);
    Ok(JsonBody(StepView { rollout, warnings }))
}

/// `GET /v1/rollouts/{id}/previews`: shows what the kitchens would lose by a release, and by a rollback.
#[utoipa::path(
    get,
    path = "/v1/rollouts/{id}/previews",
    operation_id = "preview_rollout_steps",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Rollout ID.")),
    responses((status = 200, body = StepPreviews)),
    extensions(("x-problems" = json!([Kind::UnknownRollout]))),
)]
pub(crate) async fn preview_steps(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<StepPreviews>, Problem> {
    let rollout = backend.configurations.find_rollout(&id).await?;
    let release = list_losses(&backend.configurations, Change::Release(&rollout)).await?;
    Ok(JsonBody(StepPreviews {
        release,
        rollback: list_losses(&backend.configurations, Change::Rollback(&rollout)).await?,
    }))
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
pub(crate) async fn roll_back(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<JsonBody<StepView>, Problem> {
    add_word(said, &mut entry)?;
    let warnings =
        list_losses(&backend.configurations, Change::Rollback(&backend.configurations.find_rollout(&id).await?))
            .await?;
    Ok(JsonBody(StepView {
        rollout: backend.configurations.describe_rollout(backend.configurations.roll_back(&id, entry).await?),
        warnings,
    }))
}
