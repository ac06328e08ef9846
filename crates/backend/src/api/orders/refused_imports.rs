//! Keeps refused imports, and lets an operator list, retry, remove and erase them.

use std::ops::Range;

use axum::extract::State;
use axum::response::Response;
use axum::{Extension, Json as JsonBody};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use brigade_api::backend::import::RefusedImportView;
use brigade_api::{Items, rfc3339};
use brigade_protocol as protocol;
use brigade_protocol::allergens::Conflict;
use brigade_types::Ticket;
use brigade_web::search::Search;

use super::imports::{Arrival, PROBLEMS, receive, write_status};
use crate::Backend;
use crate::api::extract::{Id, MaybeJson, Operator, Query};
use crate::api::problems::{Kind, Problem};
use crate::api::views::OrderView;
use crate::import::{ImportError, Intent, import_order, is_square_event, read_origin, read_reference};
use crate::input::make_printable;
use crate::orders::order::State as OrderState;
use crate::orders::refusals::{extract_conflicts, parse_conflicts};
use crate::store::{self, AuditEntry, Connection, Error, RefusedImport};

const REASON_CHARS_MAX: usize = 500;
/// The refusals whose reasons never quote the guest. Only these may stand in an escalation, which reaches the alerts and is never erased.
const IMPERSONAL: [Kind; 8] = [
    Kind::UnknownRecipe,
    Kind::UnknownOption,
    Kind::SoldOut,
    Kind::CapacityExceeded,
    Kind::NoKitchen,
    Kind::UnmappedLocation,
    Kind::KitchenClosed,
    Kind::NoSuchKitchen,
];

/// Stores a refused import, and raises an escalation. Returns the refusal, with the order's ID and the update for its platform.
pub(crate) async fn keep(backend: &Backend, arrival: Arrival, problem: Problem) -> Result<Problem, Error> {
    // After a storage error, the order may exist. A late cancellation and an event contain nothing to make.
    if matches!(problem.kind(), Kind::Storage | Kind::PointOfNoReturn) || is_square_event(&arrival.payload) {
        return Ok(problem);
    }
    let (id, Arrival { platform, owner: client, payload, .. }) = (arrival.derive_id(), arrival);
    // A late message must not bring an erased guest back.
    if backend.store().is_erased(&id).await?
        || backend.store().order(&id).await?.is_some_and(|row| row.amendment.is_erased)
    {
        return Ok(problem);
    }
    let (reference, revision) =
        (read_reference(platform, &payload).unwrap_or_default(), read_origin(platform, &payload).revision);
    let reason = make_printable(problem.detail(), REASON_CHARS_MAX);
    let cause =
        if IMPERSONAL.contains(&problem.kind()) { reason.clone() } else { "a person must look at it".to_owned() };
    let mut problem = problem.with("order", id.as_str());
    // If only an edit is refused, the order itself has not failed.
    if backend.store().order(&id).await?.is_none()
        && let Ok(update) = write_status(backend, &reference, OrderState::Failed, &reason, revision)
    {
        problem = problem.with("status_update", json!(update));
    }
    let import = RefusedImport {
        id,
        platform,
        client,
        reference,
        revision: revision.unwrap_or(0),
        payload,
        reason,
        wall: backend.core.now().wall,
    };
    backend.store().write(move |c| Box::pin(keep_and_escalate(c, import, cause))).await?;
    Ok(problem)
}

async fn keep_and_escalate(connection: &mut Connection, import: RefusedImport, cause: String) -> Result<(), Error> {
    let fate = if store::keep_refused_import(connection, &import).await? {
        "refused"
    } else {
        "refused, and there is no room to keep it"
    };
    let detail = format!("An import was {fate}: {cause}. See `brigade ctl imports`");
    store::add_own_escalation(connection, import.platform.as_str(), &detail, import.wall).await
}

/// Removes a kept import that this revision of its order has replaced.
pub(crate) async fn forget(backend: &Backend, id: protocol::Id, revision: u64) -> Result<(), Error> {
    if backend.store().find_refused_import(&id).await?.is_none() {
        return Ok(());
    }
    backend.store().write(move |c| Box::pin(store::remove_refused_import(c, id, revision))).await
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Return only imports whose message has these words, or this phone number.
    #[param(max_length = 100)]
    search: Option<String>,
}

