//! Finds, cleans and escapes characters that could be used to inject a fake line, control a terminal, or hide or reorder text.

use serde::{Deserialize, Deserializer};

use crate::Flaw;

/// Returns true for C0 and C1 control characters, line and paragraph separators, bidirectional control characters and invisible spaces.
/// Zero-width joiners are allowed, because several writing systems need them.
pub fn is_control(c: char) -> bool {
    let is_bidirectional =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    c.is_control() || is_bidirectional || matches!(c, '\u{2028}' | '\u{2029}' | '\u{200b}' | '\u{2060}' | '\u{feff}')
}

/// Fails if `text` contains a control character. `name` is the name of the field, for the error message.
pub fn refuse_controls(name: &str, text: &str) -> Result<(), String> {
    validate_text(name, text).map_err(|flaw| flaw.to_string())
}

/// Like `refuse_controls`, but with a typed error.
pub(crate) fn validate_text(name: &str, text: &str) -> Result<(), Flaw> {
    match text.chars().find(|c| is_control(*c)) {
        Some(c) => Err(Flaw::ControlCharacter { field: name.to_owned(), code_point: u32::from(c) }),
        None => Ok(()),
    }
}

/// Returns a person's text as one line: line breaks become a space, and invisible marks are dropped. A text without either is unchanged.
/// Other control characters, such as NUL and ESC, are left for validation to refuse.
pub fn clean_line(text: &str) -> String {
    let is_break = |c: char| is_control(c) && c.is_whitespace();
    let visible = text.replace(|c: char| is_control(c) && !c.is_control() && !is_break(c), "");
    if !visible.contains(is_break) {
        return visible;
    }
    visible.split(is_break).map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Reads a person's text in a request with `clean_line`. Null is an empty text.
pub fn read_line<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    read_optional_line(deserializer).map(Option::unwrap_or_default)
}

/// Like `read_line`, for a field in which an empty text differs from none.
pub fn read_optional_line<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    Ok(Option::<String>::deserialize(deserializer)?.as_deref().map(clean_line))
}

/// Replaces each line break and tab with a space.
pub fn join_lines(text: &str) -> String {
    text.replace("\r\n", " ").replace(['\n', '\r', '\t'], " ")
}

/// Replaces each control character with its JSON escape, such as `\u001b`. Applying this to a line of JSON does not change its meaning.
pub fn escape_controls(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if is_control(c) {
            escaped.push_str(&format!("\\u{:04x}", u32::from(c)));
        } else {
            escaped.push(c);
        }
    }
    escaped
}
