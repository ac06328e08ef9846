//! Which allergens a statement covers. A dish is free of an allergen only if a person has said so, and any other is unknown.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Statement;
use super::vocabulary::{ALLERGENS, list_covered};
use crate::dish::Allergens;
use crate::ids::AllergenId;

static ALL: LazyLock<Allergens> = LazyLock::new(|| ALLERGENS.iter().filter_map(|(tag, _)| tag.parse().ok()).collect());
/// The allergens of the USA. Its ninth is wheat, which does not cover gluten.
const US: [&str; 8] = ["crustaceans", "eggs", "fish", "milk", "nuts", "peanuts", "sesame", "soy"];
/// Names for a group of foods, and the allergens that the group may or may not include.
const LEGUMES: [&str; 3] = ["legumes", "hulsenfruchte", "huelsenfruechte"];
const AMONG_LEGUMES: [&str; 3] = ["lupin", "peanuts", "soy"];

/// The law that says which allergens a written list must name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = AllergenLaw)]
#[non_exhaustive]
pub enum Law {
    /// The 14 allergens of the EU and the UK.
    Eu,
    /// The nine allergens of the USA.
    Us,
}

impl Law {
    pub fn list_allergens(self) -> Allergens {
        ALL.iter().filter(|allergen| self.covers(allergen)).cloned().collect()
    }

    fn covers(self, allergen: &AllergenId) -> bool {
        self == Self::Eu || US.contains(&allergen.as_str())
    }
}

impl Statement {
    /// Returns the statement that the dish is free of these allergens, unless it lists them. All others become unknown.
    pub fn with_free_of(self, free_of: &Allergens) -> Self {
        Self { unknown: self.list_unlisted(|allergen| !free_of.contains(allergen)), ..self }
    }

    /// Returns the statement that a written list, or "none", makes under a law.
    pub fn with_law(self, law: Law) -> Self {
        let has_legumes =
            self.allergens.iter().any(|tag| LEGUMES.iter().any(|name| tag.as_str().eq_ignore_ascii_case(name)));
        let is_open = |tag: &AllergenId| !law.covers(tag) || (has_legumes && AMONG_LEGUMES.contains(&tag.as_str()));
        Self { unknown: self.list_unlisted(is_open), ..self }
    }

    /// Returns the allergens that the dish is stated to be free of.
    pub fn list_free(&self) -> Allergens {
        self.list_unlisted(|allergen| !self.unknown.contains(allergen))
    }

    fn list_unlisted(&self, is_wanted: impl Fn(&AllergenId) -> bool) -> Allergens {
        let other_names = self.allergens.difference(&ALL);
        let meant: Vec<_> = other_names.filter_map(|tag| list_covered(tag.as_str())).flatten().collect();
        ALL.difference(&self.allergens)
            .filter(|tag| is_wanted(tag) && !meant.contains(&tag.as_str()))
            .cloned()
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list_unknown(tags: &[&str], law: Law) -> Vec<String> {
        let list = Statement::new(tags.iter().map(|tag| tag.parse().unwrap()).collect(), Default::default(), false);
        list.with_law(law).unknown.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn list_covers_only_its_law() {
        assert_eq!(list_unknown(&["milk"], Law::Eu), [""; 0]);
        assert_eq!(list_unknown(&["milk"], Law::Us), ["celery", "gluten", "lupin", "molluscs", "mustard", "sulphites"]);
        assert_eq!(list_unknown(&["wheat", "shellfish"], Law::Us), ["celery", "lupin", "mustard", "sulphites"]);
        assert_eq!(list_unknown(&["legumes", "soy"], Law::Eu), ["lupin", "peanuts"]);
    }
}
