//! An order, its status, and its rows in the archive.

use serde::{Deserialize, Serialize};

use super::pizza::{DiscardReason, Judgement, PastAttempt, Pizza, PizzaState};
use crate::Item;
use crate::backend::assignment::Assignment;
use crate::command::{NewOrder, Source};
use crate::ids::{Millis, OrderId, PizzaId};
use crate::message::{Message, OrderReason};
use crate::state::rows::{Archive, decode};

/// Status of an order. An order is closed as READY, CANCELLED, FAILED or RETURNED. An archived order can still change from READY to
/// COLLECTED and back. A READY order is opened again if one of its pizzas is remade or written off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum OrderStatus {
    /// Accepted, but no pizza has been started.
    Accepted,
    /// At least one pizza has been started.
    InProgress,
    /// All pizzas are packed.
    Ready,
    /// Handed over to the customer.
    Collected,
    /// Cancelled by the client.
    Cancelled,
    /// Abandoned by an operator because the order can't be made.
    Failed,
    /// Returned to the backend, which can assign it to another kitchen.
    Returned,
}

impl OrderStatus {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Accepted => "ACCEPTED",
            Self::InProgress => "IN_PROGRESS",
            Self::Ready => "READY",
            Self::Collected => "COLLECTED",
            Self::Cancelled => "CANCELLED",
            Self::Failed => "FAILED",
            Self::Returned => "RETURNED",
        }
    }

    /// Returns the simplified status: `new`, `in_progress`, `completed` or `failed`. The backend's API uses the same simplified statuses.
    pub fn classic(self) -> &'static str {
        match self {
            Self::Accepted => "new",
            Self::InProgress => "in_progress",
            Self::Ready | Self::Collected => "completed",
            Self::Cancelled | Self::Failed | Self::Returned => "failed",
        }
    }

    /// Returns true if the kitchen is still working on the order.
    pub fn is_open(self) -> bool {
        match self {
            Self::Accepted | Self::InProgress => true,
            Self::Ready | Self::Collected | Self::Cancelled | Self::Failed | Self::Returned => false,
        }
    }
}

/// Condition that must be met before the pizzas of an order can be started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waiting {
    /// No condition: the pizzas can be started when their turn comes.
    ToBegin,
    /// The kitchen must first tell the backend that it is about to start the order.
    ToBeAnnounced,
    /// The kitchen has told the backend that it is about to start the order, and is waiting for an acknowledgement.
    ToBeCleared,
    /// The order is long overdue, and a person must confirm that it is still wanted.
    ToBeConfirmed,
}

/// The person and the reason behind a decision, such as to remake a pizza.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemakeRequest {
    pub actor: String,
    pub reason: String,
}

/// Record of a discarded pizza.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiscardedPizza {
    pub pizza: PizzaId,
    pub reason: DiscardReason,
    /// State of the pizza when it was discarded.
    pub state: PizzaState,
    /// Kitchen time of the discard.
    pub at: Millis,
    /// Wall-clock time of the discard. 0 in records from earlier releases.
    #[serde(default)]
    pub wall: u64,
    /// Version of the recipe that was used. 0 if the pizza was not started, or was started by an earlier release.
    #[serde(default)]
    pub recipe_version: u32,
    /// Attempt history.
    pub history: Vec<PastAttempt>,
    /// Verdicts from camera and manual inspections.
    pub judgements: Vec<Judgement>,
    /// Manual remake request, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub word: Option<RemakeRequest>,
}

