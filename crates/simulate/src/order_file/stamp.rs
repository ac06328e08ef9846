//! Splits a cell into a date and a time of day, and parses the time in the forms that tills write.

use jiff::tz::Offset;

use crate::time_of_day::{self, HOUR_MS};
use brigade_kitchen::Millis;

/// A time of day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Time {
    pub ms: Millis,
    /// Offset from UTC, if the cell has one.
    pub offset: Option<Offset>,
}

/// Returns the date and the time in a cell. The time begins with the digits before the first colon. None if there is no colon.
pub(crate) fn split_stamp(cell: &str) -> Option<(&str, &str)> {
    let date = cell[..cell.find(':')?].trim_end_matches(|c: char| c.is_ascii_digit());
    Some((date.trim_end_matches([' ', ',', 'T']), &cell[date.len()..]))
}

/// Parses `19:05`, `19:05:30.250`, `7:05 PM`, `7pm`, `19:05Z` or `19:05+02:00`.
pub(crate) fn parse_time(text: &str) -> Result<Time, String> {
    let lower = text.to_lowercase().replace("a.m.", "am").replace("p.m.", "pm");
    let (digits, suffix) = lower.split_at(lower.find(|c: char| !"0123456789:.,".contains(c)).unwrap_or(lower.len()));
    parse_parts(digits, suffix.trim()).ok_or_else(|| match digits.contains(':') || digits.is_empty() {
        true => format!("{text:?} is not a time of day: use a form such as 19:05 or 7:05 PM"),
        false => format!("{text:?} could be a time of day or a number: write times with a colon, as in 18:00"),
    })
}

fn parse_parts(digits: &str, suffix: &str) -> Option<Time> {
    let has_fraction = |(_, fraction): &(&str, &str)| digits.matches(':').count() == 2 && !fraction.contains(':');
    let digits = digits.split_once(['.', ',']).filter(has_fraction).map_or(digits, |(whole, _)| whole);
    let Some((half @ ("am" | "pm"), zone)) = suffix.split_at_checked(2) else {
        return Some(Time { ms: time_of_day::parse(digits).ok()?, offset: parse_offset(suffix)? });
    };
    let ms = time_of_day::parse(digits).or_else(|_| time_of_day::parse(&format!("{digits}:00"))).ok()?;
    let ms = (ms < 13 * HOUR_MS).then_some(ms % (12 * HOUR_MS) + if half == "pm" { 12 * HOUR_MS } else { 0 })?;
    Some(Time { ms, offset: parse_offset(zone.trim())? })
}

/// Returns None if the text is invalid, and `Some(None)` if it names no zone.
fn parse_offset(text: &str) -> Option<Option<Offset>> {
    match text {
        "" | "h" | "uhr" => Some(None),
        "z" | "utc" | "gmt" => Some(Some(Offset::UTC)),
        _ => ["%:z", "%z", "%:::z"]
            .iter()
            .find_map(|form| jiff::fmt::strtime::parse(form, text).ok()?.offset())
            .map(Some),
    }
}
