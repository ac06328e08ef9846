//! Lets head office finish the upgrade of many kitchens at once.

use axum::extract::State;
use axum::{Extension, Json as JsonBody};

use brigade_api::Items;
use brigade_api::backend::health::{FinishBody, OrderedFinishView};
use brigade_protocol::Id;

use crate::Backend;
use crate::api::extract::{Json, Operator};
use crate::api::problems::{Kind, Problem};
use crate::kitchens::directory::Listing;
use crate::store::{self, AuditEntry};

/// `POST /v1/kitchen-upgrades/finish`: orders kitchens to switch to their new release's rules, which ends their way back.
///
/// Only a kitchen that reports `finishable_rules` gets the order, and only for those rules. It takes and keeps a backup first.
#[utoipa::path(
    post,
    path = "/v1/kitchen-upgrades/finish",
    operation_id = "finish_kitchen_upgrades",
    tag = "kitchens",
    request_body = FinishBody,
    responses((status = 200, body = Items<OrderedFinishView>)),
)]
pub(crate) async fn finish(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Json(body): Json<FinishBody>,
) -> Result<JsonBody<Items<OrderedFinishView>>, Problem> {
    entry.object = match (&body.group, &body.kitchen, body.all) {
        (Some(group), None, false) => format!("groups/{group}"),
        (None, Some(kitchen), false) => format!("kitchens/{kitchen}"),
        (None, None, true) => "kitchens".to_owned(),
        _ => return Err(Problem::new(Kind::Invalid, "give exactly one of group, kitchen and all")),
    };
    let is_chosen = |kitchen: &Listing<'_>| {
        let is_in_group = body.group.as_ref().is_some_and(|group| kitchen.profile.groups.contains(group));
        operator.covers(kitchen.id()) && (body.all || is_in_group || body.kitchen.as_ref() == Some(kitchen.id()))
    };
    let find_rules = |kitchen: Listing<'_>| {
        (kitchen.id().clone(), kitchen.row.health.as_ref().and_then(|health| health.finishable_rules))
    };
    let now = backend.core.now();
    let chosen: Vec<(Id, Option<u32>)> =
        backend.kitchens.directory().list(backend.options(), now).filter(is_chosen).map(find_rules).collect();
    if chosen.is_empty() {
        return Err(Problem::new(Kind::Invalid, format!("{} has no kitchen: see /v1/kitchens", entry.object)));
    }
    let orders: Vec<(Id, u32)> = chosen.iter().filter_map(|(id, rules)| Some((id.clone(), (*rules)?))).collect();
    backend.store().write(move |c| Box::pin(store::order_switches(c, orders, entry))).await?;
    backend.kitchens.refresh().await?;
    let items = chosen.into_iter().map(|(id, rules)| OrderedFinishView::new(id.to_string(), rules)).collect();
    Ok(JsonBody(Items { items }))
}
