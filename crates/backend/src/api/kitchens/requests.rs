//! Lets head office call a kitchen's own API.

use axum::extract::State;
use axum::{Extension, Json as JsonBody};

use brigade_protocol as protocol;
use brigade_protocol::relay::{KitchenCall, RelaySender, RelayedResponse};
use brigade_web::ProblemKind;

use crate::Backend;
use crate::api::extract::{Id, Json, Operator};
use crate::api::problems::{Kind, Problem};
use crate::exchange::relay::RelayError;
use crate::input::make_printable;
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
    let (is_change, target) = (!call.is_read(), format!("{} {}", call.method, call.path));
    let sending = is_change.then(|| entry.clone().with_detail(format!("sending {target}")));
    let result = backend.exchange.relay(&id, (sender, call), sending).await.map_err(|error| match error {
        RelayError::Expired(_) => Problem::new(Kind::KitchenUnreachable, error),
        RelayError::Unanswered(_) => Problem::new(Kind::OutcomeUnknown, error),
        RelayError::Store(error) => error.into(),
    });
    if is_change
        && let Err(error) =
            backend.store().record(AuditEntry { refusal: name_refusal(&result), ..entry.with_detail(target) }).await
    {
        tracing::warn!(%error, "Failed to record the result of a request to kitchen {id}: {error}");
    }
    result.map(JsonBody)
}

/// Returns the last part of the problem's type, or an empty text if the kitchen has carried the request out.
fn name_refusal(result: &Result<RelayedResponse, Problem>) -> String {
    match result {
        Ok(response) if response.status < 300 => String::new(),
        Ok(response) => {
            let word = response.body["type"].as_str().and_then(|kind| kind.rsplit(':').next());
            make_printable(word.filter(|word| !word.is_empty()).unwrap_or("refused"), 64)
        }
        Err(problem) => problem.kind().spec().1.to_owned(),
    }
}
