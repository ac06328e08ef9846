//! Clocks. Durations and leases use CLOCK_BOOTTIME, which can't be set and keeps running while the machine is suspended. Wall-clock time
//! is used for timestamps and for absolute deadlines such as token expiry.

use std::time::{SystemTime, UNIX_EPOCH};

use rustix::time::{ClockId, clock_gettime};

/// Returns CLOCK_BOOTTIME in milliseconds: the time since the machine started. All processes on a machine share this clock.
pub fn boottime_ms() -> u64 {
    let t = clock_gettime(ClockId::Boottime);
    t.tv_sec as u64 * 1_000 + t.tv_nsec as u64 / 1_000_000
}

/// Returns the wall-clock time in milliseconds since 1970. It may jump, so use `boottime_ms` for timeouts and leases.
pub fn wall_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |d| d.as_millis() as u64)
}
