//! Shows head office what each kitchen has reported about its problems, its nodes and its copies.

use axum::Json as JsonBody;
use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_api::Items;
use brigade_api::backend::health::KitchenHealthView;
use brigade_protocol::Id;

use crate::Backend;
use crate::api::extract::{Operator, Query};
use crate::kitchens::directory::Listing;
use crate::orders::routing::KitchenState;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct HealthQuery {
    /// Only this kitchen.
    kitchen: Option<Id>,
}

/// `GET /v1/kitchen-problems`: lists each kitchen's lasting problems, its nodes with their releases, and the time of its newest copy.
///
/// A problem appears after 15 to 30 seconds, and disappears once it has stayed away, as in the kitchen's alerts.
#[utoipa::path(
    get,
    path = "/v1/kitchen-problems",
    operation_id = "list_kitchen_problems",
    tag = "kitchens",
    params(HealthQuery),
    responses((status = 200, body = Items<KitchenHealthView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Query(query): Query<HealthQuery>,
) -> JsonBody<Items<KitchenHealthView>> {
    let is_wanted = |id: &Id| operator.covers(id) && query.kitchen.as_ref().is_none_or(|wanted| wanted == id);
    let describe = |kitchen: Listing<'_>| {
        let mut view = KitchenHealthView::default();
        view.kitchen = kitchen.id().to_string();
        view.reachable = kitchen.row.report.is_some() && kitchen.state != KitchenState::Unreachable;
        view.poll_failure =
            backend.exchange.poll_failures.lock().get(kitchen.id()).filter(|_| !view.reachable).cloned();
        view.health = kitchen.row.health.clone().unwrap_or_default();
        view
    };
    let directory = backend.kitchens.directory();
    let wanted = directory.list(backend.options(), backend.core.now()).filter(|kitchen| is_wanted(kitchen.id()));
    JsonBody(Items { items: wanted.map(describe).collect() })
}
