//! Lists in one cell: of names, and of ingredients with their amounts.

use serde_json::Value;

use brigade_api::Message;
use brigade_api::menu::Fields;
use brigade_types::dish::AMOUNT_MAX;
use brigade_types::ids::is_id;

use super::{make_id, parse_number};

/// Splits a list at commas and semicolons, but not at the decimal comma in `0,5 l`.
pub(crate) fn split_list(text: &str) -> Vec<&str> {
    let is_digit = |c: char| c.is_ascii_digit();
    let is_decimal =
        |at: usize| &text[at..=at] == "," && text[..at].ends_with(is_digit) && text[at + 1..].starts_with(is_digit);
    let ends =
        text.match_indices([',', ';', '|', '\n']).map(|(at, _)| at).filter(|at| !is_decimal(*at)).chain([text.len()]);
    let parts = ends.scan(0, |start, end| Some(text[std::mem::replace(start, end + 1)..end].trim()));
    parts.filter(|part| !part.is_empty()).collect()
}

pub(crate) fn format_list(tags: &Value) -> String {
    tags.as_array().into_iter().flatten().filter_map(Value::as_str).collect::<Vec<_>>().join(", ")
}

/// Reads `cheese=120, dough=1`. An entry may also be written as `Cheese 120 g` or `120 g cheese`.
pub(crate) fn parse_amounts(text: &str) -> Result<Fields, Message> {
    let mut amounts = Fields::new();
    for entry in split_list(text) {
        let refuse = || Message::new("import.bad_amount").with("text", format!("{entry:.40}"));
        let (id, amount) =
            parse_amount(entry).filter(|(_, amount)| (1..=AMOUNT_MAX).contains(amount)).ok_or_else(refuse)?;
        if amounts.insert(id, amount.into()).is_some() {
            return Err(Message::new("import.listed_twice").with("name", format!("{entry:.40}")));
        }
    }
    Ok(amounts)
}

fn parse_amount(entry: &str) -> Option<(String, u64)> {
    if let Some((id, amount)) =
        entry.split_once('=').filter(|(id, _)| is_id(id.trim())).and_then(|(id, n)| Some((id, n.trim().parse().ok()?)))
    {
        return Some((id.trim().to_owned(), amount));
    }
    // Other units are refused, because 1 kg in one row and 120 g in the next would be added up.
    let is_unit = |word: &str| ["", "g", "ml", "x", "×", "pc", "pcs", "stk"].contains(&word.to_lowercase().as_str());
    let words: Vec<&str> = entry.split([' ', ':', '=', '(', ')']).filter(|word| !is_unit(word)).collect();
    let read = |word: &str| {
        let (number, unit) = word.split_at(word.find(char::is_alphabetic).unwrap_or(word.len()));
        parse_number(number).filter(|_| is_unit(unit) && !number.contains(['.', ','])).map(|number| number as u64)
    };
    let (amount, name) = match &words[..] {
        [name @ .., last] if read(last).is_some() => (read(last)?, name),
        [first, name @ ..] => (read(first)?, name),
        [] => return None,
    };
    let has_other_unit =
        name.first().is_none_or(|word| ["kg", "l", "oz", "lb"].contains(&word.to_lowercase().as_str()));
    (!has_other_unit).then(|| (make_id(&name.join(" ")), amount))
}

pub(crate) fn format_amounts(amounts: &Value) -> String {
    amounts
        .as_object()
        .into_iter()
        .flatten()
        .map(|(id, amount)| format!("{id}={amount}"))
        .collect::<Vec<_>>()
        .join(", ")
}
