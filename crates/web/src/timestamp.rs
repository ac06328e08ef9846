//! Dates and times in query parameters and request bodies.

use crate::{Fault, parse_rfc3339};

pub use brigade_api::{Moment, Timestamp};

/// Parses a query parameter into milliseconds since 1970. `name` is the name of the parameter, for the error message.
pub fn parse_timestamp(name: &str, text: Option<&str>) -> Result<Option<u64>, Fault> {
    let Some(text) = text else { return Ok(None) };
    let detail = || {
        format!(
            "{name} must be a date (2026-07-28) or a time (2026-07-28T12:34:56Z, 2026-07-28T06:34:56-06:00). In a URL, write + as %2B"
        )
    };
    parse_rfc3339(text).map(Some).ok_or_else(|| Fault::BadQuery(detail()))
}
