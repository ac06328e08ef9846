//! Endpoints to list and acknowledge escalations. A kitchen raises one when a device fails too often.

use axum::extract::State;
use axum::{Extension, Json as JsonBody};

use brigade_protocol as protocol;

use crate::Backend;
use crate::store::{self, AuditEntry};
use brigade_net::clock::wall_ms;

use brigade_web::Items;

use super::extract::{Id, MaybeJson, Operator};
use super::problems::{Kind, Problem};
use super::requester::Word;
use super::views::EscalationView;

/// Maximum number of escalations returned.
const LIMIT: u32 = 200;

/// `GET /v1/escalations`: lists the latest escalations, newest first.
#[utoipa::path(
    get,
    path = "/v1/escalations",
    operation_id = "list_escalations",
    tag = "operation",
    responses((status = 200, body = Items<EscalationView>)),
)]
pub async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Items<EscalationView>>, Problem> {
    let items = backend.store().escalations(LIMIT).await?;
    Ok(JsonBody(Items { items: items.into_iter().map(EscalationView::of).collect() }))
}

/// `POST /v1/escalations/{id}/acknowledgement`: records that an operator is handling an escalation.
#[utoipa::path(
    post,
    path = "/v1/escalations/{id}/acknowledgement",
    operation_id = "acknowledge_escalation",
    tag = "operation",
    params(("id" = u64, Path, description = "Escalation number.")),
    request_body(content = Option<Word>),
    responses((status = 200, body = EscalationView)),
    extensions(("x-problems" = json!([Kind::UnknownEscalation]))),
)]
pub async fn acknowledge(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<JsonBody<EscalationView>, Problem> {
    let unknown = || Problem::new(Kind::UnknownEscalation, format!("there is no escalation {id}: see /v1/escalations"));
    let seq: u64 = id.as_str().parse().map_err(|_| unknown())?;
    said.add_to(&mut entry)?;
    entry.object = format!("escalations/{seq}");
    let wall = wall_ms();
    let escalation = backend
        .store()
        .write(move |c| Box::pin(async move { store::acknowledge(c, seq, &entry, wall).await }))
        .await?
        .ok_or_else(unknown)?;
    Ok(JsonBody(EscalationView::of(escalation)))
}
