//! Reads dates and times in the usual spellings of ISO 8601. The APIs, the importers and `brigade ctl` share this reader.

use jiff::civil::{Date, DateTime, date};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

/// A date or a time, as precise as it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WrittenTime {
    Date(Date),
    /// A time without a UTC offset.
    Local(DateTime),
    /// Milliseconds since 1970.
    Instant(u64),
}

impl WrittenTime {
    /// Returns None for any other text, and for years before 1970.
    pub fn parse(text: &str) -> Option<Self> {
        let text = attach_offset(brigade_types::text::clean_line(text).trim());
        let pieces = Pieces::parse(&text).ok().filter(|pieces| pieces.date().year() >= 1970)?;
        let local = pieces.time().map(|time| pieces.date().to_datetime(time));
        match (local, pieces.to_numeric_offset(), pieces.to_time_zone().ok()?) {
            (Some(local), Some(offset), _) => Some(Self::Instant(apply_offset(local, offset))),
            (Some(local), None, Some(zone)) => resolve_local(local, &zone).ok().map(Self::Instant),
            (Some(local), None, None) => Some(Self::Local(local)),
            (None, _, zone) => zone.is_none().then_some(Self::Date(pieces.date())),
        }
    }
}

/// Returns a local time in milliseconds since 1970. Fails if a change of the clocks skips or repeats it.
pub fn resolve_local(local: DateTime, zone: &TimeZone) -> Result<u64, String> {
    match zone.to_ambiguous_timestamp(local).offset() {
        AmbiguousOffset::Unambiguous { offset } => Ok(apply_offset(local, offset)),
        AmbiguousOffset::Gap { .. } => Err(format!("the clocks skip {local}: choose another time")),
        AmbiguousOffset::Fold { before, after } => Err(format!("{local} occurs twice: add {before} or {after}")),
    }
}

fn apply_offset(local: DateTime, offset: Offset) -> u64 {
    let ms = local.duration_since(date(1970, 1, 1).into()).as_millis() - i128::from(offset.seconds()) * 1_000;
    u64::try_from(ms).unwrap_or(0)
}

/// Rewrites the endings ` +0100` and ` UTC`, which Git, Ruby and databases print.
fn attach_offset(text: &str) -> String {
    match text.rsplit_once(' ') {
        Some((time, "UTC" | "GMT" | "Z")) => format!("{time}Z"),
        Some((time, offset)) if offset.starts_with(['+', '-']) => format!("{time}{offset}"),
        Some(_) | None => text.to_owned(),
    }
}
