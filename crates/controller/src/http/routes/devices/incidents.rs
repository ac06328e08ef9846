//! Handlers for listing and resolving incidents, and for listing escalations.

use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_kitchen::{Command, Refusal};

use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Id, Json, MaybeJson, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::Items;
use crate::http::views::incident::{
    DecisionBody, EscalationView, IncidentView, describe_escalation, describe_incident,
    describe_incident_without_guest, read_decision, remove_clearance,
};

/// Query parameters, such as `?open=true`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// If true, return only open incidents. If false, return only resolved ones. Default: both.
    #[serde(default)]
    open: Option<bool>,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// `GET /v1/incidents`: lists incidents (problems that need an operator's decision).
#[utoipa::path(
    get,
    path = "/v1/incidents",
    operation_id = "list_incidents",
    tag = "people",
    params(ListQuery),
    responses((status = 200, body = Items<IncidentView>)),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    caller: Caller,
    Query(q): Query<ListQuery>,
) -> Result<Answer<Items<IncidentView>>, Problem> {
    let is_isolated = api.is_isolated();
    let read = api.read(q.consistency, |kitchen, now| {
        let incidents = kitchen.incidents().filter(|i| q.open.is_none_or(|open| open == i.answer.is_none()));
        let describe = if caller.sees_guests() { describe_incident } else { describe_incident_without_guest };
        let views = incidents.map(|i| (i, describe(i, kitchen, now)));
        views.map(|(i, view)| if is_isolated { remove_clearance(view, i) } else { view }).collect()
    });
    Ok(read.await?.map(|items| Items { items }))
}

/// `POST /v1/incidents/{id}/decision`: resolves an incident with an operator's decision.
#[utoipa::path(
    post,
    path = "/v1/incidents/{id}/decision",
    operation_id = "decide_incident",
    tag = "people",
    params(("id" = u64, Path, description = "Incident ID.")),
    request_body = DecisionBody,
    responses((status = 200, body = IncidentView)),
    extensions(("x-problems" = json!([Kind::UnknownIncident, Kind::UnknownDevice, Kind::RulesTooOld]))),
)]
pub(crate) async fn decide(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<u64>,
    Json(body): Json<DecisionBody>,
) -> Result<Answer<IncidentView>, Problem> {
    let decision = read_decision(&body).ok_or_else(|| {
        let detail =
            "place is required for on_device, and not allowed for other decisions: {\"device\": …, \"lane\": …}";
        Problem::new(Kind::Invalid, detail)
    })?;
    if body.actor.trim().is_empty() || body.reason.trim().is_empty() {
        return Err(Problem::new(
            Kind::Invalid,
            "actor and reason must not be empty: they are recorded with the decision",
        ));
    }
    let asked = requester.audit_context(&Word { actor: Some(body.actor), reason: Some(body.reason) })?;
    let (actor, reason) = (asked.actor.clone(), asked.reason.clone());
    api.write(asked, Command::DecideIncident { incident: id, decision, actor, reason }).await?;
    show_incident(&api, id)
}

/// `POST /v1/incidents/{id}/claim`: says that a person will reach in, which locks the station in a guarded cell.
#[utoipa::path(
    post,
    path = "/v1/incidents/{id}/claim",
    operation_id = "claim_incident",
    tag = "people",
    params(("id" = u64, Path, description = "Incident ID.")),
    request_body = Option<Word>,
    responses((status = 200, body = IncidentView)),
    extensions(("x-problems" = json!([Kind::UnknownIncident]))),
)]
pub(crate) async fn claim(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<u64>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<IncidentView>, Problem> {
    api.write(requester.audit_context(&said)?, Command::ClaimIncident { incident: id }).await?;
    show_incident(&api, id)
}

fn show_incident(api: &Api, id: u64) -> Result<Answer<IncidentView>, Problem> {
    let seen = api
        .read_now(|kitchen, now| kitchen.incidents().find(|i| i.id == id).map(|i| describe_incident(i, kitchen, now)));
    seen.or(|| Refusal::UnknownIncident { incident: id }.into())
}

/// `GET /v1/escalations`: lists devices that have failed too often.
#[utoipa::path(
    get,
    path = "/v1/escalations",
    operation_id = "list_escalations",
    tag = "people",
    params(Plain),
    responses((status = 200, body = Items<EscalationView>)),
)]
pub(crate) async fn escalations(
    State(api): State<Api>,
    Query(query): Query<Plain>,
) -> Result<Answer<Items<EscalationView>>, Problem> {
    let read = api.read(query.consistency, |kitchen, now| {
        kitchen.escalations().map(|(id, e)| describe_escalation(*id, e, now)).collect()
    });
    Ok(read.await?.map(|items| Items { items }))
}
