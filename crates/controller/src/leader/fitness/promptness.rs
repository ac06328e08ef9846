//! Judges the node in charge by the heartbeats that it answers. A node that is starved of CPU, or loses packets, keeps its place in Raft, but
//! often lacks the quorum lease when a heartbeat arrives. It then hands over if another node would do better.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use brigade_kitchen::NodeId;
use brigade_replica::RaftNode;

use crate::leader::liveness::heartbeats::HeartbeatReport;
use crate::leader::tenure::Shared;

/// Length of a round. A round is bad if at least one in `MISSED_ONE_IN` of its heartbeats was missed or nearly missed. It is also bad if too
/// many voters were each overdue that often. Under packet loss, they are seldom overdue at the same moment.
const ROUND: Duration = Duration::from_millis(500);
const MISSED_ONE_IN: u32 = 5;

/// Number of times in each round that the node checks whether it could answer a heartbeat. Each check counts as one, because a few devices
/// send too few heartbeats for a quick verdict.
const CHECKS: u32 = 10;

/// The node is slow once this many of its last `ROUNDS` were bad. A single pause, however long, spoils at most two.
const BAD_ROUNDS: usize = 4;
const ROUNDS: usize = 6;
/// Fewer bad rounds are enough if the process itself ran on time in them. Its link is then at fault, which also delays the handover.
const LOSSY_ROUNDS: usize = 3;

/// Number of bad rounds without a recovery after which a node that has no successor warns staff.
const ANNOUNCE_ROUNDS: u32 = 20;
/// Interval between auditions once staff have been warned.
const RARE_AUDITION: Duration = Duration::from_secs(10);

/// How promptly the node in charge has answered the heartbeats.
#[derive(Default)]
pub(in crate::leader) struct Promptness {
    /// Counts of the current round.
    arrived: u32,
    missed: u32,
    /// For each voter, the number of checks at which its response was overdue.
    overdue: BTreeMap<NodeId, u32>,
    /// Number of checks that this process ran on time.
    punctual: u32,
    rounds: VecDeque<Round>,
    /// Number of bad rounds since the last good one after which the node was not slow.
    unrecovered: u32,
    /// The nodes that would hand over again at once, because they lack a broker or disk space.
    unfit: BTreeSet<NodeId>,
}

#[derive(Clone, Copy)]
struct Round {
    is_bad: bool,
    is_punctual: bool,
}

impl Promptness {
    pub(crate) fn note_reports(&mut self, reports: &[HeartbeatReport]) {
        self.unfit.retain(|node| reports.iter().all(|report| report.node != *node));
        self.unfit
            .extend(reports.iter().filter(|report| !report.listening || report.storage_low).map(|report| report.node));
    }

    /// A heartbeat also counts as missed if the majority's response was overdue. Under packet loss, the lease itself seldom expires.
    pub(crate) fn count_heartbeat(&mut self, is_missed: bool) {
        (self.arrived, self.missed) = (self.arrived + 1, self.missed + u32::from(is_missed));
    }

    /// Ends a round, and returns true if this node is slow. Without any majority, it is cut off instead.
    fn end_round(&mut self, has_majority: bool, voters: usize) -> bool {
        let (arrived, missed) = (take(&mut self.arrived), take(&mut self.missed));
        let late = take(&mut self.overdue).into_values().filter(|checks| checks * MISSED_ONE_IN >= CHECKS).count();
        let is_punctual = take(&mut self.punctual) == CHECKS;
        if !has_majority {
            self.rounds.clear();
            return false;
        }
        let is_bad = missed * MISSED_ONE_IN >= arrived || 2 * late >= voters;
        self.rounds.push_front(Round { is_bad, is_punctual });
        self.rounds.truncate(ROUNDS);
        let bad = || self.rounds.iter().filter(|round| round.is_bad);
        let is_slow = bad().count() >= BAD_ROUNDS || bad().filter(|round| round.is_punctual).count() >= LOSSY_ROUNDS;
        self.unrecovered = if is_bad || is_slow { self.unrecovered + u32::from(is_bad) } else { 0 };
        is_slow
    }
}

