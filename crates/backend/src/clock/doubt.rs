//! Notices a clock that has jumped far ahead. By such a clock, years of orders would be old enough to delete.

use crate::kitchens::directory::Now;

/// A larger step of the wall clock is suspect, in milliseconds.
const STEP_MS_MAX: u64 = 30 * 86_400_000;
/// How long deletion waits after a suspect step, in milliseconds. A clock that is still uncorrected then counts as right.
const DOUBT_MS: u64 = 86_400_000;

pub(crate) struct ClockDoubt {
    /// The last wall-clock time that was believed, or 0.
    believed_wall: u64,
    /// When the doubt began, on the monotonic clock.
    since_ms: Option<u64>,
}

impl ClockDoubt {
    pub(crate) fn new(last_contact_wall: u64) -> Self {
        Self { believed_wall: last_contact_wall, since_ms: None }
    }

    pub(crate) fn is_suspect(&mut self, Now { wall, ms }: Now) -> bool {
        let has_jumped = self.believed_wall > 0 && wall > self.believed_wall + STEP_MS_MAX;
        if has_jumped && self.since_ms.is_none() {
            tracing::warn!("The clock has jumped ahead by more than a month, so no old data is deleted for a day");
        }
        self.since_ms = has_jumped.then(|| self.since_ms.unwrap_or(ms)).filter(|since_ms| ms < since_ms + DOUBT_MS);
        if self.since_ms.is_none() {
            self.believed_wall = wall;
        }
        self.since_ms.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jump_is_doubted_until_it_is_corrected_or_has_lasted_a_day() {
        let (today, later) = (1_800_000_000_000, 1_900_000_000_000);
        let mut clock = ClockDoubt::new(today);
        let readings =
            [(0, later), (9, today), (10, later), (DOUBT_MS, later), (DOUBT_MS + 10, later), (DOUBT_MS + 11, later)];
        assert_eq!(
            readings.map(|(ms, wall)| clock.is_suspect(Now { ms, wall })),
            [true, false, true, true, false, false]
        );
    }
}
