//! The canonical text of a record: one line of CSV (RFC 4180). The last field is the SHA-256 hash of everything before the last
//! comma.
//!
//! Records are kept for years, so any change to their columns needs a new `FORMAT`. Fields never contain line breaks, so any tool
//! that reads text line by line can verify the records.

use jiff::SignedDuration;
use jiff::civil::date;
use sha2::{Digest, Sha256};

/// The calendar repeats itself after 400 years.
const CALENDAR_CYCLE_MS: u64 = 146_097 * 86_400_000;

/// Returns the complete line: the fields, the hash of the previous record, and the hash of this line.
pub fn seal(fields: &[String], previous: &str) -> String {
    let mut line = csv(fields.iter().map(String::as_str).chain([previous]));
    let hash = sha256(&line);
    line.push(',');
    line.push_str(&hash);
    line
}

/// Returns the fields as one line of CSV, without a line break. Control characters become spaces.
pub fn csv<'a>(fields: impl IntoIterator<Item = &'a str>) -> String {
    let mut line = String::new();
    for (n, field) in fields.into_iter().enumerate() {
        if n > 0 {
            line.push(',');
        }
        if field.bytes().all(|byte| matches!(byte, b' '..=b'~') && !matches!(byte, b',' | b'"')) {
            line.push_str(field);
            continue;
        }
        let plain: String = field.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
        if plain.contains([',', '"']) {
            line.push('"');
            line.push_str(&plain.replace('"', "\"\""));
            line.push('"');
        } else {
            line.push_str(&plain);
        }
    }
    line
}

/// Parses a line of CSV. Returns None if its quotes do not follow RFC 4180.
pub fn fields(line: &str) -> Option<Vec<String>> {
    let (mut found, mut rest) = (Vec::new(), line);
    loop {
        let (field, behind) = first_field(rest)?;
        found.push(field);
        match behind.strip_prefix(',') {
            Some(more) => rest = more,
            None => return behind.is_empty().then_some(found),
        }
    }
}

/// Returns the first field of a line and the rest of the line, or None if the quotes are invalid.
fn first_field(line: &str) -> Option<(String, &str)> {
    let Some(quoted) = line.strip_prefix('"') else {
        let end = line.find(',').unwrap_or(line.len());
        let (field, behind) = line.split_at(end);
        return (!field.contains('"')).then(|| (field.to_owned(), behind));
    };
    let (mut field, mut rest) = (String::new(), quoted);
    loop {
        let (part, behind) = rest.split_once('"')?;
        field.push_str(part);
        match behind.strip_prefix('"') {
            Some(more) => {
                field.push('"');
                rest = more;
            }
            None => return Some((field, behind)),
        }
    }
}

/// Returns the hash in the last field of a line. Does not verify it.
pub fn hash_of(line: &str) -> Option<&str> {
    line.rsplit_once(',').map(|(_, hash)| hash)
}

/// Formats a timestamp (milliseconds since 1970) in the form `2026-07-28T12:34:56.789Z`. The `api` crate has its own copy of this function
/// for API responses, so that the two formats can change independently.
pub fn rfc3339(wall_ms: u64) -> String {
    // jiff ends with the year 9999, but a record must take any time.
    let years = 400 * (wall_ms / CALENDAR_CYCLE_MS);
    let time = date(1970, 1, 1).at(0, 0, 0, 0) + SignedDuration::from_millis((wall_ms % CALENDAR_CYCLE_MS) as i64);
    format!("{}{}", years + time.year() as u64, time.strftime("-%m-%dT%H:%M:%S%.3fZ"))
}

/// Formats milliseconds as seconds with one decimal place, for example `210.4`.
pub fn seconds(ms: u64) -> String {
    format!("{}.{}", ms / 1_000, ms % 1_000 / 100)
}

/// Formats tenths of a degree as degrees Celsius, for example `318.4`.
pub fn celsius(dc: i32) -> String {
    let sign = if dc < 0 { "-" } else { "" };
    format!("{sign}{}.{}", dc.unsigned_abs() / 10, dc.unsigned_abs() % 10)
}

fn sha256(text: &str) -> String {
    let digits = Sha256::digest(text.as_bytes()).into_iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_fields_round_trip_and_invalid_quotes_are_rejected() {
        let odd = ["", "plain", "a,b", "say \"cheese\"", "\"", ",", "käse 🍕"];
        assert_eq!(fields(&csv(odd)).unwrap(), odd);
        assert_eq!(csv(["a,b", "say \"hi\"", ""]), "\"a,b\",\"say \"\"hi\"\"\",");
        assert_eq!(csv(["one\r\ntwo\tthree"]), "one  two three", "a record is one line");
        for bad in ["a\"b", "\"open", "\"a\"b,c"] {
            assert_eq!(fields(bad), None, "{bad}");
        }
    }

    #[test]
    fn time_after_the_year_9999_is_not_cut_off() {
        assert_eq!(rfc3339(253_402_300_800_000), "10000-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(u64::MAX), "584556019-04-03T14:25:51.615Z");
    }

    #[test]
    fn record_ends_with_sha256_of_preceding_text() {
        let line = seal(&["1".to_owned(), "a,b".to_owned()], "00");
        // printf '%s' '1,"a,b",00' | sha256sum
        let hash = "bb8ce7ca934e62d5c4332b0a3f3b2f619a0a8752d724854baf16d352ff397bc2";
        assert_eq!((line.as_str(), hash_of(&line)), (format!("1,\"a,b\",00,{hash}").as_str(), Some(hash)));
    }

    #[test]
    fn temperatures_durations_and_timestamps_are_formatted() {
        assert_eq!((celsius(3184).as_str(), celsius(-5).as_str(), celsius(0).as_str()), ("318.4", "-0.5", "0.0"));
        assert_eq!((seconds(210_460).as_str(), seconds(50).as_str()), ("210.4", "0.0"));
        assert_eq!(rfc3339(951_782_400_000), "2000-02-29T00:00:00.000Z");
        assert_eq!(rfc3339(1_785_242_096_789), "2026-07-28T12:34:56.789Z");
    }
}
