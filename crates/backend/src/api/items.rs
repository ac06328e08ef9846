//! Endpoint to change the items of an order.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};

use crate::Backend;
use crate::orders::new_order::NewOrder;
use crate::store::{AuditEntry, OrderRow};
use brigade_api::backend::order::ItemsBody;
use brigade_protocol as protocol;

use super::extract::{Client, Id, Json};
use super::orders::find;
use super::problems::{Kind, Problem};
use super::views::OrderView;

/// `PUT /v1/orders/{id}/items`: asks the kitchen to add items, or to change or remove items that have not been started.
#[utoipa::path(
    put,
    path = "/v1/orders/{id}/items",
    operation_id = "change_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    request_body = ItemsBody,
    responses(
        (
            status = 202,
            body = OrderView,
            description = "The change is awaiting the kitchen's confirmation. Poll the order until `requested_items` is null.",
        ),
        (status = 200, body = OrderView, description = "The order's items match the request. No change is pending."),
    ),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::OrderState, Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut]))),
)]
pub async fn replace_items(
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(body): Json<ItemsBody>,
) -> Result<(StatusCode, JsonBody<OrderView>), Problem> {
    if let Some(fault) =
        [&body.items].into_iter().chain(&body.previous_items).find_map(|list| NewOrder::find_item_fault(list))
    {
        return Err(Problem::new(Kind::Invalid, fault));
    }
    let row = find(&backend, &client, &id).await?;
    backend.check_added_items(&row, &body.items)?;
    if row.standing.owner().is_some_and(|kitchen| !backend.supports_changes(kitchen)) {
        return Err(refuse(&row, "its kitchen must be upgraded before it can change orders"));
    }
    let (row, refusal) = backend.request_items(&id, body.items, body.previous_items, entry).await?;
    if let Some(hint) = refusal {
        return Err(refuse(&row, hint));
    }
    let status = if row.find_pending_change().is_some() { StatusCode::ACCEPTED } else { StatusCode::OK };
    Ok((status, JsonBody(OrderView::of(&row, &backend))))
}

fn refuse(row: &OrderRow, hint: &str) -> Problem {
    let state = row.standing.state.as_str();
    Problem::new(Kind::OrderState, format!("order {} is {state}: {hint}", row.id)).with("order_status", state)
}
