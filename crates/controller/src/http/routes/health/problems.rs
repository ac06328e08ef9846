//! Serves the kitchen's list of problems, together with the state of its nodes. Alerts and the report to the backend use the same list.

use axum::extract::State;

use brigade_protocol::health::KitchenHealth;

use crate::http::answer::Answer;
use crate::http::state::Api;
use crate::http::state::health::{describe_health, follow_problems};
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
pub(crate) async fn show(State(api): State<Api>) -> Answer<KitchenHealth> {
    let replica = observe(&api, cut_off(&api).await.is_some());
    let present = follow_problems(&api, replica.clone()).present;
    let health = describe_health(&api, &replica, Some(present));
    api.read_now(|_, _| health)
}
