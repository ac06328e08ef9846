//! The kitchen's title, time zone and business day. They affect the API, the opening hours and the daily numbers; stored times are always in UTC.

use std::net::SocketAddr;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use brigade_kitchen::hours::{OFFSETS_MAX, Offset, Zone};
use brigade_kitchen::text::is_control;
use brigade_web::Fault;
use brigade_web::timestamp::parse_timestamp;

/// Maximum length of a title, in characters.
const TITLE_LENGTH_MAX: usize = 100;

/// The `[site]` section.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SiteConfig {
    /// Display name. Defaults to the value of `kitchen`.
    pub title: Option<String>,
    /// Name of an IANA time zone, such as `America/Chicago`.
    pub time_zone: String,
    /// Local time at which a business day begins, as `HH:MM`.
    pub day_starts_at: String,
    /// URL of the `brigade demo` control API, such as `http://127.0.0.1:7409`. Not set in real kitchens.
    pub demo_url: Option<String>,
}

impl Default for SiteConfig {
    fn default() -> Self {
        Self { title: None, time_zone: "UTC".to_owned(), day_starts_at: "00:00".to_owned(), demo_url: None }
    }
}

impl SiteConfig {
    /// Returns true if all settings have their default values. In that case, the section is left out of generated configuration files, so
    /// that those files remain readable by earlier releases.
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn faults(&self) -> impl Iterator<Item = String> {
        let title = self.title.as_deref().filter(|title| !is_title(title));
        let title = title.map(|_| format!("site.title: use 1 to {TITLE_LENGTH_MAX} printable characters"));
        let demo_url = self.demo_url.as_deref().filter(|url| !is_loopback_url(url));
        let demo_url =
            demo_url.map(|_| "site.demo_url: use a loopback URL such as \"http://127.0.0.1:7409\"".to_owned());
        [title, demo_url, self.load_zone().err(), self.parse_day_start().err()].into_iter().flatten()
    }

    /// Parses the query parameter `name` into milliseconds since 1970. A date is interpreted as the start of that business day.
    pub fn parse_timestamp(&self, name: &str, text: Option<&str>) -> Result<Option<u64>, Fault> {
        let wall_ms = parse_timestamp(name, text)?;
        match text.and_then(|text| Date::strptime("%Y-%m-%d", text).ok()) {
            Some(date) => self.find_day_start(date).map(Some).map_err(Fault::BadQuery),
            None => Ok(wall_ms),
        }
    }

    /// Formats a time of day, such as `19:04`. Times in UTC are labelled as such, because UTC is the default and is rarely the reader's
    /// time zone.
    pub fn format_time(&self, wall_ms: u64) -> String {
        let format = if self.time_zone == "UTC" { "%H:%M UTC" } else { "%H:%M" };
        self.to_local(wall_ms).strftime(format).to_string()
    }

    /// Returns the date of the business day that contains this time.
    pub fn find_business_day(&self, wall_ms: u64) -> Date {
        let local = self.to_local(wall_ms);
        let is_early = self.parse_day_start().is_ok_and(|start| local.time() < start);
        local.date().yesterday().ok().filter(|_| is_early).unwrap_or(local.date())
    }

    pub(crate) fn to_local(&self, wall_ms: u64) -> DateTime {
        let time = i64::try_from(wall_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        self.load_zone().unwrap_or(TimeZone::UTC).to_datetime(time.unwrap_or(Timestamp::MAX))
    }

    /// Returns the start of a business day, in milliseconds since 1970.
    pub fn find_day_start(&self, date: Date) -> Result<u64, String> {
        // Daylight saving time can skip or repeat the start time. If it is skipped, the day starts later by the length of the gap. If it
        // occurs twice, the first occurrence is used.
        let start = self.load_zone()?.to_timestamp(date.to_datetime(self.parse_day_start()?));
        // Only the last days of the year 9999 are out of range.
        Ok(start.map_or(u64::MAX, |start| u64::try_from(start.as_millisecond()).unwrap_or(0)))
    }

    /// Returns the time zone with its offsets, from the start of the year before `wall_ms` for twelve years.
    pub fn tabulate_zone(&self, wall_ms: u64) -> Zone {
        let (zone, year) = (self.load_zone().unwrap_or(TimeZone::UTC), self.to_local(wall_ms).year());
        let begin = |year| Date::new(year, 1, 1).and_then(|day| TimeZone::UTC.to_timestamp(day.at(0, 0, 0, 0)));
        let (first, last) =
            (begin(year - 1).unwrap_or(Timestamp::UNIX_EPOCH), begin(year + 11).unwrap_or(Timestamp::MAX));
        let changes = zone.following(first).map(|change| change.timestamp()).take_while(|time| *time < last);
        let describe = |time: Timestamp| Offset {
            from_wall: u64::try_from(time.as_millisecond()).unwrap_or(0),
            seconds: zone.to_offset(time).seconds(),
        };
        let offsets = [first].into_iter().chain(changes).take(OFFSETS_MAX).map(describe).collect();
        Zone { name: self.time_zone.clone(), offsets }
    }

    pub(crate) fn describe_business_day(&self, zone: Zone) -> brigade_kitchen::BusinessDay {
        let start = self.parse_day_start().unwrap_or_default();
        brigade_kitchen::BusinessDay { zone, starts_minute: start.hour() as u16 * 60 + start.minute() as u16 }
    }

    fn load_zone(&self) -> Result<TimeZone, String> {
        let name = &self.time_zone;
        TimeZone::get(name)
            .map_err(|_| format!("site.time_zone {name:?} is unknown: use a name such as \"America/Chicago\""))
    }

    fn parse_day_start(&self) -> Result<Time, String> {
        let text = &self.day_starts_at;
        Time::strptime("%H:%M", text)
            .map_err(|_| format!("site.day_starts_at is {text:?}: use a time such as \"04:00\""))
    }
}

/// Accepts only a URL that consists of a loopback address and a port, because the URL becomes part of the web page's Content Security
/// Policy.
fn is_loopback_url(url: &str) -> bool {
    let address = url.strip_prefix("http://").and_then(|address| address.parse::<SocketAddr>().ok());
    address.is_some_and(|address| address.ip().is_loopback())
}

fn is_title(text: &str) -> bool {
    !text.trim().is_empty() && text.chars().count() <= TITLE_LENGTH_MAX && !text.contains(is_control)
}
