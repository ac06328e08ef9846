//! Endpoints that accept orders in other platforms' formats, and return status updates for those orders. The format conversions are in
//! `crate::import`.

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json as JsonBody};
use serde::Deserialize;
use serde_json::Value;
use utoipa::IntoParams;

use brigade_protocol as protocol;

use super::find;
use super::items::show_edited;
use super::refused_imports;
use crate::api::extract::{Client, Id, Query};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{OrderView, describe_order};
use crate::import::{
    Import, ImportError, Intent, Mapping, Platform, StatusUpdate, export_status, import_order, read_due_time, read_key,
    read_origin,
};
use crate::orders::importing::{ImportRefusal, Imported, Source};
use crate::orders::order::State as OrderState;
use crate::store::{AuditEntry, Holder, OrderRow};
use crate::{Backend, CancelError};

/// The ways in which an import can be refused.
pub(crate) const PROBLEMS: &[Kind] = &[
    Kind::UnknownRecipe,
    Kind::UnknownOption,
    Kind::SoldOut,
    Kind::IdempotencyKeyReused,
    Kind::OrderEnded,
    Kind::CapacityExceeded,
    Kind::NoKitchen,
    Kind::PointOfNoReturn,
    Kind::UnmappedLocation,
    Kind::KitchenClosed,
    Kind::OrderState,
    Kind::NoSuchKitchen,
    Kind::AllergenConflict,
];

/// A platform's message about an order.
pub(crate) struct Arrival {
    pub platform: Platform,
    /// See `Holder::owner`.
    pub owner: String,
    pub payload: Value,
    /// None if an operator retries the message.
    pub sender: Option<Holder>,
    /// An operator's decision about the conflicts with the guest's allergy.
    pub consent: refused_imports::RetryBody,
}

/// `POST /v1/imports/{id}`: places or cancels an order, using another platform's format.
///
/// The body is an order notification from Deliverect, a RetrieveOrder response from Square, or a `GET /api/orders/{id}` response from
/// TastyIgniter. The order's ID is derived from the token's name and the platform's order ID, so it is safe to repeat a request. A repeated
/// request with different content edits the order. The order is made in the kitchen that its location is mapped to.
///
/// The webhooks of Deliverect and TastyIgniter may carry their signature instead of a token. A refused import is kept under
/// `/v1/refused-imports`, and the problem's `status_update` reports the failure to the platform.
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
            description = "There is nothing to make. The order is a draft or a test, is unpaid or finished, contains only ignored products, or was cancelled before it was imported.",
        ),
    ),
    extensions(("x-problems" = json!(PROBLEMS))),
)]
pub(crate) async fn import(
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(entry): Extension<AuditEntry>,
    Id(platform): Id<Platform>,
    request: Request,
) -> Result<Response, Problem> {
    let (headers, bytes) = brigade_web::extract::body(request, &()).await?;
    let arrive = |payload| Arrival {
        platform,
        owner: client.holder.owner(),
        payload,
        sender: Some(client.holder.clone()),
        consent: Default::default(),
    };
    match brigade_web::parse_json(&headers, &bytes) {
        Ok(payload) => receive(&backend, arrive(payload), entry).await,
        Err(fault) => {
            let unreadable = arrive(serde_json::json!({ "unreadable": String::from_utf8_lossy(&bytes) }));
            Err(refused_imports::keep(&backend, unreadable, fault.into()).await?)
        }
    }
}

/// Acts on a message, and keeps it if it is refused.
pub(crate) async fn receive(backend: &Backend, arrival: Arrival, entry: AuditEntry) -> Result<Response, Problem> {
    match Box::pin(apply(backend, &arrival, entry)).await {
        Ok(response) => Ok(response),
        Err(problem) => Err(refused_imports::keep(backend, arrival, problem).await?),
    }
}

/// Returns the platform's mapping, with the menu of the kitchen that is to make this order.
pub(crate) async fn read_mapping_for(
    backend: &Backend,
    platform: Platform,
    payload: &serde_json::Value,
    owner: &str,
    id: &brigade_protocol::Id,
) -> Result<Mapping, crate::store::Error> {
    let mut mapping = super::import_groups::read_mapping(backend, platform).await?;
    let known = backend.store().order(id).await?;
    let kitchen = mapping.find_kitchen(owner, &read_origin(platform, payload)).cloned();
    let directory = backend.kitchens.directory();
    // If the location has no kitchen, the order is refused for that reason, so any menu will do.
    let own = kitchen.and_then(|id| directory.row(&id));
    for report in
        own.into_iter().chain(directory.rows().filter(|_| own.is_none())).filter_map(|row| row.report.as_ref())
    {
        report.menu.iter().for_each(|(id, offer)| mapping.menu.add_offer(id.as_str(), offer));
        report.quotes.keys().for_each(|id| mapping.menu.add_untitled(id.as_str()));
    }
    known.iter().flat_map(|row| &row.body.items).for_each(|item| mapping.menu.add_ordered(item));
    Ok(mapping)
}

