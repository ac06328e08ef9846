//! Formats the fields of responses for display. A missing or empty value is shown as `-`.

use serde::Serialize;
use serde_json::Value;

use brigade_kitchen::text::escape_controls;

/// Formats a value on one line, with control characters escaped. The items of a list are separated by spaces.
pub fn text<T: Serialize>(value: T) -> String {
    match serde_json::to_value(value).unwrap_or_default() {
        Value::Null => "-".to_owned(),
        Value::String(text) if text.is_empty() => "-".to_owned(),
        Value::String(text) => escape_controls(&text),
        Value::Array(items) if items.is_empty() => "-".to_owned(),
        Value::Array(items) => items.into_iter().map(text::<Value>).collect::<Vec<_>>().join(" "),
        other => escape_controls(&other.to_string()),
    }
}

/// Formats a duration, for example as `4m 05s` or `-12s`.
pub(crate) fn span(duration: impl Milliseconds) -> String {
    let Some(ms) = duration.to_ms() else { return "-".to_owned() };
    let (sign, s) = (if ms < 0 { "-" } else { "" }, ms.unsigned_abs() / 1_000);
    match s {
        0..60 => format!("{sign}{s}s"),
        60..3_600 => format!("{sign}{}m {:02}s", s / 60, s % 60),
        _ => format!("{sign}{}h {:02}m", s / 3_600, s / 60 % 60),
    }
}

/// Like `span`, but with tenths of a second below one minute.
pub(crate) fn seconds(ms: Option<u64>) -> String {
    match ms {
        Some(ms @ ..60_000) => format!("{}.{}s", ms / 1_000, ms % 1_000 / 100),
        _ => span(ms),
    }
}

/// The type of a field whose name ends in `_ms`.
pub(crate) trait Milliseconds {
    fn to_ms(self) -> Option<i64>;
}

impl Milliseconds for i64 {
    fn to_ms(self) -> Option<i64> {
        Some(self)
    }
}

impl Milliseconds for u64 {
    fn to_ms(self) -> Option<i64> {
        self.try_into().ok()
    }
}

impl<T: Milliseconds> Milliseconds for Option<T> {
    fn to_ms(self) -> Option<i64> {
        self?.to_ms()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn span_formats_seconds_minutes_and_hours() {
        assert_eq!([12_345_i64, 245_000, -7_500_000].map(span), ["12s", "4m 05s", "-2h 05m"]);
        assert_eq!(span(None::<u64>), "-");
    }
}
