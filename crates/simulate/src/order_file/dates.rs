//! Parses the dates of an export. Whether the day or the month comes first is decided once, for the whole file.

use jiff::SignedDuration;
use jiff::civil::{Date, date};

use crate::BadPlan;
use brigade_kitchen::Millis;

use super::blame_line;

const EPOCH: Date = date(1970, 1, 1);
const MONTHS: [&str; 12] = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// Sequence of day, month and year in a date such as 01/02/2026.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum DateOrder {
    Dmy,
    Mdy,
    Ymd,
}

/// A date as written.
enum Written {
    /// Year, month and day.
    Clear([i16; 3]),
    /// Three numbers whose meaning depends on the `DateOrder`.
    Unclear([i16; 3]),
}

/// Returns the sequence that fits the dates, which are given with their line numbers. None if no date depends on it.
pub(crate) fn infer_order<'a>(dates: impl Iterator<Item = (usize, &'a str)>) -> Result<Option<DateOrder>, BadPlan> {
    let find_unclear = |(line, text)| match split_date(text)? {
        Written::Unclear(numbers) => Some((line, text, numbers)),
        Written::Clear(_) => None,
    };
    let unclear: Vec<(usize, &str, [i16; 3])> = dates.filter_map(find_unclear).collect();
    let ask = |line, text: &str, why: &str, fix: &str| Err(blame_line(line)(format!("{text:?} {why}: {fix}")));
    if let Some((line, text, _)) = unclear.iter().find(|(_, text, [.., year])| text.contains('-') && *year < 100) {
        return ask(*line, text, "could begin or end with the year", "use --date-order ymd, dmy or mdy");
    }
    let find_day_at = |place: usize| unclear.iter().find(|(.., numbers)| numbers[place] > 12);
    match (find_day_at(0), find_day_at(1), unclear.iter().find(|(.., [first, second, _])| first != second)) {
        (Some((other, ..)), Some((line, text, _)), _) => {
            ask(*line, text, &format!("has the month first, but line {other} has the day first"), "use one form")
        }
        (None, Some(_), _) => Ok(Some(DateOrder::Mdy)),
        // Dates with dots begin with the day wherever they are common.
        (None, None, Some((line, text, _))) if !text.contains('.') => {
            ask(*line, text, "could be day/month or month/day", "use --date-order dmy or --date-order mdy")
        }
        (Some(_), None, _) | (None, None, _) => Ok((!unclear.is_empty()).then_some(DateOrder::Dmy)),
    }
}

/// Parses a date, and returns its midnight in milliseconds since 1970.
pub(crate) fn parse_date(text: &str, order: Option<DateOrder>) -> Result<Millis, String> {
    let invalid = || match text.parse::<f64>() {
        Ok(_) => format!("{text:?} is a number, not a date: format the column as a date, such as 2026-07-24"),
        Err(_) => format!("{text:?} is not a date: use a form such as 2026-07-24, or check --date-order"),
    };
    let [year, month, day] = match (split_date(text).ok_or_else(invalid)?, order) {
        (Written::Clear(numbers), _) | (Written::Unclear(numbers), Some(DateOrder::Ymd)) => numbers,
        (Written::Unclear([month, day, year]), Some(DateOrder::Mdy)) => [year, month, day],
        (Written::Unclear([day, month, year]), Some(DateOrder::Dmy) | None) => [year, month, day],
    };
    let year = if year < 100 { year + 2_000 } else { year };
    let parts = i8::try_from(month).ok().zip(i8::try_from(day).ok());
    to_millis(parts.and_then(|(month, day)| Date::new(year, month, day).ok()).ok_or_else(invalid)?)
}

fn split_date(text: &str) -> Option<Written> {
    let lower = text.to_lowercase();
    let find_in = |names: &[&str], word: &str| names.iter().position(|name| word.starts_with(name));
    let words =
        lower.split(|c: char| !c.is_alphanumeric()).filter(|w| !w.is_empty() && find_in(&WEEKDAYS, w).is_none());
    let words: Vec<&str> = match words.collect::<Vec<_>>()[..] {
        [digits] if digits.len() == 8 && digits.is_ascii() => vec![&digits[..4], &digits[4..6], &digits[6..]],
        ref words => words.to_vec(),
    };
    let [first, second, third] = words[..] else { return None };
    let number = |word: &str| word.parse::<i16>().ok();
    let month = |word| find_in(&MONTHS, word).map(|n| n as i16 + 1);
    Some(match (month(first), month(second)) {
        (Some(month), _) => Written::Clear([number(third)?, month, number(second)?]),
        (None, month) if first.len() == 4 => {
            Written::Clear([number(first)?, month.or(number(second))?, number(third)?])
        }
        (None, Some(month)) => Written::Clear([number(third)?, month, number(first)?]),
        (None, None) => Written::Unclear([number(first)?, number(second)?, number(third)?]),
    })
}

/// Returns the midnight that begins `date`, in milliseconds since 1970.
pub(crate) fn to_millis(date: Date) -> Result<Millis, String> {
    let is_plausible = (1971..3000).contains(&date.year());
    let ms = is_plausible.then(|| date.duration_since(EPOCH).as_millis() as Millis);
    ms.ok_or_else(|| format!("{date} is not the date of an order: use a year from 1971 to 2999"))
}

/// Returns the date of a time that is based on `to_millis`.
pub(crate) fn to_date(ms: Millis) -> Date {
    EPOCH.saturating_add(SignedDuration::from_millis(ms as i64))
}

impl DateOrder {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Dmy => "day, month, year",
            Self::Mdy => "month, day, year",
            Self::Ymd => "year, month, day",
        }
    }
}
