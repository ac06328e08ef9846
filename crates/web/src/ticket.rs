//! The dishes of an order as a ticket shows them, to staff and to the guest. Kitchens and the main backend use the same format.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::allergens::{AllergenDetails, Allergy, Statement};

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
}

impl GuestTicket {
    pub fn new(progress: GuestView, items: Vec<Item>, lines: Vec<LineView>, note: &str, allergy: &Allergy) -> Self {
        let avoid_allergens = allergy.avoid.iter().map(ToString::to_string).collect();
        Self { progress, items, lines, note: note.to_owned(), avoid_allergens }
    }
}
