//! Turns the bytes of a user's file into text, whichever editor or spreadsheet saved it.

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

/// Returns the text without a byte-order mark, and with `\n` as line end. The flag is true if the file was assumed to be Windows-1252.
pub fn decode(bytes: &[u8]) -> (String, bool) {
    let is_assumed = Encoding::for_bom(bytes).is_none() && std::str::from_utf8(bytes).is_err();
    // `decode` prefers the encoding that a byte-order mark names.
    let (text, ..) = if is_assumed { WINDOWS_1252 } else { UTF_8 }.decode(bytes);
    (text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n"), is_assumed)
}
