//! Everything that is declared about the allergens of a dish, a topping or an ordered item.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::dish::Allergens;
use crate::ids::AllergenId;

/// Stands for `allergens_unconfirmed` in a list of allergens whose reader may not know that field.
pub const ASK_STAFF: &str = "ask-staff";

/// The named kinds of each allergen, such as "wheat" for `gluten`. An empty set means any kind.
pub type Kinds = BTreeMap<AllergenId, BTreeSet<String>>;

/// The allergens of a dish, a topping or an ordered item.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Statement {
    /// Each whole allergen, also if the dish only may contain it.
    pub allergens: Allergens,
    pub details: AllergenDetails,
    /// True if the list may be wrong or incomplete.
    pub is_unconfirmed: bool,
    /// The allergens that are not stated as present or absent. See `with_free_of`.
    pub unknown: Allergens,
}

/// The owner's own wording of a list of allergens. A listed allergen that is in neither map is contained, and its kind is not named.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct AllergenDetails {
    /// The kinds that the dish contains, such as `{"gluten": ["wheat"]}`. An empty list means any kind.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<AllergenId, Vec<String>>)]
    pub contains: Kinds,
    /// The allergens that the dish may contain, such as `{"nuts": []}`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<AllergenId, Vec<String>>)]
    pub may_contain: Kinds,
}

impl AllergenDetails {
    pub fn is_empty(&self) -> bool {
        self.contains.is_empty() && self.may_contain.is_empty()
    }

    /// Returns the entries of both maps.
    pub fn list_entries(&self) -> impl Iterator<Item = (&AllergenId, &BTreeSet<String>)> {
        self.contains.iter().chain(&self.may_contain)
    }

    /// Keeps the entries of the allergens for which `is_kept` returns true.
    pub fn retain(&mut self, is_kept: impl Fn(&AllergenId) -> bool) {
        self.contains.retain(|allergen, _| is_kept(allergen));
        self.may_contain.retain(|allergen, _| is_kept(allergen));
    }
}

impl Statement {
    /// Adds the allergens that only `details` names, and turns the tag `ASK_STAFF` into the flag. The list counts as complete.
    pub fn new(mut allergens: Allergens, details: AllergenDetails, is_unconfirmed: bool) -> Self {
        let has_tag = allergens.iter().any(|tag| tag.as_str() == ASK_STAFF);
        allergens.retain(|tag| tag.as_str() != ASK_STAFF);
        allergens.extend(details.list_entries().map(|(allergen, _)| allergen.clone()));
        Self { allergens, details, is_unconfirmed: is_unconfirmed || has_tag, unknown: Allergens::new() }
    }

    /// Returns the list for a reader that knows neither the details nor the flag.
    pub fn list_tags(&self) -> Allergens {
        self.allergens.iter().cloned().chain(ASK_STAFF.parse().ok().filter(|_| self.is_unconfirmed)).collect()
    }

    /// Returns the allergens that are certainly in the dish.
    pub fn list_contained(&self) -> Kinds {
        let unnamed = self.allergens.iter().filter(|allergen| !self.details.may_contain.contains_key(allergen));
        unnamed.map(|allergen| (allergen.clone(), BTreeSet::new())).chain(self.details.contains.clone()).collect()
    }

    /// Adds another statement. The result is at least as cautious as each of them: "nuts" and "nuts (almonds)" give "nuts".
    pub fn merge(&mut self, other: &Self) {
        if !self.details.is_empty() || !other.details.is_empty() {
            let mut contains = merge_kinds(self.list_contained(), other.list_contained());
            let mut may_contain = merge_kinds(self.details.may_contain.clone(), other.details.may_contain.clone());
            may_contain.retain(|allergen, kinds| !contains.get(allergen).is_some_and(|own| covers(own, kinds)));
            contains.retain(|_, kinds| !kinds.is_empty());
            self.details = AllergenDetails { contains, may_contain };
        }
        self.allergens.extend(other.allergens.iter().cloned());
        self.is_unconfirmed |= other.is_unconfirmed;
        self.unknown.extend(other.unknown.iter().cloned());
        if !self.unknown.is_empty() {
            let contained = self.list_contained();
            self.unknown.retain(|allergen| !contained.contains_key(allergen));
        }
    }

