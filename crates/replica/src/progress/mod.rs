//! The one measure of a node's health: how long the oldest work has waited at each stage. Heartbeats are small and need no disk, so they
//! prove nothing about the work.
//!
//! A node whose work stands still counts as down, whatever the cause. It does not campaign, and as the leader it gives way (`watch`).
//! Greetings carry each node's findings to the others. The leader also judges its followers, because they may be unable to tell.

pub(crate) mod watch;

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use brigade_host::task;
use brigade_kitchen::NodeId;

use crate::node::RaftNode;

/// How long work may wait at one stage with the default timers. It is longer than the timeout for entries, which covers two slow syncs.
const WAIT_MAX: Duration = Duration::from_millis(2_500);
const DEFAULT_ELECTION_MAX: Duration = Duration::from_millis(300);

/// Time for which a node reports that it has given way.
const NEWS: Duration = Duration::from_secs(60);

/// The next state of the waiting work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "lowercase")]
pub enum Stage {
    /// The leader has it from the node at which it arrived.
    Received,
    /// Raft has taken it from its queue.
    Proposed,
    /// It is synced to the node's disk.
    Stored,
    /// A majority has stored it.
    Committed,
    /// It has changed the node's kitchen.
    Applied,
    /// The backend has allowed its order to start.
    Acknowledged,
    /// The instructions that follow from it are published.
    Sent,
    /// The devices have confirmed leases and instructions.
    Confirmed,
    /// The printer has taken its label.
    Printed,
}

impl Stage {
    /// Returns the name used in messages and metrics.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns true if only the node itself can keep work waiting here. At any other stage, waiting marks no node as down.
    fn is_internal(self) -> bool {
        match self {
            Self::Proposed | Self::Stored | Self::Committed | Self::Applied | Self::Sent => true,
            Self::Received | Self::Acknowledged | Self::Confirmed | Self::Printed => false,
        }
    }
}

/// A node whose work stands still, or did so within the last minute.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Stall {
    pub node: NodeId,
    /// True if the node works again.
    pub is_over: bool,
    /// The name of the stage or of the task.
    pub place: String,
    /// True if it ended so recently that the node's successor may be about to stall too.
    is_fresh: bool,
}

/// The waiting work of one replica, and the findings of the others. It is kept only in memory.
#[derive(Default)]
pub(crate) struct Progress(Mutex<State>);

#[derive(Default)]
struct State {
    /// The oldest work at the stages that other tasks report.
    reported: BTreeMap<Stage, u64>,
    /// This node's own work. On the leader, also the entries that each follower has yet to store.
    waits: BTreeMap<(NodeId, Stage), Wait>,
    heard: BTreeMap<NodeId, Vec<Stall>>,
    gave_way: Option<(Instant, String)>,
    /// When Raft had last heard a leader or granted a vote, as of its latest answer.
    voted_at: Option<crate::stretch::Instant>,
}

#[derive(Clone, Copy)]
struct Wait {
    /// A number that changes whenever the work advances.
    oldest: u64,
    /// Counted only while this process runs.
    length: Duration,
}

/// The storage's counts of its work.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub syncs_asked: AtomicU64,
    pub syncs_done: AtomicU64,
    pub entries_applied: AtomicU64,
}

impl State {
    /// Returns true if no majority can store, so that a leader is not at fault for committing nothing. Also withdraws its earlier report.
    fn excuse_commits(&mut self, own: NodeId, voters: usize) -> bool {
        let is_unable = |stall: &Stall| stall.node != own && !stall.is_over && stall.place == Stage::Stored.as_str();
        let unable = self.heard.values().filter(|stalls| stalls.iter().any(is_unable)).count();
        let is_excused = unable > 0 && 2 * unable >= voters;
        self.gave_way.take_if(|(_, place)| is_excused && place == Stage::Committed.as_str());
        is_excused
    }
}

impl Progress {
    /// Adds `passed` to the wait of all work that is still the oldest at its stage.
    fn age(&self, waiting: impl IntoIterator<Item = ((NodeId, Stage), u64)>, passed: Duration) {
        let mut state = self.0.lock();
        let age = |(key, oldest)| {
            let before = state.waits.get(&key).filter(|wait| wait.oldest == oldest);
            (key, Wait { oldest, length: before.map_or(Duration::ZERO, |wait| wait.length + passed) })
        };
        state.waits = waiting.into_iter().map(age).collect();
    }

    /// Makes this replica report for a while that it has given way at this place.
    pub(crate) fn note_giving_way(&self, place: String) {
        self.0.lock().gave_way = Some((Instant::now(), place));
    }

    /// Replaces another replica's findings.
    pub(crate) fn record_findings(&self, from: NodeId, stalls: Vec<Stall>) {
        self.0.lock().heard.insert(from, stalls);
    }

