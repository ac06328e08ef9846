//! The fields about a guest's allergy that both APIs add to an order. A client reads them from the same JSON as the order.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::{Allergy, Conflict};

/// A guest's allergy, compared with their dishes. Robots and ovens are shared, so a dish without a conflict may still have traces.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AllergyView {
    /// Allergens that the guest avoids.
    pub avoid: Vec<String>,
    /// Conflicts without a decision. The order can't be handed out while there is one.
    pub conflicts: Vec<Conflict>,
    /// Decisions to serve a dish despite a conflict.
    pub accepted: Vec<AcceptanceView>,
}

/// A decision to serve dishes although they conflict with the guest's allergy.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AcceptanceView {
    pub conflicts: Vec<Conflict>,
    /// The person or the token that decided.
    pub actor: String,
    /// Empty if none was given.
    pub reason: String,
    /// Time of the decision (RFC 3339, UTC).
    pub at: String,
}

impl AllergyView {
    /// Returns None if the order names no allergy. `conflicts` may include accepted ones.
    pub fn of(allergy: &Allergy, conflicts: BTreeSet<Conflict>) -> Option<Self> {
        let accepted = allergy.accepted.iter().map(|acceptance| AcceptanceView {
            conflicts: acceptance.conflicts.iter().cloned().collect(),
            actor: acceptance.actor.clone(),
            reason: acceptance.reason.clone(),
            at: crate::rfc3339(acceptance.wall),
        });
        (!allergy.is_empty()).then(|| Self {
            avoid: allergy.avoid.iter().map(ToString::to_string).collect(),
            conflicts: conflicts.into_iter().filter(|conflict| !allergy.has_accepted(conflict)).collect(),
            accepted: accepted.collect(),
        })
    }
}

/// The schema of an entry in `avoid_allergens`.
#[non_exhaustive]
pub struct AvoidedWord;

impl utoipa::PartialSchema for AvoidedWord {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        let tags = brigade_types::allergens::vocabulary::ALLERGENS.map(|(tag, _)| tag);
        let text = utoipa::openapi::ObjectBuilder::new().schema_type(utoipa::openapi::Type::String);
        text.enum_values(Some(tags)).description(Some("An allergen that a guest can avoid.")).into()
    }
}

impl ToSchema for AvoidedWord {}
