//! Routes for those who watch over a kitchen: the state of its backups, and the nodes that Prometheus must ask.

use axum::Json;
use axum::extract::State;

use brigade_api::Message;
use brigade_api::kitchen::upkeep::{BackupRequestView, BackupsView, NodeUpkeepView, TargetView};
use brigade_host::clock::wall_ms;

use crate::config::shared::mask_secret_files;
use crate::http::access::{Caller, Who};
use crate::http::answer::Answer;
use crate::http::state::{Api, peers};
use crate::upkeep::backups::describe_contents;
use crate::upkeep::{Member, Upkeep};

/// `GET /v1/cluster/backups`: says how far the newest copy in another place is behind, and lists the problems of upkeep.
#[utoipa::path(
    get,
    path = "/v1/cluster/backups",
    operation_id = "show_backups",
    tag = "cluster",
    responses((status = 200, body = BackupsView)),
)]
pub(crate) async fn show_backups(State(api): State<Api>, caller: Caller) -> Answer<BackupsView> {
    let mut view = describe_backups(&api);
    // A command and its messages may contain a password.
    if !caller.is_permitted_by(Who::Roles(&[])) {
        view.nodes.clear();
    }
    api.read_now(|_, _| view)
}

/// `POST /v1/cluster/backups`: asks every node to take a backup now, and to copy it.
///
/// `GET /v1/cluster/backups` shows the results.
#[utoipa::path(
    post,
    path = "/v1/cluster/backups",
    operation_id = "request_backups",
    tag = "cluster",
    responses((status = 200, body = BackupRequestView)),
)]
pub(crate) async fn request_backups(State(api): State<Api>) -> Answer<BackupRequestView> {
    let number = futures::future::OptionFuture::from(api.0.upkeep.as_deref().map(Upkeep::request_backups)).await;
    api.read_now(|_, _| BackupRequestView::new(number.unwrap_or(0)))
}

pub(crate) fn describe_backups(api: &Api) -> BackupsView {
    let mut view = BackupsView::default();
    view.recovery_key_rehearsed = api.node().with_kitchen(|k| k.enrolment().recovery_key().map(|key| key.is_rehearsed));
    let Some(upkeep) = &api.0.upkeep else { return view };
    let members = upkeep.list_members();
    let own =
        members.iter().find(|member| member.node == api.node().node_id()).and_then(|own| own.report.backups.as_ref());
    let copy = upkeep.find_newest_copy();
    view.scheduled = own.is_some();
    view.backup_age_ms = own.and_then(|own| wall_ms().checked_sub(own.newest.as_ref()?.wall));
    view.copy_overdue = view.scheduled && copy.as_ref().is_none_or(|copy| upkeep.is_overdue(copy));
    if let Some(copy) = copy {
        let present = api.node().with_kitchen(describe_contents);
        view.copy_age_ms = Some(wall_ms().saturating_sub(copy.wall));
        view.copy_lacks = copy.list_changes(&present);
        view.pizzas_since_copy = copy.count_later_work(&present);
    }
    let summaries = upkeep.list_problems().into_iter().map(|problem| problem.summary);
    view.problems = summaries.map(|summary| Message { key: summary.key, values: summary.values }).collect();
    let differences = upkeep.list_differences(&members);
    view.nodes = members.into_iter().map(describe_member).collect();
    for node in &mut view.nodes {
        node.differing =
            Some(differences.get(&node.node).into_iter().flatten().map(|key| key.name.to_owned()).collect());
    }
    view
}

fn describe_member(Member { node, is_witness, is_responding, report }: Member) -> NodeUpkeepView {
    let mut view = NodeUpkeepView::default();
    view.node = node;
    view.witness = is_witness;
    view.responds = is_responding;
    view.settings = mask_secret_files(report.settings);
    view.reaches_backend = report.backend == Some(Ok(()));
    view.backend_failure = report.backend.and_then(Result::err);
    if let Some(backups) = report.backups {
        view.scheduled = true;
        view.backup = backups.newest.map(|newest| newest.name);
        view.backup_failure = backups.failure;
        view.copies = backups.has_copy_command;
        view.copying = backups.is_copying;
        view.copy_failure = backups.copy_failure;
        view.request = backups.request;
    }
    view
}

/// `GET /v1/cluster/targets`: lists the current nodes for Prometheus' HTTP service discovery.
#[utoipa::path(
    get,
    path = "/v1/cluster/targets",
    operation_id = "list_targets",
    tag = "monitoring",
    responses((status = 200, body = Vec<TargetView>)),
)]
pub(crate) async fn list_targets(State(api): State<Api>) -> Json<Vec<TargetView>> {
    let describe = |address| TargetView::new(address, api.sources().cluster.kitchen.clone());
    Json(peers::addresses(&api).into_iter().map(describe).collect())
}
