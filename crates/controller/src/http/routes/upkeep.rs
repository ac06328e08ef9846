//! Routes for those who watch over a kitchen: the age of its backups, and the nodes that Prometheus must ask.

use axum::Json;
use axum::extract::State;

use brigade_api::kitchen::upkeep::{BackupsView, TargetView};
use brigade_net::clock::wall_ms;

use crate::http::answer::Answer;
use crate::http::state::{Api, peers};

/// `GET /v1/cluster/backups`: returns the age of the newest backup, and of the newest copy in another place.
#[utoipa::path(
    get,
    path = "/v1/cluster/backups",
    operation_id = "show_backups",
    tag = "cluster",
    responses((status = 200, body = BackupsView)),
)]
pub async fn show_backups(State(api): State<Api>) -> Answer<BackupsView> {
    let (config, mut view) = (api.0.config.as_deref(), BackupsView::default());
    if let Some((options, copies)) = config.and_then(|config| config.backup.as_ref().zip(config.find_copies())) {
        let newest = tokio::task::spawn_blocking(move || copies.find_newest_backup()).await.ok().flatten();
        let age = |wall: Option<u64>| wall.map(|wall| wall_ms().saturating_sub(wall));
        (view.scheduled, view.backup_age_ms, view.copy_age_ms) =
            (true, age(newest), age(api.0.status.borrow().copied_wall));
        view.copy_overdue = view.copy_age_ms.is_none_or(|ms| u128::from(ms) > 2 * options.every().as_millis());
    }
    api.read_now(|_, _| view)
}

/// `GET /v1/cluster/targets`: lists the current nodes for Prometheus' HTTP service discovery.
#[utoipa::path(
    get,
    path = "/v1/cluster/targets",
    operation_id = "list_targets",
    tag = "monitoring",
    responses((status = 200, body = Vec<TargetView>)),
)]
pub async fn list_targets(State(api): State<Api>) -> Json<Vec<TargetView>> {
    let describe = |address| TargetView::new(address, api.sources().cluster.kitchen.clone());
    Json(peers::addresses(&api).into_iter().map(describe).collect())
}
