//! Converts wall-clock times to and from RFC 3339 text.

use jiff::SignedDuration;
use jiff::civil::date;

use crate::{WrittenTime, resolve_local};

/// The last millisecond of the year 9999.
const WALL_MS_MAX: u64 = 253_402_300_799_999;

/// Formats milliseconds since 1970, for example as `2026-07-28T12:34:56.789Z`.
pub fn rfc3339(wall_ms: u64) -> String {
    // A `jiff::Timestamp` ends a day before `WALL_MS_MAX`.
    let time = date(1970, 1, 1).at(0, 0, 0, 0) + SignedDuration::from_millis(wall_ms.min(WALL_MS_MAX) as i64);
    format!("{time:.3}Z")
}

/// Parses a time with a UTC offset, or a date as midnight UTC, into milliseconds since 1970. Returns None for years before 1970.
pub fn parse_rfc3339(text: &str) -> Option<u64> {
    match WrittenTime::parse(text)? {
        WrittenTime::Instant(wall_ms) => Some(wall_ms),
        WrittenTime::Date(date) => resolve_local(date.into(), &jiff::tz::TimeZone::UTC).ok(),
        WrittenTime::Local(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rfc3339_formats_utc_with_milliseconds() {
        assert_eq!(rfc3339(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(951_782_400_000), "2000-02-29T00:00:00.000Z");
        assert_eq!(rfc3339(1_785_242_096_789), "2026-07-28T12:34:56.789Z");
        assert_eq!(rfc3339(4_107_542_400_000), "2100-03-01T00:00:00.000Z");
        assert_eq!(rfc3339(u64::MAX), "9999-12-31T23:59:59.999Z");
    }

    #[test]
    fn parse_rfc3339_round_trips_and_rejects_invalid_input() {
        for ms in [0, 951_782_400_000, 1_785_242_096_789, 4_107_542_400_000, 68_169_600_000] {
            assert_eq!(parse_rfc3339(&rfc3339(ms)), Some(ms));
        }
        assert_eq!(parse_rfc3339("2000-02-29"), Some(951_782_400_000));
        assert_eq!(parse_rfc3339("2026-07-28T12:34:56Z"), Some(1_785_242_096_000));
        assert_eq!(parse_rfc3339("2026-07-28T12:34:56.7Z"), Some(1_785_242_096_700));
        let bad = [
            "",
            "2026-02-30",
            "2026-13-01",
            "2026-00-10",
            "2026-1-1",
            "1969-12-31",
            "yesterday",
            "2026-07-28T12:34:56",
        ];
        let bad = bad.into_iter().chain([
            "2026-07-28T24:00:00Z",
            "2026-07-28T12:60:00Z",
            "2026-07-28T12:34:56.Z",
            "+026-07-28",
        ]);
        for text in bad.chain(["2026-07-28T12:34:56+2", "2026-07-28T12:34:56.é00Z", "99999-01-01", "2026-07-00"]) {
            assert_eq!(parse_rfc3339(text), None, "{text}");
        }
    }
}
