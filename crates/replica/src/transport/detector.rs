//! The adaptive failure detector: learns how regular the leader's beats are, and says which silence is too long. Used by `leader_watch`.
//!
//! The φ accrual detector fits a curve to the gaps. The delays of a busy machine have a tail that no such curve covers, so this one keeps
//! the worst delays that it has seen, and forgets them gradually.

use std::time::Duration;

use tokio::time::Instant;

use brigade_kitchen::NodeId;

use crate::options::Options;

/// A beat may always be this many intervals late.
const INTERVALS_MIN: u32 = 2;
/// A load that has just begun soon causes longer delays than its first ones, so it gets a wide margin for a short time.
const RECENT_MARGIN: u32 = 4;
const RECENT_HALF_LIFE: Duration = Duration::from_millis(500);
/// A leader that pauses now and then must not be replaced each time.
const LASTING_MARGIN: u32 = 2;
const LASTING_HALF_LIFE: Duration = Duration::from_secs(300);

/// The delays that this replica has seen. They apply to each later leader too, because the nodes share their network and their kind of machine.
pub(crate) struct Detector {
    interval: Duration,
    /// The worst delay of a beat, including this replica's own waits.
    recent: Peak,
    /// The worst delay of a beat, without this replica's own waits.
    lasting: Peak,
    /// The node whose silence has exceeded the limit.
    pub(super) suspect: Option<NodeId>,
}

/// A maximum that decays.
struct Peak {
    value: Duration,
    at: Instant,
    half_life: Duration,
}

impl Detector {
    /// Nothing is known at first, so the limit begins above the election timeout.
    pub(crate) fn new(options: &Options, now: Instant) -> Self {
        Self {
            interval: options.beat_interval(),
            recent: Peak {
                value: Duration::from_millis(options.election_min_ms),
                at: now,
                half_life: RECENT_HALF_LIFE,
            },
            lasting: Peak { value: Duration::ZERO, at: now, half_life: LASTING_HALF_LIFE },
            suspect: None,
        }
    }

    /// Records the time between two beats. `silence` is the part of it in which this replica was running.
    pub(super) fn note_gap(&mut self, gap: Duration, silence: Duration, now: Instant) {
        self.recent.raise(gap.saturating_sub(self.interval), now);
        self.lasting.raise(silence.saturating_sub(self.interval), now);
    }

    /// Records that this replica was kept waiting. The cause may also delay the leader, if they share a host.
    pub(super) fn note_own_wait(&mut self, wait: Duration, now: Instant) {
        self.recent.raise(wait, now);
    }

    /// Returns the silence after which the leader is suspected.
    pub(super) fn measure_limit(&self, now: Instant) -> Duration {
        let learned = (RECENT_MARGIN * self.recent.read(now)).max(LASTING_MARGIN * self.lasting.read(now));
        self.interval + learned.max(INTERVALS_MIN * self.interval)
    }
}

impl Peak {
    fn read(&self, now: Instant) -> Duration {
        self.value.mul_f64((-(now - self.at).div_duration_f64(self.half_life)).exp2())
    }

    fn raise(&mut self, value: Duration, now: Instant) {
        if value > self.read(now) {
            self.value = value;
            self.at = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn create_detector() -> (Detector, impl Fn(u32) -> Instant) {
        let began = Instant::now();
        (Detector::new(&Options::new("k", 1, "", BTreeMap::new()), began), move |s| began + 1_000 * s * MS)
    }

    #[test]
    fn limit_falls_to_three_intervals_while_beats_are_regular() {
        let (mut detector, at) = create_detector();
        assert_eq!(detector.measure_limit(at(0)), 615 * MS);
        detector.note_gap(18 * MS, 18 * MS, at(3));
        assert_eq!(detector.measure_limit(at(3)), 45 * MS);
    }

    #[test]
    fn pause_of_leader_is_remembered_for_minutes() {
        let (mut detector, at) = create_detector();
        detector.note_gap(115 * MS, 115 * MS, at(10));
        assert_eq!([10, 310, 1_000].map(|s| detector.measure_limit(at(s)).as_millis()), [415, 115, 45]);
    }

    #[test]
    fn own_pause_is_remembered_for_seconds() {
        let (mut detector, at) = create_detector();
        detector.note_own_wait(100 * MS, at(10));
        assert_eq!(detector.measure_limit(at(10)), 415 * MS);
        detector.note_gap(115 * MS, 15 * MS, at(10));
        assert_eq!(detector.measure_limit(at(12)), 45 * MS);
    }
}
