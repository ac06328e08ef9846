//! Asks the other replicas whether they have a leader, while this one has none. The answers decide the headline, and the replica through
//! which requests are relayed. They must never affect votes or leases.

use std::sync::Weak;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderName};
use futures::future::join_all;
use tokio::time::{Instant, timeout};

use brigade_kitchen::NodeId;
use brigade_replica::{Peer, Sideline};

use super::observation::cut_off;
use super::peers::{Call, host_of};
use super::{Api, Inner};
use crate::headline::contact::{Answer, Elsewhere};

/// Header of a `/readyz` response from a replica that has no contact with a leader. A replica can also be unready for other reasons.
pub(crate) const CUT_OFF_HEADER: HeaderName = HeaderName::from_static("brigade-cut-off");

/// Header of a `/readyz` response from a replica that has a leader, but whose devices obey no controller.
pub(crate) const STANDSTILL_HEADER: HeaderName = HeaderName::from_static("brigade-standstill");

const ASK_EVERY: Duration = Duration::from_millis(300);
const ASK_TIMEOUT: Duration = Duration::from_secs(1);
/// Time without a leader after which the others are asked. During a normal election, their answers would be out of date at once.
const ASK_AFTER: Duration = Duration::from_secs(1);

/// Keeps `Inner::elsewhere` up to date until the API stops.
pub(super) async fn keep_asking(inner: Weak<Inner>) {
    let mut cut_off_at = None;
    while let Some(api) = inner.upgrade().map(Api).filter(|api| !api.sources().stop.is_cancelled()) {
        let is_cut_off = cut_off(&api).await.is_some();
        let is_behind = api.0.observer.lock().observe_backlog(api.node(), is_cut_off);
        cut_off_at = is_behind.then(|| cut_off_at.unwrap_or_else(Instant::now));
        let is_due = cut_off_at.is_some_and(|at: Instant| at.elapsed() >= ASK_AFTER);
        let elsewhere = if is_due { ask_all(&api).await } else { Elsewhere::Unknown };
        *api.0.elsewhere.lock() = elsewhere;
        drop(api);
        brigade_host::task::pause(ASK_EVERY).await;
    }
}

async fn ask_all(api: &Api) -> Elsewhere {
    let own = api.node().node_id();
    let others = api.node().peers().into_iter().filter(|(node, _)| *node != own);
    let answers = join_all(others.map(|(node, peer)| ask(api, node, peer))).await;
    Elsewhere::conclude(own, &api.node().status().voters.into_keys().collect(), answers.into_iter().flatten().collect())
}

async fn ask(api: &Api, node: NodeId, peer: Peer) -> Option<Answer> {
    let calling = api.call_member((node, &peer), Call::get("/readyz", HeaderMap::new()));
    let response = timeout(ASK_TIMEOUT, calling).await.ok()?.ok()?;
    let has_contact = response.status().is_success();
    (has_contact || response.headers().contains_key(CUT_OFF_HEADER)).then(|| Answer {
        node,
        address: host_of(&peer.api).unwrap_or(&peer.api).to_owned(),
        has_contact,
        is_standing_still: response.headers().contains_key(STANDSTILL_HEADER),
        is_witness: api.node().sideline_of(node) == Some(Sideline::Witness),
    })
}

impl Api {
    /// Returns the latest conclusion from the other replicas' answers.
    pub(in crate::http) fn find_elsewhere(&self) -> Elsewhere {
        self.0.elsewhere.lock().clone()
    }

    /// Returns a replica that can pass a request on to the leader, if this replica can't.
    pub(in crate::http) async fn find_relay(&self) -> Option<(NodeId, Peer)> {
        let (Elsewhere::Controlled { node, .. } | Elsewhere::Standstill { node }) = self.find_elsewhere() else {
            return self.node().find_detour();
        };
        Box::pin(cut_off(self)).await?;
        self.node().peers().remove_entry(&node)
    }
}
