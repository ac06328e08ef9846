//! Endpoints that accept orders in other platforms' formats, and return status updates for those orders. The format conversions are in
//! `crate::import`.

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json as JsonBody};
use serde::Deserialize;
use serde_json::Value;
use utoipa::IntoParams;

use brigade_protocol as protocol;

use super::extract::{Client, Id, Json, Query};
use super::items::show_edited;
use super::orders::find;
use super::problems::{Kind, Problem};
use super::views::OrderView;
use crate::import::{
    Import, ImportError, Intent, Mapping, Platform, StatusUpdate, export_status, import_order, read_origin,
};
use crate::orders::importing::{ImportRefusal, Imported, Source};
use crate::store::{AuditEntry, OrderRow};
use crate::{Backend, CancelError};

/// `POST /v1/imports/{id}`: places or cancels an order, using another platform's format.
///
/// The body is an order notification from Deliverect, a RetrieveOrder response from Square, or a `GET /api/orders/{id}` response from
/// TastyIgniter. The order's ID is derived from the token's name and the platform's order ID, so it is safe to repeat a request. A repeated
/// request with different content edits the order. The order is made in the kitchen that its location is mapped to.
#[utoipa::path(
    post,
    path = "/v1/imports/{id}",
    operation_id = "import_order",
    tag = "orders",
    params(("id" = inline(Platform), Path, description = "Name of the platform.")),
    request_body = Object,
    responses(
        (status = 201, body = OrderView, description = "The order was placed."),
        (status = 200, body = OrderView, description = "The order already exists, or its cancellation was requested."),
        (status = 202, body = OrderView, description = "The order was edited on the platform, and its kitchen has yet to confirm the edit."),
        (
            status = 204,
            description = "There is nothing to make. The order is a draft, is unpaid or finished, contains only ignored products, or was cancelled before it was imported.",
        ),
    ),
    extensions(("x-problems" = json!([
        Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::IdempotencyKeyReused, Kind::OrderEnded,
        Kind::CapacityExceeded, Kind::NoKitchen, Kind::PointOfNoReturn, Kind::UnmappedLocation, Kind::KitchenClosed, Kind::OrderState,
        Kind::NoSuchKitchen,
    ]))),
)]
pub async fn import(
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(entry): Extension<AuditEntry>,
    Id(platform): Id<Platform>,
    Json(payload): Json<Value>,
) -> Result<Response, Problem> {
    let none = Mapping::default();
    let mapping = backend.options().imports.get(&platform).unwrap_or(&none);
    let Import { key, intent } = import_order(platform, &payload, mapping)?;
    let owner = client.holder.owner();
    let id = derive_id(&key, &owner);
    let entry = AuditEntry { object: format!("orders/{id}"), ..entry };
    match intent {
        Intent::Place(body) => {
            let source = Source { platform, mapping, owner: &owner, origin: read_origin(platform, &payload) };
            Ok(match backend.import(&source, id, *body, entry.with_detail(key)).await? {
                Imported::Placed(row) => show_order(&backend, StatusCode::CREATED, &row),
                Imported::Known(row) => show_edited(&backend, &row).into_response(),
                Imported::Nothing => StatusCode::NO_CONTENT.into_response(),
            })
        }
        Intent::Ignore => Ok(StatusCode::NO_CONTENT.into_response()),
        Intent::Cancel => match backend.cancel_for(&client.holder, &id, entry.with_detail("cancellation")).await {
            Err(CancelError::Unknown(_)) => Ok(StatusCode::NO_CONTENT.into_response()),
            cancelled => Ok(show_order(&backend, StatusCode::OK, &cancelled?)),
        },
    }
}

/// Derives an order ID from the owner and the platform's order key. The owner is included because each shop installation numbers its orders
/// from 1, so keys are not unique across shops.
fn derive_id(key: &str, owner: &str) -> protocol::Id {
    let (platform, digest) =
        (key.split('/').next().unwrap_or_default(), brigade_net::secret::digest(&format!("{key} {owner}")));
    format!("{platform}-{digest:.24}").parse().expect("the name and the digits form a valid ID")
}

fn show_order(backend: &Backend, status: StatusCode, row: &OrderRow) -> Response {
    (status, JsonBody(OrderView::of(row, backend))).into_response()
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ExportQuery {
    /// The order's current version in Square. Not needed for other platforms.
    version: Option<u64>,
}

/// `GET /v1/orders/{id}/export`: returns the status of an imported order, as a request that you can send to the order's platform.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/export",
    operation_id = "export_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID."), ExportQuery),
    responses((status = 200, body = StatusUpdate)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Invalid]))),
)]
pub async fn export(
    State(backend): State<Backend>,
    Client(client): Client,
    Id(id): Id<protocol::Id>,
    Query(query): Query<ExportQuery>,
) -> Result<JsonBody<StatusUpdate>, Problem> {
    let row = find(&backend, &client, &id).await?;
    // Export the reason only for failed orders. For other orders, the field only records why a kitchen returned the order.
    let reason = if row.standing.state.classic() == "failed" { row.reason.as_str() } else { "" };
    Ok(JsonBody(export_status(&row.body.reference, row.standing.state, reason, query.version)?))
}

impl From<ImportError> for Problem {
    fn from(error: ImportError) -> Self {
        Self::new(Kind::Invalid, error)
    }
}

impl From<ImportRefusal> for Problem {
    fn from(refusal: ImportRefusal) -> Self {
        match refusal {
            ImportRefusal::Invalid(why) => Self::new(Kind::Invalid, why),
            ImportRefusal::Unmapped(why) => Self::new(Kind::UnmappedLocation, why),
            ImportRefusal::Place(error) => error.into(),
            ImportRefusal::Change(error) => error.into(),
            ImportRefusal::Store(error) => error.into(),
        }
    }
}
