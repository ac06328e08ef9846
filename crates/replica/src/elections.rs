//! Decides when this replica may campaign. Each election gets more time than the last failed one, so that a slow disk delays an election, but
//! can't prevent it. A replica's own pauses don't count as the leader's silence, so that slow machines don't depose each other.
//!
//! openraft's timers are fixed, and would abandon an election whose votes are still being synced. But every timed campaign starts with a
//! pre-vote, so `network` holds pre-votes back. This affects only liveness: a node that does not campaign can't break a lease.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use brigade_host::task::{self, Task};

use crate::options::Options;
use crate::stretch::stretch;
use crate::types::Vote;

/// An election gets at most 2^4 maximum election timeouts. By default, that is 4.8 s, which is also the longest pause after a repair.
const DOUBLINGS_MAX: u32 = 4;

/// Longest time for which a leader that has abdicated stays silent, in maximum election timeouts. That is enough for two elections.
const ABDICATION: u32 = 8;

/// A starved replica would lead no better than a leader whose beats arrive. It waits this many times as long for a heartbeat.
const STARVED_PATIENCE: u32 = 6;
/// Time for which a replica counts as starved after it was kept waiting.
const STARVED_FOR: Duration = Duration::from_secs(30);

/// This replica's recent elections. They are kept only in memory.
pub(crate) struct Elections {
    timeout_min: Duration,
    timeout_max: Duration,
    state: Mutex<State>,
    /// True while this replica's own work stands still.
    is_stalled: AtomicBool,
}

#[derive(Default)]
struct State {
    /// The election that has no known winner yet.
    open: Option<Election>,
    /// When this replica took the current leader for dead.
    alarm_at: Option<Instant>,
    /// When that leader was last heard in spite of the alarm.
    refuted_at: Option<Instant>,
    /// How long this process has been running since it last heard the leader. None if it has not heard the current one.
    silence: Option<Duration>,
    /// The same since its last beat.
    beat_silence: Option<Duration>,
    /// When this process was last kept waiting.
    starved_at: Option<Instant>,
    /// When this replica, as the leader, asked to be replaced.
    abdicated_at: Option<Instant>,
}

#[derive(Clone, Copy)]
struct Election {
    term: u64,
    /// The number of elections that failed immediately before this one.
    failures: u32,
    voted_at: Instant,
}

impl Elections {
    pub(crate) fn new(options: &Options) -> Self {
        let [timeout_min, timeout_max] = [options.election_min_ms, options.election_max_ms].map(Duration::from_millis);
        Self { timeout_min, timeout_max, state: Mutex::default(), is_stalled: AtomicBool::new(false) }
    }

    /// Records that a vote has been saved. A committed vote ends the elections.
    pub(crate) fn note_vote(&self, vote: &Vote, now: Instant) {
        let (mut state, term) = (self.state.lock(), vote.leader_id.term);
        let failures = state.open.map_or(0, |last| last.failures.saturating_add(u32::from(last.term < term)));
        let open = (!vote.committed).then_some(Election { term, failures, voted_at: now });
        *state = State { open, starved_at: state.starved_at, ..State::default() };
    }

    /// Records that this replica has given up the leader's lease, because the leader's process seemed dead.
    pub(crate) fn note_alarm(&self, now: Instant) {
        let mut state = self.state.lock();
        (state.alarm_at, state.refuted_at) = (Some(now), None);
    }

    /// Records a message from the leader. One that arrives just after an alarm may have been the dead leader's last.
    pub(crate) fn note_leader(&self, now: Instant) {
        let mut state = self.state.lock();
        state.silence = Some(Duration::ZERO);
        if state.alarm_at.is_some_and(|at| now - at > stretch(self.timeout_min)) {
            state.refuted_at = Some(now);
        }
    }

    /// Returns true if the alarm was false, and the leader's lease would be valid. openraft does not restore a lease within a term.
    pub(crate) fn is_leader_alive(&self, now: Instant) -> bool {
        self.state.lock().refuted_at.is_some_and(|at| now - at <= stretch(self.timeout_max))
    }

    pub(crate) fn note_beat(&self) {
        self.state.lock().beat_silence = Some(Duration::ZERO);
    }

    /// Records that this process has been running for `span`, and that this has taken `took`.
    fn note_running(&self, span: Duration, took: Duration, now: Instant) {
        let State { silence, beat_silence, starved_at, .. } = &mut *self.state.lock();
        silence.iter_mut().chain(beat_silence).for_each(|silence| *silence += span);
        if took >= 2 * span {
            *starved_at = Some(now);
        }
    }

    /// Stops this leader's heartbeats and entries until it learns of an election. The others then need nothing from it to elect a leader.
    pub(crate) fn abdicate(&self, now: Instant) {
        self.state.lock().abdicated_at = Some(now);
    }

    pub(crate) fn has_abdicated(&self, now: Instant) -> bool {
        self.state.lock().abdicated_at.is_some_and(|at| now - at < ABDICATION * stretch(self.timeout_max))
    }

    /// Records whether this replica's work stands still, and returns the previous value.
    pub(crate) fn note_stall(&self, is_stalled: bool) -> bool {
        self.is_stalled.swap(is_stalled, Relaxed)
    }

