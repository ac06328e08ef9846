//! Parses and formats times of day, such as 19:00. They are stored as milliseconds since midnight.

use brigade_kitchen::Millis;

pub const HOUR_MS: Millis = 3_600_000;
pub const DAY_MS: Millis = 24 * HOUR_MS;

/// Parses `19:00` or `19:00:30`.
pub fn parse(text: &str) -> Result<Millis, String> {
    let parts: Option<Vec<u64>> = text.split(':').map(|part| part.parse().ok()).collect();
    match parts.as_deref() {
        Some(&[hours @ 0..24, minutes @ 0..60]) => Ok((hours * 60 + minutes) * 60_000),
        Some(&[hours @ 0..24, minutes @ 0..60, seconds @ 0..60]) => {
            Ok((hours * 3_600 + minutes * 60 + seconds) * 1_000)
        }
        _ => Err(format!("{text:?} is not a time of day: use 00:00 to 23:59")),
    }
}

/// Formats a time as `19:00`. Times past midnight wrap around to `00:00`.
pub fn format(at: Millis) -> String {
    format!("{:02}:{:02}", at % DAY_MS / 3_600_000, at / 60_000 % 60)
}

/// Returns the time from `from` to the next occurrence of `until`, which can be on the next day.
pub fn measure(from: Millis, until: Millis) -> Millis {
    (until + DAY_MS - from) % DAY_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_of_day_round_trip_and_wrap_at_midnight() {
        assert_eq!(parse("19:05:30"), Ok(68_730_000));
        assert_eq!(parse("7:05").map(format), Ok("07:05".to_owned()));
        assert_eq!(format(DAY_MS + 60_000), "00:01");
        assert_eq!(measure(parse("23:00").unwrap(), parse("01:00").unwrap()), 7_200_000);
        for text in ["", "19", "24:00", "19:60", "7pm", "1:2:3:4"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
