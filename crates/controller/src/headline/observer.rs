//! Decides when a condition has lasted long enough to be reported. An election or a start briefly looks like an outage, and staff must not
//! be told to empty the ovens for either. The API and the leader each call an `Observer` several times a second.

use std::collections::BTreeMap;

use brigade_api::kitchen::status::BackendProblem;
use brigade_host::clock::boottime_ms;
use brigade_kitchen::{LongWait, Millis, NodeId};
use brigade_replica::{Diagnosis, RaftNode, Sideline, Stall};

use super::defects::{Link, Member, list_defects};
use super::{Control, Evidence, nodes};

/// Minimum duration of an outage before staff are told to empty the ovens.
const OUTAGE_MS_MIN: Millis = 3_000;

/// An outage must also last for this many maximum election timeouts. A witness waits for three of them before it campaigns.
const OUTAGE_ELECTIONS: u64 = 5;

/// Time for which a replica must be cut off before it stops naming its leader. A new leader needs a moment to hear from a majority.
const ISOLATED_MS: Millis = 500;

/// Time for which the nodes must be slow before staff are told. A busy moment passes sooner.
const DELAYED_MS: Millis = 10_000;

/// Time for which a link must be faulty before staff are told. A restart, and the reconnection after it, take less.
const DEFECT_MS: Millis = 8_000;

/// Tracks since when each condition has held on this replica.
#[derive(Debug, Default)]
pub(crate) struct Observer {
    control: Control,
    is_cooking_stuck: bool,
    long_wait: Option<LongWait>,
    defects: BTreeMap<(NodeId, Link), Millis>,
    delayed: Onset,
    uncontrolled: Onset,
    unattended: Onset,
    isolated: Onset,
    /// The Raft term to which `isolated` refers.
    term: u64,
    /// The last entry that this replica has missed while it was cut off.
    missed_index: u64,
}

/// The inputs to the headline that are not part of the replicated state.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReplicaFacts {
    pub is_cut_off: bool,
    /// True if the devices have been without control for longer than an election takes.
    pub is_control_lost: bool,
    /// True if no robot has been able to empty an oven for equally long.
    pub are_ovens_unattended: bool,
    /// The nodes whose disks are nearly full.
    pub low_disks: Vec<NodeId>,
    /// The faulty links of nodes that are running.
    pub defects: Vec<(NodeId, Link)>,
    /// The stage at which work waits on the leader, if no other node does better.
    pub stuck_stage: Option<String>,
    pub long_wait: Option<LongWait>,
    pub is_member_missing: bool,
    /// True if the leader answers the devices late, and no other replica would do better.
    pub is_leader_slow: bool,
    pub backend_problem: Option<BackendProblem>,
    pub cloned_nodes: Vec<NodeId>,
    /// Nodes whose file differs in a key that must match, each with the first such key.
    pub differing_files: Vec<(NodeId, String)>,
    /// Nodes whose newly installed program has failed its check or its trial.
    pub refusing_nodes: Vec<NodeId>,
    pub control: Control,
    /// True if the leader is a witness or in maintenance, and therefore instructs no device.
    pub is_leader_sidelined: bool,
    /// A node that could take charge if its maintenance ended.
    pub node_in_maintenance: Option<NodeId>,
    pub missing_members: Vec<NodeId>,
    pub stalls: Vec<Stall>,
    /// True if a node has stalled and too few working nodes remain for a majority.
    pub is_halted: bool,
    /// The time that a majority needs to answer, if it has been too long for a while.
    pub delay_ms: Option<Millis>,
    /// True if a due order waits, and no pizza advances.
    pub is_cooking_stuck: bool,
}

impl Observer {
    /// Sets the evidence for the next observations. A standstill may have begun before this observer.
    pub(crate) fn note_evidence(&mut self, evidence: Evidence) {
        self.uncontrolled.0 = self.uncontrolled.0.or(evidence.standstill_since);
        self.control = evidence.control;
        self.is_cooking_stuck = evidence.is_cooking_stuck;
        self.long_wait = evidence.long_wait;
    }

