//! Checks IDs and free text that come from outside.

use brigade_protocol::Id;
use brigade_types::ids::is_dot_segment;
use brigade_types::text::is_control;

/// Error for an ID that HTTP clients would remove from a URL path, making the object unreachable.
#[derive(Debug, thiserror::Error)]
#[error("\".\" and \"..\" are not valid IDs: choose another one")]
pub struct ReservedId;

/// Checks the ID of a new object. Existing objects keep their IDs.
pub fn check_new_id(id: &Id) -> Result<(), ReservedId> {
    if is_dot_segment(id.as_str()) { Err(ReservedId) } else { Ok(()) }
}

/// Replaces control characters with spaces, and truncates the text.
pub fn make_printable(text: &str, characters_max: usize) -> String {
    text.chars().take(characters_max).map(|c| if is_control(c) { ' ' } else { c }).collect()
}
