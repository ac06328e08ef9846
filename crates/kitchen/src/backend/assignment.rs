//! Message types for the main backend, and the kitchen's view of the backend's state.

use std::collections::BTreeSet;

use brigade_types::sale::Sale;
use serde::{Deserialize, Serialize};

use crate::Item;
use crate::ids::{Millis, OrderId};

/// The backend's assignment of an order to this kitchen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// Assignment number. It increases each time the backend assigns the order to any kitchen.
    pub number: u64,
    /// Sequence number of the outcome in which the kitchen told the backend that it was about to start the order.
    pub announced: Option<u64>,
    /// True if the backend has acknowledged that the order is about to start. The kitchen may then start the order, and the backend will
    /// not reassign it to another kitchen.
    pub cleared: bool,
}

impl Assignment {
    /// Creates an assignment that has not been announced yet.
    pub fn new(number: u64) -> Self {
        Self { number, announced: None, cleared: false }
    }
}

/// The backend's response to one request from the kitchen, excluding newly assigned orders. Each new order gets its own log entry, whose
/// index becomes the order number. Any part of the response may be delayed or duplicated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackendAnswer {
    /// End of the assignment lease, in kitchen time. Backend orders can be started until then.
    pub lease_until: Millis,
    /// Highest outcome number that the backend has acknowledged.
    pub acknowledged: u64,
    /// The backend has stored the kitchen's log lines up to this log index.
    pub logged: Option<u64>,
    /// Revoked orders, with their assignment numbers.
    pub revoked: Vec<(OrderId, u64)>,
    /// Orders that the client cancelled, with their assignment numbers and the reasons.
    pub cancelled: Vec<(OrderId, u64, String)>,
    /// Backend configuration version that takes effect with this response.
    pub configuration: Option<ConfigurationVersion>,
    /// Present once after a restore, when the backend has sent the READY orders again. Since rules version 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since_backup: Option<SinceBackup>,
    /// The orders that no other kitchen could take. Since rules version 12.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub staying: BTreeSet<OrderId>,
}

/// The backend's knowledge of the counter since the backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SinceBackup {
    /// The orders that were handed out, with their assignment numbers.
    pub collected: Vec<(OrderId, u64)>,
    /// The highest daily number that a guest may hold.
    pub highest_number: u32,
}

/// A version of the backend's configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigurationVersion {
    pub version: u64,
    /// Error message if part of the configuration was rejected. None if it was accepted in full.
    pub refused: Option<String>,
}

/// An order that the backend assigned to this kitchen. It may arrive late or more than once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignedOrder {
    /// ID chosen by the client.
    pub id: OrderId,
    /// Assignment number.
    pub assignment: u64,
    /// One item per pizza.
    pub items: Vec<Item>,
    /// The guest's note for the whole order.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub note: String,
    /// Orders with a higher priority go first.
    pub priority: i8,
    /// Promised completion time, in milliseconds from now.
    pub promise_ms: Millis,
    /// The order's display number, guest name and reference.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub ticket: crate::Ticket,
    /// Requested ready time of a scheduled order, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub ready_wall: Option<u64>,
    /// How late the order already is.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub late_ms: Millis,
    /// Opaque text that the backend asks for if its database forgets the order.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub receipt: String,
    /// The guest's allergy.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergy: crate::allergens::Allergy,
    /// The destination, and the guest's phone number.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub handover: crate::handover::Handover,
    /// True if the backend took the order from a backup of its database. Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_restored: bool,
    /// Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub sale: Sale,
    /// Present if this kitchen had made the order before it was restored: the age of its food. Since rules version 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_age_ms: Option<Millis>,
}

/// The kitchen's view of the main backend.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BackendStanding {
    /// True once the backend has responded at least once. No outcomes are queued until then.
    pub known: bool,
    /// End of the assignment lease, in kitchen time. Backend orders can be started until then.
    pub lease_until: Millis,
    /// The backend has stored the kitchen's log lines up to this log index.
    pub logged: u64,
    /// Backend configuration version currently in effect.
    pub configuration: ConfigurationVersion,
    /// True from the switch to rules version 12 until the backend has sent its recipes again (`following::Occasion::Baseline`).
    #[serde(skip_serializing_if = "crate::is_zero")]
    pub needs_baseline: bool,
    /// True from a restore until the backend has listed the orders that it has as READY.
    #[serde(skip_serializing_if = "crate::is_zero")]
    pub needs_ready: bool,
    /// The orders that no other kitchen could take, according to the last response.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub staying: BTreeSet<OrderId>,
    /// The kitchen time at which staff expect the present hold to end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause_ends_at: Option<Millis>,
    /// Number of outcomes dropped because the feed was full. Only escalations and kitchen status changes are ever dropped.
    pub dropped: u64,
}

impl BackendStanding {
    /// Returns the configuration version that the kitchen reports. The backend sends a configuration only if it has a higher one.
    pub fn find_asked_version(&self) -> u64 {
        self.configuration.version.saturating_sub(self.needs_baseline.into())
    }
}
