//! A run of business days, and the words that select it.

use std::ops::Range;

use jiff::civil::Date;
use jiff::{Timestamp, ToSpan};

use brigade_simulate::time_of_day::HOUR_MS;
use brigade_web::calendar::Calendar;

use crate::Error;

/// The longest period. A report reads every order of its period, and must stay within a request's time limit.
const DAYS_MAX: u32 = 31;
/// Dates outside these years are refused, so that no arithmetic on a period can overflow.
const YEARS: Range<i16> = 1971..9000;

/// One or more business days.
#[derive(Clone, Debug)]
pub struct Period {
    pub(crate) first: Date,
    pub(crate) days: u32,
    pub(crate) calendar: Calendar,
    /// The present wall-clock time.
    pub(crate) now: u64,
}

impl Period {
    /// Returns `days` days that end with `day`, which is `today`, `yesterday`, a weekday or a date. A weekday is the latest before today.
    pub fn ending_with(day: &str, days: u32, calendar: Calendar, now: u64) -> Result<Self, Error> {
        if !(1..=DAYS_MAX).contains(&days) {
            return Err(Error::Query(format!("a report covers 1 to {DAYS_MAX} days: ask for several shorter periods")));
        }
        let hint = "use today, yesterday, a weekday such as friday, or a date such as 2026-07-28";
        let last = read_day(day, calendar.find_day(now)).ok_or_else(|| refuse(day, hint))?;
        Ok(Self { first: last - i64::from(days - 1).days(), days, calendar, now })
    }

    /// Returns the week from Monday to Sunday that is `this`, `last`, or contains a date.
    pub fn week_of(week: &str, calendar: Calendar, now: u64) -> Result<Self, Error> {
        let today = calendar.find_day(now);
        let day = match week.trim().to_lowercase().as_str() {
            "this" => read_day("today", today),
            "last" => read_day("today", today).map(|today| today - 7.days()),
            _ => read_day(week, today),
        };
        let day = day.ok_or_else(|| refuse(week, "use this, last, or a date such as 2026-07-28"))?;
        Ok(Self { first: day - day.weekday().to_monday_zero_offset().days(), days: 7, calendar, now })
    }

    pub fn first_day(&self) -> Date {
        self.first
    }

    pub fn last_day(&self) -> Date {
        self.first + i64::from(self.days - 1).days()
    }

    pub(crate) fn list_days(&self) -> impl Iterator<Item = (Date, Range<u64>)> {
        let start = |date| self.calendar.find_day_start(date);
        self.first.series(1.day()).take(self.days as usize).map(move |date| (date, start(date)..start(date + 1.day())))
    }

    /// Returns the period in wall-clock time.
    pub(crate) fn span(&self) -> Range<u64> {
        self.calendar.find_day_start(self.first)..self.calendar.find_day_start(self.last_day() + 1.day())
    }

    /// Returns the same weekdays, some weeks before the period began.
    pub(crate) fn weeks_before(&self, weeks: u32) -> Self {
        Self { first: self.first - i64::from(7 * weeks).days(), days: self.days.min(7), ..self.clone() }
    }

    /// Returns the start of the local hour that contains this time. In some zones, that is not a whole hour of UTC.
    pub(crate) fn find_hour(&self, wall: u64) -> u64 {
        wall - wall
            .saturating_add_signed(i64::from(self.calendar.zone.to_offset(to_timestamp(wall)).seconds()) * 1_000)
            .rem_euclid(HOUR_MS)
            .min(wall)
    }

    pub(crate) fn format_local(&self, wall: u64) -> String {
        self.calendar.zone.to_datetime(to_timestamp(wall)).strftime("%Y-%m-%dT%H:%M").to_string()
    }
}

pub(crate) fn to_timestamp(wall: u64) -> Timestamp {
    i64::try_from(wall).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
}

fn read_day(text: &str, today: Date) -> Option<Date> {
    let text = text.trim().to_lowercase();
    let is_named = |date: &Date| ["%A", "%a"].iter().any(|form| date.strftime(form).to_string().to_lowercase() == text);
    let date = match text.as_str() {
        "today" => Some(today),
        "yesterday" => today.yesterday().ok(),
        _ => Date::strptime("%Y-%m-%d", &text).ok().or_else(|| today.series(-1.day()).skip(1).take(7).find(is_named)),
    };
    date.filter(|date| YEARS.contains(&date.year()))
}

fn refuse(text: &str, hint: &str) -> Error {
    Error::Query(format!("\"{text:.40}\" is not a day: {hint}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// It is Wednesday, 2026-07-29, 03:00 in Kolkata, so Tuesday's business day is still running.
    fn at_night() -> (Calendar, u64) {
        (Calendar::new("Asia/Kolkata", "04:00").unwrap(), brigade_api::parse_rfc3339("2026-07-28T21:30:00Z").unwrap())
    }

    #[test]
    fn words_name_business_days() {
        let (calendar, now) = at_night();
        let first = |day| Period::ending_with(day, 1, calendar.clone(), now).unwrap().first.to_string();
        let days = ["today", " Yesterday", "tuesday", "FRI", "2026-01-02"].map(first);
        assert_eq!(days, ["2026-07-28", "2026-07-27", "2026-07-21", "2026-07-24", "2026-01-02"]);
        let week = |word| Period::week_of(word, calendar.clone(), now).unwrap().first.to_string();
        assert_eq!(["this", "last", "2026-07-26"].map(week), ["2026-07-27", "2026-07-20", "2026-07-20"]);
    }

    #[test]
    fn long_period_and_impossible_dates_are_refused() {
        let (calendar, now) = at_night();
        for (day, days) in
            [("today", 32), ("today", 0), ("2026-02-30", 1), ("9999-12-31", 1), ("0001-01-01", 31), ("", 1)]
        {
            assert!(Period::ending_with(day, days, calendar.clone(), now).is_err(), "{day} {days}");
        }
    }

    #[test]
    fn hour_begins_on_local_clock() {
        let (calendar, now) = at_night();
        let period = Period::ending_with("today", 1, calendar, now).unwrap();
        assert_eq!(period.format_local(period.find_hour(now + 59 * 60_000)), "2026-07-29T03:00");
    }
}
