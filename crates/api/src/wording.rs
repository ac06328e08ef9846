//! Puts a parser's error into the user's terms, for JSON and TOML alike.

use brigade_types::error_text;
pub use brigade_types::error_text::{name_type, name_value};

/// Rewrites a message of serde: it gets plain names for types, and a suggestion for an unknown name.
pub fn reword_error(message: &str) -> String {
    let Some((found, expected)) = error_text::split_expectation(message) else { return format!("{message:.500}") };
    if let Some(value) = error_text::find_refused_value(found) {
        return format!("found {:.100}, but expected {}", name_value(value), name_type(expected));
    }
    let hint = suggest(found.split('`').nth(1).unwrap_or_default(), expected.split('`').skip(1).step_by(2));
    format!("{found:.100}{hint}, expected {expected:.1000}")
}

/// Returns a text such as ` (did you mean "bake_ms"?)`, or an empty one if no known name is similar.
pub fn suggest<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> String {
    let similar = find_similar(name, known, |text| text.to_lowercase().replace(['_', '-'], ""));
    similar.map(|similar| format!(" (did you mean {similar:?}?)")).unwrap_or_default()
}

/// Returns the candidate that `text` most likely misspells. `fold` removes the differences that don't count.
pub fn find_similar<'a>(
    text: &str,
    candidates: impl Iterator<Item = &'a str>,
    fold: fn(&str) -> String,
) -> Option<&'a str> {
    let text = format!("{:.100}", fold(text));
    let distances = candidates.take(1_000).map(|candidate| (strsim::osa_distance(&text, &fold(candidate)), candidate));
    distances.min().filter(|(distance, _)| *distance <= (text.len() / 3).min(2)).map(|(_, candidate)| candidate)
}
