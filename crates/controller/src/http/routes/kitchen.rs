//! Handlers for kitchen status and statistics, and for draining, holding and resuming the kitchen.

use axum::extract::State;

use brigade_api::fields::Extensible::Known;
use brigade_api::kitchen::hold::ZoneBody;
use brigade_kitchen::hours::DAY_MS;
use brigade_kitchen::{Command, Kitchen, Millis, Role};

use super::devices::overrides::{OverrideBody, build_override_context};
use crate::headline::find_backend_problem;
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{MaybeJson, Plain, Query, check_text};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::kitchen::{Backlog, KitchenView, StatisticsView, describe_kitchen, describe_statistics};

/// `GET /v1/kitchen`: returns the kitchen's status, capacity, load and production rate.
#[utoipa::path(
    get,
    path = "/v1/kitchen",
    operation_id = "show_kitchen",
    tag = "kitchen",
    params(Plain),
    responses((status = 200, body = KitchenView)),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Query(query): Query<Plain>,
) -> Result<Answer<KitchenView>, Problem> {
    let read = api.read(query.consistency, |kitchen, now| view(&api, kitchen, now));
    let mut answer = read.await?.map(with_limit);
    answer.body.in_charge.take_if(|_| answer.staleness.is_some() && api.is_isolated());
    // Shops must not see the names of staff.
    if caller.role() == Some(Role::Shop) {
        answer.body.holds.clear();
    }
    Ok(answer)
}

fn view(api: &Api, kitchen: &Kitchen, now: Millis) -> (KitchenView, Backlog) {
    let backend_problem = find_backend_problem(kitchen, now, api.sources().leader.borrow().backend_problem);
    (
        KitchenView {
            backend_problem: backend_problem.map(Known),
            ..describe_kitchen(&api.sources().cluster, &api.read_stored().site, kitchen, now)
        },
        Backlog::of(kitchen, now),
    )
}

/// Fills in `limit` and `rate`. This requires sorting all queued pizzas, so the function is called after the kitchen's lock has been
/// released.
fn with_limit((view, backlog): (KitchenView, Backlog)) -> KitchenView {
    KitchenView { limit: backlog.limit(), rate: backlog.rate(), ..view }
}

fn local_kitchen_view(api: &Api) -> Answer<KitchenView> {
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
pub(crate) async fn drain(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<KitchenView>, Problem> {
    set_draining(&api, &requester, &said, true).await
}

/// `POST /v1/kitchen/undrain`: starts accepting new orders again.
#[utoipa::path(
    post,
    path = "/v1/kitchen/undrain",
    operation_id = "undrain_kitchen",
    tag = "kitchen",
    request_body = Option<Word>,
    responses((status = 200, body = KitchenView)),
)]
pub(crate) async fn undrain(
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
    Ok(local_kitchen_view(api))
}

/// `POST /v1/kitchen/hold`: stops all devices in a zone, or in the whole kitchen.
///
/// The caller is recorded as the owner of the hold. A hold does not replace lock-out/tag-out or the hard-wired emergency stop.
#[utoipa::path(
    post,
    path = "/v1/kitchen/hold",
    operation_id = "hold_kitchen",
    tag = "kitchen",
    request_body = Option<ZoneBody>,
    responses((status = 200, body = KitchenView)),
)]
pub(crate) async fn hold(
    State(api): State<Api>,
    requester: Requester,
    MaybeJson(body): MaybeJson<ZoneBody>,
) -> Result<Answer<KitchenView>, Problem> {
    set_held(&api, &requester, body, true).await
}

/// `POST /v1/kitchen/resume`: releases the hold on a zone, or on the whole kitchen.
///
/// Without `override`, only the caller's own hold is released. Resuming the kitchen does not release holds on individual zones or devices.
#[utoipa::path(
    post,
    path = "/v1/kitchen/resume",
    operation_id = "resume_kitchen",
    tag = "kitchen",
    request_body = Option<ZoneBody>,
    responses((status = 200, body = KitchenView)),
    extensions(("x-problems" = json!([Kind::HeldByOther]))),
)]
pub(crate) async fn resume(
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
    let ZoneBody { zone, actor, reason, overrides, back_in_ms } = body;
    let asked = build_override_context(OverrideBody { actor, reason, overrides }, requester)?;
    // Skip name validation when releasing an existing hold. An earlier version may have accepted a zone name that is now invalid.
    let ends_hold = !held && api.node().with_kitchen(|kitchen| kitchen.held_zones().contains(&zone));
    let zone = if ends_hold { zone } else { check_text("zone", zone, 48)? };
    if held {
        api.node().with_kitchen(|kitchen| check_zone(kitchen, &zone))?;
    }
    let actor = asked.signature();
    api.write(asked.clone(), Command::HoldZone { zone, held, actor }).await?;
    let can_announce = held && api.node().with_kitchen(|kitchen| kitchen.rules().keeps_orders_in_pause());
    if let Some(duration_ms) = back_in_ms.filter(|_| can_announce) {
        api.write(asked, Command::AnnouncePause { duration_ms: duration_ms.min(DAY_MS) }).await?;
    }
    Ok(local_kitchen_view(api))
}

/// Rejects a zone that has no devices, because a hold on a misspelt zone would have no effect. Any zone is accepted if the kitchen has no
/// devices at all.
fn check_zone(kitchen: &brigade_kitchen::Kitchen, zone: &str) -> Result<(), Problem> {
    let is_known = kitchen.devices().any(|device| device.facts.zone == zone);
    if zone.is_empty() || is_known || kitchen.devices().next().is_none() {
        return Ok(());
    }
    let detail = format!(
        "nothing was stopped, because no device is in zone {zone}: correct the zone, or omit it to hold the whole kitchen"
    );
    Err(Problem::new(Kind::Invalid, detail))
}

/// `GET /v1/statistics`: returns totals since the kitchen was set up.
#[utoipa::path(
    get,
    path = "/v1/statistics",
    operation_id = "show_statistics",
    tag = "kitchen",
    params(Plain),
    responses((status = 200, body = StatisticsView)),
)]
pub(crate) async fn statistics(
    State(api): State<Api>,
    Query(query): Query<Plain>,
) -> Result<Answer<StatisticsView>, Problem> {
    api.read(query.consistency, |kitchen, _| describe_statistics(kitchen)).await
}