/// Returns true if no majority has responded for two heartbeat intervals.
pub(in crate::leader) fn is_quorum_overdue(node: &RaftNode) -> bool {
    node.quorum_age_ms().is_none_or(|age| age > 2 * node.options().heartbeat_ms)
}

/// Returns the node that should take charge instead of this one. Until then, keeps the announcement of slowness up to date.
///
/// Returns None once `ended` is cancelled. An audition in progress is finished first, and can still return a node.
pub(in crate::leader) async fn wait_for_better_node(shared: Arc<Shared>, ended: &CancellationToken) -> Option<NodeId> {
    let (mut audition_at, mut was_announced) = (Instant::now(), false);
    shared.node.announce_slowness(false);
    loop {
        ended.run_until_cancelled(watch_round(&shared)).await?;
        let has_majority = shared.node.is_heard_within(4 * shared.node.measure_election_timeout());
        let voters = shared.node.status().voters.len();
        let is_slow = shared.promptness.lock().end_round(has_majority, voters);
        let is_announced = shared.promptness.lock().unrecovered >= ANNOUNCE_ROUNDS;
        if is_announced && !was_announced {
            warn!(
                "Node {} answers the devices late, and no other node would do better. Check load and network",
                shared.options.node
            );
        }
        shared.node.announce_slowness(is_announced);
        was_announced = is_announced;
        if is_slow && (!is_announced || Instant::now() >= audition_at) {
            let unfit = shared.promptness.lock().unfit.clone();
            if let Some(better) = shared.node.choose_prompt_successor(&unfit).await {
                shared.node.announce_slowness(false);
                return Some(better);
            }
            audition_at = Instant::now() + RARE_AUDITION;
        }
    }
}

/// The checks follow a fixed timetable, so those that fall into a pause of this process count as missed.
async fn watch_round(shared: &Shared) {
    let (began, late) = (Instant::now(), 2 * Duration::from_millis(shared.node.options().heartbeat_ms));
    for due in (1..=CHECKS).map(|check| began + check * ROUND / CHECKS) {
        sleep_until(due).await;
        let is_missed = due.elapsed() > late || is_quorum_overdue(&shared.node);
        let (overdue, mut promptness) = (shared.node.list_silent_voters(late), shared.promptness.lock());
        promptness.count_heartbeat(is_missed);
        promptness.punctual += u32::from(due.elapsed() <= late / 5);
        overdue.into_iter().for_each(|voter| *promptness.overdue.entry(voter).or_default() += 1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the verdict after each round. A round is the number of heartbeats missed out of ten, or None without a majority.
    fn judge<const N: usize>(rounds: [Option<u32>; N]) -> [bool; N] {
        let mut promptness = Promptness::default();
        rounds.map(|missed| {
            (promptness.arrived, promptness.missed) = (10, missed.unwrap_or(10));
            promptness.end_round(missed.is_some(), 3)
        })
    }

    #[test]
    fn node_is_slow_only_while_it_keeps_missing_heartbeats() {
        assert_eq!(judge([10, 10, 1, 0, 1, 1].map(Some)), [false; 6]);
        assert_eq!(judge([2, 5, 0, 10, 3, 0, 0].map(Some)), [false, false, false, false, true, true, false]);
    }

    #[test]
    fn round_is_bad_if_no_majority_was_prompt_throughout() {
        let is_bad = |overdue: [u32; 2]| {
            let mut promptness =
                Promptness { arrived: 10, overdue: (2..).zip(overdue).collect(), ..Default::default() };
            promptness.end_round(true, 3);
            promptness.rounds[0].is_bad
        };
        assert_eq!([[10, 0], [10, 1], [2, 2]].map(is_bad), [false, false, true]);
    }

    #[test]
    fn lossy_link_is_judged_sooner_than_starved_process() {
        let count_rounds = |punctual| {
            let mut promptness = Promptness::default();
            (1..10).find(|_| {
                promptness.count_heartbeat(true);
                promptness.punctual = punctual;
                promptness.end_round(true, 3)
            })
        };
        assert_eq!([CHECKS, CHECKS - 1].map(count_rounds), [Some(3), Some(4)]);
    }

    #[test]
    fn outage_of_majority_is_not_slowness() {
        assert_eq!(judge([Some(9), Some(10), Some(10), None, None, Some(10), Some(0)]), [false; 7]);
    }
}
