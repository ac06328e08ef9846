//! Pizzas.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::AllergenDetails;

use super::words::{CustodyWord, PizzaStateWord, SpoiledWord, VerdictWord};
use crate::fields::{Extensible, Keyword};

/// A pizza, with its progress and location.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PizzaView {
    /// Pizza ID: order number, item and generation, such as `17.2.0`. The generation increases each time the item is remade.
    pub id: String,
    /// ID of the order that the pizza belongs to.
    pub order: String,
    /// Recipe ID.
    pub recipe: String,
    /// Size and options as text, such as `large, olives (left half)`. The order's `items` contain the same information in structured form.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub extras: Option<String>,
    /// The guest's note for this pizza. Treat it as untrusted input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Declared allergens of the recipe and the options. Empty for a discarded pizza.
    #[serde(default)]
    #[schema(required = true)]
    pub allergens: Vec<String>,
    /// Production state. QUEUED pizzas have not been started, and PACKED ones are done.
    #[schema(value_type = PizzaStateWord)]
    pub state: String,
    /// Milliseconds since the pizza entered its current state. The value stops increasing when the order is closed.
    pub since_ms: i64,
    /// Where the pizza is: `nobody` (not started, or discarded), `device`, `between` (being moved), `counter` (packed) or `unknown`.
    #[schema(value_type = CustodyWord)]
    pub custody: Keyword,
    /// Device and lane that hold the pizza, such as `robot1/0`. During a transfer, this is the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// Destination device and lane during a transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Oven and slot reserved for or occupied by the pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oven: Option<String>,
    /// ID of the robot that will take the pizza out of the oven.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit: Option<String>,
    /// Milliseconds until the pizza finishes baking. Negative if it has already finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub baked_in_ms: Option<i64>,
    /// Milliseconds until the pizza burns. Present only while the pizza has an oven slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub burns_in_ms: Option<i64>,
    /// Milliseconds until the dough becomes stale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stale_in_ms: Option<i64>,
    /// Inspection that the pizza is waiting for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// ID of the incident that is blocking work on the pizza, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incident: Option<u64>,
    /// Why the pizza was discarded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<SpoiledWord>)]
    pub discarded: Option<String>,
    /// Details of the rejection, if a person has rejected the pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub word: Option<WordView>,
    /// Results of camera and manual inspections.
    pub judgements: Vec<JudgementView>,
    /// The kinds of the allergens, and those that it only may contain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = AllergenDetails, required = false)]
    pub allergen_details: Option<Extensible<AllergenDetails>>,
    /// True if `allergens` may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allergens_unconfirmed: bool,
}

/// The result of one inspection.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct JudgementView {
    /// Name of the inspection.
    #[schema(value_type = String)]
    pub job: Keyword,
    /// Result of the inspection. Null if work on the pizza continued without a result.
    #[schema(value_type = Option<VerdictWord>)]
    pub verdict: Option<String>,
}

/// A manual rejection of a pizza.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WordView {
    /// Name of the person who rejected the pizza.
    pub actor: String,
    /// Reason for the rejection.
    pub reason: String,
}
