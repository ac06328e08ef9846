//! Checks IDs and free text that come from outside.

use brigade_protocol::Id;

/// A new ID that HTTP clients would remove from a path, so that nobody could address the object.
#[derive(Debug, thiserror::Error)]
#[error("\".\" and \"..\" are not valid IDs: choose another one")]
pub struct ReservedId;

/// Checks the ID of a new object. Existing objects keep their IDs.
pub fn check_new_id(id: &Id) -> Result<(), ReservedId> {
    if matches!(id.as_str(), "." | "..") { Err(ReservedId) } else { Ok(()) }
}

/// Returns true if the character can start a line, control a terminal or change the direction of text.
pub fn is_control(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Replaces control characters with spaces, and truncates the text.
pub fn make_printable(text: &str, characters_max: usize) -> String {
    text.chars().take(characters_max).map(|c| if is_control(c) { ' ' } else { c }).collect()
}
