//! The ID that distinguishes two clusters with the same kitchen name. Epochs are unique only within one cluster.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A random number that is assigned to a cluster when it is created or restored. It is written as 16 hex digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ClusterId(pub u64);

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl From<ClusterId> for String {
    fn from(id: ClusterId) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for ClusterId {
    type Error = &'static str;
    fn try_from(text: String) -> Result<Self, Self::Error> {
        let id = u64::from_str_radix(&text, 16).ok().map(Self);
        id.filter(|id| id.to_string() == text).ok_or("a cluster ID must have 16 lowercase hex digits")
    }
}
