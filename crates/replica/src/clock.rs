//! Maintains this node's copy of the kitchen's replicated time, and detects whether the machine has been suspended.
//!
//! All nodes follow the leader's clock. The leader sends its time with every heartbeat, and each follower sets its own clock to that time.
//! Time therefore advances even when nothing is proposed.
//!
//! Each entry records the time at which it was proposed. The entry may be applied much later, for example after an outage or a restart, so
//! its timestamp may be stale. A clock is therefore set back to an entry's timestamp only if clock drift can explain the difference, or if
//! another node has just taken charge.
//!
//! A follower's clock lags behind the leader's clock by one message delay, and is never ahead of the leader's clock. This ensures that time
//! does not jump forward when a follower takes charge. A forward jump could make the kitchen wrongly conclude that an attempt is over.
//!
//! Time is "measured without interruption" as long as at least one running replica knows the current time. If all replicas go down, the
//! downtime is unknown, so time resumes from the last entry. This module makes no decisions, and never reads the wall clock.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::time::{ClockId, clock_gettime};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::Millis;

/// A replicated time, together with the reading of the local clock when that time was received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Anchor {
    /// The replicated time, in milliseconds.
    pub at: Millis,
    /// Local clock reading (CLOCK_BOOTTIME) that corresponds to `at`, in milliseconds.
    pub boottime_ms: u64,
    /// True if this process knows that the cluster's clock has run without interruption up to `at`.
    pub measured: bool,
}

impl Anchor {
    /// Returns the current replicated time.
    pub fn now(&self) -> Millis {
        self.at_boottime(boottime_ms())
    }

    /// Converts the local clock reading `boottime_ms` to replicated time.
    pub fn at_boottime(&self, boottime_ms: u64) -> Millis {
        self.at + boottime_ms.saturating_sub(self.boottime_ms)
    }
}

/// How long a newly set clock is protected from being set back by ordinary entries, in milliseconds. A recently set clock is more accurate
/// than an entry's timestamp, because the entry may have been delayed.
const RECENT_MS: u64 = 5_000;

/// Longest typical message delay, in milliseconds.
const MESSAGE_DELAY_MS: u64 = 100;

/// Divisor for the drift bound: two clocks may diverge by 1% of the elapsed time. Real clocks drift far less.
const DRIFT: u64 = 100;

/// Which node timestamped the last applied entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stamp {
    /// This node. Its clock is the reference.
    Own,
    /// Another node.
    Other,
    /// Another node, which has just taken charge after an outage of unknown length. The local clock must be set to that node's time, even
    /// if this means a large jump backwards. Otherwise, time would jump forward if this node later took charge, and the kitchen could
    /// conclude too early that an attempt is over.
    NewCharge,
}

/// A node's replicated clock. Callers pass in the local clock reading, so that this type also works in simulations.
#[derive(Clone, Debug)]
pub struct ReplicatedClock {
    anchor: Anchor,
}

impl ReplicatedClock {
    /// Creates the clock at process startup. The clock resumes from the time `at`, because the length of the cluster's downtime is unknown.
    pub fn at_start(at: Millis, boottime_ms: u64) -> Self {
        Self { anchor: Anchor { at, boottime_ms, measured: false } }
    }

    pub fn anchor(&self) -> Anchor {
        self.anchor
    }

    /// Sets the clock to the leader's time. That time must have been measured without interruption. Ignores delayed messages.
    pub fn follow_leader_time(&mut self, at: Millis, boottime_ms: u64) {
        if !self.anchor.measured || at > self.anchor.at_boottime(boottime_ms) || self.is_drift(at, boottime_ms) {
            self.anchor = Anchor { at, boottime_ms, measured: true };
        }
    }

