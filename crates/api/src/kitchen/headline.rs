//! The summary of the kitchen's state that pages, tablets and `brigade ctl` show.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Message;

/// A human-readable summary of the kitchen's state.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Headline {
    pub level: Level,
    /// The headline in English. Times are in the site's time zone.
    pub text: String,
    /// The messages that make up `text`, for translation into other languages.
    pub messages: Vec<Message>,
    /// Time when the next order is expected to be ready (RFC 3339, UTC). Present only if the headline mentions this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_order_at: Option<String>,
    /// Ovens that contain a pizza or are being loaded. They must be emptied by hand if control is lost.
    pub ovens_in_use: Vec<String>,
}

/// Severity of a headline. `warning` means that the kitchen is cooking, but needs attention. `alarm` means that it has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    Ok,
    Warning,
    // The level of a newer release is read as the most urgent one.
    #[serde(other)]
    Alarm,
}
