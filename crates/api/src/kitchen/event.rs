//! Events for streams and polls.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::EventWord;
use crate::fields::Keyword;

/// All events produced by one log entry.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryView {
    /// Log index of the entry.
    pub index: u64,
    /// Wall-clock time of the entry (RFC 3339, UTC).
    pub at: String,
    /// Kitchen time of the entry, in milliseconds. Use this value to compute the exact time between two entries.
    pub kitchen_ms: u64,
    /// Events that the entry produced.
    pub events: Vec<EventView>,
}

/// An event. It contains only the fields that apply to this kind of event.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct EventView {
    /// Kind of event.
    #[schema(value_type = EventWord)]
    pub event: Keyword,
    /// Order ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Pizza ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pizza: Option<String>,
    /// Device ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// Attempt ID, such as `17.2.0-load#1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempt: Option<String>,
    /// Instruction ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub instruction: Option<String>,
    /// Incident ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incident: Option<u64>,
    /// Recipe ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// Token ID. This is not the secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    /// Node ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<u64>,
    /// Epoch of the node in charge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<u64>,
    /// Previous state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// New state or result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Human-readable details, such as a reason, or an incident's description or resolution.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// ID of the pizza that replaces a discarded one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remade_as: Option<String>,
    /// Event-specific value: an order's pizza count, a device's failure count, a recipe version or a rules version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<u32>,
}

/// Result of a long poll.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EventPage {
    /// Log entries with events, oldest first.
    #[schema(value_type = Vec<EntryView>)]
    pub items: Vec<Arc<EntryView>>,
    /// Value of `after` for the next poll.
    pub next: u64,
}
