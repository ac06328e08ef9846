//! The timeout for append requests to one peer. It is short while the peer is quick, so that a lost packet costs little. It grows while the
//! peer is slow, because a request that always times out would never be acknowledged.

use std::time::Duration;

use crate::options::Options;
use crate::stretch::stretch;

/// The longest wait for a peer's disk: a sync that is in progress, and then its own, each of the longest supported time.
const ENTRIES_MAX: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
pub(super) struct AdaptiveTimeout {
    min: Duration,
    max: Duration,
    current: Duration,
    election_max: Duration,
}

impl AdaptiveTimeout {
    pub(crate) fn for_entries(options: &Options) -> Self {
        Self::between(options.append_deadline(), ENTRIES_MAX, options)
    }

    /// openraft keeps a leader in place for the maximum election timeout after it has sent a heartbeat that is then answered.
    pub(crate) fn for_heartbeats(options: &Options) -> Self {
        Self::between(
            Duration::from_millis(options.heartbeat_ms * 3 / 4),
            Duration::from_millis(options.election_max_ms),
            options,
        )
    }

    fn between(min: Duration, max: Duration, options: &Options) -> Self {
        Self { min, max: max.max(min), current: min, election_max: Duration::from_millis(options.election_max_ms) }
    }

    /// Between slow nodes, it is at least the time that `stretch` adds to an election, which exceeds a round trip. A new leader would
    /// otherwise lose a connection with each of its first requests.
    pub(crate) fn get(&self) -> Duration {
        self.current.max(stretch(self.election_max) - self.election_max)
    }

    /// Records how long a request took, whether it was answered or timed out. The timeout shrinks slowly, because requests that need no
    /// sync alternate with those that do.
    pub(crate) fn note_duration(&mut self, took: Duration) {
        self.current = (self.current * 31 / 32).max(2 * took).clamp(self.min, stretch(self.max));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timeout_doubles_when_it_expires_and_recovers_with_peer() {
        let options = Options::new("k", 1, "", Default::default());
        let mut timeout = AdaptiveTimeout::between(Duration::from_millis(100), Duration::from_millis(500), &options);
        let expired = [(); 4].map(|()| {
            timeout.note_duration(timeout.get());
            timeout.get().as_millis()
        });
        assert_eq!(expired, [200, 400, 500, 500]);
        (0..60).for_each(|_| timeout.note_duration(Duration::from_millis(1)));
        assert_eq!(timeout.get().as_millis(), 100);
    }
}
