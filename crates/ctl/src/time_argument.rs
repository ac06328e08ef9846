//! Reads the times in arguments. A time without an offset is in the kitchen's time zone, like the times that a command prints.

use jiff::civil::{DateTime, Time};
use jiff::{SignedDuration, Timestamp};

use brigade_api::{WrittenTime, resolve_local, rfc3339};

use crate::output::zone::{name_zone, use_zone};
use crate::{Failure, Session};

/// A time as it was typed.
#[derive(Clone, Debug)]
pub enum TimeArgument {
    Written(WrittenTime),
    /// Today's, or tomorrow's if it is further in the past than `past_max`.
    OfDay {
        time: Time,
        past_max: SignedDuration,
    },
}

/// Parses a limit of a period. A time of day is today's.
pub(crate) fn parse_limit(text: &str) -> Result<TimeArgument, &'static str> {
    parse_time(text, SignedDuration::MAX)
}

/// Parses the time of an order. At 23:30, `00:15` is tomorrow's, but `23:25` is a mistake that the kitchen refuses.
pub(crate) fn parse_due_time(text: &str) -> Result<TimeArgument, &'static str> {
    parse_time(text, SignedDuration::from_hours(12))
}

/// Parses an expiry. A time of day is the next such time.
pub(crate) fn parse_expiry(text: &str) -> Result<TimeArgument, &'static str> {
    parse_time(text, SignedDuration::ZERO)
}

fn parse_time(text: &str, past_max: SignedDuration) -> Result<TimeArgument, &'static str> {
    let formats = ["%H:%M", "%H:%M:%S", "%I:%M %p", "%I %p"];
    let time = formats.iter().find_map(|format| Time::strptime(format, text.trim()).ok());
    let of_day = time.map(|time| TimeArgument::OfDay { time, past_max });
    WrittenTime::parse(text)
        .map(TimeArgument::Written)
        .or(of_day)
        .ok_or("use 19:00, 2027-03-14T19:00 or 2027-03-14T19:00+01:00")
}

/// Returns a time in RFC 3339, or a date, whose meaning only the site knows.
pub(crate) async fn resolve_time(
    session: &Session,
    argument: Option<&TimeArgument>,
) -> Result<Option<String>, Failure> {
    let local = match argument {
        None => return Ok(None),
        Some(TimeArgument::Written(WrittenTime::Date(date))) => return Ok(Some(date.to_string())),
        Some(TimeArgument::Written(WrittenTime::Instant(wall_ms))) => return Ok(Some(rfc3339(*wall_ms))),
        Some(TimeArgument::Written(WrittenTime::Local(local))) => {
            ask_for_zone(session).await?;
            *local
        }
        Some(TimeArgument::OfDay { time, past_max }) => {
            ask_for_zone(session).await?;
            find_time_of_day(*time, use_zone().to_datetime(Timestamp::now()), *past_max)
        }
    };
    eprintln!("Reading the time as {} in {}.", local.strftime("%F %R"), name_zone());
    resolve_local(local, &use_zone()).map(|wall_ms| Some(rfc3339(wall_ms))).map_err(Failure::Node)
}

/// Each response of a kitchen names its zone. The main backend's kitchens may be in several, so this machine's zone applies there.
async fn ask_for_zone(session: &Session) -> Result<(), Failure> {
    match session.client.get("/v1/kitchen").await {
        Err(failure) if failure.lacks_route() => Ok(()),
        answer => answer.map(drop),
    }
}

/// Returns a time of today, or of tomorrow if more than `past_max` has passed since.
fn find_time_of_day(time: Time, now: DateTime, past_max: SignedDuration) -> DateTime {
    let today = now.date().to_datetime(time);
    if now.duration_since(today) > past_max { today.saturating_add(SignedDuration::from_hours(24)) } else { today }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_of_day_is_tomorrows_only_if_long_past() {
        let now = "2027-03-14T23:30".parse().unwrap();
        let read = |text| match parse_due_time(text) {
            Ok(TimeArgument::OfDay { time, past_max }) => {
                Some(find_time_of_day(time, now, past_max).strftime("%d %T").to_string())
            }
            Ok(TimeArgument::Written(_)) | Err(_) => None,
        };
        for (text, time) in
            [("0:15", "15 00:15:00"), ("23:25:07", "14 23:25:07"), ("11:45 PM", "14 23:45:00"), ("7pm", "14 19:00:00")]
        {
            assert_eq!(read(text).as_deref(), Some(time), "{text}");
        }
        assert_eq!(["19", "19.00", "25:00"].map(read), [None, None, None]);
    }
}
