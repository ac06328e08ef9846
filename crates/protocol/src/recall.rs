//! Messages with which a backend whose database has lost changes gets its orders back from a kitchen.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::sale::Sale;
use brigade_types::ticket::OrderDetails;

use super::Id;
use super::exchange::Progress;

/// Maximum length of an assignment's receipt, in bytes.
pub const RECEIPT_BYTES_MAX: usize = 1_024;
/// Maximum number of orders in one page.
pub const RECALLED_MAX: usize = 200;

/// Asks for one page of a kitchen's backend orders, newest first. An order's number is the index of the log entry that accepted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Recall {
    /// Closed orders are wanted only if their number is higher than this. Open orders are always wanted.
    pub after: u64,
    /// Only orders with a lower number are wanted.
    pub before: u64,
}

/// A kitchen's response to a recall.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecallPage {
    /// The recall that this page responds to.
    pub recall: Recall,
    /// At most 200 orders.
    pub orders: Vec<RecalledOrder>,
    /// The `before` of the next page. Omitted on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u64>,
}

/// A backend order as its kitchen knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecalledOrder {
    pub order: Id,
    pub assignment: u64,
    /// The assignment's receipt. Omitted if the kitchen has stored none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub receipt: String,
    pub status: Progress,
    /// True if the backend has revoked the assignment.
    #[serde(default)]
    pub revoked: bool,
    /// Reason for a cancellation, failure or return.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    pub items: Vec<Item>,
    pub details: OrderDetails,
    pub priority: i8,
    /// Number of the last change request that the kitchen has answered, or 0 if none.
    pub answered: u64,
    #[serde(default, skip_serializing_if = "Sale::is_empty")]
    pub sale: Sale,
}
