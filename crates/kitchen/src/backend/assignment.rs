//! Messages from the main backend, and its state as known to the kitchen.

use serde::{Deserialize, Serialize};

use crate::ids::{Millis, OrderId, RecipeId};

/// The backend's assignment of an order to this kitchen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// Number of the assignment. The backend counts an order's assignments across all kitchens.
    pub number: u64,
    /// Number of the outcome that announced the start of the order to the backend.
    pub announced: Option<u64>,
    /// True if the backend has acknowledged the announcement. The order can then be started here, and the backend does not assign
    /// it to another kitchen.
    pub cleared: bool,
}

impl Assignment {
    /// Creates an assignment that has not been announced yet.
    pub fn new(number: u64) -> Self {
        Self { number, announced: None, cleared: false }
    }
}

/// The backend's answer in one exchange, without the newly assigned orders. Each of those orders gets its own log entry, whose
/// index becomes the order's number. Every part of the answer may arrive late or more than once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackendAnswer {
    /// End of the assignment lease, in kitchen time. Backend orders can be started until then.
    pub lease_until: Millis,
    /// The backend has stored the outcomes up to this number.
    pub acknowledged: u64,
    /// The backend has stored the kitchen's logs up to this log index.
    pub logged: Option<u64>,
    /// Orders that the backend took back, with their assignment numbers.
    pub revoked: Vec<(OrderId, u64)>,
    /// Orders that the client cancelled, with their assignment numbers and the reasons.
    pub cancelled: Vec<(OrderId, u64, String)>,
    /// Version of the backend's configuration that the kitchen follows from now on.
    pub configuration: Option<ConfigurationVersion>,
}

/// A version of the backend's configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigurationVersion {
    pub version: u64,
    /// Reason why part of it was refused. None if all of it was accepted.
    pub refused: Option<String>,
}

/// An order that the backend assigned to this kitchen. It may arrive late or more than once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignedOrder {
    /// ID chosen by the client.
    pub id: OrderId,
    /// Number of the assignment.
    pub assignment: u64,
    /// One recipe per pizza.
    pub items: Vec<RecipeId>,
    /// Orders with a higher priority go first.
    pub priority: i8,
    /// Promised time until the order is ready, in milliseconds from now.
    pub promise_ms: Millis,
}

/// State of the main backend, as known to the kitchen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BackendStanding {
    /// True once the backend has answered for the first time. Before that, no outcomes are recorded for it.
    pub known: bool,
    /// End of the assignment lease, in kitchen time. Backend orders can be started until then.
    pub lease_until: Millis,
    /// The backend has stored the kitchen's logs up to this log index.
    pub logged: u64,
    /// Version of the backend's configuration that the kitchen follows.
    pub configuration: ConfigurationVersion,
    /// Number of outcomes dropped because too many were waiting. Only escalations and changes to the kitchen's status are ever
    /// dropped.
    pub dropped: u64,
}
