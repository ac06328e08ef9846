//! Validates IDs and free text from untrusted sources.

use brigade_protocol::Id;
use brigade_protocol::exchange::TWIN_SUFFIX;
use brigade_types::ids::is_dot_segment;
use brigade_types::text::is_control;

/// Error for an ID that can't be used in a URL path (`.` or `..`). HTTP clients remove such segments when they normalize a path, so an
/// object with this ID would be unreachable.
#[derive(Debug, thiserror::Error)]
#[error("an ID must not be \".\" or \"..\", or end in {TWIN_SUFFIX}: choose another one")]
pub struct ReservedId;

/// Checks that an ID may be used for a new object. Existing objects are not subject to this check.
pub fn check_new_id(id: &Id) -> Result<(), ReservedId> {
    if is_dot_segment(id.as_str()) || id.as_str().ends_with(TWIN_SUFFIX) { Err(ReservedId) } else { Ok(()) }
}

/// Replaces control characters with spaces, and truncates the text.
pub(crate) fn make_printable(text: &str, characters_max: usize) -> String {
    text.chars().take(characters_max).map(|c| if is_control(c) { ' ' } else { c }).collect()
}

/// Maximum length of a reason given by a kitchen, in characters. The reason stays with the order even if the order is reassigned to another
/// kitchen.
pub(crate) const REASON_MAX: usize = 1_000;
