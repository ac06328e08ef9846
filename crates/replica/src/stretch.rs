//! Stretches Raft's timers while the replicas answer each other slowly. `contact` measures the delay.
//!
//! openraft's timers are fixed, and its leader refuses entries once a round trip is longer than the election timeout. openraft therefore gets
//! an `Instant` whose arithmetic multiplies each duration by a factor. This affects only liveness, because no start lease and no read
//! depends on these timers. The factor belongs to the process, which runs one replica.

use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use openraft::AsyncRuntime;
use openraft::impls::TokioRuntime;

use brigade_host::task::Task;

use crate::node::RaftNode;
use crate::options::Options;

/// A leader sends one heartbeat at a time, so its latest answered one is up to two round trips old. The third is the reserve.
const ROUND_TRIPS: u32 = 3;
/// With the default timers, this covers round trips of a second. After longer ones, a start lease would expire on its way.
const FACTOR_MAX: u32 = 10;

static FACTOR: AtomicU32 = AtomicU32::new(1);
/// Durations up to the heartbeat interval are not stretched, so that a slow leader is heard as often as it can be.
static HEARTBEAT_MS: AtomicU64 = AtomicU64::new(0);

/// Returns the present length of a timer that is configured as `duration`.
pub(crate) fn stretch(duration: Duration) -> Duration {
    let is_exempt = duration <= Duration::from_millis(HEARTBEAT_MS.load(Relaxed));
    if is_exempt { duration } else { duration.saturating_mul(FACTOR.load(Relaxed)) }
}

/// Sets the factor for this round trip to a majority.
pub(crate) fn adapt_to(round_trip: Duration, options: &Options) {
    HEARTBEAT_MS.store(options.heartbeat_ms, Relaxed);
    FACTOR.store(choose_factor(round_trip, Duration::from_millis(options.election_max_ms)), Relaxed);
}

/// Returns true if even the largest factor does not cover this round trip.
pub(crate) fn exceeds_limit(round_trip: Duration, options: &Options) -> bool {
    round_trip * ROUND_TRIPS > Duration::from_millis(options.election_max_ms) * FACTOR_MAX
}

fn choose_factor(round_trip: Duration, election_max: Duration) -> u32 {
    (1..FACTOR_MAX).find(|factor| election_max * *factor >= round_trip * ROUND_TRIPS).unwrap_or(FACTOR_MAX)
}

impl RaftNode {
    /// Returns the present length of a limit that must allow for round trips between the replicas.
    pub fn stretch(&self, limit: Duration) -> Duration {
        stretch(limit)
    }

    /// Returns the present length of the maximum election timeout.
    pub fn measure_election_timeout(&self) -> Duration {
        stretch(Duration::from_millis(self.options().election_max_ms))
    }

    /// Returns true if this node leads, and a majority has answered a request that was sent within the last `limit`.
    pub fn is_heard_within(&self, limit: Duration) -> bool {
        self.quorum_age_ms().is_some_and(|age_ms| Duration::from_millis(age_ms) <= limit)
    }
}

/// A real moment. Only `elapsed` returns real time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Instant(tokio::time::Instant);

impl openraft::Instant for Instant {
    fn now() -> Self {
        Self(tokio::time::Instant::now())
    }

    fn checked_add(&self, duration: Duration) -> Option<Self> {
        self.0.checked_add(stretch(duration)).map(Self)
    }

    fn checked_sub(&self, duration: Duration) -> Option<Self> {
        self.0.checked_sub(stretch(duration)).map(Self)
    }

    fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + stretch(duration))
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0 - stretch(duration))
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        (self.0 - earlier.0) / FACTOR.load(Relaxed)
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        *self = *self + duration;
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, duration: Duration) {
        *self = *self - duration;
    }
}

/// Tokio, with the stretched `Instant`. It also supervises openraft's tasks.
#[derive(Debug)]
pub(crate) struct Runtime(TokioRuntime);

impl AsyncRuntime for Runtime {
    type Instant = Instant;
    type JoinError = tokio::task::JoinError;
    type JoinHandle<T: Send + 'static> = tokio::task::JoinHandle<T>;
    type Sleep = tokio::time::Sleep;
    type TimeoutError = tokio::time::error::Elapsed;
    type Timeout<R, T: Future<Output = R> + Send> = tokio::time::Timeout<T>;
    type ThreadLocalRng = <TokioRuntime as AsyncRuntime>::ThreadLocalRng;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = <TokioRuntime as AsyncRuntime>::Watch;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: Send + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T: Future<Output: Send + 'static> + Send + 'static>(future: T) -> Self::JoinHandle<T::Output> {
        Task::essential("raft", future).spawn()
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        tokio::time::sleep(duration)
    }

    fn sleep_until(deadline: Instant) -> Self::Sleep {
        tokio::time::sleep_until(deadline.0)
    }

    fn timeout<R, F: Future<Output = R> + Send>(duration: Duration, future: F) -> Self::Timeout<R, F> {
        tokio::time::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + Send>(deadline: Instant, future: F) -> Self::Timeout<R, F> {
        tokio::time::timeout_at(deadline.0, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        error.is_panic()
    }

    fn thread_rng() -> Self::ThreadLocalRng {
        TokioRuntime::thread_rng()
    }

    fn new(threads: usize) -> Self {
        Self(TokioRuntime::new(threads))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        self.0.block_on(future)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factor_covers_three_round_trips() {
        let choose = |ms| choose_factor(Duration::from_millis(ms), Duration::from_millis(300));
        assert_eq!([0, 100, 101, 200, 400, 5_000].map(choose), [1, 1, 2, 2, 4, FACTOR_MAX]);
    }
}
