//! Names the nodes that don't do their work, and the stage at which it stands still.

use std::collections::BTreeSet;

use brigade_api::Message;
use brigade_kitchen::NodeId;
use brigade_replica::{RaftNode, Stall};

use super::ReplicaFacts;
use super::defects::Link;

/// A delay is shown in steps of this size, so that the headline does not change with every measurement.
const DELAY_STEP_MS: u64 = 100;

/// Returns true if a voter has stalled and too few working voters remain for a majority. A replica that is cut off can't tell whether
/// a silent voter is down.
pub(super) fn is_halted(node: &RaftNode, stalls: &[Stall], missing: &[NodeId], is_cut_off: bool) -> bool {
    let voters = node.status().voters;
    let is_stalled = |id: &NodeId| !missing.contains(id) && stalls.iter().any(|it| it.node == *id && !it.is_over);
    let is_down = |id: &&NodeId| is_stalled(id) || (missing.contains(id) && !is_cut_off);
    voters.keys().any(is_stalled) && 2 * voters.keys().filter(is_down).count() >= voters.len()
}

pub(super) fn describe_stall(stall: &Stall) -> Message {
    let key = if stall.is_over { "headline.faltered" } else { "headline.stalled" };
    Message::new(key).with("node", stall.node).with("stage", &stall.place)
}

impl ReplicaFacts {
    pub(super) fn is_any_node_down(&self) -> bool {
        self.is_member_missing || self.stalls.iter().any(|stall| !stall.is_over)
    }

    /// Returns the nodes that don't answer, or whose work stands still.
    pub(crate) fn list_down_nodes(&self) -> BTreeSet<NodeId> {
        let stalled = self.stalls.iter().filter(|stall| !stall.is_over).map(|stall| stall.node);
        stalled.chain(self.missing_members.iter().copied()).collect()
    }

    /// Returns one sentence for each node whose work stands still, or did a moment ago.
    pub(crate) fn describe_stalls(&self) -> impl Iterator<Item = Message> {
        self.stalls.iter().map(describe_stall)
    }

    /// Returns one sentence for each faulty link, unless its node is named as down.
    pub(super) fn describe_defects(&self) -> Vec<(NodeId, Message)> {
        let down = self.list_down_nodes();
        let describe = |&(node, link): &(NodeId, Link)| {
            (node, Message::new("headline.link").with("variant", <&str>::from(link)).with("node", node))
        };
        self.defects.iter().filter(|(node, _)| !down.contains(node)).map(describe).collect()
    }

    pub(super) fn describe_stuck_stage(&self) -> Option<Message> {
        self.stuck_stage.as_ref().map(|stage| Message::new("headline.stage").with("stage", stage))
    }

    /// Like `describe_stalls`, and also names the nodes that don't answer, and a delay between the nodes.
    pub(super) fn describe_nodes(&self) -> impl Iterator<Item = Message> {
        let silent = self.missing_members.iter().filter(|id| self.stalls.iter().all(|stall| stall.node != **id));
        let silent = silent.map(|id| Message::new("headline.no_answer").with("node", id));
        self.describe_stalls().chain(silent).chain(self.describe_delay())
    }

    pub(super) fn describe_delay(&self) -> Option<Message> {
        self.delay_ms.map(|ms| Message::new("headline.delay").with("ms", ms.next_multiple_of(DELAY_STEP_MS)))
    }
}
