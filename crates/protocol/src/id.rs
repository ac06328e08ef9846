//! Identifiers (`Id`) and action names (`Act`) used in messages. Unknown action names are preserved.
//!
//! Devices treat the IDs of tasks, pizzas and recipes as opaque. Only the kitchen interprets them.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::id_text::IdText;
use brigade_types::ids::{BadId, ID_LENGTH_MAX, is_dot_segment, is_id};
use brigade_types::{Action, DeviceId};

/// An ID: 1 to 48 characters from the set `A-Z a-z 0-9 _ . : -`.
// Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(try_from = "String", into = "String")]
#[schema(value_type = String, pattern = "^[A-Za-z0-9_.:-]{1,48}$", examples("web-8f3a61c2"))]
pub struct Id(IdText);

impl Id {
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }

    /// Deserialises any kind of ID with the same validation as `parse`. Used for configuration files.
    pub fn deserialize_strictly<'de, D, T>(deserializer: D) -> Result<T, D::Error>
    where
        D: serde::Deserializer<'de>,
        T: FromStr<Err = BadId>,
    {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

impl FromStr for Id {
    type Err = BadId;
    fn from_str(text: &str) -> Result<Self, BadId> {
        if is_id(text) {
            Ok(Self(text.into()))
        } else {
            Err(BadId { what: "id", text: text.chars().take(ID_LENGTH_MAX + 1).collect() })
        }
    }
}

/// Reads a stored ID. Unlike `parse`, this accepts `.` and `..`. An old order may have such an ID, and rejecting it would make the whole
/// message unreadable.
impl TryFrom<String> for Id {
    type Error = BadId;
    fn try_from(text: String) -> Result<Self, BadId> {
        if is_dot_segment(&text) { Ok(Self(text.as_str().into())) } else { text.parse() }
    }
}

impl From<DeviceId> for Id {
    fn from(id: DeviceId) -> Self {
        Self(id.as_str().into())
    }
}

impl From<&brigade_types::RecipeId> for Id {
    fn from(id: &brigade_types::RecipeId) -> Self {
        Self(id.as_str().into())
    }
}

impl From<Id> for String {
    fn from(id: Id) -> String {
        id.as_str().to_owned()
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.as_str())
    }
}

/// Name of an action. A device refuses to perform an unknown action. A controller ignores unknown actions in a device's `facts` message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Act {
    /// An action that this protocol version defines.
    Known(Action),
    /// An unknown action, for example from a later protocol version.
    Other(Id),
}

impl Act {
    /// Returns the action, or None if it is unknown.
    pub fn known(&self) -> Option<Action> {
        match self {
            Self::Known(action) => Some(*action),
            Self::Other(_) => None,
        }
    }

    /// Returns the name used on the wire.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(action) => action.as_str(),
            Self::Other(id) => id.as_str(),
        }
    }
}

impl From<Action> for Act {
    fn from(action: Action) -> Self {
        Self::Known(action)
    }
}

/// Serializes a boot ID: 64 bits in memory, 16 hex digits on the wire. Use it as `#[serde(with = "super::id::boot")]`.
pub(super) mod boot {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(crate) fn serialize<S: Serializer>(boot: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{boot:016x}"))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let text = String::deserialize(deserializer)?;
        let is_hex = text.len() == 16 && text.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        let boot = is_hex.then(|| u64::from_str_radix(&text, 16).ok()).flatten();
        boot.ok_or_else(|| D::Error::custom("a boot ID must have 16 lowercase hex digits"))
    }
}