/// A refused message may be unreadable, so any of its texts may be the guest's name or phone number.
fn is_found(import: &RefusedImport, search: &Search) -> bool {
    let texts = list_texts(&import.payload);
    let ticket =
        Ticket { guest_name: texts.join(" ").into(), reference: import.reference.clone(), ..Ticket::default() };
    search.matches(import.id.as_str(), None, &ticket, "")
        || texts.iter().any(|text| search.matches("", None, &Ticket::default(), text))
}

fn list_texts(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(list_texts).collect(),
        Value::Object(fields) => fields.values().flat_map(list_texts).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

/// `GET /v1/refused-imports`: lists the latest 1,000 refused imports, newest first.
#[utoipa::path(
    get,
    path = "/v1/refused-imports",
    operation_id = "list_refused_imports",
    tag = "orders",
    params(ListQuery),
    responses((status = 200, body = Items<RefusedImportView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Query(query): Query<ListQuery>,
) -> Result<JsonBody<Items<RefusedImportView>>, Problem> {
    let search = Search::parse(query.search.as_deref()).map_err(|why| Problem::new(Kind::BadQuery, why))?;
    let found = match search.is_empty() {
        true => backend.store().list_refused_imports().await?,
        false => backend.store().search_refused_imports(|import| is_found(import, &search)).await?,
    };
    Ok(JsonBody(Items { items: found.into_iter().map(describe).collect() }))
}

/// A refused import, with the question that a person can answer.
#[derive(Serialize, ToSchema)]
pub(crate) struct RefusedOrder {
    #[serde(flatten)]
    import: RefusedImportView,
    /// The first option group whose meaning is unknown. Answer with `POST /v1/import-groups`.
    #[serde(skip_serializing_if = "Option::is_none")]
    unknown_group: Option<String>,
    /// Allergens that the guest avoids. Omitted if the message can't be translated yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    avoid_allergens: Option<Vec<String>>,
    /// The conflicts with the guest's allergy in English, if the last try was refused for them.
    #[serde(skip_serializing_if = "Option::is_none")]
    allergen_conflicts: Option<String>,
    /// The same conflicts, as `accepted_conflicts` takes them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conflicts: Vec<Conflict>,
}

/// The decision that comes with a retry.
#[derive(Default, Deserialize, ToSchema)]
pub(crate) struct RetryBody {
    /// Make the order even if a dish conflicts with the guest's allergy. The decision is recorded.
    #[serde(default)]
    pub accept_allergen_conflicts: bool,
    /// Accept only these of the import's `conflicts`.
    #[serde(default)]
    #[schema(value_type = Vec<Conflict>)]
    pub accepted_conflicts: std::collections::BTreeSet<Conflict>,
}

/// `GET /v1/refused-imports/{id}`: returns a refused import with its payload.
#[utoipa::path(
    get,
    path = "/v1/refused-imports/{id}",
    operation_id = "show_refused_import",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID.")),
    responses((status = 200, body = RefusedOrder)),
    extensions(("x-problems" = json!([Kind::UnknownImport]))),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<RefusedOrder>, Problem> {
    let import = find(&backend, &id).await?;
    let mapping =
        super::imports::read_mapping_for(&backend, import.platform, &import.payload, &import.client, &id).await?;
    let (unknown_group, avoid_allergens) =
        match import_order(import.platform, &import.payload, &mapping).map(|read| read.intent) {
            Ok(Intent::Place(body)) => {
                (None, Some(body.avoid_allergens.allergens.iter().map(ToString::to_string).collect()))
            }
            Err(ImportError::UnknownGroup(name)) => (Some(name), None),
            Ok(Intent::Cancel | Intent::Ignore) | Err(_) => (None, None),
        };
    let allergen_conflicts = extract_conflicts(&import.reason).map(str::to_owned);
    let conflicts = allergen_conflicts.as_deref().map(parse_conflicts).unwrap_or_default();
    Ok(JsonBody(RefusedOrder {
        import: describe(import),
        unknown_group,
        avoid_allergens,
        allergen_conflicts,
        conflicts,
    }))
}

/// `POST /v1/refused-imports/{id}/retry`: imports the payload again, for the shop that sent it.
///
/// An order whose time has passed is made at once.
#[utoipa::path(
    post,
    path = "/v1/refused-imports/{id}/retry",
    operation_id = "retry_refused_import",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID.")),
    request_body(content = Option<RetryBody>),
    responses(
        (status = 201, body = OrderView, description = "The order was placed."),
        (status = 200, body = OrderView, description = "The order already exists."),
        (status = 202, body = OrderView, description = "The kitchen has yet to confirm the edit."),
        (status = 204, description = "There is nothing to make."),
    ),
    extensions(("x-problems" = json!(([PROBLEMS, &[Kind::UnknownImport]].concat())))),
)]
pub(crate) async fn retry(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(consent): MaybeJson<RetryBody>,
) -> Result<Response, Problem> {
    let RefusedImport { platform, client: owner, payload, revision, .. } = find(&backend, &id).await?;
    let response = receive(&backend, Arrival { platform, owner, payload, sender: None, consent }, entry).await?;
    forget(&backend, id, revision).await?;
    Ok(response)
}

