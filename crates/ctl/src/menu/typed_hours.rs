//! Reads weekdays and periods as people type them, in English or German. Any other text is passed on as it is, and the kitchen refuses it.

use serde_json::{Value, json};

use brigade_kitchen::hours::DAY_MINUTES;

pub(crate) const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
pub(crate) const ALL_DAY: &str = "00:00-24:00";
const NAMES: [[&str; 2]; 7] = [
    ["monday", "montag"],
    ["tuesday", "dienstag"],
    ["wednesday", "mittwoch"],
    ["thursday", "donnerstag"],
    ["friday", "freitag"],
    ["saturday", "samstag"],
    ["sunday", "sonntag"],
];
const CLOSED: [&str; 4] = ["closed", "off", "geschlossen", "ruhetag"];

/// Expands a list such as `Mo-Fr,Sunday` into the API's weekdays.
pub(crate) fn read_weekdays(text: &str) -> Vec<String> {
    let text = tidy(text).replace("daily", "mon-sun");
    let expand = |range: &str| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        match find_weekday(first).zip(find_weekday(last)) {
            Some((first, last)) => (0..=(last + 7 - first) % 7).map(|n| WEEKDAYS[(first + n) % 7].to_owned()).collect(),
            None => vec![range.to_owned()],
        }
    };
    text.split_whitespace().flat_map(expand).collect()
}

fn find_weekday(text: &str) -> Option<usize> {
    let start = text.trim_end_matches('.');
    NAMES.iter().position(|names| start.len() >= 2 && names.iter().any(|name| name.starts_with(start)))
}

/// Returns the periods in the API's form, and a warning for each one that may have been meant in the afternoon.
pub(crate) fn read_periods(arguments: &[String]) -> (Vec<String>, Vec<String>) {
    let text = tidy(&arguments.join(" ")).replace(" uhr", "").replace(" am", "am").replace(" pm", "pm");
    let (mut periods, mut warnings) = (Vec::new(), Vec::new());
    for typed in text.split_whitespace().filter(|word| !CLOSED.contains(word)) {
        let period = typed.split_once('-').and_then(|(opens, closes)| read_period(opens, closes));
        let written = period
            .map_or(typed.to_owned(), |(opens, closes)| format!("{}-{}", format_time(opens), format_time(closes)));
        if period.is_some_and(|period| is_doubtful(typed, period)) {
            warnings.push(format!(
                "{typed} is read as {written} on a 24-hour clock. For the afternoon, write 14:00 or 2pm."
            ));
        }
        periods.push(written);
    }
    (periods, warnings)
}

fn tidy(text: &str) -> String {
    let text = text
        .to_lowercase()
        .replace(['–', '—'], "-")
        .replace([',', ';'], " ")
        .replace("a.m.", "am")
        .replace("p.m.", "pm");
    text.split('-').map(str::trim).collect::<Vec<_>>().join("-")
}

/// In `5-10pm`, the suffix applies to both times. In `11-2pm`, it can't.
fn read_period(opens: &str, closes: &str) -> Option<(u16, u16)> {
    let (plain, end) = (read_time(opens)?, read_time(closes)?);
    let shared = read_time(&format!("{opens}pm")).filter(|start| closes.ends_with("pm") && *start < end);
    Some((shared.unwrap_or(plain), end))
}

/// Reads `9`, `9:30`, `9.30` or `9:30pm` as minutes since midnight.
fn read_time(text: &str) -> Option<u16> {
    let (digits, suffix) = text.split_at(text.find(['a', 'p']).unwrap_or(text.len()));
    let (hours, minutes) = digits.split_once([':', '.']).unwrap_or((digits, "00"));
    let (hours, minutes) =
        (hours.parse::<u8>().ok()?, minutes.parse::<u8>().ok().filter(|m| *m < 60 && minutes.len() == 2)?);
    let hours = match (suffix, hours) {
        ("", 0..=24) => hours,
        ("am", 1..=12) => hours % 12,
        ("pm", 1..=12) => hours % 12 + 12,
        _ => return None,
    };
    Some(u16::from(hours) * 60 + u16::from(minutes)).filter(|time| *time <= DAY_MINUTES)
}

/// A leading zero or a suffix shows that the writer has thought of the difference.
fn is_doubtful(typed: &str, (opens, closes): (u16, u16)) -> bool {
    let is_explicit = typed.contains('m') || typed.split('-').any(|time| time.starts_with('0'));
    let is_very_long = closes < opens && closes + DAY_MINUTES - opens > 12 * 60;
    !is_explicit && (is_very_long || opens < 7 * 60)
}

fn format_time(minutes: u16) -> String {
    format!("{:02}:{:02}", minutes / 60, minutes % 60)
}

/// Lets a day that is open all day begin when the night before ends. The two would otherwise overlap.
pub(crate) fn make_room_for_nights(weekly: &mut Value) {
    for (n, day) in WEEKDAYS.into_iter().enumerate() {
        let mut periods = weekly[WEEKDAYS[(n + 6) % 7]]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| it.as_str()?.split_once('-'));
        let night_end = periods.find(|(opens, closes)| closes < opens).map(|(_, closes)| closes.to_owned());
        if let Some(end) = night_end.filter(|_| weekly[day] == json!([ALL_DAY])) {
            weekly[day] = json!([format!("{end}-24:00")]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str) -> (String, usize) {
        let (periods, warnings) = read_periods(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        (periods.join(" "), warnings.len())
    }

    #[test]
    fn weekdays_are_read_in_both_languages_and_wrap_around_sunday() {
        for (text, days) in [
            ("fri-mon", "fri sat sun mon"),
            ("Mo-Fr", "mon tue wed thu fri"),
            ("monday", "mon"),
            ("Di – Do, So.", "tue wed thu sun"),
            ("t", "t"),
        ] {
            assert_eq!(read_weekdays(text).join(" "), days);
        }
    }

    #[test]
    fn periods_are_read_as_typed() {
        for (text, periods) in [
            ("11:30AM-10PM", "11:30-22:00"),
            ("11:30 a.m. - 12 am", "11:30-00:00"),
            ("11.30-22.00 Uhr", "11:30-22:00"),
            ("11-2pm, 5-10pm", "11:00-14:00 17:00-22:00"),
            ("17:00-1:00", "17:00-01:00"),
            ("05:00-09:30", "05:00-09:30"),
            ("Closed", ""),
            ("13pm-14pm noon", "13pm-14pm noon"),
        ] {
            assert_eq!(read(text), (periods.to_owned(), 0), "{text}");
        }
    }

    #[test]
    fn twelve_hour_times_without_suffix_cause_warnings() {
        assert_eq!(read("11:30-2:00 5:00-9:30"), ("11:30-02:00 05:00-09:30".to_owned(), 2));
    }

    #[test]
    fn whole_day_begins_after_night_before() {
        let mut weekly = json!({ "sat": ["17:00-01:00"], "sun": [ALL_DAY], "mon": [ALL_DAY] });
        make_room_for_nights(&mut weekly);
        assert_eq!(weekly, json!({ "sat": ["17:00-01:00"], "sun": ["01:00-24:00"], "mon": [ALL_DAY] }));
    }
}
