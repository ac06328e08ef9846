//! Finds out whether another replica would lead better than a slow leader. The controller decides when a leader is slow.
//!
//! A candidate must be in prompt contact with a majority that does not include the leader. If all machines are slow, none is, so leadership
//! stays where it is.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{join_all, select_ok};
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use brigade_kitchen::NodeId;

use crate::membership::quorum::{responding_members, response_limit};
use crate::node::RaftNode;
use crate::types::Peer;

/// Number of requests, two in each heartbeat interval, that must all be answered on time. With fewer, a lossy link would often pass.
const PROBES: u32 = 16;

/// Number of times that a leader asks for one audition. Its own link may be the fault, so most requests can get lost.
const REQUESTS: u32 = 10;

/// Time for which a replica declines after it has been replaced for being slow. The work of leading may itself make a machine slow, and
/// leadership would then go round in circles.
const REST: Duration = Duration::from_secs(300);

/// The replicas that have been slow as leaders.
#[derive(Default)]
pub(super) struct Slowness {
    /// The replicas, including this one, that say that they lead slowly and have no successor.
    announced: BTreeSet<NodeId>,
    /// When this replica was last replaced for being slow.
    replaced_at: Option<Instant>,
}

impl Slowness {
    pub(crate) fn record(&mut self, node: NodeId, is_slow: bool) {
        if is_slow {
            self.announced.insert(node);
        } else {
            self.announced.remove(&node);
        }
    }

    pub(crate) fn is_announced(&self, node: NodeId) -> bool {
        self.announced.contains(&node)
    }
}

impl RaftNode {
    /// Returns the first voter that passes an audition, except for those in `unfit`. The caller must then hand over to it.
    ///
    /// From then on, this leader sends no entries or heartbeats, so that it is replaced even if its link loses the transfer.
    pub async fn choose_prompt_successor(&self, unfit: &BTreeSet<NodeId>) -> Option<NodeId> {
        let eligible = self.eligible_successors();
        let candidates = self.peers().into_iter().filter(|(node, _)| eligible.contains(node) && !unfit.contains(node));
        let mut results: FuturesUnordered<_> =
            candidates.map(|(node, peer)| self.ask_to_audition(node, peer)).collect();
        while let Some(result) = results.next().await {
            if result.is_some_and(|node| self.sideline_of(node).is_none()) {
                self.contacts().slowness.lock().replaced_at = Some(Instant::now());
                self.network().elections().abdicate(Instant::now());
                return result;
            }
        }
        None
    }

    /// Returns the node if it has passed. Further requests are sent while the first is still waiting, and the first response counts.
    async fn ask_to_audition(&self, node: NodeId, peer: Peer) -> Option<NodeId> {
        let (span, peer) = (PROBES * self.measure_probe_interval(), &peer);
        let ask = |number: u32| async move {
            sleep(number * span / 2).await;
            self.network().audition(node, peer, span + response_limit(self.options())).await
        };
        let (has_passed, _) = select_ok((0..REQUESTS).map(|number| Box::pin(ask(number)))).await.ok()?;
        has_passed.then_some(node)
    }

    /// On the leader, returns the voters that have answered no request that was sent within the last `limit`.
    pub fn list_silent_voters(&self, limit: Duration) -> Vec<NodeId> {
        self.with_metrics(|metrics| {
            let responding = responding_members(metrics, limit);
            metrics.membership_config.voter_ids().filter(|voter| !responding.contains(voter)).collect()
        })
    }

    /// Tells all replicas whether this leader is slow, and has found no successor.
    pub fn announce_slowness(&self, is_slow: bool) {
        self.contacts().slowness.lock().record(self.node_id(), is_slow);
    }

    /// Returns true if the current leader has announced that it is slow.
    pub fn is_leader_slow(&self) -> bool {
        self.leader().is_some_and(|leader| self.contacts().slowness.lock().is_announced(leader.node))
    }

    /// Returns true if this replica could lead promptly without `leader`.
    pub(crate) async fn audition(&self, leader: NodeId) -> bool {
        let replaced_at = self.contacts().slowness.lock().replaced_at;
        if replaced_at.is_some_and(|at| at.elapsed() < REST) {
            return false;
        }
        let voters = self.status().voters;
        let others = self.peers().into_iter().filter(|(node, _)| *node != leader && voters.contains_key(node));
        let prompt = join_all(others.map(|(node, peer)| self.is_prompt(node, peer))).await;
        prompt.into_iter().filter(|is_prompt| *is_prompt).count() > voters.len() / 2
    }

    /// The probes follow a fixed timetable, so a pause of this process also fails them.
    async fn is_prompt(&self, node: NodeId, peer: Peer) -> bool {
        let (began, interval) = (Instant::now(), self.measure_probe_interval());
        for probe in 0..PROBES {
            let (due, deadline) = (began + probe * interval, began + (probe + 4) * interval);
            sleep_until(due).await;
            let response = timeout_at(deadline, self.is_responding(node, &peer)).await;
            if response != Ok(true) || Instant::now() > deadline {
                return false;
            }
        }
        true
    }

    fn measure_probe_interval(&self) -> Duration {
        Duration::from_millis(self.options().heartbeat_ms) / 2
    }
}
