//! Endpoints to edit an order, and to change its items.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};

use crate::orders::new_order::NewOrder;
use crate::store::{AuditEntry, OrderRow};
use crate::{Backend, OrderEdit};
use brigade_api::allergy::{Avoided, check_fields};
use brigade_api::backend::order::ItemsBody;
use brigade_api::kitchen::placing::{EditBody, choose_time};
use brigade_protocol as protocol;
use brigade_protocol::allergens::Allergy;

use super::find;
use crate::api::extract::{Client, Id, Json};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{OrderView, describe_order};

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
pub(crate) async fn replace_items(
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
    let row = backend.orders.edit_order(&find(&backend, &client, &id).await?, edit, entry).await?;
    Ok(show_edited(&backend, &row))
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
pub(crate) async fn edit(
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(body): Json<EditBody>,
) -> Result<(StatusCode, JsonBody<OrderView>), Problem> {
    let EditBody { items, note, ready_at, avoid_by_item, accepted_conflicts, staff_note, .. } = body;
    let ready_at = choose_time(ready_at, body.asap).map_err(|why| Problem::new(Kind::Invalid, why))?;
    let note_fault = note.as_deref().and_then(|note| protocol::item::check_note(note).err());
    if let Some(fault) = note_fault.or_else(|| NewOrder::find_item_fault(items.as_ref()?)) {
        return Err(Problem::new(Kind::Invalid, fault));
    }
    check_fields(items.as_deref(), &avoid_by_item, &accepted_conflicts, staff_note.as_deref())
        .map_err(|why| Problem::new(Kind::Invalid, why))?;
    let edit = OrderEdit {
        items,
        note,
        ready_wall: ready_at.map(|time| time.map(|time| time.0)),
        unread: body.avoid_allergens.list_words(&avoid_by_item),
        avoid_allergens: body.avoid_allergens.allergens,
        accept_allergen_conflicts: body.accept_allergen_conflicts,
        avoid_by_item: Avoided::list_allergens(&avoid_by_item),
        accepted_conflicts,
        staff_note,
        ..OrderEdit::default()
    };
    let is_written = Allergy::default().read_notes(edit.note.as_deref().unwrap_or_default(), &[]);
    let is_mixed = (is_written || edit.names_allergy()) && (edit.items.is_some() || edit.ready_wall.is_some());
    let edited = backend.orders.edit_order(&find(&backend, &client, &id).await?, edit, entry).await;
    let row = edited.map_err(|error| Problem::from(error).warn_of_lost_allergy(is_mixed))?;
    Ok(show_edited(&backend, &row))
}

pub(crate) fn show_edited(backend: &Backend, row: &OrderRow) -> (StatusCode, JsonBody<OrderView>) {
    let view = describe_order(row, backend);
    (if view.requested_items.is_some() { StatusCode::ACCEPTED } else { StatusCode::OK }, JsonBody(view))
}
