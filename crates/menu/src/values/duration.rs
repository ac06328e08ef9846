//! Durations, such as `2.5 min`, `45 s` or `2:30`.

use brigade_api::Message;
use brigade_kitchen::Millis;

use super::parse_number;

const UNITS: [(&str, Millis); 4] = [
    ("ms", 1),
    ("s|sec|secs|second|seconds|sek|sekunde|sekunden", 1_000),
    ("m|min|mins|minute|minutes|minuten", 60_000),
    ("h|hr|hour|hours|std|stunde|stunden", 3_600_000),
];

pub(crate) fn find_unit_ms(word: &str) -> Option<Millis> {
    let word = word.trim().trim_end_matches('.').to_lowercase();
    UNITS.into_iter().find(|(names, _)| names.split('|').any(|name| name == word)).map(|(_, ms)| ms)
}

/// Reads a duration. `unit_ms` is the unit in the column's heading. Without a unit, a number up to `minutes_max` means minutes. A larger one
/// is refused, because it may mean seconds.
pub(crate) fn parse_duration(text: &str, unit_ms: Option<Millis>, minutes_max: u32) -> Result<Millis, Message> {
    let refuse = |key| Message::new(key).with("text", format!("{text:.40}"));
    let ms = match (parse_number(text), unit_ms) {
        (Some(number), Some(unit_ms)) => number * unit_ms as f64,
        (Some(number), None) if number <= minutes_max.into() => number * 60_000.0,
        (Some(_), None) => return Err(refuse("import.ambiguous_time")),
        (None, _) if text.contains(':') => {
            parse_clock(text, minutes_max > 60).ok_or_else(|| refuse("import.ambiguous_time"))?
        }
        (None, _) => parse_with_units(text).ok_or_else(|| refuse("import.bad_time"))?,
    };
    Ok(ms.round() as Millis)
}

/// Reads `2:30` or `0:02:30`. A spreadsheet turns `2:30` into two and a half hours, so hours are accepted only for a long time.
fn parse_clock(text: &str, is_long: bool) -> Option<f64> {
    let parts: Vec<f64> = text.trim_end_matches("min").trim().split(':').map(parse_number).collect::<Option<_>>()?;
    match parts[..] {
        [minutes, seconds] if !is_long && seconds < 60.0 => Some((minutes * 60.0 + seconds) * 1_000.0),
        [hours, minutes, seconds] if is_long || hours == 0.0 => {
            Some((hours * 3_600.0 + minutes * 60.0 + seconds) * 1_000.0)
        }
        _ => None,
    }
}

/// Reads `90 s` or `2 min 30 s`.
fn parse_with_units(text: &str) -> Option<f64> {
    let (number, rest) = text.split_at(text.find(char::is_alphabetic)?);
    let (unit, more) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len()));
    let ms = parse_number(number.trim())? * find_unit_ms(unit)? as f64;
    Some(ms + if more.is_empty() { 0.0 } else { parse_with_units(more).filter(|_| text.len() < 40)? })
}

pub(crate) fn format_duration(ms: Millis) -> String {
    match ms >= 60_000 && ms.is_multiple_of(15_000) {
        true => format!("{} min", ms as f64 / 60_000.0),
        false => format!("{} s", ms as f64 / 1_000.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_with_their_units() {
        let forms = ["2.5", "2,5 Min.", "150s", "2:30", "00:02:30", "2 min 30 sec", "150000 ms"];
        assert_eq!(forms.map(|text| parse_duration(text, None, 20).unwrap()), [150_000; 7]);
        assert_eq!(parse_duration("150", Some(1_000), 20), Ok(150_000));
    }

    #[test]
    fn duration_that_has_two_meanings_is_refused() {
        for (text, minutes_max) in [("150", 20), ("2:30:00", 20), ("0:30", 240)] {
            assert_eq!(parse_duration(text, None, minutes_max).unwrap_err().key, "import.ambiguous_time", "{text}");
        }
    }
}
