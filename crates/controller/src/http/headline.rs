//! Serves the headline, which `crate::headline` computes.

use std::sync::Weak;
use std::time::Duration;

use axum::extract::State;

use brigade_kitchen::NodeId;

use crate::headline::{Headline, ReplicaFacts};

use super::answer::Answer;
use super::{Api, Inner, health};

/// Interval between observations. It is far shorter than any condition must last to be reported.
const OBSERVE_EVERY: Duration = Duration::from_millis(200);

/// `GET /v1/headline`: summarizes the kitchen's status in one sentence.
///
/// The replica responds from its local state, even without a quorum. If it reports an alarm, check the other replicas too, because this
/// replica may simply be cut off from them. An election is only a warning.
#[utoipa::path(
    get,
    path = "/v1/headline",
    operation_id = "show_headline",
    tag = "kitchen",
    responses((status = 200, body = Headline)),
)]
pub async fn show(State(api): State<Api>) -> Answer<Headline> {
    read(&api, observe(&api, health::cut_off(&api).await.is_some()))
}

pub fn read(api: &Api, replica: ReplicaFacts) -> Answer<Headline> {
    api.read_now(|kitchen, now| Headline::of(kitchen, now, replica, &api.0.forecasts, &api.sources().cluster.site))
}

pub fn observe(api: &Api, is_cut_off: bool) -> ReplicaFacts {
    let status = api.sources().leader.borrow().clone();
    api.0.observer.lock().observe(api.node(), &status, is_cut_off)
}

/// Observes the replica until its API stops, so that the first request during an outage already gets the alarm.
pub(super) async fn keep_observing(inner: Weak<Inner>) {
    while let Some(api) = inner.upgrade().map(Api).filter(|api| !api.sources().stop.is_cancelled()) {
        observe(&api, health::cut_off(&api).await.is_some());
        drop(api);
        tokio::time::sleep(OBSERVE_EVERY).await;
    }
}

impl Api {
    /// Returns true if this replica has no contact with a majority. It then can't know which node leads or is in charge.
    pub(super) fn is_isolated(&self) -> bool {
        let term = self.node().watch_status().borrow().term;
        self.0.observer.lock().is_isolated(term)
    }

    /// Returns the leader to report to clients.
    pub(super) fn find_live_leader(&self) -> Option<NodeId> {
        self.node().leader().map(|leader| leader.node).filter(|_| !self.is_isolated())
    }
}
