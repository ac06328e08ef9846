//! Keeps `Status::backend_problem` up to date on every replica. Only the node in charge has contact with the backend, so the other replicas
//! ask that node. The result is only displayed, and must never influence a decision. `node.rs` starts this task.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;

use brigade_host::clock::boottime_ms;
use brigade_host::task::pause;
use brigade_kitchen::{Millis, Rules};
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_protocol::recall::Recall;
use brigade_replica::RaftNode;

use crate::config::InForce;
use crate::leader::{BackendProblem, Status};

/// Path on the peer port at which a replica returns its `Status::backend_problem`.
pub(crate) const PATH: &str = "/backend-problem";

/// Interval between checks, and timeout for asking the leader.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// Time without an exchange after which the backend counts as silent, in addition to the long poll. A restart of the backend takes less.
const SILENCE_MS: Millis = 30_000;

/// Runs until this future is dropped.
pub(crate) async fn follow(node: RaftNode, dialer: Dialer, status: Arc<watch::Sender<Status>>, settings: InForce) {
    let http = PeerHttp::new(&dialer);
    let mut in_charge_since = boottime_ms();
    loop {
        pause(CHECK_EVERY).await;
        let Some(wait_ms) = settings.get().backend.as_ref().map(|backend| backend.wait_ms) else {
            status.send_if_modified(|status| status.backend.take().is_some() | status.backend_problem.take().is_some());
            in_charge_since = boottime_ms();
            continue;
        };
        if status.borrow().in_charge {
            status.send_if_modified(|status| note_silence(status, in_charge_since, wait_ms, boottime_ms()));
            continue;
        }
        in_charge_since = boottime_ms();
        if let Ok(Some(problem)) = timeout(CHECK_EVERY, ask_leader(&node, &dialer, &http)).await {
            status.send_if_modified(|s| !s.in_charge && std::mem::replace(&mut s.backend_problem, problem) != problem);
        }
    }
}

/// Records that an exchange has succeeded, in either mode.
pub(crate) fn note_answer(status: &mut Status, recall: Option<Recall>) {
    note_exchange(status);
    status.backend.get_or_insert_default().recall = recall;
}

/// Takes head office's order to finish an upgrade, if the kitchen has offered to finish exactly that one.
pub(crate) fn note_order(status: &mut Status, ordered_rules: Option<u32>) {
    let offered = status.health.as_ref().and_then(|health| health.finishable_rules);
    status.decided_rules = ordered_rules.filter(|_| ordered_rules == offered).map(Rules).or(status.decided_rules);
}

fn note_exchange(status: &mut Status) {
    let backend = status.backend.get_or_insert_default();
    (backend.heard_ms, backend.error) = (Some(boottime_ms()), None);
    status.backend_problem = None;
}

/// Returns true if the backend has just become silent.
fn note_silence(status: &mut Status, in_charge_since: Millis, wait_ms: Millis, now: Millis) -> bool {
    let heard = status.backend.as_ref().and_then(|backend| backend.heard_ms).unwrap_or(0).max(in_charge_since);
    let is_new = status.backend_problem.is_none() && now > heard + wait_ms + SILENCE_MS;
    if is_new {
        status.backend_problem = Some(BackendProblem::Silent);
    }
    is_new
}

/// Returns None if no other replica is the leader, or if the leader does not respond.
async fn ask_leader(node: &RaftNode, dialer: &Dialer, http: &PeerHttp) -> Option<Option<BackendProblem>> {
    let leader = node.leader().filter(|leader| leader.node != node.node_id())?;
    let url = format!("{}{PATH}", dialer.url(&node.peers().remove(&leader.node)?.peer));
    http.get(&url).await.ok()?.json().await.ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backend_is_silent_only_after_long_time_without_exchange() {
        let (mut status, wait_ms) = (Status::default(), 10_000);
        assert!(!note_silence(&mut status, 50_000, wait_ms, 90_000), "the time counts from the start of the tenure");
        assert!(note_silence(&mut status, 50_000, wait_ms, 90_001));
        assert_eq!(status.backend_problem, Some(BackendProblem::Silent));
        note_exchange(&mut status);
        let heard = status.backend.as_ref().unwrap().heard_ms.unwrap();
        note_silence(&mut status, 0, wait_ms, heard + 40_000);
        assert_eq!(status.backend_problem, None);
    }
}
