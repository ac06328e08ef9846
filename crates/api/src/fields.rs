//! Field types that let a client read the responses of a newer release.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// One of a list of values that a newer release may extend.
pub type Keyword = String;

/// A value whose type rejects the variants or fields that a newer release may add.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Extensible<T> {
    Known(T),
    /// The JSON as it was received, so that a client can show it or send it back.
    Unknown(Value),
}

impl<T: Default> Default for Extensible<T> {
    fn default() -> Self {
        Self::Known(T::default())
    }
}

impl<T> Extensible<T> {
    pub fn into_known(self) -> Option<T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Unknown(_) => None,
        }
    }
}

/// Reads a field for which null has a meaning. With `#[serde(default)]`, an omitted field is `None`, and null is `Some(None)`.
pub(crate) fn read_nullable<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    input: D,
) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(input).map(Some)
}