async fn apply(backend: &Backend, arrival: &Arrival, entry: AuditEntry) -> Result<Response, Problem> {
    let platform = arrival.platform;
    let payload = &arrival.payload;
    let id = arrival.derive_id();
    let mapping = &read_mapping_for(backend, platform, payload, &arrival.owner, &id).await?;
    let Import { key, intent } = import_order(platform, payload, mapping)?;
    let entry = AuditEntry { object: format!("orders/{id}"), ..entry };
    match (intent, &arrival.sender) {
        (Intent::Place(mut body), sender) => {
            body.accept_allergen_conflicts = arrival.consent.accept_allergen_conflicts;
            body.accepted_conflicts.clone_from(&arrival.consent.accepted_conflicts);
            let (origin, due_wall) = (read_origin(platform, payload), read_due_time(platform, payload, mapping));
            let source =
                Source { platform, mapping, owner: &arrival.owner, origin, due_wall, is_retry: sender.is_none() };
            let imported = backend.orders.import(&source, id.clone(), *body, entry.clone().with_detail(key)).await?;
            refused_imports::forget(backend, id.clone(), source.origin.revision.unwrap_or(u64::MAX)).await?;
            Ok(match imported {
                Imported::Placed(row) => show_order(backend, StatusCode::CREATED, &row),
                Imported::Known(row) => show_edited(backend, &row).into_response(),
                Imported::Nothing => StatusCode::NO_CONTENT.into_response(),
                Imported::Emptied => {
                    cancel(backend, arrival, &id, entry.with_detail("the edit leaves no dish")).await?
                }
            })
        }
        (Intent::Ignore, _) => Ok(StatusCode::NO_CONTENT.into_response()),
        (Intent::Cancel, _) => {
            refused_imports::forget(backend, id.clone(), u64::MAX).await?;
            cancel(backend, arrival, &id, entry.with_detail("cancellation")).await
        }
    }
}

async fn cancel(
    backend: &Backend,
    arrival: &Arrival,
    id: &protocol::Id,
    entry: AuditEntry,
) -> Result<Response, Problem> {
    let cancelled = match &arrival.sender {
        Some(sender) => backend.orders.cancel_for(sender, id, entry).await,
        None => backend.orders.cancel(id, entry).await,
    };
    match cancelled {
        Err(CancelError::Unknown(_)) => Ok(StatusCode::NO_CONTENT.into_response()),
        cancelled => Ok(show_order(backend, StatusCode::OK, &cancelled?)),
    }
}

impl Arrival {
    /// Derives an order ID from the owner and the platform's key. The owner is included because each shop installation numbers its orders
    /// from 1. A payload that names no order is its own key.
    pub(crate) fn derive_id(&self) -> protocol::Id {
        let key = read_key(self.platform, &self.payload).unwrap_or_else(|| self.payload.to_string());
        let digest = brigade_host::secret::digest(&format!("{key} {}", self.owner));
        format!("{}-{digest:.24}", self.platform.as_str()).parse().expect("the name and the digits form a valid ID")
    }
}

fn show_order(backend: &Backend, status: StatusCode, row: &OrderRow) -> Response {
    (status, JsonBody(describe_order(row, backend))).into_response()
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ExportQuery {
    /// The order's current version in Square. Not needed for other platforms.
    version: Option<u64>,
}

/// `GET /v1/orders/{id}/export`: returns the status of an imported order, as a request that you can send to the order's platform.
///
/// For an order whose import was refused, the request reports the failure.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/export",
    operation_id = "export_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID."), ExportQuery),
    responses((status = 200, body = StatusUpdate)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Invalid]))),
)]
pub(crate) async fn export(
    State(backend): State<Backend>,
    Client(client): Client,
    Id(id): Id<protocol::Id>,
    Query(query): Query<ExportQuery>,
) -> Result<JsonBody<StatusUpdate>, Problem> {
    let row = match find(&backend, &client, &id).await {
        Err(unknown) if unknown.kind() == Kind::UnknownOrder => {
            let sees_all = client.holder.scope().is_none() && client.group().is_none();
            let refused = backend.store().find_refused_import(&id).await?;
            let refused =
                refused.filter(|refused| sees_all || refused.client == client.holder.owner()).ok_or(unknown)?;
            return Ok(JsonBody(write_status(
                &backend,
                &refused.reference,
                OrderState::Failed,
                &refused.reason,
                query.version,
            )?));
        }
        found => found?,
    };
    // Export the reason only for failed orders. For other orders, the field only records why a kitchen returned the order.
    let reason = if row.standing.state.classic() == "failed" { row.reason.as_str() } else { "" };
    Ok(JsonBody(write_status(&backend, &row.body.reference, row.standing.state, reason, query.version)?))
}

pub(crate) fn write_status(
    backend: &Backend,
    reference: &str,
    state: OrderState,
    reason: &str,
    version: Option<u64>,
) -> Result<StatusUpdate, ImportError> {
    let statuses = backend.options().imports.get(&Platform::TastyIgniter).map(|mapping| mapping.statuses.clone());
    export_status(reference, state, reason, version, &statuses.unwrap_or_default())
}

impl From<ImportError> for Problem {
    fn from(error: ImportError) -> Self {
        match &error {
            ImportError::UnknownDish(name) => Self::new(Kind::UnknownRecipe, &error).with("recipe", name.as_str()),
            ImportError::UnknownChoice { .. } => Self::new(Kind::UnknownOption, error),
            _ => Self::new(Kind::Invalid, error),
        }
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
