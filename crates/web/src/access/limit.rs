//! Token-bucket rate limiting, with one bucket per caller. The buckets are kept in a bounded in-memory map. All values are integers, and
//! the current time is passed in as an argument.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};

use parking_lot::{Mutex, MutexGuard};

/// Maximum number of buckets. When this limit is reached, buckets that have refilled completely are evicted. This is harmless, because a
/// new bucket also starts full. If none can be evicted, new callers share a single bucket.
const BUCKETS_MAX: usize = 10_000;

/// Size and refill rate of a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bucket {
    /// Refill rate, in thousandths of a request per second.
    pub per_s_milli: u64,
    /// Size: the maximum number of requests in a burst.
    pub burst: u64,
}

/// Fill level of a bucket at a given time.
#[derive(Clone, Copy, Debug)]
struct Level {
    milli: u64,
    at_ms: u64,
}

/// A rate limiter with one bucket for each key.
#[derive(Debug)]
pub struct Limiter<K> {
    bucket: Bucket,
    levels: Mutex<BTreeMap<Option<K>, Level>>,
}

impl<K: Ord> Limiter<K> {
    /// Creates a limiter whose buckets are all full.
    pub fn new(bucket: Bucket) -> Self {
        Self { bucket, levels: Mutex::default() }
    }

    /// Charges one request to the bucket for `key`. If the bucket is empty, returns the number of seconds to wait.
    pub fn take(&self, key: K, now_ms: u64) -> Result<(), u32> {
        let mut levels = self.levels();
        let key = self.place(&mut levels, key, now_ms);
        let full = Level { milli: self.full_milli(), at_ms: now_ms };
        let level = levels.entry(key).or_insert(full);
        level.milli = self.filled_milli(level, now_ms);
        level.at_ms = now_ms;
        match level.milli.checked_sub(1_000) {
            Some(rest) => {
                level.milli = rest;
                Ok(())
            }
            None => Err(self.wait_s(1_000 - level.milli)),
        }
    }

    /// Like `take`, but does not charge the request to the bucket.
    pub fn check(&self, key: K, now_ms: u64) -> Result<(), u32> {
        let mut levels = self.levels();
        let key = self.place(&mut levels, key, now_ms);
        let milli = levels.get(&key).map_or(self.full_milli(), |level| self.filled_milli(level, now_ms));
        if milli >= 1_000 { Ok(()) } else { Err(self.wait_s(1_000 - milli)) }
    }

    fn full_milli(&self) -> u64 {
        self.bucket.burst.saturating_mul(1_000)
    }

    fn filled_milli(&self, level: &Level, now_ms: u64) -> u64 {
        let refilled = now_ms.saturating_sub(level.at_ms).saturating_mul(self.bucket.per_s_milli) / 1_000;
        level.milli.saturating_add(refilled).min(self.full_milli())
    }

    fn wait_s(&self, missing_milli: u64) -> u32 {
        let s = missing_milli.div_ceil(self.bucket.per_s_milli.max(1)).clamp(1, 3_600);
        s as u32
    }

    /// Returns the key of the bucket to use: the caller's own, or None for the shared one.
    fn place(&self, levels: &mut BTreeMap<Option<K>, Level>, key: K, now_ms: u64) -> Option<K> {
        let key = Some(key);
        if levels.contains_key(&key) || levels.len() < BUCKETS_MAX {
            return key;
        }
        levels.retain(|_, level| self.filled_milli(level, now_ms) < self.full_milli());
        key.filter(|_| levels.len() < BUCKETS_MAX)
    }

    fn levels(&self) -> MutexGuard<'_, BTreeMap<Option<K>, Level>> {
        self.levels.lock()
    }
}

/// Rate limit key for a client: its IPv4 address or its IPv6 /64 prefix, because one user usually controls a whole /64. None if the peer
/// address is unknown.
pub type Address = Option<IpAddr>;

/// Returns the key for an address.
pub fn key_of(peer: Option<IpAddr>) -> Address {
    peer.map(|ip| match ip.to_canonical() {
        IpAddr::V6(ip) => IpAddr::V6(Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64)),
        ip => ip,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limiter() -> Limiter<u32> {
        Limiter::new(Bucket { per_s_milli: 2_000, burst: 3 })
    }

    #[test]
    fn bucket_allows_burst_then_refills_at_constant_rate() {
        let limiter = limiter();
        assert_eq!((0..3).filter(|_| limiter.take(1, 1_000).is_ok()).count(), 3);
        assert_eq!(limiter.take(1, 1_000), Err(1));
        assert_eq!(limiter.take(2, 1_000), Ok(()), "every key has its own bucket");
        assert_eq!(limiter.take(1, 1_499), Err(1));
        assert_eq!(limiter.take(1, 1_500), Ok(()));
        assert_eq!(
            (0..9).filter(|_| limiter.take(1, 1_000_000).is_ok()).count(),
            3,
            "a bucket never exceeds its capacity"
        );
        assert_eq!(limiter.take(1, 0), Err(1), "nothing is refilled while the clock does not advance");
    }

    #[test]
    fn request_is_allowed_after_retry_delay() {
        let slow = Limiter::new(Bucket { per_s_milli: 100, burst: 1 });
        assert_eq!((slow.take(1, 0), slow.take(1, 0)), (Ok(()), Err(10)));
        assert_eq!(slow.take(1, 10_000), Ok(()));
    }

    #[test]
    fn excess_callers_share_one_bucket() {
        let limiter = limiter();
        let crowd = BUCKETS_MAX as u32;
        (0..crowd).for_each(|n| assert_eq!(limiter.take(n, 0), Ok(())));
        assert_eq!((crowd..crowd + 9).filter(|n| limiter.take(*n, 0).is_ok()).count(), 3);
        assert_eq!(limiter.levels().len(), BUCKETS_MAX + 1);
        // A minute later the old buckets are full again, so they are deleted.
        assert_eq!(limiter.take(crowd, 60_000), Ok(()));
        assert_eq!(limiter.levels().len(), 1);
    }

    #[test]
    fn ipv6_addresses_in_same_network_share_one_key() {
        let key = |text: &str| key_of(Some(text.parse().unwrap()));
        assert_eq!(key("2001:db8:1:2::7"), key("2001:db8:1:2:ffff::1"));
        assert_ne!(key("2001:db8:1:2::7"), key("2001:db8:1:3::7"));
        assert_ne!(key("10.0.0.1"), key("10.0.0.2"));
        assert_eq!(key("::ffff:10.0.0.1"), key("10.0.0.1"));
    }
}
