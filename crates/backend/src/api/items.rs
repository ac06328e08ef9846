//! Endpoints to edit an order, and to change its items.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::orders::new_order::NewOrder;
use crate::store::{AuditEntry, OrderRow};
use crate::{Backend, OrderEdit};
use brigade_api::backend::order::ItemsBody;
use brigade_api::fields::read_nullable;
use brigade_protocol as protocol;
use brigade_protocol::allergens::read_avoided;
use brigade_protocol::dish::Allergens;
use brigade_protocol::item::{Item, read_optional_items};
use brigade_types::text::read_optional_line;
use brigade_web::Timestamp;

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
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::OrderState, Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::CapacityExceeded, Kind::NoKitchen, Kind::AllergenConflict]))),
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
    let edit = OrderEdit { items: Some(body.items), previous_items: body.previous_items, ..OrderEdit::default() };
    let row = backend.edit_order(&find(&backend, &client, &id).await?, edit, entry).await?;
    Ok(show_edited(&backend, &row))
}

brigade_api::define_edit_body! {
    /// Further allergens that the guest avoids. None is ever removed.
    #[serde(default, deserialize_with = "read_avoided")]
    #[schema(value_type = Vec<String>)]
    avoid_allergens: Allergens,
    /// Accept all conflicts that the order has after this edit. The decision is recorded.
    #[serde(default)]
    accept_allergen_conflicts: bool,
}

/// `PATCH /v1/orders/{id}`: asks the kitchen to edit the time, the note, the allergy or the items of an order.
///
/// The time can be edited until the first pizza is started, and the note and the allergy until the hand-out. The order stays in its kitchen.
#[utoipa::path(
    patch,
    path = "/v1/orders/{id}",
    operation_id = "edit_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    request_body = EditBody,
    responses(
        (
            status = 202,
            body = OrderView,
            description = "The edit is awaiting the kitchen's confirmation. Poll the order until `requested_items` is null.",
        ),
        (status = 200, body = OrderView, description = "The order matches the request. No edit is pending."),
    ),
    extensions(("x-problems" = json!([
        Kind::UnknownOrder, Kind::OrderState, Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::KitchenClosed,
        Kind::CapacityExceeded, Kind::NoKitchen, Kind::AllergenConflict,
    ]))),
)]
pub async fn edit(
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(EditBody { items, note, ready_at, avoid_allergens, accept_allergen_conflicts }): Json<EditBody>,
) -> Result<(StatusCode, JsonBody<OrderView>), Problem> {
    let note_fault = note.as_deref().and_then(|note| protocol::item::check_note(note).err());
    if let Some(fault) = note_fault.or_else(|| NewOrder::find_item_fault(items.as_ref()?)) {
        return Err(Problem::new(Kind::Invalid, fault));
    }
    let is_mixed = !avoid_allergens.is_empty() && (items.is_some() || ready_at.is_some());
    let ready_wall = ready_at.map(|time| time.map(|time| time.0));
    let edit =
        OrderEdit { items, note, ready_wall, avoid_allergens, accept_allergen_conflicts, ..OrderEdit::default() };
    let edited = backend.edit_order(&find(&backend, &client, &id).await?, edit, entry).await;
    let row = edited.map_err(|error| Problem::from(error).warn_of_lost_allergy(is_mixed))?;
    Ok(show_edited(&backend, &row))
}

pub(super) fn show_edited(backend: &Backend, row: &OrderRow) -> (StatusCode, JsonBody<OrderView>) {
    let view = OrderView::of(row, backend);
    (if view.requested_items.is_some() { StatusCode::ACCEPTED } else { StatusCode::OK }, JsonBody(view))
}
