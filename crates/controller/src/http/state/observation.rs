//! Observes whether this replica is in contact with a leader and a majority, and for how long it has not been.

use std::sync::Weak;
use std::time::Duration;

use brigade_host::clock::wall_ms;
use brigade_kitchen::NodeId;

use super::{Api, Inner};
use crate::headline::ReplicaFacts;
use crate::leader::control::contact::{find_long_silence, is_deposed};

/// Interval between observations. It is far shorter than any condition must last to be reported.
const OBSERVE_EVERY: Duration = Duration::from_millis(200);

pub(crate) fn observe(api: &Api, is_cut_off: bool) -> ReplicaFacts {
    let backend_problem = api.sources().leader.borrow().backend_problem;
    let cloned_nodes = api.sources().leader.borrow().cloned_nodes.clone();
    let differing_files = api.sources().leader.borrow().differing_files.clone();
    let refusing_nodes = api.sources().leader.borrow().refusing_nodes.clone();
    let evidence = api.sources().leader.borrow().read_evidence();
    let mut observer = api.0.observer.lock();
    observer.note_evidence(evidence);
    ReplicaFacts {
        cloned_nodes,
        differing_files,
        refusing_nodes,
        ..observer.observe(api.node(), backend_problem, is_cut_off)
    }
}

/// Returns true if this replica knows that the devices obey a current controller, or may be switched off.
pub(crate) async fn is_under_control(api: &Api) -> bool {
    let replica = observe(api, cut_off(api).await.is_some());
    api.node().with_kitchen(|kitchen| replica.is_under_control(kitchen, wall_ms()))
}

/// Observes the replica until its API stops, so that the first request during an outage already gets the alarm.
pub(super) async fn keep_observing(inner: Weak<Inner>) {
    while let Some(api) = inner.upgrade().map(Api).filter(|api| !api.sources().stop.is_cancelled()) {
        observe(&api, cut_off(&api).await.is_some());
        drop(api);
        brigade_host::task::pause(OBSERVE_EVERY).await;
    }
}

impl Api {
    /// Returns true if this replica has no contact with a majority. It then can't know which node leads or is in charge.
    pub(in crate::http) fn is_isolated(&self) -> bool {
        let term = self.node().watch_status().borrow().term;
        self.0.observer.lock().is_isolated(term)
    }

    /// Returns the leader to report to clients.
    pub(in crate::http) fn find_live_leader(&self) -> Option<NodeId> {
        self.node().leader().map(|leader| leader.node).filter(|_| !self.is_isolated())
    }
}

/// Returns the reason why this replica's state may be stale: it has no leader or no quorum. Returns None if it has both.
pub(crate) async fn cut_off(api: &Api) -> Option<String> {
    let node = api.node();
    if let Some(reason) = node.explain_pending_conversion() {
        return Some(reason);
    }
    if node.status().leader.is_none() {
        return Some("no leader is known: check that a majority of the replicas is running and connected".to_owned());
    }
    if let Some(silence_ms) = find_long_silence(node).await {
        return Some(format!("the last known leader has been silent for {silence_ms} ms"));
    }
    is_deposed(node)
        .then(|| "this replica was the leader, but can no longer reach a majority of the replicas".to_owned())
}
