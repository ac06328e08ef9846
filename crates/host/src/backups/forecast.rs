//! Predicts when a disk will be full, from one measurement a day. This module does no I/O.

use serde::{Deserialize, Serialize};

const DAY_MS: u64 = 86_400_000;
/// With fewer measurements, a single large file would look like a trend.
const SAMPLES_MIN: usize = 5;
const DAYS_KEPT: u64 = 21;
/// A disk that lasts longer than this many days is not reported.
const HORIZON_DAYS: u64 = 30;

/// The wall-clock time and the usable bytes of each measurement, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct History(Vec<(u64, u64)>);

impl History {
    /// Notes a measurement. Returns the days until only `free_min` bytes are left, if that is within a month.
    pub(crate) fn predict_days(&mut self, usable: u64, free_min: u64, wall: u64) -> Option<u64> {
        self.0.retain(|(at, _)| wall.checked_sub(*at).is_some_and(|age_ms| age_ms <= DAYS_KEPT * DAY_MS));
        if self.0.last().is_none_or(|(at, _)| wall - at >= DAY_MS) {
            self.0.push((wall, usable));
        }
        let Some(left) = usable.checked_sub(free_min) else { return Some(0) };
        left.checked_div(self.measure_daily_loss()?).filter(|days| *days <= HORIZON_DAYS)
    }

    /// Returns the median of the losses between neighbouring measurements, which ignores a single jump.
    fn measure_daily_loss(&self) -> Option<u64> {
        let measure = |pair: &[(u64, u64)]| {
            let lost = u128::from(pair[0].1.saturating_sub(pair[1].1));
            (lost * u128::from(DAY_MS) / u128::from(pair[1].0.saturating_sub(pair[0].0).max(1))) as u64
        };
        let mut losses: Vec<u64> = self.0.windows(2).map(measure).collect();
        losses.sort_unstable();
        (self.0.len() >= SAMPLES_MIN).then(|| losses[losses.len() / 2])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the first day with a warning, and the days that it predicts. Orders are refused below 100.
    fn find_warning(usable: impl Fn(u64) -> u64) -> Option<(u64, u64)> {
        let mut history = History::default();
        (0..80).find_map(|day| Some((day, history.predict_days(usable(day), 100, day * DAY_MS)?)))
    }

    #[test]
    fn steady_growth_is_reported_a_month_ahead() {
        assert_eq!(find_warning(|day| 1_100 - 10 * day), Some((70, 30)));
    }

    #[test]
    fn single_large_file_is_not_a_trend() {
        for at in 1..10 {
            assert_eq!(find_warning(|day| if day < at { 5_000 } else { 400 }), None, "day {at}");
        }
    }

    #[test]
    fn full_disk_needs_no_history() {
        assert_eq!(find_warning(|_| 99), Some((0, 0)));
    }
}