    /// Keeps only what a replica has said about its own standstill.
    pub(crate) fn forget_hearsay(&self, from: NodeId) {
        self.0.lock().heard.entry(from).or_default().retain(|stall| stall.node == from && !stall.is_over);
    }
}

impl RaftNode {
    /// Reports the oldest work that waits at a stage outside the replica. `oldest` is any number that changes when the work advances.
    pub fn note_waiting(&self, stage: Stage, oldest: Option<u64>) {
        let reported = &mut self.progress().0.lock().reported;
        match oldest {
            Some(oldest) => reported.insert(stage, oldest),
            None => reported.remove(&stage),
        };
    }

    /// Returns how long this node's oldest work has waited at a stage.
    pub fn measure_wait(&self, stage: Stage) -> Duration {
        self.progress().0.lock().waits.get(&(self.node_id(), stage)).map_or(Duration::ZERO, |wait| wait.length)
    }

    /// Returns one finding for each member that has any. A node's own finding goes before the leader's view of it.
    pub fn list_stalls(&self) -> Vec<Stall> {
        let mut all: Vec<(NodeId, Stall)> = self.list_findings().into_iter().map(|it| (self.node_id(), it)).collect();
        let heard = self.progress().0.lock().heard.clone();
        all.extend(heard.into_iter().flat_map(|(from, stalls)| stalls.into_iter().map(move |stall| (from, stall))));
        all.retain(|(from, stall)| self.is_member(*from) && self.is_member(stall.node));
        all.sort_by_key(|(from, stall)| (stall.node, stall.is_over, *from != stall.node));
        all.dedup_by_key(|(_, stall)| stall.node);
        all.into_iter().map(|(_, stall)| stall).collect()
    }

    /// Returns the members that count as down, because their work stands still.
    pub(crate) fn list_stalled_members(&self) -> Vec<NodeId> {
        self.list_stalls().into_iter().filter(|stall| !stall.is_over).map(|stall| stall.node).collect()
    }

    /// Returns this replica's own findings, the earliest stage first.
    pub(crate) fn list_findings(&self) -> Vec<Stall> {
        let own = self.node_id();
        let limit = WAIT_MAX + 2 * self.measure_election_timeout().saturating_sub(DEFAULT_ELECTION_MAX);
        let is_too_slow = self.is_too_slow();
        let voters = self.with_metrics(|metrics| metrics.membership_config.voter_ids().count());
        let mut state = self.progress().0.lock();
        let is_excused = state.excuse_commits(own, voters);
        let stalled = state.waits.iter().filter(|((_, stage), wait)| stage.is_internal() && wait.length >= limit);
        let mut stalled: Vec<_> = stalled.map(|((node, stage), _)| (*node, *stage)).collect();
        stalled.retain(|stall| !(is_excused && *stall == (own, Stage::Committed)));
        stalled.extend(is_too_slow.then_some((own, Stage::Committed)));
        // Raft takes nothing from its queue while it waits for a vote to be stored.
        stalled.sort_by_key(|(_, stage)| (*stage != Stage::Stored, *stage));
        let stages = stalled.into_iter().map(|(node, stage)| (node, stage.as_str()));
        let lasting = stages.chain(task::find_stalled().map(|task| (own, task)));
        let lasting =
            lasting.map(|(node, place)| Stall { node, is_over: false, place: place.to_owned(), is_fresh: true });
        let gave_way = state.gave_way.iter().filter(|(at, _)| at.elapsed() < NEWS);
        let gave_way = gave_way.map(|(at, place)| (place.as_str(), at.elapsed() < 2 * limit));
        let ended = gave_way.chain(task::find_restarted().map(|task| (task, false)));
        let ended =
            ended.map(|(place, is_fresh)| Stall { node: own, is_over: true, place: place.to_owned(), is_fresh });
        lasting.chain(ended).collect()
    }

    /// Returns true if one leader after another fails to commit. Each then looks healthy as a follower, as when all links lose large packets.
    pub fn is_commit_failing(&self) -> bool {
        let mut failed = self.list_stalls();
        failed.retain(|stall| stall.place == Stage::Committed.as_str());
        failed.len() >= 2 && failed.iter().any(|stall| stall.is_fresh)
    }

    /// Returns the time of the latest vote or message from a leader that is known without asking Raft.
    pub(crate) fn recall_vote_time(&self) -> Option<crate::stretch::Instant> {
        self.progress().0.lock().voted_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_grows_only_while_same_work_is_oldest() {
        let progress = Progress::default();
        let key = (1, Stage::Stored);
        let lengths = [Some(7), Some(7), Some(7), Some(8), Some(8), None, Some(8)].map(|oldest| {
            progress.age(oldest.map(|oldest| (key, oldest)), Duration::from_secs(1));
            progress.0.lock().waits.get(&key).map(|wait| wait.length.as_secs())
        });
        assert_eq!(lengths, [Some(0), Some(1), Some(2), Some(0), Some(1), None, Some(0)]);
    }
}
