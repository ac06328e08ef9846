//! Detects an incorrect wall clock, and warns about it. The other replicas outvote one such clock (`agreed_time`), but not a second one.

use std::ops::Range;

/// Largest accepted difference between two clocks.
const TOLERANCE_MS: u64 = 60_000;
/// The years 2025 to 2079. A clock with a dead battery usually starts outside this range.
const PLAUSIBLE_MS: Range<u64> = 1_735_689_600_000..3_471_292_800_000;
/// Longest plausible downtime: one year.
const DOWNTIME_MS_MAX: u64 = 365 * 86_400_000;
/// How long the warning about a clock jump stays active. The duration is fixed because there is no way to tell when the clock is correct
/// again: the time may look plausible both before and after the jump.
const JUMP_WARNING_MS: u64 = 3_600_000;

#[derive(Default)]
pub(super) struct WallClock {
    pub warning: Option<String>,
    /// The wall clock and CLOCK_BOOTTIME at the previous check.
    previous_ms: (u64, u64),
    /// The warning about the latest clock jump, and the time at which the warning expires (CLOCK_BOOTTIME).
    jump: Option<(String, u64)>,
    /// Offset between the local clock and each other member's clock. Includes only members that have responded since the previous check.
    differences_ms: Vec<u64>,
}

impl WallClock {
    /// Checks the wall clock against the timestamp of the last log entry (0 in a new kitchen).
    pub(crate) fn start(last_entry_ms: u64, wall_ms: u64, boot_ms: u64) -> Self {
        let mut clock = Self { previous_ms: (wall_ms, boot_ms), ..Self::default() };
        if last_entry_ms > 0 && wall_ms.checked_sub(last_entry_ms).is_none_or(|down_ms| down_ms > DOWNTIME_MS_MAX) {
            clock.detect_jump(last_entry_ms, wall_ms, boot_ms);
        }
        clock
    }

    pub(crate) fn compare_with_peer(&mut self, peer_ms: u64, wall_ms: u64) {
        self.differences_ms.push(peer_ms.abs_diff(wall_ms));
    }

    /// Updates the clock warning, and logs it when it first appears.
    pub(crate) fn check(&mut self, wall_ms: u64, boot_ms: u64) {
        let (previous_wall_ms, previous_boot_ms) = std::mem::replace(&mut self.previous_ms, (wall_ms, boot_ms));
        self.detect_jump(previous_wall_ms + (boot_ms - previous_boot_ms), wall_ms, boot_ms);
        let implausible = (!PLAUSIBLE_MS.contains(&wall_ms)).then(|| "shows an implausible year".to_owned());
        let jump = self.jump.clone().filter(|(_, until_ms)| boot_ms < *until_ms).map(|(text, _)| text);
        let fault = implausible.or(self.take_disagreement()).or(jump);
        let warning = fault.map(|fault| format!("this node's clock {fault}: check the time synchronization"));
        if let (None, Some(warning)) = (&self.warning, &warning) {
            tracing::warn!("Records may have wrong times, because {warning}");
        }
        self.warning = warning;
    }

    fn detect_jump(&mut self, expected_ms: u64, wall_ms: u64, boot_ms: u64) {
        let (size_ms, direction) =
            (wall_ms.abs_diff(expected_ms), if wall_ms < expected_ms { "back" } else { "ahead" });
        if size_ms > TOLERANCE_MS {
            self.jump = Some((format!("has jumped {direction} by {} s", size_ms / 1_000), boot_ms + JUMP_WARNING_MS));
        }
    }

    fn take_disagreement(&mut self) -> Option<String> {
        let all = std::mem::take(&mut self.differences_ms);
        let wrong = all.iter().filter(|ms| **ms > TOLERANCE_MS);
        let (count, largest_s) = (wrong.clone().count(), wrong.max()? / 1_000);
        Some(format!("differs from {count} of {} other replicas, by up to {largest_s} s", all.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    #[test]
    fn start_warns_only_about_implausible_times() {
        let warns = |last_entry_ms, wall_ms| {
            let mut clock = WallClock::start(last_entry_ms, wall_ms, 0);
            clock.check(wall_ms, 0);
            clock.warning.is_some()
        };
        assert!(warns(0, 5_000) && warns(0, 4_070_908_800_000), "1970 and 2099");
        assert!(warns(NOW_MS + 61_000, NOW_MS) && warns(NOW_MS, NOW_MS + 2 * DOWNTIME_MS_MAX));
        assert!(!warns(0, NOW_MS) && !warns(NOW_MS + 59_000, NOW_MS) && !warns(NOW_MS - 86_400_000, NOW_MS));
    }

    #[test]
    fn jump_is_reported_for_one_hour() {
        let mut clock = WallClock::start(0, NOW_MS + 120_000, 0);
        clock.check(NOW_MS, 0);
        assert!(clock.warning.as_ref().unwrap().contains("back by 120 s"));
        clock.check(NOW_MS + JUMP_WARNING_MS, JUMP_WARNING_MS);
        assert_eq!(clock.warning, None);
    }
}
