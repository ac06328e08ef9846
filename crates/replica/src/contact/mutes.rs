//! Remembers the members that answer this replica, but may be unable to call it. Such a member can't collect votes, so each handover to it
//! would only leave the cluster without a leader. `last_resort` uses this.

use std::time::Duration;

use tokio::time::Instant;

use brigade_kitchen::NodeId;

use crate::node::RaftNode;

/// Time after which a member gets another chance, because early releases send no greetings.
const RETRY: Duration = Duration::from_secs(30);

impl RaftNode {
    /// Records that a member has failed to take over. Its next greeting clears the record.
    pub(crate) fn note_failed_takeover(&self, node: NodeId) {
        self.contacts().mutes.lock().insert(node, Instant::now());
    }

    pub(crate) fn may_be_mute(&self, node: NodeId) -> bool {
        self.contacts().mutes.lock().get(&node).is_some_and(|failed_at| failed_at.elapsed() < RETRY)
    }
}
