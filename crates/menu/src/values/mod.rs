//! Reads and writes the values of a menu as people write them in a spreadsheet.

mod allergens;
mod duration;
mod lists;
mod money;
mod names;
mod statements;
mod terms;
mod traces;

pub(crate) use allergens::{
    ALLERGENS, Declared, declares_none, find_allergen, has_only_fillers, list_named_allergens, names_traces,
    parse_allergens, weaken_statement,
};
pub(crate) use duration::{find_unit_ms, format_duration, parse_duration};
pub(crate) use lists::{format_amounts, format_list, parse_amounts, split_list};
pub use money::read_price;
pub(crate) use money::{find_symbol, is_symbol_of, parse_money, take_currency};
pub use names::{Ambiguity, Names};
pub(crate) use names::{find_similar, fold, has_word, is_one_of, make_id, read_title};
pub(crate) use statements::{Scope, UNKNOWN, decode_statement, encode_statement, format_tags, read_list};
pub use statements::{format_allergens, read_allergens};
pub(crate) use terms::is_accent;

/// The word that marks a cell as deliberately empty.
pub(crate) const NONE: &str = "none";

pub(crate) fn is_none(text: &str) -> bool {
    matches!(text, "-" | "–" | "—") || is_one_of(text, "none|no|keine|kein|nein|ohne") || is_not_available(text)
}

/// Returns true for "n/a", and for the error that a spreadsheet shows if a formula finds no value.
pub(crate) fn is_not_available(text: &str) -> bool {
    is_one_of(text, "n a")
}

/// Parses a number that has a decimal point or a decimal comma, and no sign.
pub(crate) fn parse_number(text: &str) -> Option<f64> {
    let is_plain = text.chars().all(|c| c.is_ascii_digit() || c == '.' || c == ',');
    text.replace(',', ".").parse().ok().filter(|number: &f64| is_plain && *number < 1e12)
}