    /// Updates the clock after entries have been applied. `at` is the time of the last entry. `measured` is true if one
    /// of the entries proves that time was measured without interruption.
    pub fn after_apply(&mut self, at: Millis, measured: bool, stamp: Stamp, boottime_ms: u64) {
        let is_drift = self.is_drift(at, boottime_ms);
        let mut measured = self.anchor.measured || measured;
        let is_behind = at > self.anchor.at_boottime(boottime_ms);
        let is_old = boottime_ms.saturating_sub(self.anchor.boottime_ms) > RECENT_MS;
        let follows = match stamp {
            Stamp::Own => false,
            Stamp::Other => is_old && is_drift,
            Stamp::NewCharge => {
                // If the local clock is far ahead, the entry's timestamp may be stale. In that case, clear `measured` until the next
                // heartbeat provides the current time.
                measured &= is_behind || is_drift;
                true
            }
        };
        if is_behind || follows {
            self.anchor = Anchor { at, boottime_ms, measured };
        }
        self.anchor.measured = measured;
    }

    /// Returns true if this clock's lead over the time `at` is no greater than the drift bound plus one message delay.
    fn is_drift(&self, at: Millis, boottime_ms: u64) -> bool {
        let span_ms = boottime_ms.saturating_sub(self.anchor.boottime_ms);
        self.anchor.at_boottime(boottime_ms).saturating_sub(at) <= span_ms / DRIFT + MESSAGE_DELAY_MS
    }
}

/// Detects whether the machine has been suspended. CLOCK_MONOTONIC stops during a suspend, so `Instant` would underestimate the elapsed
/// time.
#[derive(Debug)]
pub(crate) struct SleepGuard(Mutex<Sleep>);

#[derive(Debug)]
struct Sleep {
    /// CLOCK_BOOTTIME minus CLOCK_MONOTONIC. The difference grows while the machine is suspended.
    offset_ms: i64,
    /// Time at which the last suspend was detected. An `Instant` from before this time can't be used to measure elapsed time.
    void_before: Option<Instant>,
}

/// Offset changes within this tolerance are ignored, because the two clocks can't be read atomically.
const TOLERANCE_MS: i64 = 10;

impl Default for SleepGuard {
    fn default() -> Self {
        Self(Mutex::new(Sleep { offset_ms: offset_ms(), void_before: None }))
    }
}

impl SleepGuard {
    /// Returns the time elapsed since `moment`, or None if the machine may have been suspended in the meantime.
    pub(crate) fn age(&self, moment: Instant) -> Option<Duration> {
        let mut sleep = self.0.lock();
        let offset_ms = offset_ms();
        if offset_ms > sleep.offset_ms + TOLERANCE_MS {
            *sleep = Sleep { offset_ms, void_before: Some(Instant::now()) };
        }
        let known = sleep.void_before.is_none_or(|void_before| moment > void_before);
        known.then(|| moment.elapsed())
    }
}

/// Returns the offset between CLOCK_BOOTTIME and CLOCK_MONOTONIC. Retries if too much time passed between the two readings.
fn offset_ms() -> i64 {
    let mut least = i64::MAX;
    for _ in 0..8 {
        let before = monotonic_ms();
        least = least.min(boottime_ms() as i64 - before as i64);
        if monotonic_ms() - before <= 1 {
            break;
        }
    }
    least
}

