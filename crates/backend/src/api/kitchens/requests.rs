//! Lets head office call a kitchen's own API.

use axum::extract::State;
use axum::{Extension, Json as JsonBody};

use brigade_protocol as protocol;
use brigade_protocol::relay::{KitchenCall, RelaySender, RelayedResponse};

use crate::Backend;
use crate::api::extract::{Id, Json, Operator};
use crate::api::problems::{Kind, Problem};
use crate::exchange::relay::RelayError;
use crate::orders::routing::KitchenState;
use crate::store::AuditEntry;

/// Eight requests must fit into an answer beside its orders.
const BODY_BYTES_MAX: usize = 16 << 10;

/// `POST /v1/kitchens/{id}/requests`: sends a request to the kitchen's own API, and returns the response.
///
/// The request runs at most once, and only within ten seconds. The kitchen accepts only the routes that docs/operate/head-office.md lists.
#[utoipa::path(
    post,
    path = "/v1/kitchens/{id}/requests",
    operation_id = "relay_request",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    request_body = KitchenCall,
    responses((status = 200, body = RelayedResponse, description = "The kitchen has responded. Its own status is in the body.")),
    extensions(("x-problems" = json!([Kind::UnknownKitchen, Kind::KitchenUnreachable, Kind::OutcomeUnknown]))),
)]
pub(crate) async fn relay(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(call): Json<KitchenCall>,
) -> Result<JsonBody<RelayedResponse>, Problem> {
    if !call.is_valid() || call.body.to_string().len() > BODY_BYTES_MAX {
        let detail =
            "give the method GET, POST, PUT or DELETE, a path that begins with /v1/, and a body of at most 16 KiB";
        return Err(Problem::new(Kind::Invalid, detail));
    }
    super::find(&backend, &id).await?;
    let state =
        backend.kitchens.directory().find(&id, backend.options(), backend.core.now()).map(|kitchen| kitchen.state);
    if matches!(state, Some(KitchenState::Unreachable | KitchenState::Unknown)) {
        return Err(Problem::new(
            Kind::KitchenUnreachable,
            format!("kitchen {id} is out of reach, so nothing was changed"),
        ));
    }
    let actor = entry.actor.split_once(": ").map(|(_, actor)| actor.to_owned()).unwrap_or_default();
    // The reason may name a guest, so only the kitchen keeps it. An erasure reaches it there.
    let reason = std::mem::take(&mut entry.reason);
    let sender =
        RelaySender { name: entry.name.clone(), role: operator.holder.role.as_str().to_owned(), actor, reason };
    let entry = entry.with_detail(format!("{} {}", call.method, call.path));
    match backend.exchange.relay(&id, (sender, call), entry).await {
        Ok(response) => Ok(JsonBody(response)),
        Err(error @ RelayError::Expired(_)) => Err(Problem::new(Kind::KitchenUnreachable, error)),
        Err(error @ RelayError::Unanswered(_)) => Err(Problem::new(Kind::OutcomeUnknown, error)),
        Err(RelayError::Store(error)) => Err(error.into()),
    }
}
