//! Reads the JSON that users send or save. The APIs, the importers and `brigade ctl` share this reader.
//!
//! A byte-order mark is skipped, a duplicate key is an error, and `null` means absent unless the field gives it a meaning. The message of
//! an error begins with the path of its field, such as `items[0].note`.

mod duplicates;
mod lines;
mod numbers;
mod size;
mod surrogates;

use serde::de::{DeserializeOwned, Error as _};
use serde_json::{Error, Value};
use serde_path_to_error::Segment;

use brigade_types::error_text;

use crate::wording::reword_error;
pub use lines::add_line;
pub use numbers::make_numbers_whole;
pub use size::estimate_memory;

/// Maximum number of different fields that are mended. Each costs one more pass over the document.
const MENDED_FIELDS_MAX: usize = 48;

/// Parses a document.
pub fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Error> {
    size::check_parts(bytes)?;
    let bytes = &surrogates::replace_unpaired(skip_mark(bytes));
    // Deep nesting is valid JSON, so it is an error of the data and not of the syntax.
    let text = duplicates::check_keys(bytes)
        .map_err(|error| if error_text::is_too_deep(&error.to_string()) { Error::custom(error) } else { error })?;
    serde_json::from_str(text).or_else(|_| convert_edited(serde_json::from_str(text)?, bytes))
}

/// Converts a document that has been parsed from `original`, and perhaps edited. An error names the line in the original.
pub fn convert_edited<T: DeserializeOwned>(value: Value, original: &[u8]) -> Result<T, Error> {
    convert(value, "").map_err(|error| Error::custom(add_line(&error.to_string(), original)))
}

/// Converts the part of a document that is at `path`.
pub fn convert<T: DeserializeOwned>(mut value: Value, path: &str) -> Result<T, Error> {
    let mut passes = 0..MENDED_FIELDS_MAX;
    loop {
        match serde_path_to_error::deserialize(&value) {
            Ok(converted) => return Ok(converted),
            Err(error) => mend_or_explain(&mut value, path, &error, passes.next().is_some())?,
        }
    }
}

/// Mends the field that `error` names, or returns the error for the user. It is not generic, so that all types share its code.
fn mend_or_explain(
    value: &mut Value,
    path: &str,
    error: &serde_path_to_error::Error<Error>,
    may_mend: bool,
) -> Result<(), Error> {
    let segments = Vec::from_iter(error.path());
    let why = error.inner().to_string();
    if may_mend && error_text::is_wrong_type(&why) && mend_field(value, &segments) {
        return Ok(());
    }
    let field = format!("{path}.{}", error.path()).replace(".[", "[");
    Err(Error::custom(match field.trim_matches('.') {
        "" => reword_error(&why),
        field => format!("{field:.200}: {}", reword_error(&why)),
    }))
}

/// Returns true if the error is about a field that the type does not have.
pub fn is_unknown_field(error: &Error) -> bool {
    error_text::split_unknown_field(&error.to_string()).is_some_and(|(path, _)| !path.contains(": found "))
}

/// Returns the bytes after a UTF-8 byte-order mark.
pub fn skip_mark(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes)
}

/// Removes the field at `path` if it is null, and turns `2.0` into `2`, in all elements of the lists on the way. Returns true if that
/// has changed anything.
fn mend_field(value: &mut Value, path: &[&Segment]) -> bool {
    match (value, path) {
        (Value::Object(fields), [Segment::Map { key }]) if fields.get(key).is_some_and(Value::is_null) => {
            fields.remove(key).is_some()
        }
        (Value::Number(number), []) => numbers::make_whole(number),
        (Value::Object(fields), [Segment::Map { key }, rest @ ..]) => {
            fields.get_mut(key).is_some_and(|inner| mend_field(inner, rest))
        }
        (Value::Array(all), [Segment::Seq { .. }, rest @ ..]) => {
            all.iter_mut().fold(false, |found, inner| found | mend_field(inner, rest))
        }
        _ => false,
    }
}
