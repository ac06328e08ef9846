//! Conversions between kitchen time, durations and wall-clock time.

use brigade_kitchen::{Kitchen, Millis};

pub use brigade_web::rfc3339;

/// Returns the milliseconds from `now` until `moment`. The result is negative if `moment` has passed.
pub fn until(moment: Millis, now: Millis) -> i64 {
    i64::try_from(i128::from(moment) - i128::from(now)).unwrap_or(if moment > now { i64::MAX } else { i64::MIN })
}

/// Converts `moment` from kitchen time to wall-clock time. `known_wall` is the wall-clock time at the kitchen time
/// `known`.
pub fn wall_of(moment: Millis, known: Millis, known_wall: u64) -> String {
    rfc3339((known_wall + moment).saturating_sub(known))
}

/// Converts `moment` from kitchen time to milliseconds since 1970, based on the last log entry.
pub fn wall_ms_of(moment: Millis, kitchen: &Kitchen) -> u64 {
    (kitchen.meta().wall + moment).saturating_sub(kitchen.meta().now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_until_past_moment_is_negative() {
        assert_eq!((until(7, 5), until(5, 7), until(u64::MAX, 0)), (2, -2, i64::MAX));
    }
}
