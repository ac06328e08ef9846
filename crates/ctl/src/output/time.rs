//! Formats times for display, in the kitchen's time zone. The output never contains a space, so that `awk` can still split table rows into
//! columns.

use jiff::Timestamp;
use jiff::tz::TimeZone;

use brigade_api::parse_rfc3339;
use brigade_host::clock::wall_ms;

/// Formats an RFC 3339 timestamp. Falls back to `text` for any other value.
pub fn time<'a>(at: impl Into<Option<&'a String>>) -> String {
    let at = at.into();
    at.and_then(|at| parse_rfc3339(at)).map_or_else(|| crate::text(at), format_wall)
}

/// Formats milliseconds since 1970 as `19:04:31` for today, and as `2026-07-28T19:04` for other days.
pub fn format_wall(at_ms: u64) -> String {
    format_in(&super::zone::use_zone(), at_ms, wall_ms())
}

pub(crate) fn format_in(zone: &TimeZone, at_ms: u64, now_ms: u64) -> String {
    let stamp = |ms: u64| i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let [at, now] = [at_ms, now_ms].map(|ms| zone.to_datetime(stamp(ms).unwrap_or(Timestamp::MAX)));
    at.strftime(if at.date() == now.date() { "%H:%M:%S" } else { "%Y-%m-%dT%H:%M" }).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn date_is_omitted_only_for_current_local_day() {
        let (zone, ms) = (TimeZone::get("America/Chicago").unwrap(), |text| parse_rfc3339(text).unwrap());
        let format = |at| format_in(&zone, ms(at), ms("2026-07-28T18:00:00Z"));
        assert_eq!(format("2026-07-29T00:04:31.999Z"), "19:04:31");
        assert_eq!(format("2026-07-28T04:00:00Z"), "2026-07-27T23:00");
    }
}
