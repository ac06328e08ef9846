//! Liveness and readiness checks. Neither needs a quorum.

pub(crate) mod alerts;
pub(crate) mod checklist;
pub(crate) mod device_metrics;
pub(crate) mod headline;
pub(crate) mod metrics;
pub(crate) mod problems;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_host::clock::wall_ms;
use brigade_replica::Sideline;

use crate::headline::{Control, ReplicaFacts, describe_backend_problem, describe_isolation, find_backend_problem};
use crate::http::access::{Caller, who};
use crate::http::extract::Query;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::state::neighbours::{CUT_OFF_HEADER, STANDSTILL_HEADER};
use crate::http::state::observation::{cut_off, observe};
use crate::http::views::cluster::ReadyView;

/// Maximum number of committed entries that a replica may have left to apply and still be considered ready.
const BEHIND_MAX: u64 = 1_000;

/// `GET /livez`: checks whether this replica is running.
///
/// Returns 503 if the process must be restarted.
#[utoipa::path(
    get,
    path = "/livez",
    operation_id = "check_liveness",
    tag = "monitoring",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
    extensions(("x-problems" = json!([Kind::Stopping]))),
)]
pub(crate) async fn livez(State(api): State<Api>) -> Result<&'static str, Problem> {
    match api.node().watch_fatal().borrow().as_deref().or(brigade_host::task::find_failure()) {
        None => Ok("ok\n"),
        Some(reason) => Err(Problem::new(Kind::Stopping, format!("this replica stopped: {reason}"))),
    }
}

/// Unknown parameters are ignored, because monitors add their own to get past caches.
#[derive(Clone, Copy, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Demands {
    /// Also fail unless the devices obey a current controller. Use this for monitors, not for load balancers.
    #[serde(default)]
    control: bool,
}

/// `GET /readyz`: checks whether this replica is ready for requests.
///
/// If the replica is not ready, returns 503 and lists the reasons. A standstill of the devices is only a warning by default, because
/// clients need this replica to read the alarm and to end it.
#[utoipa::path(
    get,
    path = "/readyz",
    operation_id = "check_readiness",
    tag = "monitoring",
    security(()),
    params(Demands),
    responses(
        (status = 200, body = ReadyView, description = "The replica is ready."),
        (status = 503, body = ReadyView, description = "The replica is not ready."),
    ),
)]
pub(crate) async fn readyz(
    State(api): State<Api>,
    caller: Caller,
    Query(demands): Query<Demands>,
) -> (StatusCode, HeaderMap, Json<ReadyView>) {
    let cut_off = cut_off(&api).await;
    let replica = observe(&api, cut_off.is_some());
    let mut warnings = warnings(&api, &replica);
    let mut reasons: Vec<String> = reasons(&api).into_iter().chain(cut_off.clone()).collect();
    let findings = if demands.control { &mut reasons } else { &mut warnings };
    // Don't warn during a start or an election, because both end by themselves.
    let is_relevant = demands.control || replica.is_control_lost || replica.control == Control::DevicesOff;
    findings.extend(describe_standstill(&api, &replica).filter(|_| is_relevant && cut_off.is_none()));
    findings.extend(replica.is_cooking_stuck.then(|| "orders are waiting, but no pizza advances".to_owned()));
    // A replica that is still catching up knows nothing of the devices, and the others would believe its header.
    let is_standing_still =
        !replica.is_cut_off && api.node().with_kitchen(|kitchen| replica.is_standing_still(kitchen, wall_ms()));
    let header = cut_off.as_ref().map(|_| CUT_OFF_HEADER).or(is_standing_still.then_some(STANDSTILL_HEADER));
    // This route requires no token, but the full headline can contain device and staff names. Show the full headline only to callers that
    // have access to `/v1/headline`.
    let headline = match caller.is_permitted_by(who(&Method::GET, "/v1/headline")) {
        true => Some(headline::read(&api, replica).body),
        false => cut_off.is_some().then(|| describe_isolation(replica, api.find_elsewhere())),
    };
    let headers = header.into_iter().map(|name| (name, HeaderValue::from_static("true"))).collect();
    let headline = headline.map(|headline| headline.text);
    let status = if reasons.is_empty() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, headers, Json(ReadyView { ready: reasons.is_empty(), reasons, warnings, headline }))
}

fn describe_standstill(api: &Api, replica: &ReplicaFacts) -> Option<String> {
    let explanation = replica.explain_standstill().into_iter().flatten().map(|message| message.to_english());
    let sentences: Vec<String> =
        ["no device is known to obey a controller.".to_owned()].into_iter().chain(explanation).collect();
    api.node().with_kitchen(|kitchen| !replica.is_under_control(kitchen, wall_ms())).then(|| sentences.join(" "))
}

fn warnings(api: &Api, replica: &ReplicaFacts) -> Vec<String> {
    let space = api.node().space();
    let (free, min) = (space.free_bytes.unwrap_or(0) >> 20, space.free_min_bytes >> 20);
    let low = format!("the disk is nearly full: {free} MB are free, and {min} MB are needed. Free up space");
    let in_maintenance = matches!(api.node().sideline(), Some(Sideline::Maintenance));
    let in_maintenance = in_maintenance.then(|| "this node is in maintenance: it votes, but can't lead".to_owned());
    let backend = api.read_now(|kitchen, now| find_backend_problem(kitchen, now, replica.backend_problem)).body;
    let backend = backend.map(|problem| describe_backend_problem(problem).to_english());
    let warnings = [space.is_low().then_some(low), in_maintenance, api.node().clock_warning(), backend];
    let cloned = replica.cloned_nodes.iter().map(|node| {
        format!("node {node} runs on two machines: run `brigade reset` on the copy, and let it join with a new code")
    });
    let upkeep = api.0.upkeep.iter().flat_map(|upkeep| upkeep.list_problems()).map(|problem| problem.summary);
    // This route needs no token, so it names no webhook.
    let upkeep = upkeep.filter(|summary| !summary.values.contains_key("webhook")).map(|summary| summary.text);
    warnings.into_iter().flatten().chain(cloned).chain(upkeep).collect()
}

fn reasons(api: &Api) -> Vec<String> {
    let node = api.node();
    let mut reasons = Vec::new();
    if let Some(reason) = node.watch_fatal().borrow().as_ref() {
        reasons.push(format!("this replica stopped: {reason}"));
    }
    let stall = node.list_stalls().into_iter().find(|stall| stall.node == node.node_id() && !stall.is_over);
    reasons.extend(stall.map(|stall| format!("this node's work stands still at the stage \"{}\"", stall.place)));
    let unreachable = node.find_unreachable_leader();
    reasons
        .extend(unreachable.map(|leader| format!("this node can't call the peer port of its leader, node {leader}")));
    let behind = node.status().committed.unwrap_or(0).saturating_sub(node.applied_index());
    if behind > BEHIND_MAX {
        reasons.push(format!("{behind} committed log entries have not been applied yet"));
    }
    reasons
}
