//! Authentication and rate limits, shared by the kitchen's API and the main backend's API. Each API stores its own tokens and defines its
//! own roles. For each request, the API looks up the token and passes the result to `Gate::admit`.
//!
//! All invalid tokens get the same response, whether they are unknown, expired or revoked.

mod limit;
pub mod token;

use std::net::IpAddr;

pub use limit::{Address, Bucket, Limiter, key_of};

/// Default rate limit per token, in requests per second. A wall-mounted display makes about 100 requests per second, and twenty displays
/// may share a token.
pub const REQUESTS_PER_S: u64 = 2_000;
/// Default limit on failed authentications per client address. It is high enough to allow for typos, and for programs that still use an old
/// token.
pub const FAILURES_PER_MIN: u64 = 60;

/// Decides whether a request is authenticated and within its rate limit.
pub struct Gate {
    /// Limits the request rate for each token ID.
    requests: Limiter<Option<String>>,
    /// Limit on failed authentications per client address.
    failures: Limiter<Address>,
}

/// A stored token that matches the one in a request.
pub trait Credential {
    /// Returns the token's ID, or None if the token is defined in the configuration.
    fn id(&self) -> Option<&str>;

    /// Returns the wall-clock time when the token expires, in milliseconds. None if it never expires.
    fn ends_wall(&self) -> Option<u64>;

    /// Returns true if the token is short enough to be guessed.
    fn is_weak(&self) -> bool {
        false
    }

    fn is_unexpired(&self, wall_ms: u64) -> bool {
        self.ends_wall().is_none_or(|ends| wall_ms < ends)
    }
}

/// Why a request was not admitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    #[error("send a valid token in the header `authorization: Bearer TOKEN`. An admin can create one for you")]
    Unauthenticated,
    #[error("too many requests without a valid token came from this address: wait, then send a valid one")]
    TooManyFailures { wait_s: u32 },
    #[error("too many requests with this token: send fewer, or give each user a separate token")]
    TooManyRequests { wait_s: u32 },
}

impl Gate {
    pub fn new(requests_per_s: u64, failures_per_min: u64) -> Self {
        // Allows bursts of two seconds' worth of requests, for example when a page loads or a backend catches up.
        let requests = Bucket { per_s_milli: requests_per_s.saturating_mul(1_000), burst: 2 * requests_per_s };
        let failures = Bucket { per_s_milli: (failures_per_min * 1_000).div_ceil(60), burst: failures_per_min };
        Self { requests: Limiter::new(requests), failures: Limiter::new(failures) }
    }

    /// Decides whether to admit a request. `found` is None if the request's token is missing or unknown. `now_ms` is the time on a
    /// monotonic clock.
    ///
    /// A strong token is accepted even if the client's address has exceeded the limit on failed authentications. This stops an attacker
    /// from locking out other clients behind the same proxy. A weak token from such an address is rejected. Otherwise, the attacker could
    /// keep guessing until a guess succeeds.
    pub fn admit<C: Credential>(
        &self,
        found: Option<C>,
        peer: Option<IpAddr>,
        now_ms: u64,
        wall_ms: u64,
    ) -> Result<C, Denial> {
        let blocked = |wait_s| Denial::TooManyFailures { wait_s };
        let Some(credential) = found.filter(|found| found.is_unexpired(wall_ms)) else {
            self.failures.take(key_of(peer), now_ms).map_err(blocked)?;
            return Err(Denial::Unauthenticated);
        };
        if credential.is_weak() {
            self.failures.check(key_of(peer), now_ms).map_err(blocked)?;
        }
        let key = credential.id().map(str::to_owned);
        self.requests.take(key, now_ms).map_err(|wait_s| Denial::TooManyRequests { wait_s })?;
        Ok(credential)
    }
}
