//! Handlers for the opening hours.

use axum::extract::State;

use brigade_api::hours::{HoursBody, HoursView};
use brigade_host::clock::wall_ms;
use brigade_kitchen::hours::Hours;
use brigade_kitchen::{Command, Kitchen, OrderId};

use super::versions::{Precondition, name_version};
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Json, MaybeJson, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;

/// `GET /v1/kitchen/hours`: returns the opening hours, and whether the kitchen is open now.
#[utoipa::path(
    get,
    path = "/v1/kitchen/hours",
    operation_id = "show_hours",
    tag = "kitchen",
    params(Plain),
    responses((status = 200, body = HoursView)),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Query(query): Query<Plain>,
) -> Result<Answer<HoursView>, Problem> {
    let mut answer = api.read(query.consistency, |kitchen, _| describe(kitchen)).await?;
    // A shop must not see the IDs of other callers' orders.
    if caller.role() == Some(brigade_kitchen::Role::Shop) {
        answer.body.orders_outside.clear();
    }
    Ok(answer)
}

/// `PUT /v1/kitchen/hours`: replaces the opening hours.
///
/// The hours are in the time zone of `site.time_zone`. Orders for later from the main backend are handed back if they are now due while the
/// kitchen is closed. Local ones are kept, and listed in `orders_outside`.
#[utoipa::path(
    put,
    path = "/v1/kitchen/hours",
    operation_id = "put_hours",
    tag = "kitchen",
    params(Precondition),
    request_body = HoursBody,
    responses((status = 200, body = HoursView)),
    extensions(("x-problems" = json!([Kind::VersionChanged]))),
)]
pub(crate) async fn put(
    State(api): State<Api>,
    requester: Requester,
    Query(precondition): Query<Precondition>,
    Json(body): Json<HoursBody>,
) -> Result<Answer<HoursView>, Problem> {
    let hours = body.to_hours(api.read_stored().site.tabulate_zone(wall_ms()))?;
    let _saving = precondition.check(&api, read_version, &name_hours(Some(&hours))).await?;
    let mut unstarted: Vec<OrderId> = api.node().with_kitchen(|kitchen| {
        kitchen
            .orders()
            .filter(|order| order.is_scheduled && order.is_returnable())
            .map(|order| order.id.clone())
            .collect()
    });
    api.write(requester.context_from_headers()?, Command::PutHours { hours: Some(hours) }).await?;
    Ok(api.read_now(|kitchen, _| {
        unstarted.retain(|id| kitchen.order(id).is_none());
        HoursView { orders_returned: unstarted.iter().map(ToString::to_string).collect(), ..describe(kitchen) }
    }))
}

/// `DELETE /v1/kitchen/hours`: removes the opening hours, so that the kitchen is always open.
#[utoipa::path(
    delete,
    path = "/v1/kitchen/hours",
    operation_id = "remove_hours",
    tag = "kitchen",
    params(Precondition),
    request_body = Option<Word>,
    responses((status = 200, body = HoursView)),
    extensions(("x-problems" = json!([Kind::VersionChanged]))),
)]
pub(crate) async fn remove(
    State(api): State<Api>,
    requester: Requester,
    Query(precondition): Query<Precondition>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<HoursView>, Problem> {
    let _saving = precondition.check(&api, read_version, &name_hours(None)).await?;
    api.write(requester.audit_context(&said)?, Command::PutHours { hours: None }).await?;
    Ok(api.read_now(|kitchen, _| describe(kitchen)))
}

fn describe(kitchen: &Kitchen) -> HoursView {
    let orders_outside = kitchen.list_orders_outside_hours().map(|order| order.id.to_string()).collect();
    HoursView { orders_outside, version: Some(read_version(kitchen)), ..HoursView::of(kitchen.hours(), wall_ms()) }
}

fn read_version(kitchen: &Kitchen) -> String {
    name_hours(kitchen.hours())
}

/// The time zone's table is left out, because the kitchen renews it by itself.
fn name_hours(hours: Option<&Hours>) -> String {
    name_version(&hours.map(HoursBody::from))
}
