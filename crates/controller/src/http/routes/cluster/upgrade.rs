//! Routes for an upgrade: its state, when nodes restart, a script's turn, and the decision that finishes it.

use std::sync::Arc;

use axum::extract::State;

use brigade_api::kitchen::upgrade::{Restarts, RestartsBody, TurnBody, UpgradeView};
use brigade_kitchen::{Act, AuditContext};

use crate::http::answer::Answer;
use crate::http::extract::Json;
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;
use crate::upgrade_record::Record;
use crate::upkeep::Upkeep;
use crate::upkeep::upgrade::Obstacle;

impl From<Obstacle> for Problem {
    fn from(obstacle: Obstacle) -> Self {
        Self::new(Kind::UpgradeWaits, obstacle)
    }
}

/// `GET /v1/upgrade`: shows each node's release and newly installed program, and what the upgrade waits for.
#[utoipa::path(
    get,
    path = "/v1/upgrade",
    operation_id = "show_upgrade",
    tag = "cluster",
    responses((status = 200, body = UpgradeView)),
)]
pub(crate) async fn show(State(api): State<Api>) -> Answer<UpgradeView> {
    let view = api.0.upkeep.as_deref().map(Upkeep::describe_upgrade).unwrap_or_default();
    api.read_now(|_, _| view)
}

/// `PUT /v1/upgrade/restarts`: says when nodes restart with a newly installed program.
#[utoipa::path(
    put,
    path = "/v1/upgrade/restarts",
    operation_id = "set_restarts",
    tag = "cluster",
    request_body = RestartsBody,
    responses((status = 200, body = UpgradeView)),
    extensions(("x-problems" = json!([Kind::UpgradeWaits]))),
)]
pub(crate) async fn set_restarts(
    State(api): State<Api>,
    requester: Requester,
    Json(RestartsBody { restarts, .. }): Json<RestartsBody>,
) -> Result<Answer<UpgradeView>, Problem> {
    let upkeep = find_upkeep(&api)?;
    if restarts == Restarts::WhenClosed && api.node().with_kitchen(|kitchen| kitchen.hours().is_none()) {
        return Err(Problem::new(Kind::Invalid, "this kitchen is never closed: set its opening hours first"));
    }
    note_change(&api, &requester, format!("restarts become {}", serde_json::json!(restarts))).await?;
    let change = |record: &mut Record| {
        record.restarts = Some(restarts);
        Ok(())
    };
    upkeep.change_record(change).await?;
    Ok(show(State(api)).await)
}

/// `POST /v1/upgrade/turn`: takes the turn to restart a node's machine.
///
/// Repeat the request until it succeeds, and then restart within ten minutes. The turn ends once the node is back and steady.
#[utoipa::path(
    post,
    path = "/v1/upgrade/turn",
    operation_id = "take_turn",
    tag = "cluster",
    request_body = TurnBody,
    responses((status = 200, body = UpgradeView)),
    extensions(("x-problems" = json!([Kind::UpgradeWaits]))),
)]
pub(crate) async fn take_turn(
    State(api): State<Api>,
    requester: Requester,
    Json(TurnBody { node, .. }): Json<TurnBody>,
) -> Result<Answer<UpgradeView>, Problem> {
    let upkeep = find_upkeep(&api)?;
    if !api.node().is_member(node) {
        return Err(Problem::new(Kind::Invalid, format!("node {node} is not a member: see /v1/cluster")));
    }
    upkeep.grant_turn_to_script(node).await?;
    note_change(&api, &requester, format!("node {node} takes the turn to restart")).await?;
    Ok(show(State(api)).await)
}

/// `POST /v1/upgrade/finish`: decides to switch to the new release's rules, which ends the way back.
///
/// The leader first takes and keeps a backup. Repeat the request until `rules` has risen, because a new leader does not know the decision.
#[utoipa::path(
    post,
    path = "/v1/upgrade/finish",
    operation_id = "finish_upgrade",
    tag = "cluster",
    responses((status = 200, body = UpgradeView)),
    extensions(("x-problems" = json!([Kind::UpgradeWaits]))),
)]
pub(crate) async fn finish(State(api): State<Api>, requester: Requester) -> Result<Answer<UpgradeView>, Problem> {
    let upkeep = find_upkeep(&api)?;
    // A node that has just failed would still count by its last report.
    upkeep.collect_reports().await;
    if let Some(to) = upkeep.find_finishable_rules()? {
        if api.0.status.borrow().decided_rules != Some(to) {
            note_change(&api, &requester, format!("the upgrade to rules version {to} is finished")).await?;
        }
        upkeep.decide_switch(to)?;
    }
    Ok(show(State(api)).await)
}

fn find_upkeep(api: &Api) -> Result<Arc<Upkeep>, Obstacle> {
    api.0.upkeep.clone().ok_or_else(|| Obstacle("this replica is not part of a whole node".to_owned()))
}

/// Records a change as a transfer of leadership, like maintenance, so that the older release can decode the record.
async fn note_change(api: &Api, requester: &Requester, change: String) -> Result<(), Problem> {
    api.note(&AuditContext { change, ..requester.context_from_headers()? }, Act::Transfer { to: None }, None).await
}
