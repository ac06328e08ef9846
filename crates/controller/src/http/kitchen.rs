//! Handlers for kitchen status and statistics, and for draining, holding and resuming the kitchen.

use axum::extract::State;
use serde::Deserialize;
use utoipa::ToSchema;

use brigade_kitchen::{Command, Kitchen, Millis};

use super::Api;
use super::answer::Answer;
use super::extract::{MaybeJson, Plain, Query, at_most};
use super::problems::Problem;
use super::requester::{Requester, Word};
use super::views::kitchen::{Backlog, KitchenView, StatisticsView};

/// `GET /v1/kitchen`: returns the kitchen's status, capacity, load and production rate.
#[utoipa::path(
    get,
    path = "/v1/kitchen",
    operation_id = "show_kitchen",
    tag = "kitchen",
    params(Plain),
    responses((status = 200, body = KitchenView)),
)]
pub async fn show(State(api): State<Api>, Query(query): Query<Plain>) -> Result<Answer<KitchenView>, Problem> {
    let read = api.read(query.consistency, |kitchen, now| view(&api, kitchen, now));
    Ok(read.await?.map(with_limit))
}

fn view(api: &Api, kitchen: &Kitchen, now: Millis) -> (KitchenView, Backlog) {
    (KitchenView::of(&api.sources().cluster.kitchen, kitchen, now), Backlog::of(kitchen, now))
}

/// Fills in `limit` and `rate`. They are computed after the lock on the kitchen is released, because the computation sorts all queued pizzas.
fn with_limit((view, backlog): (KitchenView, Backlog)) -> KitchenView {
    KitchenView { limit: backlog.limit(), rate: backlog.rate(), ..view }
}

fn show_here(api: &Api) -> Answer<KitchenView> {
    api.read_now(|kitchen, now| view(api, kitchen, now)).map(with_limit)
}

/// `POST /v1/kitchen/drain`: stops accepting new orders.
///
/// The kitchen still finishes the orders that it has already accepted.
#[utoipa::path(
    post,
    path = "/v1/kitchen/drain",
    operation_id = "drain_kitchen",
    tag = "kitchen",
    request_body = Option<Word>,
    responses((status = 200, body = KitchenView)),
)]
pub async fn drain(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<KitchenView>, Problem> {
    set_draining(&api, &requester, &said, true).await
}

/// `POST /v1/kitchen/undrain`: accepts new orders again.
#[utoipa::path(
    post,
    path = "/v1/kitchen/undrain",
    operation_id = "undrain_kitchen",
    tag = "kitchen",
    request_body = Option<Word>,
    responses((status = 200, body = KitchenView)),
)]
pub async fn undrain(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<KitchenView>, Problem> {
    set_draining(&api, &requester, &said, false).await
}

async fn set_draining(
    api: &Api,
    requester: &Requester,
    said: &Word,
    draining: bool,
) -> Result<Answer<KitchenView>, Problem> {
    api.write(requester.audit_context(said)?, Command::Drain { draining }).await?;
    Ok(show_here(api))
}

/// A zone to hold or resume.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "zone": "line-2", "actor": "ann", "reason": "cleaning" })))]
pub struct ZoneBody {
    /// Name of the zone, at most 48 bytes in UTF-8. Empty or missing for the whole kitchen.
    #[serde(default)]
    #[schema(max_length = 48)]
    zone: String,
    /// Your name, for the audit log.
    #[serde(default)]
    #[schema(max_length = 100)]
    actor: Option<String>,
    /// Reason for the request, for the audit log.
    #[serde(default)]
    #[schema(max_length = 200)]
    reason: Option<String>,
}

/// `POST /v1/kitchen/hold`: stops all devices in a zone, or in the whole kitchen.
#[utoipa::path(
    post,
    path = "/v1/kitchen/hold",
    operation_id = "hold_kitchen",
    tag = "kitchen",
    request_body = Option<ZoneBody>,
    responses((status = 200, body = KitchenView)),
)]
pub async fn hold(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(body): MaybeJson<ZoneBody>,
) -> Result<Answer<KitchenView>, Problem> {
    set_held(&api, &requester, body, true).await
}

/// `POST /v1/kitchen/resume`: releases the hold on a zone, or on the whole kitchen.
#[utoipa::path(
    post,
    path = "/v1/kitchen/resume",
    operation_id = "resume_kitchen",
    tag = "kitchen",
    request_body = Option<ZoneBody>,
    responses((status = 200, body = KitchenView)),
)]
pub async fn resume(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(body): MaybeJson<ZoneBody>,
) -> Result<Answer<KitchenView>, Problem> {
    set_held(&api, &requester, body, false).await
}

async fn set_held(
    api: &Api,
    requester: &Requester,
    body: ZoneBody,
    held: bool,
) -> Result<Answer<KitchenView>, Problem> {
    let said = Word { actor: body.actor, reason: body.reason };
    let asked = requester.audit_context(&said)?;
    let zone = at_most("zone", body.zone, 48)?;
    let actor = asked.signature();
    api.write(asked, Command::HoldZone { zone, held, actor }).await?;
    Ok(show_here(api))
}

/// `GET /v1/statistics`: returns totals since the kitchen was set up.
#[utoipa::path(
    get,
    path = "/v1/statistics",
    operation_id = "count",
    tag = "kitchen",
    params(Plain),
    responses((status = 200, body = StatisticsView)),
)]
pub async fn statistics(State(api): State<Api>, Query(query): Query<Plain>) -> Result<Answer<StatisticsView>, Problem> {
    api.read(query.consistency, |kitchen, _| StatisticsView::of(kitchen)).await
}
