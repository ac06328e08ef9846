//! Turns the bytes of a user's file into text, whichever editor or spreadsheet saved it.

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

use crate::BadPlan;

/// First bytes of .xlsx and .ods files, and of .xls files.
const SPREADSHEETS: [&[u8]; 2] = [b"PK\x03\x04", b"\xD0\xCF\x11\xE0"];

/// Returns the text without a byte-order mark, and with `\n` as line end. Also returns a note if the encoding had to be assumed.
pub fn decode_text(bytes: &[u8]) -> Result<(String, Option<String>), BadPlan> {
    if SPREADSHEETS.iter().any(|start| bytes.starts_with(start)) {
        return Err(BadPlan("the file is a spreadsheet or an archive: save it as CSV".to_owned()));
    }
    let is_assumed = Encoding::for_bom(bytes).is_none() && std::str::from_utf8(bytes).is_err();
    // `decode` prefers the encoding that a byte-order mark names.
    let (text, ..) = if is_assumed { WINDOWS_1252 } else { UTF_8 }.decode(bytes);
    let note = is_assumed.then(|| "The file is not UTF-8, so it was read as Windows-1252.".to_owned());
    Ok((unify_lines(&text), note))
}

pub(super) fn unify_lines(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}
