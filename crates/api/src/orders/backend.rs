//! An order as the main backend shows it.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use brigade_types::Item;

use crate::allergy::AllergyView;
use crate::backend::order::Failure;
use crate::backend::place::Place;
use crate::backend::state::State;
use crate::fields::{Extensible, Keyword};

define_backend_order_views! {
    @complete []
    /// The guest's allergy. None if the order names none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AllergyView>)]
    pub allergy: Option<Extensible<AllergyView>>,
    /// Allergens that were added to the order, but that its kitchen has not confirmed. They are not part of `allergy`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requested_allergens: Vec<String>,
    /// Notes by staff, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staff_notes: Vec<String>,
    /// How the order reaches its guest: `pickup`, `delivery` or `table`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<Keyword>,
    /// Name or number of the table.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// The guest's phone number.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
}
