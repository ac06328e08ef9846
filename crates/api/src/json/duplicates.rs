//! Refuses a key that occurs twice in one object. In a map or a `Value`, serde would silently keep only the last.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;

use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Up to this number of keys, a list is searched faster than a set.
const LISTED_KEYS_MAX: usize = 24;

/// Checks the encoding, the syntax and the keys of a document, and returns its text.
pub(super) fn check_keys(bytes: &[u8]) -> Result<&str, serde_json::Error> {
    match str::from_utf8(bytes) {
        Ok(text) => serde_json::from_str(text).map(|Checked| text),
        Err(error) => {
            let line = bytes[..error.valid_up_to()].split(|byte| *byte == b'\n').count();
            // A custom error would count as valid JSON with a wrong value.
            Err(serde_json::Error::io(std::io::Error::other(format!("line {line} is not valid UTF-8"))))
        }
    }
}

/// Any value without duplicate keys. It is its own visitor.
struct Checked;

#[derive(Deserialize)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'de> Deserialize<'de> for Checked {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

impl<'de> Visitor<'de> for Checked {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        let mut first_keys = Vec::with_capacity(LISTED_KEYS_MAX);
        let mut other_keys = BTreeSet::new();
        while let Some(Key(key)) = map.next_key()? {
            if first_keys.contains(&key) || other_keys.contains(&key) {
                return Err(A::Error::custom(format!("duplicate field `{key:.100}`: merge it with its repetition")));
            }
            if first_keys.len() < LISTED_KEYS_MAX {
                first_keys.push(key);
            } else {
                other_keys.insert(key);
            }
            map.next_value::<Self>()?;
        }
        Ok(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self, A::Error> {
        while list.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_str<E>(self, _: &str) -> Result<Self, E> {
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_encoding_is_named_with_its_line() {
        let error = check_keys(b"{\n\"note\": \"caf\xe9\"}").unwrap_err();
        assert_eq!((error.to_string().as_str(), error.is_data()), ("line 2 is not valid UTF-8", false));
    }

    #[test]
    fn duplicate_is_found_at_any_position_of_large_object() {
        let count = 2 * LISTED_KEYS_MAX;
        let members: String = (0..count).map(|n| format!("\"k{n}\":0,")).collect();
        for last in 0..=count {
            assert_eq!(check_keys(format!("{{{members}\"k{last}\":0}}").as_bytes()).is_ok(), last == count);
        }
    }
}
