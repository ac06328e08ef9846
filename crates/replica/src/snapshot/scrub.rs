//! Verifies the current snapshot in the background after startup. The snapshot contains the whole archive, so verification is slow, and the
//! replica serves requests in the meantime. If the snapshot is damaged, a new one is built from the rows in the database.
//!
//! The damaged file is kept until the new one is complete, because openraft would stop if there were no snapshot. Replicas that receive the
//! damaged file reject it. This module does not repair the file.

use std::sync::{Arc, Weak};
use std::time::Instant;

use crate::node::{Inner, RaftNode};

pub(crate) fn watch(inner: &Arc<Inner>) {
    brigade_host::task::spawn_brief(scrub(Arc::downgrade(inner)));
}

async fn scrub(inner: Weak<Inner>) {
    let Some(shelf) = inner.upgrade().map(|inner| RaftNode::of(inner).shelf()) else { return };
    let began = Instant::now();
    let looked = tokio::task::spawn_blocking(move || shelf.check_current()).await;
    match looked {
        Ok(Ok(())) => tracing::debug!(took = ?began.elapsed(), "The current snapshot is intact"),
        Ok(Err(error)) => {
            tracing::warn!(%error, "The current snapshot is damaged and will be replaced: {error}");
            let Some(node) = inner.upgrade().map(RaftNode::of) else { return };
            if let Err(error) = node.trigger_snapshot().await {
                tracing::warn!(%error, "Could not start a new snapshot: {error}");
            }
        }
        // The replica is shutting down.
        Err(_) => {}
    }
}
