//! Tests the link to each other member, and finds a way around one that fails.
//!
//! Raft proves only the direction from the leader, and only for small packets. Requests and reads travel the other way, and can be large.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::Instant;

use brigade_host::task;
use brigade_kitchen::NodeId;
use brigade_net::probe;

use super::Greeting;
use crate::membership::quorum::response_limit;
use crate::node::{Inner, RaftNode};
use crate::types::Peer;

const PROBE_EVERY: Duration = Duration::from_secs(1);

/// Time after which a replica that can't call its leader says so. A failover takes less.
const CUT_AFTER: Duration = Duration::from_secs(2);

/// Since when each member has failed every probe.
pub(super) type Unreached = BTreeMap<NodeId, Instant>;

/// Probes the members until the replica stops.
pub(super) async fn follow(inner: Weak<Inner>) {
    while let Some(node) = inner.upgrade().map(RaftNode::of).filter(|node| !node.is_stopped()) {
        let mut others = node.peers();
        // A node that has yet to join knows only its file. A call would make the others take its ID for that of a former member.
        others.retain(|id, _| *id != node.node_id() && node.is_member(*id));
        node.contacts().unreached.lock().retain(|id, _| others.contains_key(id));
        task::expect_wait(response_limit(node.options()));
        join_all(others.iter().map(|(id, at)| node.probe_link(*id, at))).await;
        drop(node);
        task::pause(PROBE_EVERY).await;
    }
}

impl RaftNode {
    async fn probe_link(&self, node: NodeId, at: &Peer) {
        let greeting = Greeting { padding: probe::write_padding(), ..self.write_greeting() };
        let is_reached = self.network().probe(node, at, &greeting, response_limit(self.options())).await;
        if is_reached && self.leader().is_some_and(|leader| ![node, self.node_id()].contains(&leader.node)) {
            self.network().prepare_failover(at);
        }
        let mut unreached = self.contacts().unreached.lock();
        if is_reached {
            unreached.remove(&node);
        } else {
            unreached.entry(node).or_insert_with(Instant::now);
        }
    }

    /// Returns the members that have failed their latest probe.
    pub fn list_unreached(&self) -> BTreeSet<NodeId> {
        self.contacts().unreached.lock().keys().copied().collect()
    }

    /// Returns a member that can pass a request on to the leader, if this replica can't call the leader itself.
    pub fn find_detour(&self) -> Option<(NodeId, Peer)> {
        let unreached = Some(self.list_unreached()).filter(|unreached| !unreached.is_empty())?;
        let leader = self.leader().map(|leader| leader.node).filter(|leader| unreached.contains(leader))?;
        let via = {
            let diagnoses = self.contacts().diagnoses.lock();
            let mut reached = diagnoses.list_heard().filter(|(node, _)| !unreached.contains(node));
            reached.find(|(_, diagnosis)| !diagnosis.unreached_peers.contains(&leader))?.0
        };
        self.peers().remove_entry(&via)
    }

    /// Returns the leader if this replica has been unable to call it for a while, and knows no detour.
    pub fn find_unreachable_leader(&self) -> Option<NodeId> {
        let leader = self.leader()?.node;
        let since = self.contacts().unreached.lock().get(&leader).copied()?;
        (since.elapsed() >= CUT_AFTER && self.find_detour().is_none()).then_some(leader)
    }
}
