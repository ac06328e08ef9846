//! Reads a user's file as text, and refuses a spreadsheet.

use brigade_types::encoding::decode;

use crate::BadPlan;

/// First bytes of .xlsx and .ods files, and of .xls files.
const SPREADSHEETS: [&[u8]; 2] = [b"PK\x03\x04", b"\xD0\xCF\x11\xE0"];

/// Returns the text without a byte-order mark, and with `\n` as line end. Also returns a note if the encoding had to be assumed.
pub fn decode_text(bytes: &[u8]) -> Result<(String, Option<String>), BadPlan> {
    if SPREADSHEETS.iter().any(|start| bytes.starts_with(start)) {
        return Err(BadPlan("the file is a spreadsheet or an archive: save it as CSV".to_owned()));
    }
    let (text, is_assumed) = decode(bytes);
    Ok((text, is_assumed.then(|| "The file is not UTF-8, so it was read as Windows-1252.".to_owned())))
}
