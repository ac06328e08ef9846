//! An order as requested by a client, in the format used by the API and the database.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_api::Timestamp;
use brigade_api::allergy::{Avoided, check_fields};
use brigade_protocol::allergens::{Allergy, Conflict};
use brigade_protocol::{Id, Item, Millis, item};
use brigade_types::handover::{Destination, Handover};
use brigade_types::text::read_line;
use brigade_types::ticket::{OrderDetails, Ticket};

pub use brigade_api::backend::place::Place;

/// Maximum number of pizzas in one order.
pub const ITEMS_MAX: usize = 100;
/// Default value of `promise_ms`: half an hour.
pub(crate) const PROMISE_MS: Millis = 1_800_000;
/// Maximum value of `promise_ms`: one day.
pub const PROMISE_MS_MAX: Millis = 86_400_000;

/// An order as requested by a client. Its ID is in the path or in the `Idempotency-Key` header.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NewOrderBody)]
pub struct NewOrder {
    /// Pizzas and sides, 1 to 100.
    #[serde(deserialize_with = "item::read_items")]
    #[schema(min_items = 1, max_items = 100)]
    pub items: Vec<Item>,
    /// The guest's note for the whole order. Line breaks become spaces.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 3_000)]
    pub note: String,
    /// Priority: higher values go first; the default is 0.
    #[serde(default)]
    #[schema(minimum = -128, maximum = 127)]
    pub priority: i8,
    /// Delivery deadline, in milliseconds from now: 1 s to 24 h.
    #[serde(default = "half_an_hour")]
    #[schema(value_type = u64, minimum = 1_000, maximum = 86_400_000)]
    pub promise_ms: Millis,
    /// Kitchen that must make the order, such as the one where the guest collects it. The order then never moves to another kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kitchen: Option<Id>,
    /// Location of the customer, used to choose a kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
    /// Time at which a scheduled order should be ready in the kitchen, at most 30 days ahead. Can't be combined with `promise_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_at: Option<Timestamp>,
    /// Short number that staff call out, such as `7`. It need not be unique.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 16)]
    pub display_number: String,
    /// Name of the guest.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 100)]
    pub guest_name: String,
    /// The shop's own identifier for the order, in any format, such as `Shop/0042`.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 255)]
    pub reference: String,
    /// Allergens that the guest avoids, such as `nuts`.
    #[serde(default, skip_serializing_if = "Avoided::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub avoid_allergens: Avoided,
    /// Place the order even if a dish conflicts with `avoid_allergens`. The decision is recorded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_allergen_conflicts: bool,
    /// For each dish in `items`, the allergens that only its guest avoids. Count a dish with a quantity that many times.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Vec<String>>)]
    pub avoid_by_item: Vec<Avoided>,
    /// Accept only these conflicts, as a refusal has listed them in `conflicts`. The decision is recorded.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[schema(value_type = Vec<Conflict>)]
    pub accepted_conflicts: BTreeSet<Conflict>,
    /// How the order reaches its guest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<Destination>,
    /// Name or number of the table. It implies the destination `table`.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 16)]
    pub table: String,
    /// The guest's phone number. It is on no label, and not on the guest's page.
    #[serde(default, deserialize_with = "read_line", skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 40)]
    pub phone: String,
}

fn half_an_hour() -> Millis {
    PROMISE_MS
}

impl NewOrder {
    /// Describes the first value that is out of range, if any.
    pub fn fault(&self) -> Option<String> {
        if self.ready_at.is_some() && self.promise_ms != half_an_hour() {
            return Some("ready_at and promise_ms are mutually exclusive: send only one".to_owned());
        }
        if !(1_000..=PROMISE_MS_MAX).contains(&self.promise_ms) {
            return Some(format!("promise_ms is {}: use 1000 to {PROMISE_MS_MAX}", self.promise_ms));
        }
        let texts = item::check_order(&self.items, &self.note).and_then(|()| self.ticket().check());
        let texts = texts.and_then(|()| self.to_handover().check());
        let texts =
            texts.and_then(|()| check_fields(Some(&self.items), &self.avoid_by_item, &self.accepted_conflicts, None));
        Self::find_item_fault(&self.items).or(texts.err()).or_else(|| self.place.and_then(|place| place.fault()))
    }

    pub(crate) fn find_item_fault(items: &[Item]) -> Option<String> {
        if items.is_empty() || items.len() > ITEMS_MAX {
            return Some(format!("items has {} recipes, but must have 1 to {ITEMS_MAX}", items.len()));
        }
        item::check_order(items, "").err()
    }

    pub(crate) fn to_allergy(&self) -> Allergy {
        self.avoid_allergens.to_allergy(&self.items, &self.avoid_by_item)
    }

    /// Returns the order as it is stored: with all its allergens in one list, and without its decisions and its handover.
    pub(crate) fn to_stored(&self) -> Self {
        Self {
            avoid_allergens: self.to_allergy().avoid.into(),
            avoid_by_item: Vec::new(),
            accept_allergen_conflicts: false,
            accepted_conflicts: BTreeSet::new(),
            destination: None,
            table: String::new(),
            phone: String::new(),
            ..self.clone()
        }
    }

    pub(crate) fn to_handover(&self) -> Handover {
        Handover::new(self.destination, &self.table, &self.phone)
    }

    pub(crate) fn ticket(&self) -> Ticket {
        Ticket {
            display_number: self.display_number.clone(),
            guest_name: self.guest_name.as_str().into(),
            reference: self.reference.clone(),
        }
    }

    /// Returns the parts that can be edited, for an order that is due in `promise_ms`.
    pub(crate) fn to_details(&self, promise_ms: Millis) -> OrderDetails {
        OrderDetails { note: self.note.clone(), ticket: self.ticket(), ready_wall: self.ready_wall(), promise_ms }
    }

    pub(crate) fn ready_wall(&self) -> Option<u64> {
        self.ready_at.map(|time| time.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distance_is_accurate_to_within_half_a_percent() {
        let (berlin, munich) = (Place { lat: 52.5200, lon: 13.4050 }, Place { lat: 48.1351, lon: 11.5820 });
        let metres = berlin.metres_to(&munich);
        assert!((502_000..=507_000).contains(&metres), "{metres}");
        assert_eq!(berlin.metres_to(&berlin), 0);
    }
}
