//! Logs, escalations and statistics that the kitchens have reported.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A page of log lines from kitchens.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LogPage {
    /// The log lines, oldest first.
    pub items: Vec<LogLineView>,
    /// Pass this as `after` to get the lines that follow.
    pub next: u64,
}

/// A line from a kitchen's log.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LogLineView {
    /// Sequence number assigned by the backend. Pass it as `?after=` to get later lines.
    pub seq: u64,
    /// ID of the kitchen.
    pub kitchen: String,
    /// Index in the kitchen's Raft log.
    pub index: u64,
    /// Time of the event, according to the kitchen's wall clock.
    pub at: String,
    /// Event name.
    pub event: String,
    /// Order ID, if the line is about an order.
    pub order: Option<String>,
    /// Device ID, if the line is about a device.
    pub device: Option<String>,
    /// Description of the event.
    pub text: String,
}

/// A report of repeated device failures, an unanswered question, or refused imports.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct EscalationView {
    /// Escalation ID.
    pub id: u64,
    /// ID of the kitchen. Empty for refused imports.
    pub kitchen: String,
    /// Display name of the kitchen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kitchen_name: Option<String>,
    /// ID of the device, or the name of the platform whose orders were refused.
    pub device: String,
    /// Why imports were refused, and what to do. Omitted for a device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// Number of failures. 0 if staff have left a question unanswered for `within_ms`.
    pub failures: u64,
    /// Time window in which the failures occurred, in milliseconds.
    pub within_ms: u64,
    /// Time when the backend received the escalation, according to the backend's wall clock.
    pub at: String,
    /// Name of the person who acknowledged the escalation.
    pub acknowledged_by: Option<String>,
}

/// Backend and kitchen counters.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StatisticsView {
    /// Number of orders in each status.
    pub orders: BTreeMap<String, u64>,
    /// Totals across all kitchens, including local orders.
    pub sum: BTreeMap<String, u64>,
    /// Per-kitchen counters, cumulative since each kitchen was created.
    pub kitchens: BTreeMap<String, BTreeMap<String, u64>>,
}
