//! Endpoints to list and acknowledge escalations. A kitchen raises one when a device fails too often, and the backend
//! when it refuses an import.

use axum::extract::State;
use axum::{Extension, Json as JsonBody};
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_protocol as protocol;

use crate::Backend;
use crate::store::{self, AuditEntry, EscalationFilter};
use brigade_host::clock::wall_ms;

use brigade_api::Items;
use brigade_web::page_limit;

use crate::api::access::requester::{Word, add_word};
use crate::api::extract::{Id, MaybeJson, Operator, Query};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{EscalationView, describe_escalation};

/// Maximum number of escalations returned.
const LIMIT: usize = 200;

/// Query parameters, such as `?kitchen=k1&open=true`. Others are ignored.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct EscalationQuery {
    /// Only this kitchen's escalations.
    kitchen: Option<protocol::Id>,
    /// Only escalations that have not been acknowledged.
    #[serde(default)]
    open: bool,
    /// Maximum number of escalations, 1 to 200; the default is 200.
    #[param(minimum = 1, maximum = 200)]
    limit: Option<usize>,
}

/// `GET /v1/escalations`: lists the latest escalations, newest first.
#[utoipa::path(
    get,
    path = "/v1/escalations",
    operation_id = "list_escalations",
    tag = "operation",
    params(EscalationQuery),
    responses((status = 200, body = Items<EscalationView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Query(query): Query<EscalationQuery>,
) -> Result<JsonBody<Items<EscalationView>>, Problem> {
    let limit = page_limit(query.limit, LIMIT, LIMIT)? as u32;
    let filter =
        EscalationFilter { kitchen: query.kitchen, group: operator.group().cloned(), is_open_only: query.open };
    let items = backend.store().select_escalations(&filter, limit).await?;
    Ok(JsonBody(Items { items: items.into_iter().map(|item| describe_escalation(item, &backend)).collect() }))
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
pub(crate) async fn acknowledge(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<JsonBody<EscalationView>, Problem> {
    let unknown = || Problem::new(Kind::UnknownEscalation, format!("there is no escalation {id}: see /v1/escalations"));
    let seq: u64 = id.as_str().parse().map_err(|_| unknown())?;
    backend.store().escalation(seq).await?.filter(|found| operator.covers(&found.kitchen)).ok_or_else(unknown)?;
    add_word(said, &mut entry)?;
    entry.object = format!("escalations/{seq}");
    let wall = wall_ms();
    let escalation = backend
        .store()
        .write(move |c| Box::pin(async move { store::acknowledge(c, seq, &entry, wall).await }))
        .await?
        .ok_or_else(unknown)?;
    Ok(JsonBody(describe_escalation(escalation, &backend)))
}
