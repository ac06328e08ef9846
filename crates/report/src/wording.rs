//! Words the figures of reports for people. assets/page/report/format.js writes durations in the same way.

use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use brigade_api::kitchen::report::ReportSentence;
use brigade_api::{Language, Message, parse_rfc3339};
use brigade_kitchen::prices::format_money;

use crate::period::to_timestamp;

/// Formats a duration, such as `3.9 s`, `4 min 5 s` or `2 h 55 min`. It is rounded to the nearest tenth or second.
pub fn format_duration(ms: u64) -> String {
    let tenths = (ms + 50) / 100;
    match (ms + 500) / 1_000 {
        _ if (1..20_000).contains(&ms) => format!("{}.{} s", tenths / 10, tenths % 10),
        seconds @ ..60 => format!("{seconds} s"),
        seconds @ ..3_600 => format!("{} min {} s", seconds / 60, seconds % 60),
        seconds => format!("{} h {} min", seconds / 3_600, seconds / 60 % 60),
    }
}

/// Adds the placeholder `time`, and the number from which a page writes it in its own language.
pub(crate) fn with_time(message: Message, ms: u64) -> Message {
    message.with("time", format_duration(ms)).with("time_ms", ms)
}

/// Like `with_time`, for the placeholder `value`.
pub(crate) fn with_value(message: Message, amount: u64, currency: &str) -> Message {
    message.with("value", format_money(amount, currency)).with("amount", amount).with("currency", currency)
}

pub(crate) fn to_sentence(message: Message) -> ReportSentence {
    let message = localize(message, Language::En);
    build!(ReportSentence { text: message.to_english(), message })
}

/// Writes the values of a message in a language: `cause` from its `reason`, and the decimal marks of `time` and `value`.
pub(crate) fn localize(mut message: Message, language: Language) -> Message {
    let numbers = message.values.iter_mut().filter(|(name, _)| ["time", "value"].contains(&name.as_str()));
    numbers.filter(|_| language == Language::De).for_each(|(_, text)| *text = text.replace('.', ","));
    match message.values.get("reason").map(|reason| name_reason(reason, language)) {
        Some(cause) => message.with("cause", cause),
        None => message,
    }
}

pub(crate) fn name_reason(reason: &str, language: Language) -> String {
    translate(&format!("spoiled.{reason}"), language).unwrap_or_else(|| reason.to_owned())
}

/// Returns the text for a message key, or None if the key is unknown.
pub(crate) fn translate(key: &str, language: Language) -> Option<String> {
    Some(Message::new(key).translate(language)).filter(|text| text != key)
}

/// Converts a time in RFC 3339 to a local one.
pub(crate) fn to_local(at: &str, zone: &TimeZone) -> Option<DateTime> {
    parse_rfc3339(at).map(|wall| zone.to_datetime(to_timestamp(wall)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_rounded() {
        let texts = [0, 60, 3_940, 59_600, 245_000, 10_500_000].map(format_duration);
        assert_eq!(texts, ["0 s", "0.1 s", "3.9 s", "1 min 0 s", "4 min 5 s", "2 h 55 min"]);
    }
}
