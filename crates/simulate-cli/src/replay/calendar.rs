//! A kitchen's business days, and the `--day` argument.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;

use brigade_kitchen::Millis;

const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// A day, as specified by the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Day {
    Date(Date),
    /// The day with the most pizzas.
    Busiest,
    Today,
    Yesterday,
    /// A weekday, where Monday is 0. Selects the most recent occurrence of this weekday that has orders, excluding today.
    Weekday(i8),
}

impl Day {
    pub(crate) const FRIDAY: Self = Self::Weekday(4);

    /// Returns the latest date in `days` that matches `self`. Each date is given with its number of pizzas.
    pub fn find(self, days: impl Iterator<Item = (Date, usize)>, today: Date) -> Option<Date> {
        let matches = |day: &Date| match self {
            Self::Date(date) => *day == date,
            Self::Busiest => true,
            Self::Today => *day == today,
            Self::Yesterday => today.yesterday().is_ok_and(|yesterday| *day == yesterday),
            Self::Weekday(n) => *day < today && day.weekday().to_monday_zero_offset() == n,
        };
        let rank = |(day, pizzas): &(Date, usize)| (if self == Self::Busiest { *pizzas } else { 0 }, *day);
        days.filter(|(day, _)| matches(day)).max_by_key(rank).map(|(day, _)| day)
    }
}

impl std::str::FromStr for Day {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let name = text.to_lowercase();
        match (name.as_str(), WEEKDAYS.iter().position(|weekday| *weekday == name)) {
            (_, Some(n)) => Ok(Self::Weekday(n as i8)),
            ("busiest", _) => Ok(Self::Busiest),
            ("today", _) => Ok(Self::Today),
            ("yesterday", _) => Ok(Self::Yesterday),
            _ => Date::strptime("%Y-%m-%d", text)
                .map(Self::Date)
                .map_err(|_| "use a date such as 2026-07-24, a weekday such as friday, today, yesterday or busiest"),
        }
    }
}

/// Time zone of a kitchen, and the local time at which its business day begins.
pub(crate) struct Calendar {
    pub zone: TimeZone,
    pub day_start: Time,
}

impl Calendar {
    /// Returns the business day on which `wall_ms` falls. `wall_ms` is a Unix timestamp in milliseconds.
    pub(crate) fn find_day(&self, wall_ms: u64) -> Date {
        let local = self.to_local(wall_ms);
        if local.time() < self.day_start { local.date().yesterday().unwrap_or(local.date()) } else { local.date() }
    }

    pub(crate) fn today(&self) -> Date {
        self.find_day(u64::try_from(Timestamp::now().as_millisecond()).unwrap_or(0))
    }

    /// Returns the local time of day, to the second.
    pub(crate) fn find_time_of_day(&self, wall_ms: u64) -> Millis {
        let local = self.to_local(wall_ms);
        (local.hour() as u64 * 3_600 + local.minute() as u64 * 60 + local.second() as u64) * 1_000
    }

    fn to_local(&self, wall_ms: u64) -> DateTime {
        self.zone.to_datetime(Timestamp::from_millisecond(wall_ms as i64).unwrap_or(Timestamp::MAX))
    }
}

/// Parses the name of an IANA time zone.
pub fn parse_zone(name: &str) -> Result<TimeZone, String> {
    TimeZone::get(name).map_err(|_| format!("the time zone {name:?} is unknown: use a name such as Europe/Rome"))
}

#[cfg(test)]
mod tests {
    use jiff::civil::{date, time};

    use super::*;

    #[test]
    fn day_names_select_past_days_with_orders() {
        let days = [date(2026, 7, 10), date(2026, 7, 17), date(2026, 7, 23), date(2026, 7, 24)];
        let find = |name: &str| name.parse::<Day>().unwrap().find(days.into_iter().zip([5, 9, 2, 1]), days[3]);
        assert_eq!(["2026-07-10", "Friday", "yesterday", "today"].map(find), days.map(Some));
        assert_eq!((find("monday"), find("busiest")), (None, Some(days[1])));
    }

    #[test]
    fn order_after_midnight_belongs_to_previous_business_day() {
        let calendar = Calendar { zone: parse_zone("Europe/Rome").unwrap(), day_start: time(4, 0, 0, 0) };
        let wall = |text| brigade_api::parse_rfc3339(text).unwrap();
        assert_eq!(calendar.find_day(wall("2026-07-25T01:59:00Z")), date(2026, 7, 24));
        assert_eq!(calendar.find_day(wall("2026-07-25T02:00:00Z")), date(2026, 7, 25));
        assert_eq!(calendar.find_time_of_day(wall("2026-07-24T17:00:00Z")), 19 * 3_600_000);
    }
}
