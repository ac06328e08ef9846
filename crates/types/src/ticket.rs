//! The labels that people and shops use to identify an order, and the rules for recognising a retried request. Shared by the kitchen and
//! the backend.

use serde::{Deserialize, Serialize};

use crate::Flaw;
use crate::Millis;
use crate::handover::Handover;
use crate::item::Item;
use crate::personal::Personal;
use crate::text::validate_text;

/// Length of the retry period, which starts when an order closes. A request with the same order ID is treated as a retry if it arrives
/// within this period. After that, it is more likely that the ID has been reused for a different guest's order.
pub const RETRY_MS: Millis = 15 * 60_000;
/// How long to keep a cancellation that arrives before its order. Delivery platforms retry failed requests for hours.
pub const EARLY_CANCELLATION_MS: Millis = 24 * 3_600_000;
/// Maximum number of stored cancellations for orders that have not arrived yet. The oldest cancellation is dropped first. The limit is per
/// shop, so one shop can't evict another's cancellations.
pub const EARLY_CANCELLATIONS_MAX: usize = 1_000;

/// Optional labels for an order. Unlike the order ID, they need not be unique.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct Ticket {
    /// Short number that staff call out.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub display_number: String,
    /// Name of the guest.
    #[serde(skip_serializing_if = "Personal::is_empty")]
    #[schema(value_type = String)]
    pub guest_name: Personal,
    /// The shop's own reference for the order.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reference: String,
}

impl Ticket {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Fails if any field is too long or contains a control character.
    pub fn check(&self) -> Result<(), String> {
        self.validate().map_err(|flaw| flaw.to_string())
    }

    /// Like `check`, but with a typed error.
    pub fn validate(&self) -> Result<(), Flaw> {
        let texts = [
            ("display_number", self.display_number.as_str(), 16),
            ("guest_name", self.guest_name.reveal(), 100),
            ("reference", &self.reference, 255),
        ];
        texts.into_iter().try_for_each(|(name, text, max)| match text.chars().count() {
            count if count > max => Err(Flaw::LongLabel { field: name.to_owned(), characters: count, max }),
            _ => validate_text(name, text),
        })
    }
}

/// The parts of an order, other than its items, that can be edited until it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OrderDetails {
    /// The guest's note for the whole order.
    #[serde(default)]
    pub note: String,
    #[serde(default)]
    pub ticket: Ticket,
    /// Requested ready time, in milliseconds since 1970. Null means as soon as possible.
    pub ready_wall: Option<u64>,
    /// Time until the order is due, in milliseconds from the time of the message.
    #[serde(default)]
    #[schema(value_type = u64)]
    pub promise_ms: Millis,
}

/// The content of an order, as a retry must repeat it. `promise_ms` is excluded, because it is relative to the time of the request.
///
/// This type is never serialized. Commands, rows and messages each list these fields in an order of their own, which must not change.
#[derive(Clone, Copy, Debug)]
pub struct OrderContent<'a> {
    pub items: &'a [Item],
    pub note: &'a str,
    pub priority: i8,
    pub ticket: &'a Ticket,
    pub ready_wall: Option<u64>,
    pub handover: &'a Handover,
}

impl<'a> OrderContent<'a> {
    /// Returns the name of the first field in which `retry` differs. A retry may arrive after an edit, so it may also have the items and
    /// the details with which the order was placed. `age_ms` is the time since the order was placed.
    pub fn find_difference(
        self,
        retry: OrderContent<'_>,
        placed_items: Option<&'a [Item]>,
        placed_details: Option<&'a OrderDetails>,
        age_ms: Millis,
    ) -> Option<&'static str> {
        let items = placed_items.filter(|placed| are_same_items(placed, retry.items)).unwrap_or(self.items);
        let present = Self { items, ..self };
        let placed = placed_details.map_or(present, |OrderDetails { note, ticket, ready_wall, .. }| Self {
            note,
            ticket,
            ready_wall: *ready_wall,
            ..present
        });
        let field = placed.compare_fields(retry, age_ms).and(present.compare_fields(retry, age_ms));
        field.or_else(|| self.handover.find_difference(retry.handover))
    }

    fn compare_fields(self, retry: OrderContent<'_>, age_ms: Millis) -> Option<&'static str> {
        let is_same_time = match (self.ready_wall, retry.ready_wall) {
            // A client may recompute a relative time such as "in two hours" when it retries. The requested time then shifts by however long
            // the client waited before retrying. Allow for this shift, and for rounding.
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
