//! Cuts the power of all nodes and simulated devices, and restores it. Nothing else happens: the kitchen must recover by itself.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use tokio::time::sleep;

use super::kitchen::Kitchen;
use super::nodes::{self, NodeFault};
use super::say;
use crate::Mishap;

const OFF_TIME: Duration = Duration::from_secs(3);

/// Returns false if a node or a robot has not recovered from an earlier fault.
pub(super) async fn cut_power(kitchen: &Arc<Kitchen>) -> Result<bool> {
    let mut processes = kitchen.processes.lock().await;
    let is_down = |node: &u64| kitchen.outages.lock().contains_key(node) || processes.pid(*node).is_none();
    if kitchen.nodes.iter().any(is_down) || kitchen.robots.lock().find_broken().is_some() {
        return Ok(false);
    }
    processes.tell_devices(&Mishap::PowerCut)?;
    for &node in &kitchen.nodes {
        processes.kill_for(node, OFF_TIME)?;
        nodes::note_outage(kitchen, node, NodeFault::Kill, OFF_TIME);
    }
    say("Cut the power");
    kitchen.spawn(restore_power(kitchen.clone()));
    Ok(true)
}

/// The nodes return as after any other outage.
async fn restore_power(kitchen: Arc<Kitchen>) -> Result<()> {
    sleep(OFF_TIME).await;
    say("The power is back");
    kitchen.processes.lock().await.tell_devices(&Mishap::PowerBack)
}
