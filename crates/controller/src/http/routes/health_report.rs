//! Serves the kitchen's list of problems, together with the state of its nodes. Alerts and the report to the backend use the same list.

use axum::extract::State;

use brigade_kitchen::NodeId;
use brigade_net::clock::boottime_ms;
use brigade_protocol::health::{KitchenHealth, KitchenProblem, NodeHealth};
use brigade_web::Message;
use brigade_web::webhook::{ProblemList, Severity};

use crate::headline::{ReplicaFacts, list_problems};
use crate::http::answer::Answer;
use crate::http::state::Api;
use crate::http::state::observation::{cut_off, observe};

/// `GET /v1/problems`: lists the kitchen's present problems, each with its start and its cure.
///
/// It also shows each node's state and release, and the time of the newest copy. The replica responds even without a quorum.
#[utoipa::path(
    get,
    path = "/v1/problems",
    operation_id = "list_problems",
    tag = "kitchen",
    responses((status = 200, body = KitchenHealth)),
)]
pub async fn show(State(api): State<Api>) -> Answer<KitchenHealth> {
    let replica = observe(&api, cut_off(&api).await.is_some());
    let present = follow_problems(&api, replica.clone()).present;
    let health = describe_health(&api, &replica, Some(present));
    api.read_now(|_, _| health)
}

/// Records the present problems, and leaves the lasting ones for the next report to the backend.
pub(super) fn follow_problems(api: &Api, replica: ReplicaFacts) -> ProblemList {
    let (known, site) = ((replica.clone(), api.find_elsewhere()), &api.sources().cluster.site);
    let (mut present, hidden) =
        api.read_now(|kitchen, now| list_problems(kitchen, now, known, &api.0.forecasts, site)).body;
    present.extend(api.0.upkeep.iter().flat_map(|upkeep| upkeep.list_problems()).map(describe_upkeep));
    let list = api.0.problems.lock().follow(present, hidden, boottime_ms());
    let health = describe_health(api, &replica, list.is_settled.then(|| list.lasting.clone()));
    // The next report reads this value, so no task is woken.
    api.0.status.send_if_modified(|status| {
        status.health = Some(health);
        false
    });
    list
}

fn describe_upkeep(summary: Message) -> KitchenProblem {
    let subject = ["node", "webhook"].into_iter().find_map(|name| summary.values.get(name)).cloned();
    Severity::Upkeep.describe_problem(&summary.key.clone(), &subject.unwrap_or_default(), summary)
}

fn describe_health(api: &Api, replica: &ReplicaFacts, problems: Option<Vec<KitchenProblem>>) -> KitchenHealth {
    let (down, leader) = (replica.list_down_nodes(), api.find_live_leader());
    let members = api.0.upkeep.as_ref().map(|upkeep| upkeep.list_members()).unwrap_or_default();
    let describe_node = |id: NodeId| {
        let state = match api.node().sideline_of(id) {
            _ if down.contains(&id) => "down",
            Some(sideline) => sideline.as_str(),
            None if leader == Some(id) => "leader",
            None => "follower",
        };
        let mut node = NodeHealth::default();
        node.node = id;
        node.state = state.to_owned();
        node.version = api.node().find_release(id);
        let report = members.iter().find(|member| member.node == id).map(|member| &member.report.upgrade);
        node.installed = report.and_then(|report| report.installed.as_ref()?.release.clone());
        node
    };
    let copy = api.0.upkeep.as_ref().and_then(|upkeep| upkeep.find_newest_copy());
    KitchenHealth {
        problems,
        nodes: api.node().peers().into_keys().map(describe_node).collect(),
        copied_at: copy.map(|copy| brigade_web::rfc3339(copy.wall)),
        finishable_rules: api.0.upkeep.as_ref().and_then(|upkeep| Some(upkeep.find_orderable_rules()?.0)),
    }
}
