//! Refuses a document that would exhaust a small machine's memory while it is read.
//!
//! The size of the text does not limit that: `{"a":0},` has 8 bytes, and takes about 700 in memory.

use serde::de::Error as _;
use serde_json::Error;

/// The memory that each part takes in a `Value`, in bytes. An object is a node of a B-tree, and a list has room for four values.
const OBJECT_BYTES: usize = 640;
const LIST_BYTES: usize = 128;
const VALUE_BYTES: usize = 64;
/// Enough for the largest menu, in which each dish has 48 toppings of its own.
const MEMORY_BYTES_MAX: usize = 192_000_000;

pub(super) fn check_parts(bytes: &[u8]) -> Result<(), Error> {
    match bytes.len() <= MEMORY_BYTES_MAX / OBJECT_BYTES || estimate_memory(bytes) <= MEMORY_BYTES_MAX {
        true => Ok(()),
        false => Err(Error::custom("the document has too many objects, lists and values: send a smaller one")),
    }
}

/// Returns the bytes that a document's parts take in memory, without its texts. It builds none, and the syntax need not be valid.
pub fn estimate_memory(bytes: &[u8]) -> usize {
    let mut memory_bytes = 0_usize;
    let mut is_in_text = false;
    let mut bytes = bytes.iter();
    while let Some(byte) = bytes.next() {
        match (byte, is_in_text) {
            (b'"', _) => is_in_text = !is_in_text,
            (b'\\', true) => _ = bytes.next(),
            (b'{', false) => memory_bytes = memory_bytes.saturating_add(OBJECT_BYTES),
            (b'[', false) => memory_bytes = memory_bytes.saturating_add(LIST_BYTES),
            (b',', false) => memory_bytes = memory_bytes.saturating_add(VALUE_BYTES),
            _ => {}
        }
    }
    memory_bytes
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::super::parse;
    use super::*;

    fn repeat(part: &str, count: usize) -> Vec<u8> {
        format!("[{}]", vec![part; count].join(",")).into_bytes()
    }

    #[test]
    fn document_is_refused_just_above_the_limit() {
        for (part, count_max) in [("{}", 272_727), ("[]", 999_999), ("0", 2_999_999)] {
            assert!(check_parts(&repeat(part, count_max)).is_ok(), "{part}");
            let error = parse::<Value>(&repeat(part, count_max + 1)).unwrap_err();
            assert!(error.is_data() && error.to_string().contains("too many objects"), "{part}: {error}");
        }
    }

    #[test]
    fn brackets_in_texts_do_not_count() {
        assert!(check_parts(&repeat(r#""\"{[,\\""#, 300_000)).is_ok());
    }
}
