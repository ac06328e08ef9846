//! The limits of a guest's note, and the shorter copy that devices get.

use crate::Flaw;
use crate::text::validate_text;

/// Maximum length of a note. Square allows 2,000 characters for an item, to which the guest's answers to questions are added.
pub const NOTE_CHARS_MAX: usize = 3_000;
/// Maximum size of a note as JSON in an instruction.
pub(crate) const NOTE_BYTES_MAX: usize = 500;

/// Rejects a note that is too long or contains control characters.
pub fn check_note(note: &str) -> Result<(), String> {
    validate_note(note).map_err(|flaw| flaw.to_string())
}

/// Like `check_note`, but with a typed error.
pub fn validate_note(note: &str) -> Result<(), Flaw> {
    match note.chars().count() {
        ..=NOTE_CHARS_MAX => validate_text("note", note),
        characters => Err(Flaw::LongLabel { field: "note".to_owned(), characters, max: NOTE_CHARS_MAX }),
    }
}

/// Returns the note for an instruction. If it is cut, it ends with an ellipsis.
pub fn shorten_note(note: &str) -> String {
    if count_json_bytes(note) <= NOTE_BYTES_MAX {
        return note.to_owned();
    }
    let mut short = note[..note.floor_char_boundary(NOTE_BYTES_MAX)].to_owned();
    while count_json_bytes(&short) + '…'.len_utf8() > NOTE_BYTES_MAX {
        short.pop();
    }
    short + "…"
}

pub(super) fn count_json_bytes(note: &str) -> usize {
    note.len() + note.matches(['"', '\\']).count()
}