/// `DELETE /v1/refused-imports/{id}`: removes a refused import that has been settled in another way.
#[utoipa::path(
    delete,
    path = "/v1/refused-imports/{id}",
    operation_id = "remove_refused_import",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID.")),
    responses((status = 200, body = RefusedImportView)),
    extensions(("x-problems" = json!([Kind::UnknownImport]))),
)]
pub(crate) async fn remove(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<RefusedImportView>, Problem> {
    let import = find(&backend, &id).await?;
    backend.store().write(move |c| Box::pin(remove_and_audit(c, id, entry))).await?;
    Ok(JsonBody(describe(import)))
}

/// `POST /v1/refused-imports/{id}/erasure`: erases the guest of an import that never became an order.
///
/// The import is removed, also from the backend's backups, and no later message about it is kept.
#[utoipa::path(
    post,
    path = "/v1/refused-imports/{id}/erasure",
    operation_id = "erase_refused_import",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID.")),
    responses((status = 200, body = RefusedImportView, description = "The import, without its payload and its reason.")),
    extensions(("x-problems" = json!([Kind::UnknownImport, Kind::OrderState]))),
)]
pub(crate) async fn erase(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<RefusedImportView>, Problem> {
    let import = find(&backend, &id).await?;
    if let Some(row) = backend.store().order(&id).await? {
        let problem = Problem::new(Kind::OrderState, format!("this import is an edit of order {id}: erase that order"));
        return Err(problem.with("order_status", row.standing.state.as_str()));
    }
    let (refused_wall, wall) = (import.wall, backend.core.now().wall);
    backend.store().write(move |c| Box::pin(erase_and_audit(c, id, entry, refused_wall..wall))).await?;
    Ok(JsonBody(describe(RefusedImport { payload: json!(null), reason: String::new(), ..import })))
}

async fn erase_and_audit(
    connection: &mut Connection,
    id: protocol::Id,
    entry: AuditEntry,
    kept: Range<u64>,
) -> Result<(), Error> {
    store::add_audit(connection, &entry).await?;
    store::remove_traces(connection, id.as_str()).await?;
    store::remember_erasure(connection, id.as_str(), kept.start, kept.end).await
}

async fn remove_and_audit(connection: &mut Connection, id: protocol::Id, entry: AuditEntry) -> Result<(), Error> {
    store::remove_refused_import(connection, id, u64::MAX).await?;
    store::add_audit(connection, &entry).await
}

async fn find(backend: &Backend, id: &protocol::Id) -> Result<RefusedImport, Problem> {
    let unknown =
        || Problem::new(Kind::UnknownImport, format!("there is no refused import {id}: see /v1/refused-imports"));
    backend.store().find_refused_import(id).await?.ok_or_else(unknown)
}

fn describe(
    RefusedImport { id, platform, client, reference, payload, reason, wall, .. }: RefusedImport,
) -> RefusedImportView {
    RefusedImportView {
        id: id.to_string(),
        platform: platform.as_str().to_owned(),
        client,
        reference,
        reason,
        refused_at: rfc3339(wall),
        payload,
    }
}
