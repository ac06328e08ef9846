//! The dishes of an order as a ticket shows them, to staff and to the guest. Kitchens and the main backend use the same format.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::allergens::{AllergenDetails, Allergy, Conflict, Statement};
use brigade_types::dish::Allergens;

use crate::guest::GuestView;

brigade_api::define_line_view! {
    /// The kinds of the allergens, and those that the item only may contain.
    #[serde(default, skip_serializing_if = "AllergenDetails::is_empty")]
    pub allergen_details: AllergenDetails,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
}

impl LineView {
    pub fn with_allergens(self, statement: Statement) -> Self {
        let allergens = statement.allergens.iter().map(ToString::to_string).collect();
        Self { allergens, allergen_details: statement.details, allergens_unconfirmed: statement.is_unconfirmed, ..self }
    }

    pub fn state_allergens(&self) -> Statement {
        let allergens = self.allergens.iter().filter_map(|tag| tag.parse().ok()).collect();
        Statement::new(allergens, self.allergen_details.clone(), self.allergens_unconfirmed)
    }
}

/// The allergens of an item that its line does not name.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[non_exhaustive]
pub struct ItemAllergens {
    /// Allergens that are not stated as present or absent. The item may contain them.
    #[schema(value_type = Vec<String>)]
    allergens_unknown: Allergens,
    /// Allergens that the guest who gets this item avoids.
    #[schema(value_type = Vec<String>)]
    avoid_allergens: Allergens,
}

impl ItemAllergens {
    pub fn new(allergens_unknown: Allergens, avoid_allergens: Allergens) -> Self {
        Self { allergens_unknown, avoid_allergens }
    }
}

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
