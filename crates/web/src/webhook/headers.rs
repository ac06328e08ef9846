//! The headers that a receiver requires, and its `Retry-After`.

use jiff::fmt::rfc2822::DateTimeParser;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue, RETRY_AFTER};

use brigade_types::webhook::Headers;

/// With these limits, a webhook fits into a log entry.
const HEADERS_MAX: usize = 8;
const HEADER_BYTES_MAX: usize = 4_096;
/// Headers that would change where a message goes, or how it is framed.
const RESERVED: [&str; 7] = ["host", "connection", "transfer-encoding", "te", "trailer", "upgrade", "expect"];
/// Longest pause that a receiver can ask for, so that a wrong date does not lose three days of messages.
const RETRY_AFTER_MS_MAX: u64 = 3_600_000;

/// Checks and converts the extra headers. An error never contains a value.
pub(super) fn convert_headers(headers: &Headers) -> Result<HeaderMap, String> {
    if headers.0.len() > HEADERS_MAX
        || headers.0.iter().any(|(name, value)| name.len() + value.len() > HEADER_BYTES_MAX)
    {
        return Err(format!("headers: use at most {HEADERS_MAX}, each of at most {HEADER_BYTES_MAX} bytes"));
    }
    headers.0.iter().map(|(name, value)| convert_header(name.trim(), value.trim())).collect()
}

fn convert_header(name: &str, value: &str) -> Result<(HeaderName, HeaderValue), String> {
    let name: HeaderName = name.parse().map_err(|_| "headers: a name is invalid: use letters, digits and hyphens")?;
    if RESERVED.contains(&name.as_str()) || ["webhook-", "content-"].iter().any(|own| name.as_str().starts_with(own)) {
        return Err(format!("headers: {name} is set by the sender: remove it"));
    }
    let mut value: HeaderValue =
        value.parse().map_err(|_| format!("headers: the value of {name} must be one line of text"))?;
    value.set_sensitive(true);
    Ok((name, value))
}

/// Returns the pause that a response asks for, in milliseconds. The header has seconds or a date.
pub(super) fn read_retry_after(headers: &HeaderMap, wall_ms: u64) -> Option<u64> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    let ms = match text.parse::<u64>() {
        Ok(seconds) => seconds.saturating_mul(1_000),
        Err(_) => u64::try_from(DateTimeParser::new().parse_timestamp(text).ok()?.as_millisecond())
            .ok()?
            .checked_sub(wall_ms)?,
    };
    Some(ms.min(RETRY_AFTER_MS_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_read_as_seconds_or_date_and_capped() {
        let read =
            |text| read_retry_after(&HeaderMap::from_iter([(RETRY_AFTER, HeaderValue::from_static(text))]), 1_000);
        let texts = ["120", "Thu, 01 Jan 1970 00:01:00 GMT", "999999", "soon"];
        assert_eq!(texts.map(read), [Some(120_000), Some(59_000), Some(3_600_000), None]);
    }

    #[test]
    fn reserved_or_injected_header_is_refused_without_its_value() {
        for (name, value) in [("Host", "hidden"), ("Webhook-Id", "hidden"), ("x", "hidden\r\ny: z"), ("x: hidden", "")]
        {
            assert!(!convert_header(name, value).unwrap_err().contains("hidden"));
        }
    }
}
