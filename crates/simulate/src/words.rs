//! Small pieces of English for the planner's notes.

use super::compare::format_amount;

/// Number of names that a note lists in full.
const NAMES_MAX: usize = 5;

/// Returns a number with its noun, such as `1 dish` or `21,350 orders`.
pub fn count(number: usize, noun: &str) -> String {
    let ending = match number {
        1 => "",
        _ if noun.ends_with("sh") => "es",
        _ => "s",
    };
    format!("{} {noun}{ending}", format_amount(number as f64))
}

/// Lists the first few names, and counts the others.
pub fn list_some(names: impl Iterator<Item = String>) -> String {
    let names: Vec<String> = names.collect();
    match names.split_at_checked(NAMES_MAX) {
        Some((first, others @ [_, ..])) => format!("{} and {} more", first.join(", "), others.len()),
        Some((_, [])) | None => names.join(", "),
    }
}
