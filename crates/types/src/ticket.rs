//! The names that people and shops use for an order, and the rules for recognising a retry. Shared by the kitchen and the backend.

use serde::{Deserialize, Serialize};

use crate::Millis;
use crate::item::Item;
use crate::text::refuse_controls;

/// How long after an order has ended a request with the same ID still counts as a retry. A later request is probably another guest's
/// order.
pub const RETRY_MS: Millis = 15 * 60_000;
/// How long to keep a cancellation that arrives before its order. Delivery platforms retry failed requests for hours.
pub const EARLY_CANCELLATION_MS: Millis = 24 * 3_600_000;
/// Maximum number of stored cancellations for orders that have not arrived. The oldest is dropped first. The limit is per shop, so one
/// shop can't evict another's cancellations.
pub const EARLY_CANCELLATIONS_MAX: usize = 1_000;

/// Optional names of an order. Unlike its ID, they need not be unique.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct Ticket {
    /// Short number that staff call out.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub display_number: String,
    /// Name of the guest.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub guest_name: String,
    /// The shop's own name for the order.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reference: String,
}

impl Ticket {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Fails if a text is too long or contains a control character.
    pub fn check(&self) -> Result<(), String> {
        let texts = [
            ("display_number", &self.display_number, 16),
            ("guest_name", &self.guest_name, 100),
            ("reference", &self.reference, 255),
        ];
        texts.into_iter().try_for_each(|(name, text, max)| match text.chars().count() {
            count if count > max => Err(format!("{name} has {count} characters: use at most {max}")),
            _ => refuse_controls(name, text),
        })
    }
}

/// The fields of an order that must be the same in a retry. `promise_ms` is excluded, because it is relative to the time of the
/// request.
#[derive(Clone, Copy, Debug)]
pub struct Content<'a> {
    pub items: &'a [Item],
    pub note: &'a str,
    pub priority: i8,
    pub ticket: &'a Ticket,
    pub ready_wall: Option<u64>,
}

impl Content<'_> {
    /// Returns the name of the first field in which `retry` differs. `age_ms` is the time since the order was placed.
    pub fn find_difference(&self, retry: &Content<'_>, age_ms: Millis) -> Option<&'static str> {
        let is_same_time = match (self.ready_wall, retry.ready_wall) {
            // If a client recomputes "in two hours" for a retry, the result shifts by the order's age. Allow for this, and for
            // rounding.
            (Some(first), Some(second)) => first.abs_diff(second) <= age_ms.min(10 * 60_000) + 60_000,
            (first, second) => first == second,
        };
        let fields = [
            ("items", are_same_items(self.items, retry.items)),
            ("note", self.note == retry.note),
            ("priority", self.priority == retry.priority),
            ("display_number", self.ticket.display_number == retry.ticket.display_number),
            ("guest_name", self.ticket.guest_name == retry.ticket.guest_name),
            ("reference", self.ticket.reference == retry.ticket.reference),
            ("ready_at", is_same_time),
        ];
        fields.into_iter().find(|(_, is_same)| !is_same).map(|(name, _)| name)
    }
}

/// Returns true if both lists contain the same items, in any order.
pub fn are_same_items(one: &[Item], other: &[Item]) -> bool {
    let [mut one, mut other] = [one, other].map(Vec::from_iter);
    one.sort_unstable();
    other.sort_unstable();
    one == other
}
