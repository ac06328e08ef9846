//! The fields about a guest's allergy that both APIs add to an order. A client reads them from the same JSON as the order.

use std::collections::BTreeSet;

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::allergens::{Allergy, Conflict};
use brigade_types::dish::Allergens;

/// Maximum length of a note by staff, in characters.
const STAFF_NOTE_MAX: usize = 300;
/// Maximum number of conflicts that a request accepts, so that it fits in a log entry.
const ACCEPTED_MAX: usize = 100;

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
    /// For each item, the allergens that its guest avoids. Omitted if every item avoids all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoid_by_item: Vec<Vec<String>>,
    /// The guest's words about an allergy that are not understood. The order can't be handed out until a person has read them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread: Vec<String>,
    /// Conflicts that were found after the hand-out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub received: Vec<Conflict>,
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
    /// The guest's words that the person has read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub words: Vec<String>,
}

impl AllergyView {
    /// Returns None if the order names no allergy. `conflicts` may include accepted ones.
    pub fn of(allergy: &Allergy, conflicts: BTreeSet<Conflict>) -> Option<Self> {
        let accepted = allergy.accepted.iter().map(|acceptance| AcceptanceView {
            conflicts: acceptance.conflicts.iter().cloned().collect(),
            actor: acceptance.actor.clone(),
            reason: acceptance.reason.clone(),
            at: crate::rfc3339(acceptance.wall),
            words: acceptance.words.iter().cloned().collect(),
        });
        (!allergy.avoid.is_empty() || allergy.needs_reading()).then(|| Self {
            avoid: allergy.avoid.iter().map(ToString::to_string).collect(),
            conflicts: conflicts.into_iter().filter(|conflict| !allergy.has_accepted(conflict)).collect(),
            accepted: accepted.collect(),
            avoid_by_item: Vec::new(),
            unread: allergy.unread.iter().cloned().collect(),
            received: allergy.received.iter().cloned().collect(),
        })
    }

    /// Adds `avoid_by_item`.
    pub fn with_items(mut self, allergy: &Allergy, items: &[Item]) -> Self {
        let avoided = allergy.list_avoided(items);
        if avoided.iter().any(|own| *own != allergy.avoid) {
            self.avoid_by_item = avoided.iter().map(|own| own.iter().map(ToString::to_string).collect()).collect();
        }
        self
    }
}

/// Checks the fields of a request that are about an allergy. `items` is None if the request has none.
pub fn check_fields(
    items: Option<&[Item]>,
    avoid_by_item: &[Allergens],
    accepted_conflicts: &BTreeSet<Conflict>,
    staff_note: Option<&str>,
) -> Result<(), String> {
    let count = items.map_or(0, <[Item]>::len);
    if !avoid_by_item.is_empty() && avoid_by_item.len() != count {
        return Err(format!(
            "avoid_by_item has {} lists for {count} items: send items, and one list for each dish that they order",
            avoid_by_item.len()
        ));
    }
    if accepted_conflicts.len() > ACCEPTED_MAX {
        return Err(format!("accepted_conflicts is too long: send at most {ACCEPTED_MAX}, or split the order"));
    }
    match staff_note {
        Some(note) if !(1..=STAFF_NOTE_MAX).contains(&note.trim().chars().count()) => {
            Err(format!("staff_note must have 1 to {STAFF_NOTE_MAX} characters"))
        }
        note => brigade_types::text::refuse_controls("staff_note", note.unwrap_or_default()),
    }
}

/// Like `Allergy::parse_name`, but also knows the words of the added languages.
pub fn parse_allergen(name: &str) -> Result<Allergens, String> {
    Allergy::parse_name(name).or_else(|why| crate::languages::find_allergen(name).map_or(Err(why), Allergy::parse_name))
}

/// Reads the field `avoid_allergens` of a request.
pub fn read_avoided<'de, D: Deserializer<'de>>(input: D) -> Result<Allergens, D::Error> {
    parse_allergens(Vec::deserialize(input)?)
}

/// Reads the field `avoid_by_item` of a request.
pub fn read_avoided_by_item<'de, D: Deserializer<'de>>(input: D) -> Result<Vec<Allergens>, D::Error> {
    Vec::<Vec<String>>::deserialize(input)?.into_iter().map(parse_allergens).collect()
}

fn parse_allergens<E: serde::de::Error>(names: Vec<String>) -> Result<Allergens, E> {
    let parsed: Result<Vec<_>, _> = names.iter().map(|name| parse_allergen(name)).collect();
    Ok(parsed.map_err(E::custom)?.into_iter().flatten().collect())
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
