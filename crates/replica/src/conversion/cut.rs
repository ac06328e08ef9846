//! Takes a snapshot and purges the log up to there, once for each directory. The log of an earlier release begins under its oldest rules,
//! and a new member would otherwise replay it from there.

use std::io;
use std::sync::Weak;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::time::sleep;

use brigade_kitchen::Rules;

use crate::node::{Inner, RaftNode};
use crate::storage::store::key;

/// How often the progress of the snapshot and of the purge is checked.
const CHECK_EVERY: Duration = Duration::from_millis(50);

/// The rows must be up to date. Returns early if the replica stops.
pub(super) async fn cut_log(inner: &Weak<Inner>) {
    let Some(upto) = inner.upgrade().map(|inner| RaftNode::of(inner).applied_index()) else { return };
    while let Some(node) = inner.upgrade().map(RaftNode::of) {
        // An error means that the replica has stopped.
        if node.advance_cut(upto).await.unwrap_or(true) {
            return;
        }
        drop(node);
        sleep(CHECK_EVERY).await;
    }
}

impl RaftNode {
    /// Returns true once the log has been cut.
    async fn advance_cut(&self, upto: u64) -> io::Result<bool> {
        if !self.advance_purge(upto).await? {
            return Ok(false);
        }
        let store = self.store()?;
        tokio::task::spawn_blocking(move || store.put_meta_synced(key::LOG_RULES, &Rules::OLDEST)).await??;
        self.replica().conversion.is_cut.store(true, Relaxed);
        Ok(true)
    }
}
