//! Reads the times in arguments. A time without an offset is in this machine's time zone, and a note says so.

use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use brigade_api::{WrittenTime, resolve_local, rfc3339};

/// Parses a limit of a period. A time of day is today's.
pub(crate) fn parse_limit(text: &str) -> Result<String, String> {
    parse_time(text, SignedDuration::MAX)
}

/// Parses the time of an order. At 23:30, `00:15` is tomorrow's, but `23:25` is a mistake that the kitchen refuses.
pub(crate) fn parse_due_time(text: &str) -> Result<String, String> {
    parse_time(text, SignedDuration::from_hours(12))
}

/// Parses an expiry. A time of day is the next such time.
pub(crate) fn parse_expiry(text: &str) -> Result<String, String> {
    parse_time(text, SignedDuration::ZERO)
}

/// Returns a time in RFC 3339, or a date, whose meaning only the site knows.
fn parse_time(text: &str, past_max: SignedDuration) -> Result<String, String> {
    let zone = TimeZone::system();
    let of_day = || find_time_of_day(text, zone.to_datetime(Timestamp::now()), past_max).map(WrittenTime::Local);
    match WrittenTime::parse(text).or_else(of_day).ok_or("use 19:00, 2027-03-14T19:00 or 2027-03-14T19:00+01:00")? {
        WrittenTime::Date(date) => Ok(date.to_string()),
        WrittenTime::Instant(wall_ms) => Ok(rfc3339(wall_ms)),
        WrittenTime::Local(local) => {
            let name = zone.iana_name().unwrap_or("this machine's time zone");
            eprintln!("Reading {text:?} as {} in {name}.", local.strftime("%F %R"));
            resolve_local(local, &zone).map(rfc3339)
        }
    }
}

/// Returns a time of today, or of tomorrow if more than `past_max` has passed since.
fn find_time_of_day(text: &str, now: DateTime, past_max: SignedDuration) -> Option<DateTime> {
    let formats = ["%H:%M", "%H:%M:%S", "%I:%M %p", "%I %p"];
    let today = now.date().to_datetime(formats.iter().find_map(|format| Time::strptime(format, text.trim()).ok())?);
    if now.duration_since(today) > past_max { today.tomorrow().ok() } else { Some(today) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_of_day_is_tomorrows_only_if_long_past() {
        let now = "2027-03-14T23:30".parse().unwrap();
        let read = |text| {
            find_time_of_day(text, now, SignedDuration::from_hours(12)).map(|at| at.strftime("%d %T").to_string())
        };
        for (text, time) in
            [("0:15", "15 00:15:00"), ("23:25:07", "14 23:25:07"), ("11:45 PM", "14 23:45:00"), ("7pm", "14 19:00:00")]
        {
            assert_eq!(read(text).as_deref(), Some(time), "{text}");
        }
        assert_eq!(["19", "19.00", "25:00"].map(read), [None, None, None]);
    }
}
