//! The local times at which a kitchen's business days have begun. A change never moves a day that has already begun.

use serde::{Deserialize, Serialize};

use crate::hours::{DAY_MINUTES, DAY_MS, Hours};

/// Time that staff have for the last orders after closing, in minutes.
const GRACE_MINUTES: u16 = 30;
/// Older changes are forgotten, so that the list fits in a row.
const CHANGES_MAX: usize = 200;

/// Each change, oldest first: the first day to which it applies, in days since 1970, and the start in minutes after midnight.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DayStarts(Vec<(u64, u16)>);

impl DayStarts {
    /// Returns starts that have never changed.
    pub fn always_at(minute: u16) -> Self {
        Self(vec![(0, minute)])
    }

    /// Returns the start of a day in minutes after midnight, or None if no start is recorded.
    pub fn find_minute(&self, day: u64) -> Option<u16> {
        self.0.iter().rfind(|(first_day, _)| *first_day <= day).or(self.0.first()).map(|(_, minute)| *minute)
    }

    /// Returns the start of a day on the local clock, in milliseconds since 1970.
    pub fn find_start(&self, day: u64) -> u64 {
        day.saturating_mul(DAY_MS).saturating_add(u64::from(self.find_minute(day).unwrap_or(0)) * 60_000)
    }

    /// Returns the business day that contains a local time.
    pub fn find_day(&self, local_ms: u64) -> u64 {
        let date = local_ms / DAY_MS;
        date.saturating_sub(u64::from(local_ms < self.find_start(date)))
    }

    /// Lets days begin at `minute`, from the first such time that is still to come.
    pub fn change(&mut self, minute: u16, local_ms: u64) {
        let today = self.find_day(local_ms);
        let has_passed = Self::always_at(minute).find_start(today + 1) <= local_ms;
        let first_day = today + 1 + u64::from(has_passed);
        self.0.retain(|(day, _)| *day < first_day);
        if self.find_minute(first_day) != Some(minute) {
            self.0.push((first_day, minute));
        }
        self.0.drain(..self.0.len().saturating_sub(CHANGES_MAX));
    }
}

impl Hours {
    /// Returns the minute at which a day should begin: `configured`, unless the kitchen is still open then. In that case, it is the first
    /// full hour that leaves time for the last orders, or else the earliest opening.
    pub fn choose_day_start(&self, configured: u16) -> u16 {
        let periods = || self.week.iter().chain(self.exceptions.iter().map(|it| &it.periods)).flatten();
        // A night can also be written as two periods that meet at midnight.
        let is_night = |opens: u16, closes: u16| opens == 0 && closes <= DAY_MINUTES / 2;
        let openings = periods().filter(|it| !is_night(it.opens, it.closes)).map(|it| it.opens);
        let first_opening = openings.min().unwrap_or(DAY_MINUTES - 1).min(DAY_MINUTES - 1);
        let closings = periods()
            .filter_map(|it| it.closes.checked_sub(DAY_MINUTES).or(is_night(it.opens, it.closes).then_some(it.closes)));
        match closings.filter(|closing| (configured..=first_opening).contains(closing)).max() {
            Some(closing) => (closing + GRACE_MINUTES).next_multiple_of(60).min(first_opening),
            None => configured,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hours::Period;

    const HOUR_MS: u64 = 3_600_000;

    #[test]
    fn day_begins_after_latest_closing_unless_kitchen_never_closes() {
        for (periods, configured, expected) in [
            (&[(11, 22)][..], 0, 0),
            (&[(17, 24)], 0, 1),
            (&[(17, 26)], 0, 3),
            (&[(17, 26)], 4, 4),
            (&[(0, 2), (17, 24)], 0, 3),
            (&[(6, 29)], 0, 6),
            (&[(6, 30)], 0, 6),
            (&[(0, 24)], 0, 0),
        ] {
            let day = periods.iter().map(|(opens, closes)| Period { opens: opens * 60, closes: closes * 60 }).collect();
            let hours = Hours { week: vec![day; 7], ..Hours::default() };
            assert_eq!(hours.choose_day_start(configured * 60), expected * 60, "{periods:?}");
        }
    }

    #[test]
    fn change_moves_no_past_time_to_another_day() {
        for (old, new, now_hour) in (0..24).flat_map(|hour| [(0, 180, hour), (180, 0, hour), (120, 240, hour)]) {
            let now = 10 * DAY_MS + now_hour * HOUR_MS;
            let before = DayStarts::always_at(old);
            let mut after = before.clone();
            after.change(new, now);
            assert!((0..=now).step_by(HOUR_MS as usize).all(|ms| before.find_day(ms) == after.find_day(ms)));
            assert_eq!(after.find_minute(12), Some(new));
        }
    }
}
