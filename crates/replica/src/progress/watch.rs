//! The tasks that look at the waiting work, and make a stalled leader give way. Giving way needs neither the disk nor a delivered message:
//! the leader stops its heartbeats, so the others elect a new one.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::Instant;

use brigade_host::task::{self, Task};
use brigade_kitchen::NodeId;

use super::Stage;
use crate::membership::quorum::{responding_members, response_limit};
use crate::node::{Inner, RaftNode};

const CHECK_EVERY: Duration = Duration::from_millis(100);
const PROBE_EVERY: Duration = Duration::from_millis(250);

pub(crate) fn start(inner: &Arc<Inner>) {
    Task::essential("progress", follow(Arc::downgrade(inner))).spawn();
    Task::essential("raft-probe", probe_queue(Arc::downgrade(inner))).spawn();
}

fn find_running(inner: &Weak<Inner>) -> Option<RaftNode> {
    inner.upgrade().map(RaftNode::of).filter(|node| !node.is_stopped())
}

async fn follow(inner: Weak<Inner>) {
    while let Some(node) = find_running(&inner) {
        node.progress().age(node.list_waiting_work(), CHECK_EVERY);
        let stall = node.list_findings().into_iter().find(|stall| stall.node == node.node_id() && !stall.is_over);
        let was_stalled = node.network().elections().note_stall(stall.is_some());
        match stall {
            Some(stall) => {
                if !was_stalled {
                    tracing::warn!("Node {} counts as down: its work stands still at \"{}\"", stall.node, stall.place);
                }
                node.give_way(stall.place);
            }
            None if was_stalled => tracing::info!("The work of node {} no longer stands still", node.node_id()),
            None => {}
        }
        drop(node);
        task::pause(CHECK_EVERY).await;
    }
}

/// Sends a question through the queue in which proposals wait.
async fn probe_queue(inner: Weak<Inner>) {
    for number in 0.. {
        let Some(node) = find_running(&inner) else { return };
        node.note_waiting(Stage::Proposed, Some(number));
        let voted_at = tokio::select! {
            voted_at = node.raft().with_raft_state(|state| state.vote_last_modified()) => voted_at,
            never = excuse_while_disk_hangs(&node) => never,
        };
        node.progress().0.lock().voted_at = voted_at.ok().flatten();
        node.note_waiting(Stage::Proposed, None);
        drop(node);
        task::pause(PROBE_EVERY).await;
    }
}

/// Raft waits for each vote to be stored. A restart would not mend the disk, and the node could no longer say what is wrong.
async fn excuse_while_disk_hangs<T>(node: &RaftNode) -> T {
    loop {
        tokio::time::sleep(PROBE_EVERY).await;
        if !node.measure_wait(Stage::Stored).is_zero() {
            task::expect_wait(PROBE_EVERY);
        }
    }
}

impl RaftNode {
    /// Returns each stage at which work waits, with a number that changes when the work advances.
    fn list_waiting_work(&self) -> Vec<((NodeId, Stage), u64)> {
        let Ok(store) = self.store() else { return Vec::new() };
        let status = self.status();
        let synced = store.counters.syncs_done.load(Relaxed);
        // A leader without a majority is not at fault, and openraft already lets the others replace it.
        let has_majority = self.is_heard_within(2 * self.measure_election_timeout());
        let measured = [
            (Stage::Stored, store.counters.syncs_asked.load(Relaxed) > synced, synced),
            (Stage::Committed, has_majority && status.last_log > status.committed, status.committed.unwrap_or(0)),
            (Stage::Applied, status.committed > status.applied, store.counters.entries_applied.load(Relaxed)),
        ];
        let measured = measured.into_iter().filter(|(_, waits, _)| *waits).map(|(stage, _, oldest)| (stage, oldest));
        let reported = self.progress().0.lock().reported.clone();
        let own = measured.chain(reported).map(|(stage, oldest)| ((self.node_id(), stage), oldest));
        // A follower is at fault only if it answers, and lacks entries that others have stored.
        let responding = self.with_metrics(|metrics| responding_members(metrics, response_limit(self.options())));
        let followers =
            status.matched.iter().filter(|(id, _)| **id != self.node_id() && status.voters.contains_key(id));
        let behind = followers.filter(|(id, matched)| responding.contains(id) && **matched < status.committed);
        own.chain(behind.map(|(id, matched)| ((*id, Stage::Stored), matched.unwrap_or(0)))).collect()
    }

    /// Does nothing unless this node leads, and another one may take charge.
    fn give_way(&self, place: String) {
        let elections = self.network().elections();
        if !self.is_leading() || elections.has_abdicated(Instant::now()) {
            return;
        }
        let matched = self.status().matched;
        let faltered: Vec<NodeId> = self.list_stalls().into_iter().map(|stall| stall.node).collect();
        let rank = |id: &NodeId| (!faltered.contains(id), matched.get(id).copied());
        let Some(successor) = self.eligible_successors().into_iter().max_by_key(rank) else { return };
        tracing::warn!("Node {} gives way to node {successor}: its work stands still at \"{place}\"", self.node_id());
        elections.abdicate(Instant::now());
        self.progress().note_giving_way(place);
        let raft = self.raft().clone();
        // The transfer only saves the election timeout. It must not hold up this task, because Raft's queue may be the fault.
        task::spawn_brief(async move { raft.trigger().transfer_leader(successor).await });
    }
}
