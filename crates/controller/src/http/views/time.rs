//! Conversions between kitchen time, durations and wall-clock time.

use brigade_kitchen::Millis;

pub use brigade_api::rfc3339;

/// Returns the milliseconds from `now` until `moment`. The result is negative if `moment` has passed.
pub fn until(moment: Millis, now: Millis) -> i64 {
    i64::try_from(i128::from(moment) - i128::from(now)).unwrap_or(if moment > now { i64::MAX } else { i64::MIN })
}

/// Converts `moment` from kitchen time to wall-clock time. `known` and `known_wall` are a reference point: the same instant in kitchen time
/// and in wall-clock time.
pub fn wall_of(moment: Millis, known: Millis, known_wall: u64) -> String {
    rfc3339((known_wall + moment).saturating_sub(known))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_until_past_moment_is_negative() {
        assert_eq!((until(7, 5), until(5, 7), until(u64::MAX, 0)), (2, -2, i64::MAX));
    }
}
