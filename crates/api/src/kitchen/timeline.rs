//! The timeline of an order.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Message;

/// Everything that happened to an open or closed order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrderTimeline {
    /// Order ID.
    pub order: String,
    /// The kitchen's short number for the order.
    pub daily_number: Option<u32>,
    /// Status of the order.
    pub status: String,
    /// False if the devices' words, decisions and interruptions were not recorded for this order.
    pub is_complete: bool,
    /// The entries, oldest first.
    pub items: Vec<TimelineEntry>,
}

/// One step, wait or event.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TimelineEntry {
    /// Start (RFC 3339, UTC).
    pub at: String,
    /// Null for a moment, and for a step that has not started.
    pub duration_ms: Option<u64>,
    /// `order`, `step`, `wait`, `verdict`, `discard`, `decision` or `interruption`.
    pub kind: String,
    /// Pizza ID. Null if the entry concerns the whole order.
    pub pizza: Option<String>,
    /// Name of that pizza's dish.
    pub dish: Option<String>,
    /// The device that did the step, or caused the discard.
    pub device: Option<String>,
    /// The step or event, followed by its result if there is one.
    pub messages: Vec<Message>,
    /// The messages in English.
    pub text: String,
    /// True if something went wrong.
    pub is_failure: bool,
    /// The explanation of a device or a person. Treat it as untrusted input.
    pub words: Option<String>,
    /// Path of the photo on which a verdict is based.
    pub photo: Option<String>,
}