impl DiscardedPizza {
    /// Returns true if the pizza was discarded because its device was on hold for too long.
    pub fn was_held_too_long(&self) -> bool {
        self.history.iter().any(|attempt| attempt.outcome.ends_with(crate::work::HELD_TOO_LONG))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// ID chosen by the client.
    pub id: OrderId,
    /// Order number: the index of the log entry that accepted it.
    pub number: u64,
    pub source: Source,
    /// Name of the token that placed a local order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placed_by: Option<String>,
    /// The backend's assignment. None for a local order.
    #[serde(default)]
    pub assignment: Option<Assignment>,
    /// One item for each pizza.
    pub items: Vec<Item>,
    /// The guest's note for the whole order.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub note: String,
    /// Orders with a higher priority go first.
    pub priority: i8,
    /// Lead time that the client requested. Before rules version 6, a client had to send the same value when it retried the request.
    pub promise_ms: Option<Millis>,
    pub status: OrderStatus,
    /// ID of the current pizza for each item. A remake replaces the pizza that was discarded.
    pub pizzas: Vec<PizzaId>,
    /// Kitchen time when the order was accepted.
    pub placed_at: Millis,
    /// Wall-clock time when the order was accepted, for display.
    pub placed_wall: u64,
    /// Promised completion time, in kitchen time.
    pub promised_at: Millis,
    /// 95th percentile of the completion time, as quoted when the order arrived. Set only for orders that are sampled to check the accuracy
    /// of quotes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quoted_p95_at: Option<Millis>,
    /// Kitchen time when the order was closed.
    pub ended_at: Option<Millis>,
    /// Wall-clock time when the order was closed, for display.
    pub ended_wall: Option<u64>,
    /// Reason for the cancellation, return or failure. Use `render_text` to read it.
    pub reason: Option<String>,
    /// Pizzas discarded while making this order.
    pub discarded: Vec<DiscardedPizza>,
    /// Display number, guest name and reference.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub ticket: crate::Ticket,
    /// Requested ready time of a scheduled order, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub ready_wall: Option<u64>,
    /// True while a scheduled order has not yet entered the queue.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_scheduled: bool,
    /// Changes to the items.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub changes: super::intake::changes::Changes,
    /// Kitchen time and wall-clock time at which the order was collected.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub collected: Option<(Millis, u64)>,
    /// Time that has passed for the order outside kitchen time, and the decisions about it.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub delay: crate::Delay,
    /// The receipt of the backend's assignment.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub receipt: String,
    /// Short number for staff and guests (`numbering`). 0 before rules version 8.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub daily_number: u32,
    /// The items that no device makes.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub sides: Vec<super::counter::sides::Side>,
    /// Present if the order has been READY, and was opened again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reopened: Option<super::counter::reopening::Recorded>,
    /// The guest's allergy.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergy: crate::allergens::Allergy,
    /// The price of each different item when it was ordered. The items have no notes.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub prices: Vec<(Item, crate::dish::Price)>,
    /// The destination, and the guest's phone number.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub handover: crate::handover::Handover,
    /// True once the guest has been erased.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_erased: bool,
    /// The notes that a person has read, and whether the guest was asked about allergies. Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub confirmed: super::doubts::Confirmed,
}

impl Order {
    /// Returns true if `new` is identical to the request that placed this order.
    pub fn is_same(&self, new: &NewOrder) -> bool {
        self.assignment.is_none()
            && self.items == new.items
            && self.note == new.note
            && self.priority == new.priority
            && self.promise_ms == new.promise_ms
    }
}

impl Order {
    /// Returns true if the order's current assignment has this number.
    pub fn is_assigned(&self, number: u64) -> bool {
        self.assignment.is_some_and(|a| a.number == number)
    }

    /// Returns true if the order was closed because the backend revoked it.
    pub fn was_revoked(&self) -> bool {
        self.reason.as_deref().is_some_and(|reason| is_revocation(&crate::render_text(reason)))
    }

    /// Returns the condition that must be met before the order's remaining pizzas can be started.
    pub fn waiting(&self) -> Waiting {
        match self.assignment {
            _ if self.delay.incident.is_some() => Waiting::ToBeConfirmed,
            Some(a) if !a.cleared && self.status == OrderStatus::Accepted => {
                if a.announced.is_some() {
                    Waiting::ToBeCleared
                } else {
                    Waiting::ToBeAnnounced
                }
            }
            Some(_) | None => Waiting::ToBegin,
        }
    }

    /// Returns true if another kitchen can still make the order: it came from the backend, and none of its pizzas has been
    /// started.
    pub fn is_returnable(&self) -> bool {
        self.assignment.is_some() && self.status == OrderStatus::Accepted
    }
}

/// A closed order in the archive, with its pizzas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchivedOrder {
    pub order: Order,
    /// The final pizza for each item, after any remakes.
    pub pizzas: Vec<Pizza>,
}

impl ArchivedOrder {
    /// Decodes a row of the archive.
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        decode(bytes)
    }
}

/// Reads an order from the archive. Panics if the row can't be decoded: only the folder `orders` writes such rows.
pub fn archived_order(archive: &dyn Archive, id: &OrderId) -> Option<ArchivedOrder> {
    let bytes = archive.get(&archive_key(id))?;
    Some(decode(&bytes).expect("archived orders can be decoded"))
}

pub(crate) fn find_archived_by_number(archive: &dyn Archive, number: u64) -> Option<ArchivedOrder> {
    let id = String::from_utf8(archive.get(&archive_number_key(number))?).ok()?;
    archived_order(archive, &OrderId::try_from(id).ok()?)
}

/// Returns the archive key of an order.
pub fn archive_key(id: &OrderId) -> Vec<u8> {
    [b"o/", id.as_str().as_bytes()].concat()
}

/// Returns true if this reason, as a kitchen reports it, says that the backend has revoked the order.
pub fn is_revocation(reason: &str) -> bool {
    reason == Message::from(OrderReason::Revoked).to_string()
}

/// Extracts the order number from a key returned by `archive_number_key`. Returns None for other keys.
pub fn number_of(key: &[u8]) -> Option<u64> {
    Some(u64::from_be_bytes(key.strip_prefix(b"n/")?.try_into().ok()?))
}

/// Returns the archive key for looking up an order ID by order number. These keys sort in order of arrival.
pub fn archive_number_key(number: u64) -> Vec<u8> {
    [b"n/".as_slice(), &number.to_be_bytes()].concat()
}
