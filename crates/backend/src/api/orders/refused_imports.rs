//! Keeps refused imports, and lets an operator list, retry and remove them.

use axum::extract::State;
use axum::response::Response;
use axum::{Extension, Json as JsonBody};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use brigade_api::backend::import::RefusedImportView;
use brigade_api::{Items, rfc3339};
use brigade_protocol as protocol;
use brigade_protocol::allergens::Conflict;

use super::imports::{Arrival, PROBLEMS, receive, write_status};
use crate::Backend;
use crate::api::extract::{Id, MaybeJson, Operator};
use crate::api::problems::{Kind, Problem};
use crate::api::views::OrderView;
use crate::import::{ImportError, Intent, import_order, is_square_event, read_origin, read_reference};
use crate::input::make_printable;
use crate::orders::order::State as OrderState;
use crate::orders::refusals::{extract_conflicts, parse_conflicts};
use crate::store::{self, AuditEntry, Connection, Error, RefusedImport};

const REASON_CHARS_MAX: usize = 500;

/// Stores a refused import, and raises an escalation. Returns the refusal, with the order's ID and the update for its platform.
pub(crate) async fn keep(backend: &Backend, arrival: Arrival, problem: Problem) -> Result<Problem, Error> {
    // After a storage error, the order may exist. A late cancellation and an event contain nothing to make.
    if matches!(problem.kind(), Kind::Storage | Kind::PointOfNoReturn) || is_square_event(&arrival.payload) {
        return Ok(problem);
    }
    let (id, Arrival { platform, owner: client, payload, .. }) = (arrival.derive_id(), arrival);
    let (reference, revision) =
        (read_reference(platform, &payload).unwrap_or_default(), read_origin(platform, &payload).revision);
    let reason = make_printable(problem.detail(), REASON_CHARS_MAX);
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
    backend.store().write(move |c| Box::pin(keep_and_escalate(c, import))).await?;
    Ok(problem)
}

async fn keep_and_escalate(connection: &mut Connection, import: RefusedImport) -> Result<(), Error> {
    let fate = if store::keep_refused_import(connection, &import).await? {
        "refused"
    } else {
        "refused, and there is no room to keep it"
    };
    let detail = format!("An import was {fate}: {}. See `brigade ctl imports`", import.reason);
    store::add_own_escalation(connection, import.platform.as_str(), &detail, import.wall).await
}

/// Removes a kept import that this revision of its order has replaced.
pub(crate) async fn forget(backend: &Backend, id: protocol::Id, revision: u64) -> Result<(), Error> {
    if backend.store().find_refused_import(&id).await?.is_none() {
        return Ok(());
    }
    backend.store().write(move |c| Box::pin(store::remove_refused_import(c, id, revision))).await
}

/// `GET /v1/refused-imports`: lists the latest 1,000 refused imports, newest first.
#[utoipa::path(
    get,
    path = "/v1/refused-imports",
    operation_id = "list_refused_imports",
    tag = "orders",
    responses((status = 200, body = Items<RefusedImportView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Items<RefusedImportView>>, Problem> {
    Ok(JsonBody(Items { items: backend.store().list_refused_imports().await?.into_iter().map(describe).collect() }))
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
