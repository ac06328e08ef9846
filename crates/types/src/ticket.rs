//! The names by which people and shops know an order, and the rules for recognizing a retry. The kitchen and the backend share them.

use serde::{Deserialize, Serialize};

use crate::Millis;
use crate::item::Item;
use crate::text::refuse_controls;

/// For this long after an order has ended, a request with its ID counts as a retry. A later one is probably another guest's order.
pub const RETRY_MS: Millis = 15 * 60_000;
/// How long a cancellation waits for its order. Delivery platforms repeat failed requests for hours.
pub const EARLY_CANCELLATION_MS: Millis = 24 * 3_600_000;
/// Maximum number of such cancellations for each shop. The oldest is forgotten first, so one shop can't displace another's.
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

/// The parts of an order that a retry must repeat. `promise_ms` is not among them, because it is relative to the request.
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
            // A client that computes "in two hours" again gets a time that is later by the order's age, plus rounding.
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
