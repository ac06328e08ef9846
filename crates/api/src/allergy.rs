//! The fields about a guest's allergy that both APIs add to an order. A client reads them from the same JSON as the order.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::allergens::vocabulary::is_whole_allergen;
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
    /// The guest's words that may be about an allergy. The order can't be handed out until a person has read them.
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
    avoid_by_item: &[Avoided],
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

/// Like `Allergy::parse_name`, but also knows the words of the added languages. A word for several allergens means all of them.
pub fn parse_allergen(name: &str) -> Result<Allergens, String> {
    let added = crate::languages::find_allergens(name).into_iter().filter_map(|tag| tag.parse().ok());
    match (Allergy::parse_name(name), Allergens::from_iter(added)) {
        (Err(why), added) if added.is_empty() => Err(why),
        (known, added) => Ok(&known.unwrap_or_default() | &added),
    }
}

/// The allergens that a request names. In JSON, this is a list of names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<String>", into = "Vec<String>")]
pub struct Avoided {
    pub allergens: Allergens,
    /// The names that are wider or narrower than an allergen of the law, such as "pine nuts". A dish that is free of the allergen may
    /// still have that food, so a person must read them.
    pub words: BTreeSet<String>,
}

impl Avoided {
    pub fn is_empty(&self) -> bool {
        self.allergens.is_empty()
    }

    /// Returns the allergy of a guest who avoids `self` in every dish, and `by_item` in the single ones.
    pub fn to_allergy(&self, items: &[Item], by_item: &[Self]) -> Allergy {
        let mut allergy = Allergy::default();
        allergy.restate(&self.allergens, items, &Self::list_allergens(by_item));
        allergy.unread = self.list_words(by_item);
        allergy
    }

    pub fn list_allergens(by_item: &[Self]) -> Vec<Allergens> {
        by_item.iter().map(|own| own.allergens.clone()).collect()
    }

    pub fn list_words(&self, by_item: &[Self]) -> BTreeSet<String> {
        by_item.iter().chain([self]).flat_map(|own| &own.words).cloned().collect()
    }
}

impl From<Allergens> for Avoided {
    fn from(allergens: Allergens) -> Self {
        Self { allergens, words: BTreeSet::new() }
    }
}

impl TryFrom<Vec<String>> for Avoided {
    type Error = String;

    fn try_from(names: Vec<String>) -> Result<Self, String> {
        let mut avoided = Self::default();
        for name in names {
            let allergens = parse_allergen(&name)?;
            let is_translation = allergens.len() == 1 && Allergy::parse_name(&name).is_err();
            if !is_whole_allergen(&name) && !is_translation {
                avoided.words.insert(name.trim().to_lowercase());
            }
            avoided.allergens.extend(allergens);
        }
        Ok(avoided)
    }
}

impl From<Avoided> for Vec<String> {
    fn from(Avoided { allergens, words }: Avoided) -> Self {
        allergens.iter().map(ToString::to_string).chain(words).collect()
    }
}

/// The schema of an entry in `avoid_allergens`.
#[non_exhaustive]
pub(crate) struct AvoidedWord;

impl utoipa::PartialSchema for AvoidedWord {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        let tags = brigade_types::allergens::vocabulary::ALLERGENS.map(|(tag, _)| tag);
        let text = utoipa::openapi::ObjectBuilder::new().schema_type(utoipa::openapi::Type::String);
        text.enum_values(Some(tags)).description(Some("An allergen that a guest can avoid.")).into()
    }
}

impl ToSchema for AvoidedWord {}