    /// Returns the allergens that are new since `old`, have a further kind, or have become certain.
    pub fn list_added(&self, old: &Self) -> Allergens {
        let known = old.list_contained();
        let possible = merge_kinds(known.clone(), old.details.may_contain.clone());
        let list_new = |new: Kinds, old: Kinds| {
            new.into_iter().filter(move |(allergen, kinds)| !old.get(allergen).is_some_and(|old| covers(old, kinds)))
        };
        let added = list_new(self.list_contained(), known).chain(list_new(self.details.may_contain.clone(), possible));
        added.map(|(allergen, _)| allergen).collect()
    }

    /// Returns the contained and the possible allergens as two texts, such as "gluten (wheat), milk" and "nuts".
    pub fn format_lists(&self, translate: impl Fn(&str) -> String) -> (String, String) {
        let format_one = |(allergen, kinds): (&AllergenId, &BTreeSet<String>)| match kinds.is_empty() {
            true => translate(allergen.as_str()),
            false => format!("{} ({})", translate(allergen.as_str()), Vec::from_iter(kinds.iter().cloned()).join(", ")),
        };
        let format = |kinds: &Kinds| kinds.iter().map(format_one).collect::<Vec<_>>().join(", ");
        (format(&self.list_contained()), format(&self.details.may_contain))
    }
}

/// English text, such as "gluten (wheat); may contain nuts". An unconfirmed list is left out, because it may be reversed.
impl std::fmt::Display for Statement {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.format_lists(str::to_owned) {
            _ if self.is_unconfirmed => f.write_str("ask staff"),
            (contained, possible) if possible.is_empty() => f.write_str(&contained),
            (contained, possible) if contained.is_empty() => write!(f, "may contain {possible}"),
            (contained, possible) => write!(f, "{contained}; may contain {possible}"),
        }
    }
}

fn covers(wide: &BTreeSet<String>, narrow: &BTreeSet<String>) -> bool {
    wide.is_empty() || (!narrow.is_empty() && wide.is_superset(narrow))
}

fn merge_kinds(mut all: Kinds, other: Kinds) -> Kinds {
    for (allergen, kinds) in other {
        let own = all.entry(allergen).or_insert_with(|| kinds.clone());
        if own.is_empty() || kinds.is_empty() { own.clear() } else { own.extend(kinds) }
    }
    all
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn state((map, kinds): (&str, &[&str])) -> Statement {
        Statement::new(Allergens::new(), serde_json::from_value(json!({ map: { "nuts": kinds } })).unwrap(), false)
    }

    const NUTS: (&str, &[&str]) = ("contains", &[]);
    const ALMONDS: (&str, &[&str]) = ("contains", &["almonds"]);
    const WALNUTS: (&str, &[&str]) = ("contains", &["walnuts"]);
    const TRACES: (&str, &[&str]) = ("may_contain", &[]);

    #[test]
    fn merged_statement_is_never_narrower() {
        for (one, other, text) in [
            (NUTS, ALMONDS, "nuts"),
            (NUTS, TRACES, "nuts"),
            (TRACES, TRACES, "may contain nuts"),
            (ALMONDS, WALNUTS, "nuts (almonds, walnuts)"),
            (ALMONDS, TRACES, "nuts (almonds); may contain nuts"),
        ] {
            for (first, second) in [(one, other), (other, one)] {
                let mut merged = state(first);
                merged.merge(&state(second));
                assert_eq!(merged.to_string(), text);
                assert!(state(first).list_added(&merged).is_empty());
            }
        }
    }

    #[test]
    fn further_kind_or_certainty_counts_as_added() {
        let pairs = [(TRACES, NUTS), (ALMONDS, WALNUTS), (ALMONDS, TRACES), (NUTS, ALMONDS), (NUTS, TRACES)];
        assert_eq!(pairs.map(|(old, new)| state(new).list_added(&state(old)).len()), [1, 1, 1, 0, 0]);
    }
}
