//! Makes this node follow the settings that the kitchen stores.

use std::sync::Arc;
use std::time::Duration;

use tracing::warn;

use brigade_host::task::pause;
use brigade_replica::RaftNode;
use brigade_web::webhook::Sender;

use crate::config::InForce;

const CHECK_EVERY: Duration = Duration::from_millis(200);

/// Runs until this future is dropped.
pub(super) async fn follow(node: RaftNode, in_force: InForce, sender: Arc<Sender>) {
    let mut webhooks = None;
    loop {
        let stored = node.with_kitchen(|kitchen| in_force.refresh(kitchen));
        if webhooks.as_ref() != Some(&stored.webhooks) {
            webhooks = Some(stored.webhooks.clone());
            if let Err(error) = sender.set_options(stored.webhooks.clone()) {
                warn!("This node keeps its former settings for webhooks, because webhooks.ca is unusable: {error}");
            }
        }
        pause(CHECK_EVERY).await;
    }
}