    /// Records the current conditions, and returns the facts that follow from them.
    pub(crate) fn observe(
        &mut self,
        node: &RaftNode,
        backend_problem: Option<BackendProblem>,
        is_cut_off: bool,
    ) -> ReplicaFacts {
        let now = boottime_ms();
        let outage_ms = OUTAGE_MS_MIN.max(OUTAGE_ELECTIONS * node.options().election_max_ms);
        let kitchen_now = node.now();
        let is_attended = node.with_kitchen(|kitchen| kitchen.list_unattended_ovens(kitchen_now).is_empty());
        let leader = node.leader().map(|leader| leader.node);
        // The leader comes first, because it is known to be running.
        let mut nodes = leader.into_iter().chain(node.peers().into_keys());
        self.observe_isolation(node.status().term, is_cut_off, now);
        let is_cut_off = self.observe_backlog(node, is_cut_off);
        let stalls = node.list_stalls();
        let is_commit_failing = node.is_commit_failing();
        let unanswering = node.list_missing_members();
        let delay_ms = node.find_delay().map(|delay| delay.as_millis() as u64);
        let is_delayed = self.delayed.update(delay_ms.is_some(), now).exceeds(DELAYED_MS, now);
        let mut diagnoses = node.list_diagnoses();
        // A node that still calls this one is running, and only has a faulty link.
        let missing_members: Vec<NodeId> =
            unanswering.iter().copied().filter(|id| !diagnoses.contains_key(id)).collect();
        let facts = ReplicaFacts {
            is_cut_off,
            is_control_lost: false,
            control: self.control,
            is_leader_sidelined: leader.is_some_and(|leader| node.sideline_of(leader).is_some()),
            node_in_maintenance: nodes.find(|id| node.sideline_of(*id) == Some(Sideline::Maintenance)),
            are_ovens_unattended: false,
            low_disks: diagnoses.iter().filter(|(_, it)| it.is_disk_low).map(|(id, _)| *id).collect(),
            stuck_stage: leader.and_then(|leader| diagnoses.get_mut(&leader)?.stuck_stage.take()),
            defects: self.observe_defects(node, diagnoses, now),
            long_wait: self.long_wait.clone(),
            is_member_missing: !missing_members.is_empty(),
            is_leader_slow: node.is_leader_slow(),
            backend_problem,
            cloned_nodes: Vec::new(),
            differing_files: Vec::new(),
            refusing_nodes: Vec::new(),
            is_halted: is_commit_failing || nodes::is_halted(node, &stalls, &unanswering, is_cut_off),
            missing_members,
            stalls,
            delay_ms: delay_ms.filter(|_| is_delayed || node.is_too_slow()),
            is_cooking_stuck: self.is_cooking_stuck,
        };
        let is_controlled = node.with_kitchen(|k| facts.has_controller(k) && !k.are_devices_silent());
        let onset = self.uncontrolled.update(!is_controlled || self.control.is_standstill(), now);
        // The devices' own word outweighs this replica's state, which may be behind. But leases alone cook nothing.
        let is_refuted =
            self.control == Control::Obeyed && !is_cut_off && !facts.is_halted && !node.kitchen().cluster().has_yielded;
        // Two leaders need longer than `outage_ms` to fail.
        let is_control_lost = is_commit_failing || (onset.exceeds(outage_ms, now) && !is_refuted);
        // The robots need a moment to return after an outage, so its time does not count.
        let unattended = self.unattended.update(!is_attended && !is_control_lost, now);
        ReplicaFacts { is_control_lost, are_ovens_unattended: unattended.exceeds(outage_ms, now), ..facts }
    }

    /// Returns true if this replica has no contact with a majority in `term`. Raft keeps naming the last leader of such a term.
    pub(crate) fn is_isolated(&self, term: u64) -> bool {
        self.term == term && self.isolated.exceeds(ISOLATED_MS, boottime_ms())
    }

    /// Returns true until a replica that was cut off has applied what it has missed. It hears its leader again before that.
    pub(crate) fn observe_backlog(&mut self, node: &RaftNode, is_cut_off: bool) -> bool {
        self.missed_index = if is_cut_off { u64::MAX } else { self.missed_index.min(node.find_cluster_commit()) };
        node.watch_status().borrow().applied.unwrap_or(0) < self.missed_index
    }

    /// Returns the defects that have lasted.
    fn observe_defects(
        &mut self,
        node: &RaftNode,
        diagnoses: BTreeMap<NodeId, Diagnosis>,
        now: Millis,
    ) -> Vec<(NodeId, Link)> {
        let mut peers = node.peers();
        let describe = |(id, diagnosis)| {
            let peer = peers.remove(&id).unwrap_or_default().peer;
            (id, Member { peer, is_witness: node.sideline_of(id) == Some(Sideline::Witness), diagnosis })
        };
        let present = list_defects(&diagnoses.into_iter().map(describe).collect());
        self.defects = present.into_iter().map(|it| (it, self.defects.get(&it).copied().unwrap_or(now))).collect();
        self.defects.iter().filter(|(_, since)| now > **since + DEFECT_MS).map(|(defect, _)| *defect).collect()
    }

    fn observe_isolation(&mut self, term: u64, is_cut_off: bool, now: Millis) {
        if self.term != term {
            (self.term, self.isolated) = (term, Onset::default());
        }
        self.isolated.update(is_cut_off, now);
    }
}

/// The time since which a condition has held without interruption, in milliseconds (CLOCK_BOOTTIME).
#[derive(Clone, Copy, Debug, Default)]
struct Onset(Option<Millis>);

impl Onset {
    fn update(&mut self, holds: bool, now: Millis) -> Self {
        self.0 = holds.then(|| self.0.unwrap_or(now));
        *self
    }

    fn exceeds(self, duration_ms: Millis, now: Millis) -> bool {
        self.0.is_some_and(|since| now.saturating_sub(since) > duration_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separate_elections_do_not_add_up_to_outage() {
        let mut onset = Onset::default();
        let observations = [(0, true), (2_000, true), (2_200, false), (2_400, true), (5_000, true), (5_500, true)];
        let outages = observations.map(|(now, holds)| onset.update(holds, now).exceeds(OUTAGE_MS_MIN, now));
        assert_eq!(outages, [false, false, false, false, false, true]);
    }
}
