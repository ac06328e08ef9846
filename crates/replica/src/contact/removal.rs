//! Stops a replica that has been removed from its cluster. No leader sends it the log any more, so it learns of its removal from the
//! responses to its greetings.

use std::collections::BTreeSet;
use std::path::Path;

use serde::{Deserialize, Serialize};

use brigade_host::files;
use brigade_kitchen::NodeId;

use crate::node::RaftNode;

/// The reason that a removed replica gives for stopping.
pub const REMOVED: &str =
    "this node was removed from its kitchen. Switch it off, or empty its directory and join it with a new code";

/// Name of the file in the data directory that records the removal. It contains the identity of the removed replica.
const MARKER: &str = "removed";

/// Returns true if the replica in this data directory has found out that it was removed.
pub fn is_removed(data_dir: &Path) -> bool {
    data_dir.join(MARKER).exists()
}

/// A committed membership.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Roll {
    index: u64,
    members: BTreeSet<NodeId>,
}

impl RaftNode {
    pub(super) fn read_roll(&self) -> Option<Roll> {
        let committed = self.metrics().committed_membership_config;
        Some(Roll {
            index: committed.log_id().as_ref()?.index,
            members: committed.nodes().map(|(id, _)| *id).collect(),
        })
    }

    /// Notes the latest membership that includes this replica. Earlier ones, which a new replica replays, must not count as a removal.
    pub(super) fn note_membership(&self) {
        let effective = self.metrics().membership_config;
        if let Some(id) = effective.log_id().as_ref().filter(|_| effective.get_node(&self.node_id()).is_some()) {
            *self.contacts().member_at.lock() = Some(id.index);
        }
    }

    /// Stops this replica if another member has committed a later membership without it. Node IDs are never reused, so that is final.
    pub(super) fn check_roll(&self, roll: &Roll) {
        let is_later = self.contacts().member_at.lock().is_some_and(|index| roll.index > index);
        if is_later && !roll.members.contains(&self.node_id()) {
            // Without the marker, the replica still stops. It only has to find out again after a restart.
            let _ = files::replace(&self.options().data_dir.join(MARKER), self.describe_identity(), files::PRIVATE);
            self.raise_fatal(REMOVED);
        }
    }

    /// Stops a replica that was removed before its restart. Deletes a marker that a restore into this directory has outdated.
    pub(super) fn check_marker(&self) {
        let path = self.options().data_dir.join(MARKER);
        match std::fs::read_to_string(&path) {
            Ok(identity) if identity == self.describe_identity() => self.raise_fatal(REMOVED),
            Ok(_) => drop(std::fs::remove_file(path)),
            Err(_) => {}
        }
    }

    fn describe_identity(&self) -> String {
        format!("{} {} {}\n", self.node_id(), self.disks().own_disk(), self.disks().lineage())
    }
}
