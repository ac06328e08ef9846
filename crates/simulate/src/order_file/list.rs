//! Reads a list with one order per line: `[date] time recipe[,recipe…] [promise_seconds] [priority]`. `#` begins a comment.

use jiff::civil::Date;

use crate::plan::{Arrival, BadPlan};
use crate::time_of_day;
use brigade_kitchen::{Millis, Recipe};

use super::rollover::Rollover;
use super::table::HEADER_ROWS_MAX;
use super::{Clock, Order, OrderFile, blame_line, dates};

const FORMAT: &str = "use: time recipe[,recipe] [promise_seconds] [priority]";
/// Ten years. A larger number is probably a Unix timestamp.
const SECONDS_MAX: f64 = 10.0 * 366.0 * 86_400.0;

/// Returns true if the text is empty, or begins with a time. A table can begin with a number too, in a title such as `2026 sales`.
pub(super) fn is_list(text: &str) -> bool {
    let is_time = |word: &str| {
        word.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c)) && !word.contains([',', ';', '|'])
    };
    let is_header =
        |line: &str| line.starts_with(|c: char| c.is_alphabetic() || c == '"') && line.contains([',', ';', '|']);
    let begins_with_time =
        list_lines(text).next().is_none_or(|(_, line)| line.split_whitespace().next().is_some_and(is_time));
    begins_with_time && !list_lines(text).take(HEADER_ROWS_MAX).any(|(_, line)| is_header(line))
}

pub(super) fn read(text: &str, menu: &[Recipe]) -> Result<OrderFile, BadPlan> {
    reject_clock_times_without_colon(text)?;
    let (mut orders, mut first_clock, mut rollover) = (Vec::new(), None, Rollover::default());
    for (number, line) in list_lines(text) {
        let (mut arrival, clock) = parse_line(line, menu).map_err(blame_line(number))?;
        reject_mixed_clocks(*first_clock.get_or_insert(clock), clock).map_err(blame_line(number))?;
        if clock == Clock::TimeOfDay {
            arrival.at = rollover.place(arrival.at, number).map_err(blame_line(number))?;
        }
        orders.push(Order { arrival, sizes: Vec::new(), prices: Vec::new() });
    }
    Ok(OrderFile::new(orders, first_clock.unwrap_or(Clock::Elapsed), Vec::new(), Vec::from_iter(rollover.note)))
}

/// Returns the number and the text of each line that has an order.
fn list_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    (1..).zip(text.lines().map(|line| line.split('#').next().unwrap_or("").trim())).filter(|(_, line)| !line.is_empty())
}

/// Rejects a file in which every time could be seconds as well as a time of day, such as `18.00` or `1800`.
fn reject_clock_times_without_colon(text: &str) -> Result<(), BadPlan> {
    let add_colon = |word: &str| {
        let (hours, minutes) = word.split_once('.').or(word.split_at_checked(2))?;
        Some(format!("{hours}:{minutes}")).filter(|time| minutes.len() == 2 && time_of_day::parse(time).is_ok())
    };
    let times = || list_lines(text).filter_map(|(number, line)| Some((number, line.split_whitespace().next()?)));
    let is_ambiguous = times().all(|(_, word)| add_colon(word).is_some());
    match times().next().filter(|_| is_ambiguous).and_then(|(number, word)| Some((number, word, add_colon(word)?))) {
        Some((number, word, time)) => Err(blame_line(number)(format!(
            "{word:?} could be a time of day or a number of seconds: write {time} or {word}s"
        ))),
        None => Ok(()),
    }
}

fn reject_mixed_clocks(first: Clock, clock: Clock) -> Result<(), String> {
    let mixed = match [first, clock].contains(&Clock::Elapsed) {
        true => "seconds and times of day",
        false => "times with and without a date",
    };
    if first == clock { Ok(()) } else { Err(format!("can't mix {mixed}: use one format throughout")) }
}

fn parse_line(line: &str, menu: &[Recipe]) -> Result<(Arrival, Clock), String> {
    let line = line.split(',').map(str::trim).collect::<Vec<_>>().join(",");
    let (date, line) = split_date(&line)?;
    let words: Vec<&str> = line.split_whitespace().collect();
    let [time, items, rest @ ..] = words.as_slice() else { return Err(FORMAT.to_owned()) };
    if let Some(extra @ [_, ..]) = rest.get(2..) {
        return Err(format!("there are extra words, {:?}; {FORMAT}", extra.join(" ")));
    }
    let (at, clock) = parse_time(date, time)?;
    let find = |name| menu.iter().find(|r| r.id.as_str() == name).ok_or_else(|| format!("{name:?} is not on the menu"));
    let recipes = items.split(',').map(find).collect::<Result<Vec<_>, _>>()?;
    let promise_ms = rest.first().map(|text| parse_promise(text, recipes[0])).transpose()?;
    let parse_priority = |text: &&str| text.parse().map_err(|_| format!("{text:?} is not a priority: use -128 to 127"));
    let priority = rest.get(1).map_or(Ok(0), parse_priority)?;
    let items = recipes.iter().map(|recipe| recipe.id.clone()).collect();
    Ok((Arrival { at, items, promise_ms, priority, is_for_later: false }, clock))
}

/// Splits off a leading date, such as `2026-07-24`.
fn split_date(line: &str) -> Result<(Option<Date>, &str), String> {
    let Some((word, rest)) = line.split_once([' ', '\t', 'T']).filter(|(word, _)| word.matches('-').count() == 2)
    else {
        return Ok((None, line));
    };
    let date = word.parse().map_err(|_| format!("{word:?} is not a date: write it as 2026-07-24"))?;
    Ok((Some(date), rest))
}

fn parse_time(date: Option<Date>, time: &str) -> Result<(Millis, Clock), String> {
    Ok(match date {
        Some(date) => (dates::to_millis(date)? + time_of_day::parse(time)?, Clock::Dated { day_start_ms: 0 }),
        None if time.contains(':') => (time_of_day::parse(time)?, Clock::TimeOfDay),
        None => (parse_seconds(time)?, Clock::Elapsed),
    })
}

fn parse_seconds(text: &str) -> Result<Millis, String> {
    let seconds = text.strip_suffix('s').unwrap_or(text).parse::<f64>().ok();
    let seconds = seconds.filter(|s| (0.0..=SECONDS_MAX).contains(s));
    seconds.map(|s| (s * 1_000.0) as Millis).ok_or_else(|| format!("{text:?} is not a number of seconds"))
}

/// Rejects a small number that no kitchen could keep as a promise, because it is probably meant as a quantity.
fn parse_promise(text: &str, recipe: &Recipe) -> Result<Millis, String> {
    let (ms, id) = (parse_seconds(text)?, &recipe.id);
    if text.parse::<u8>().is_ok_and(|number| (1..60).contains(&number)) && ms < recipe.work_ms() {
        let fix = format!("for several pizzas, write {id},{id}; for the promise, write {text}s");
        return Err(format!("{text:?} could be a quantity or a promise in seconds: {fix}"));
    }
    Ok(ms)
}
