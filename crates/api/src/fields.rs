//! Field types that are exact in a server, but tolerant in a client, which may talk to another release.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// One of a list of values that a newer release may extend.
pub type Keyword = String;

/// A list of [`Keyword`] values.
pub type Keywords = Vec<String>;

/// A value that a kitchen always sends, but an earlier release or the main backend does not.
pub type MaybeAbsent<T> = Option<T>;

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

/// Reads a field for which null has a meaning. With `#[serde(default)]`, an omitted field is `None`, and null is `Some(None)`.
pub fn read_nullable<'de, T: Deserialize<'de>, D: Deserializer<'de>>(input: D) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(input).map(Some)
}

/// The meaning of the same names in a server.
pub mod server {
    pub type Keyword = &'static str;
    pub type Keywords = &'static [&'static str];
    pub type MaybeAbsent<T> = T;
    pub type Extensible<T> = T;
}
