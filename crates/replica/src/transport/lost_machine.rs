//! Replaces a leader whose machine has lost its power or its cable, without waiting for the election timeout.
//!
//! That timeout must be long enough for a busy leader. A busy machine still answers connection attempts, so a follower tries some as soon as
//! heartbeats are missing. If they are ignored, it raises the same alarm as `crash`, whose notes on false alarms apply here too.

use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use brigade_host::task::Task;
use brigade_net::presence::is_machine_gone;

use crate::node::{Inner, RaftNode};
use crate::stretch::stretch;

pub(crate) fn watch(inner: &Arc<Inner>) {
    let inner = Arc::downgrade(inner);
    Task::restartable("machine-watch", move || follow(inner.clone())).spawn();
}

/// Checks the leader's machine once in each silence. Runs until the replica stops.
async fn follow(inner: Weak<Inner>) {
    let mut checked = None;
    while let Some(node) = inner.upgrade().map(RaftNode::of) {
        // A heartbeat interval is at least two round trips.
        let silence = stretch(Duration::from_millis(2 * node.options().heartbeat_ms));
        let heard_at = node.network().elections().find_last_contact().filter(|at| checked != Some(*at));
        drop(node);
        match heard_at {
            Some(at) if at.elapsed() >= silence => {
                checked = heard_at;
                replace_if_gone(&inner, at, silence / 4).await;
            }
            Some(_) | None => sleep_until(heard_at.unwrap_or_else(Instant::now) + silence).await,
        }
    }
}

async fn replace_if_gone(inner: &Weak<Inner>, heard_at: Instant, step: Duration) -> Option<()> {
    let node = inner.upgrade().map(RaftNode::of)?;
    let vote = node.metrics().vote;
    let leader = vote.leader_id.node_id;
    let mut peers = node.peers();
    peers.remove(&node.node_id());
    drop(node);
    let suspect = peers.remove(&leader)?.peer;
    let is_gone = is_machine_gone(&suspect, peers.into_values().map(|peer| peer.peer).collect(), step).await;
    let node = inner.upgrade().map(RaftNode::of)?;
    if is_gone && node.network().elections().find_last_contact() == Some(heard_at) {
        tracing::info!("The leader's machine (node {leader}) does not respond. Another replica is taking over");
        node.campaign_in_turn(leader, vote, node.turn_after(leader)).await;
    }
    Some(())
}