    /// Returns true if this replica may ask for pre-votes.
    pub(crate) fn may_campaign(&self, now: Instant) -> bool {
        let open = self.state.lock().open;
        let is_election_over = open.is_none_or(|election| now - election.voted_at >= self.measure_allowance());
        let is_fit = !self.has_abdicated(now) && !self.is_stalled.load(Relaxed);
        is_election_over && self.has_missed_leader(now) && !self.is_leader_alive(now) && is_fit
    }

    /// openraft waits for the maximum and the minimum timeout together, so this delays only a replica that has been paused.
    fn has_missed_leader(&self, now: Instant) -> bool {
        let state = self.state.lock();
        let mut limit = stretch(self.timeout_max) + stretch(self.timeout_min) / 3;
        let is_starved = state.starved_at.is_some_and(|at| now - at < STARVED_FOR);
        if is_starved && state.beat_silence.is_some_and(|since| since < limit) {
            limit *= STARVED_PATIENCE;
        }
        state.alarm_at.is_some() || state.silence.is_none_or(|silence| silence >= limit)
    }

    /// Returns the timeout for a vote request. A late vote still counts until the next election has begun.
    pub(crate) fn measure_request_limit(&self) -> Duration {
        2 * self.measure_allowance()
    }

    fn measure_allowance(&self) -> Duration {
        let failures = self.state.lock().open.map_or(0, |election| election.failures);
        stretch(self.timeout_max) * (1 << failures.min(DOUBLINGS_MAX))
    }
}

/// Starts a task that counts the time for which this process runs. A pause of any length counts as one heartbeat interval.
pub(crate) fn count_running_time(elections: &Arc<Elections>, options: &Options) {
    let (elections, interval) = (Arc::downgrade(elections), Duration::from_millis(options.heartbeat_ms));
    let count = async move {
        let mut took = interval;
        while Weak::upgrade(&elections).map(|it| it.note_running(interval, took, Instant::now())).is_some() {
            let began = Instant::now();
            task::pause(interval).await;
            took = began.elapsed();
        }
    };
    Task::essential("election-clock", count).spawn();
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    const TICK: Duration = Duration::from_millis(50);

    fn create_elections() -> (Elections, impl Fn(u64) -> Instant) {
        let began = Instant::now();
        (Elections::new(&Options::new("k", 1, "", BTreeMap::new())), move |ms| began + Duration::from_millis(ms))
    }

    #[test]
    fn allowance_doubles_with_each_failed_term_until_leader_is_known() {
        let (elections, at) = create_elections();
        let measure_pause_ms = |vote: Vote| {
            elections.note_vote(&vote, at(0));
            (0..).find(|ms| elections.may_campaign(at(*ms))).unwrap()
        };
        let failed = [(1, 1), (1, 2), (2, 1), (3, 1), (4, 1), (5, 1), (6, 1)].map(|(term, node)| Vote::new(term, node));
        assert_eq!(failed.map(measure_pause_ms), [300, 300, 600, 1_200, 2_400, 4_800, 4_800]);
        assert_eq!([Vote::new_committed(6, 1), Vote::new(7, 2)].map(measure_pause_ms), [0, 300]);
    }

    #[test]
    fn own_pause_is_not_silence_of_leader() {
        let (elections, at) = create_elections();
        elections.note_leader(at(0));
        elections.note_running(Duration::from_millis(300), Duration::from_secs(5), at(5_000));
        assert!(!elections.may_campaign(at(5_000)));
        elections.note_running(TICK, TICK, at(5_050));
        assert!(elections.may_campaign(at(5_050)));
    }

    #[test]
    fn only_starved_replica_that_hears_beats_waits_longer() {
        let count_ticks = |(took, hears_beats)| {
            let (elections, at) = create_elections();
            elections.note_leader(at(0));
            (1..).find(|_| {
                if hears_beats {
                    elections.note_beat();
                }
                elections.note_running(TICK, took, at(0));
                elections.may_campaign(at(0))
            })
        };
        assert_eq!([(TICK, true), (3 * TICK, false), (3 * TICK, true)].map(count_ticks), [7, 7, 42].map(Some));
    }

    #[test]
    fn abdication_ends_with_next_vote_or_after_a_while() {
        let (elections, at) = create_elections();
        elections.abdicate(at(0));
        assert_eq!([2_399, 2_400].map(|ms| elections.has_abdicated(at(ms))), [true, false]);
        elections.note_vote(&Vote::new_committed(2, 2), at(500));
        assert!(!elections.has_abdicated(at(500)));
    }

    #[test]
    fn leader_is_protected_again_after_false_alarm() {
        let (elections, at) = create_elections();
        elections.note_alarm(at(0));
        elections.note_leader(at(5));
        assert!(elections.may_campaign(at(10)), "a dead leader's last message does not refute the alarm");
        elections.note_leader(at(200));
        assert!(elections.is_leader_alive(at(500)) && !elections.may_campaign(at(500)));
        assert!(!elections.is_leader_alive(at(501)) && elections.may_campaign(at(501)));
    }
}
