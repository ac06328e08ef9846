//! Defines the order states, and maps them to their serialised names and to the four values of the API's `classic_status` field.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// State of an order. The variants are sorted by progress, so that outdated reports can be recognized.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, strum::IntoStaticStr,
)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schema(as = OrderStatusWord)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub enum State {
    /// The order is not currently assigned to a kitchen.
    Waiting,
    /// The order is assigned to a kitchen that has not confirmed it yet.
    Assigned,
    /// The kitchen has stored the order and has not started it.
    Accepted,
    /// The kitchen is about to start the order. The backend can no longer move it to another kitchen.
    Starting,
    /// At least one pizza has been started.
    InProgress,
    /// All pizzas are packed.
    Ready,
    /// The order has been handed out.
    Collected,
    /// The order was cancelled.
    Cancelled,
    /// The order failed in its kitchen, or was abandoned because the kitchen was unreachable.
    Failed,
}

impl State {
    /// All states, sorted by progress.
    pub const ALL: [Self; 9] = [
        Self::Waiting,
        Self::Assigned,
        Self::Accepted,
        Self::Starting,
        Self::InProgress,
        Self::Ready,
        Self::Collected,
        Self::Cancelled,
        Self::Failed,
    ];

    /// Returns the name used on the wire and in the database.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns the value for the API's `classic_status` field: new, in_progress, completed or failed.
    pub fn classic(self) -> &'static str {
        match self {
            Self::Waiting | Self::Assigned | Self::Accepted => "new",
            Self::Starting | Self::InProgress => "in_progress",
            Self::Ready | Self::Collected => "completed",
            Self::Cancelled | Self::Failed => "failed",
        }
    }

    /// Returns true until the order is ready, is cancelled or fails.
    pub fn is_open(self) -> bool {
        match self {
            Self::Waiting | Self::Assigned | Self::Accepted | Self::Starting | Self::InProgress => true,
            Self::Ready | Self::Collected | Self::Cancelled | Self::Failed => false,
        }
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for State {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        let words = || Self::ALL.map(Self::as_str).join(", ");
        Self::ALL.into_iter().find(|s| s.as_str() == text).ok_or_else(|| format!("{text:?} is not one of {}", words()))
    }
}
