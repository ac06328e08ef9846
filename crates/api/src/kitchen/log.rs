//! Lines of the kitchen's event log.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::EventWord;

/// A log line for one event.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LogLineView)]
pub struct LogView {
    /// Log index of the entry that caused the event. Several lines can have the same index.
    pub index: u64,
    /// Wall-clock time of the event (RFC 3339, UTC).
    pub at: String,
    /// Kind of event.
    #[schema(value_type = EventWord)]
    pub event: String,
    /// ID of the related order, if any.
    pub order: Option<String>,
    /// ID of the related device, if any.
    pub device: Option<String>,
    /// Additional human-readable details, as name-value pairs.
    pub text: String,
}

/// A page of log lines, oldest first.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LogPage {
    /// Log lines on this page.
    pub items: Vec<LogView>,
    /// Value of `after` for the next page. Null on the last page.
    pub next: Option<u64>,
}
