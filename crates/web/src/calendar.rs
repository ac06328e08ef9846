//! A site's business days, and the meaning of the dates and local times in its requests.

use jiff::Timestamp;
use jiff::civil::{Date, Time};
use jiff::tz::{AmbiguousOffset, TimeZone};

use brigade_api::{WrittenTime, resolve_local};
use brigade_types::day_starts::DayStarts;

use crate::Fault;

/// A time zone, and the local time at which a business day begins.
#[derive(Clone, Debug)]
pub struct Calendar {
    pub zone: TimeZone,
    pub day_start: Time,
    /// A kitchen's record of its days. It replaces `day_start`.
    pub starts: Option<DayStarts>,
}

impl Default for Calendar {
    fn default() -> Self {
        Self { zone: TimeZone::UTC, day_start: Time::midnight(), starts: None }
    }
}

impl Calendar {
    /// Reads the keys of a `[site]` section.
    pub fn new(time_zone: &str, day_starts_at: &str) -> Result<Self, String> {
        Ok(Self { zone: load_zone(time_zone)?, day_start: parse_day_start(day_starts_at)?, starts: None })
    }

    pub fn with_starts(self, starts: Option<DayStarts>) -> Self {
        Self { starts, ..self }
    }

    /// Returns the local time at which a business day begins.
    pub(crate) fn find_start_time(&self, date: Date) -> Time {
        let day = date.duration_since(Date::constant(1970, 1, 1)).as_hours().max(0).unsigned_abs() / 24;
        let minute = self.starts.as_ref().and_then(|starts| starts.find_minute(day));
        minute
            .and_then(|minute| Time::new((minute / 60) as i8, (minute % 60) as i8, 0, 0).ok())
            .unwrap_or(self.day_start)
    }

    /// Returns the start of a business day, in milliseconds since 1970: the first moment at which the clocks show its time or a later one.
    pub fn find_day_start(&self, date: Date) -> u64 {
        let local = self.zone.to_ambiguous_timestamp(date.to_datetime(self.find_start_time(date)));
        let start = local.earlier().ok().and_then(|earlier| match local.offset() {
            AmbiguousOffset::Gap { .. } => self.zone.following(earlier).next().map(|change| change.timestamp()),
            AmbiguousOffset::Unambiguous { .. } | AmbiguousOffset::Fold { .. } => Some(earlier),
        });
        // Only the last days of the year 9999 are out of range.
        start.map_or(u64::MAX, |start| u64::try_from(start.as_millisecond()).unwrap_or(0))
    }

    /// Returns the business day that contains this time.
    pub fn find_day(&self, wall_ms: u64) -> Date {
        let time = i64::try_from(wall_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let date = self.zone.to_datetime(time.unwrap_or(Timestamp::MAX)).date();
        date.yesterday().ok().filter(|_| wall_ms < self.find_day_start(date)).unwrap_or(date)
    }

    /// Parses a time into milliseconds since 1970. A date is the start of its business day, and a time without an offset is local.
    pub fn parse_moment(&self, text: &str) -> Result<u64, String> {
        match WrittenTime::parse(text) {
            Some(WrittenTime::Date(date)) => Ok(self.find_day_start(date)),
            Some(WrittenTime::Local(local)) => resolve_local(local, &self.zone),
            Some(WrittenTime::Instant(wall_ms)) => Ok(wall_ms),
            None => Err("use a date (2026-07-28) or a time (2026-07-28T18:00, 2026-07-28T18:00-06:00)".to_owned()),
        }
    }

    /// Like `parse_moment`, for the query parameter `name`.
    pub fn parse_parameter(&self, name: &str, text: Option<&str>) -> Result<Option<u64>, Fault> {
        let wall_ms = text.map(|text| self.parse_moment(text)).transpose();
        wall_ms.map_err(|why| Fault::BadQuery(format!("{name}: {why}. In a URL, write + as %2B")))
    }

    /// Parses the query parameters `from` and `to`. Equal instants are allowed, because a program that polls may send them.
    pub fn parse_period(&self, from: Option<&str>, to: Option<&str>) -> Result<(Option<u64>, Option<u64>), Fault> {
        let ends_with_date = matches!(to.and_then(WrittenTime::parse), Some(WrittenTime::Date(_)));
        match (self.parse_parameter("from", from)?, self.parse_parameter("to", to)?) {
            (Some(from), Some(to)) if from > to || (from == to && ends_with_date) => {
                Err(Fault::BadQuery("`from` must be before `to`. The day in `to` is not included".to_owned()))
            }
            period => Ok(period),
        }
    }
}

pub fn load_zone(name: &str) -> Result<TimeZone, String> {
    TimeZone::get(name.trim())
        .map_err(|_| format!("site.time_zone {name:?} is unknown: use a name such as \"America/Chicago\""))
}

pub fn parse_day_start(text: &str) -> Result<Time, String> {
    let time = ["%H:%M", "%H:%M:00"].into_iter().find_map(|format| Time::strptime(format, text.trim()).ok());
    time.ok_or_else(|| format!("site.day_starts_at is {text:?}: use a time such as \"04:00\""))
}