fn monotonic_ms() -> u64 {
    let t = clock_gettime(ClockId::Monotonic);
    t.tv_sec as u64 * 1_000 + t.tv_nsec as u64 / 1_000_000
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a clock that reads 1,000 at local time 5,000.
    fn clock() -> ReplicatedClock {
        ReplicatedClock::at_start(1_000, 5_000)
    }

    #[test]
    fn clock_advances_from_time_of_last_applied_entry() {
        let anchor = Anchor { at: 1_000, boottime_ms: boottime_ms() - 500, measured: true };
        assert!((1_500..2_500).contains(&anchor.now()));
        let mut clock = clock();
        clock.after_apply(9_000, true, Stamp::Other, 5_001);
        assert_eq!((clock.anchor.at_boottime(5_101), clock.anchor.measured), (9_100, true));
    }

    #[test]
    fn commit_latency_does_not_slow_proposer_clock() {
        let mut clock = clock();
        // One entry per millisecond for one second, each applied 20 ms after it was proposed.
        for made in 5_000..6_000 {
            let at = clock.anchor.at_boottime(made);
            clock.after_apply(at, true, Stamp::Own, made + 20);
        }
        assert_eq!(clock.anchor.at_boottime(6_000), 2_000);
    }

    #[test]
    fn follower_with_fast_clock_stays_close_to_leader_time() {
        let mut clock = clock();
        // Simulates one hour in which the local clock runs 1% fast. Entries arrive with a delay of 4 to 9 ms, and there is a 30 s gap
        // without entries every 100 s.
        for second in (1..=3_600u64).filter(|second| second % 100 < 70) {
            let (made, here) = (1_000 + second * 1_000, 5_000 + second * 1_010);
            clock.after_apply(made, true, Stamp::Other, here + 4 + second % 6);
            let ahead = clock.anchor.at_boottime(here) as i64 - made as i64;
            assert!((-10..=60).contains(&ahead), "{ahead} ms ahead of the leader after {second} s");
        }
    }

    #[test]
    fn delayed_entry_does_not_set_clock_back() {
        let mut clock = clock();
        clock.after_apply(2_000, true, Stamp::Other, 6_000);
        clock.after_apply(2_010, true, Stamp::Other, 8_000);
        assert_eq!(clock.anchor.at_boottime(8_000), 4_000);
    }

    #[test]
    fn old_entry_after_outage_does_not_set_clock_back() {
        let mut clock = clock();
        clock.after_apply(2_000, true, Stamp::Other, 6_000);
        // The second entry was proposed right after the first one, but the next leader committed it 30 s later.
        clock.after_apply(2_010, true, Stamp::Other, 36_000);
        assert_eq!(clock.anchor.at_boottime(36_000), 32_000);
    }

    #[test]
    fn restarted_replica_learns_time_only_from_leader() {
        let mut clock = clock();
        // The last entry was proposed a minute ago.
        clock.after_apply(2_000, false, Stamp::Other, 6_000);
        assert!(!clock.anchor.measured, "the age of the entry is unknown");
        clock.follow_leader_time(62_000, 6_010);
        assert_eq!(clock.anchor, Anchor { at: 62_000, boottime_ms: 6_010, measured: true });
    }

    #[test]
    fn delayed_heartbeat_does_not_set_clock_back() {
        let mut clock = clock();
        clock.follow_leader_time(2_000, 6_000);
        clock.follow_leader_time(2_050, 36_000);
        assert_eq!(clock.anchor.at_boottime(36_000), 32_000);
    }

    #[test]
    fn stale_takeover_entry_clears_measured_flag_until_next_heartbeat() {
        let mut clock = clock();
        clock.follow_leader_time(60_000, 6_000);
        clock.after_apply(20_000, true, Stamp::NewCharge, 6_010);
        assert!(!clock.anchor.measured);
        clock.follow_leader_time(60_060, 6_060);
        assert!(clock.anchor.measured);
    }

    #[test]
    fn clock_is_set_back_if_new_leader_is_behind() {
        let mut clock = clock();
        clock.after_apply(2_000, true, Stamp::Other, 6_000);
        // Four seconds later, another node takes charge. That node has only just received the previous entry, so its clock is behind.
        clock.after_apply(2_010, true, Stamp::NewCharge, 10_000);
        assert_eq!(clock.anchor.at_boottime(10_000), 2_010);
    }

    #[test]
    fn sleep_invalidates_earlier_instants() {
        let guard = SleepGuard::default();
        let before = Instant::now();
        assert!(guard.age(before).is_some());
        guard.0.lock().offset_ms -= 1_000;
        assert_eq!(guard.age(before), None);
        assert!(guard.age(Instant::now() + Duration::from_millis(1)).is_some());
    }
}
