//! The one list of a kitchen's problems: those of `headline` and those of `upkeep`. The API, alerts and the report to the backend read it.

use brigade_host::clock::boottime_ms;
use brigade_kitchen::NodeId;
use brigade_protocol::health::{KitchenHealth, KitchenProblem, NodeHealth};
use brigade_web::webhook::ProblemList;

use super::Api;
use crate::headline::{ReplicaFacts, list_problems};

/// Records the present problems, and leaves the lasting ones for the next report to the backend.
pub(crate) fn follow_problems(api: &Api, replica: ReplicaFacts) -> ProblemList {
    let (known, site) = ((replica.clone(), api.find_elsewhere()), &api.read_stored().site);
    let (mut present, hidden) =
        api.read_now(|kitchen, now| list_problems(kitchen, now, known, &api.0.forecasts, site)).body;
    present.extend(api.0.upkeep.iter().flat_map(|upkeep| upkeep.list_problems()));
    let list = api.0.problems.lock().follow(present, hidden, boottime_ms());
    let health = describe_health(api, &replica, list.is_settled.then(|| list.lasting.clone()));
    // The next report reads this value, so no task is woken.
    api.0.status.send_if_modified(|status| {
        status.health = Some(health);
        false
    });
    list
}

pub(crate) fn describe_health(
    api: &Api,
    replica: &ReplicaFacts,
    problems: Option<Vec<KitchenProblem>>,
) -> KitchenHealth {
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
        copied_at: copy.map(|copy| brigade_api::rfc3339(copy.wall)),
        finishable_rules: api.0.upkeep.as_ref().and_then(|upkeep| Some(upkeep.find_orderable_rules()?.0)),
    }
}
