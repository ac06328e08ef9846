//! The dishes of an order as a ticket shows them, to staff and to the guest. Kitchens and the main backend use the same format.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_api::kitchen::order::{ItemAllergens, LineView};
use brigade_types::Item;
use brigade_types::allergens::{Allergy, Conflict};

use crate::guest::GuestView;

/// An order's progress and its ticket, so that the guest can notice a mistake.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[non_exhaustive]
pub struct GuestTicket {
    #[serde(flatten)]
    progress: GuestView,
    /// The items, with their toppings and notes.
    items: Vec<Item>,
    /// The names and allergens of the items, in the same order.
    lines: Vec<LineView>,
    /// The note for the whole order. May be empty.
    note: String,
    /// Allergens that the guest avoids.
    avoid_allergens: Vec<String>,
    /// The unknown and the avoided allergens of the items, in the same order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    item_allergens: Vec<ItemAllergens>,
    /// Conflicts with the allergy that nobody has accepted, also those that were found after the hand-out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    allergy_warnings: Vec<Conflict>,
}

impl GuestTicket {
    pub fn new(progress: GuestView, items: Vec<Item>, lines: Vec<LineView>, note: &str, allergy: &Allergy) -> Self {
        let avoid_allergens = allergy.avoid.iter().map(ToString::to_string).collect();
        let allergy_warnings = allergy.received.iter().cloned().collect();
        Self {
            progress,
            items,
            lines,
            note: note.to_owned(),
            avoid_allergens,
            item_allergens: Vec::new(),
            allergy_warnings,
        }
    }

    /// Adds `item_allergens`, and the open conflicts of an order that has not been handed out.
    pub fn with_allergens(
        mut self,
        item_allergens: Vec<ItemAllergens>,
        conflicts: impl IntoIterator<Item = Conflict>,
    ) -> Self {
        self.allergy_warnings.extend(conflicts);
        Self { item_allergens, ..self }
    }
}
