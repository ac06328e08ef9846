//! Kills, freezes or cuts off the node that a visitor has chosen, and brings it back. Any number of nodes can be down at once.

use std::time::Duration;

use anyhow::Result;
use rustix::process::Signal;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};

use brigade_host::clock::boottime_ms;

use super::kitchen::Kitchen;
use super::say;

/// Long enough to strike a second node, and to see the kitchen stand still.
const DOWN_TIME: Duration = Duration::from_secs(15);
/// Without a majority, the nodes may name no leader.
const LEADER_LIMIT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum NodeFault {
    Kill,
    Freeze,
    /// The node can't reach the other nodes. It still reaches the devices, which must refuse it.
    Cut,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Outage {
    pub fault: NodeFault,
    pub ends_at: Instant,
}

/// Returns false if the node is down already.
pub(super) async fn strike(kitchen: &Kitchen, node: u64, fault: NodeFault) -> Result<bool> {
    let mut kills = kitchen.kills.lock().await;
    let has_control = kitchen.score.lock().measure_standstill(boottime_ms()).is_none();
    let is_leader = has_control && timeout(LEADER_LIMIT, kitchen.client.leader()).await == Ok(Some(node));
    let mut processes = kitchen.processes.lock().await;
    if kitchen.outages.lock().contains_key(&node) || processes.pid(node).is_none() {
        return Ok(false);
    }
    let at_ms = boottime_ms();
    let done = match fault {
        NodeFault::Kill => processes.kill_for(node, DOWN_TIME).map(|()| "Killed")?,
        NodeFault::Freeze => processes.send_signal(node, Signal::STOP).map(|()| "Froze")?,
        NodeFault::Cut => {
            kitchen.relays.set_cut(node, true);
            "Cut off"
        }
    };
    note_outage(kitchen, node, fault, DOWN_TIME);
    if is_leader {
        kitchen.score.lock().note_struck_leader(node, fault, at_ms);
        kills.extend((fault == NodeFault::Kill).then_some(at_ms));
    }
    say(&format!("{done} node {node}{}", if is_leader { ", the leader" } else { "" }));
    Ok(true)
}

/// Records that a node is down, and brings it back after `span`.
pub(super) fn note_outage(kitchen: &Kitchen, node: u64, fault: NodeFault, span: Duration) {
    kitchen.client.avoid(node, true);
    kitchen.outages.lock().insert(node, Outage { fault, ends_at: Instant::now() + span });
    if 2 * kitchen.outages.lock().len() > kitchen.nodes.len() {
        let mut score = kitchen.score.lock();
        score.begin_pause(boottime_ms());
        score.note_outage(boottime_ms(), span);
    }
}

/// Does nothing if the node is up.
pub(super) async fn bring_back(kitchen: &Kitchen, node: u64) -> Result<()> {
    let mut processes = kitchen.processes.lock().await;
    let Some(outage) = kitchen.outages.lock().remove(&node) else { return Ok(()) };
    kitchen.client.avoid(node, false);
    kitchen.relays.set_cut(node, false);
    say(&format!("Node {node} is back"));
    match (processes.pid(node), outage.fault) {
        (None, _) => processes.restart(node),
        (Some(_), NodeFault::Freeze) => processes.send_signal(node, Signal::CONT),
        (Some(_), NodeFault::Kill | NodeFault::Cut) => Ok(()),
    }
}

pub(super) async fn end_due_outages(kitchen: &Kitchen) -> Result<()> {
    let is_due = |(node, outage): (&u64, &Outage)| (outage.ends_at <= Instant::now()).then_some(*node);
    let due: Vec<u64> = kitchen.outages.lock().iter().filter_map(is_due).collect();
    for node in due {
        bring_back(kitchen, node).await?;
    }
    Ok(())
}
