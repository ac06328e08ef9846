//! A guest's allergy, its conflicts with dishes, and the decisions to accept them.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use super::Statement;
use super::vocabulary::{ALLERGENS, list_covered};
use crate::Item;
use crate::dish::{Allergens, DishKind};
use crate::ids::{AllergenId, OptionId, RecipeId};

/// Maximum number of allergens that one order avoids.
pub const AVOIDED_MAX: usize = ALLERGENS.len();
/// Maximum number of conflicts that a message names.
const NAMED_MAX: usize = 6;

/// The allergens that an order's guest avoids. It only grows, so that no late message and no outdated screen can remove one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct Allergy {
    #[schema(value_type = Vec<AllergenId>)]
    pub avoid: Allergens,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<Acceptance>,
}

/// A decision to serve dishes although they conflict with the guest's allergy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AllergenAcceptance)]
#[non_exhaustive]
pub struct Acceptance {
    #[schema(value_type = Vec<Conflict>)]
    pub conflicts: BTreeSet<Conflict>,
    /// The person or the token that decided.
    pub actor: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// Time of the decision, in milliseconds since 1970.
    pub wall: u64,
}

/// A dish, with its added toppings, that may have an allergen which the guest avoids.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[schema(as = AllergenConflict)]
#[non_exhaustive]
pub struct Conflict {
    pub recipe: RecipeId,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[schema(value_type = Vec<OptionId>)]
    pub options: BTreeSet<OptionId>,
    pub allergen: AllergenId,
    pub cause: Cause,
}

/// The reason for a conflict, from the least to the most certain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = AllergenCause)]
#[non_exhaustive]
pub enum Cause {
    /// The dish's allergens are unconfirmed, one of its tags is not understood, or it is a pizza that declares nothing.
    Unknown,
    MayContain,
    Contains,
}

impl Allergy {
    pub fn new(avoid: Allergens) -> Self {
        Self { avoid, accepted: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.avoid.is_empty()
    }

    /// Returns the allergens of the law that a guest means by `name`, such as `nuts` for "Walnuts".
    ///
    /// Other foods are refused. Menus need not declare them, so the absence of a conflict would mean nothing.
    pub fn parse_name(name: &str) -> Result<Allergens, String> {
        let tags = list_covered(name).filter(|tags| !tags.is_empty()).ok_or_else(|| {
            let known = ALLERGENS.map(|(tag, _)| tag).join(", ");
            format!("unknown allergen {:?}: use one of {known}, or write it in the note", format!("{name:.48}"))
        })?;
        Ok(tags.into_iter().filter_map(|tag| tag.parse().ok()).collect())
    }

    /// Returns the conflicts of one item, including the accepted ones. `statement` must include the item's toppings.
    pub fn list_conflicts(&self, item: &Item, statement: &Statement) -> Vec<Conflict> {
        let added = || item.options.iter().filter(|choice| choice.is_added()).map(|choice| choice.id.clone()).collect();
        let describe = |allergen: &AllergenId| {
            let cause = statement.find_cause(allergen)?;
            Some(Conflict { recipe: item.recipe.clone(), options: added(), allergen: allergen.clone(), cause })
        };
        self.avoid.iter().filter_map(describe).collect()
    }

    /// Returns true if a decision covers the conflict. One about "may contain" does not cover "contains".
    pub fn has_accepted(&self, conflict: &Conflict) -> bool {
        self.accepted.iter().flat_map(|acceptance| &acceptance.conflicts).any(|known| known.covers(conflict))
    }

    /// Records a decision about those of the conflicts that have none yet.
    pub fn accept(&mut self, conflicts: impl IntoIterator<Item = Conflict>, actor: &str, reason: &str, wall: u64) {
        let conflicts: BTreeSet<_> = conflicts.into_iter().filter(|conflict| !self.has_accepted(conflict)).collect();
        if !conflicts.is_empty() {
            self.accepted.push(Acceptance {
                conflicts,
                actor: format!("{actor:.200}"),
                reason: format!("{reason:.200}"),
                wall,
            });
        }
    }

    /// Adds the allergens and the decisions of another copy. Returns true if anything was new.
    pub fn merge(&mut self, other: &Self) -> bool {
        let before = self.avoid.len() + self.accepted.len();
        self.avoid.extend(other.avoid.iter().cloned());
        for Acceptance { conflicts, actor, reason, wall } in &other.accepted {
            self.accept(conflicts.iter().cloned(), actor, reason, *wall);
        }
        before != self.avoid.len() + self.accepted.len()
    }
}

impl Statement {
    /// Returns true if this statement about a dish without toppings can't be complete. Hardly any pizza is without an allergen, and
    /// neither a trace nor a food such as garlic counts as one.
    pub fn is_undeclared(&self, kind: DishKind) -> bool {
        let is_allergen = |tag: &AllergenId| list_covered(tag.as_str()).is_none_or(|covered| !covered.is_empty());
        kind.is_pizza() && !self.list_contained().keys().any(is_allergen)
    }

    fn find_cause(&self, avoided: &AllergenId) -> Option<Cause> {
        let contained = self.list_contained();
        let judge = |tag: &AllergenId| match list_covered(tag.as_str()) {
            None => Some(Cause::Unknown),
            Some(covered) if !covered.contains(&avoided.as_str()) => None,
            Some(_) if contained.contains_key(tag) => Some(Cause::Contains),
            Some(_) => Some(Cause::MayContain),
        };
        self.allergens.iter().filter_map(judge).max().or(self.is_unconfirmed.then_some(Cause::Unknown))
    }
}

impl Conflict {
    /// Returns true if `other` is about the same item and allergen, and is no more certain.
    pub fn covers(&self, other: &Self) -> bool {
        let is_same_item = self.recipe == other.recipe && self.options == other.options;
        is_same_item && self.allergen == other.allergen && self.cause >= other.cause
    }
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.recipe)?;
        self.options.iter().try_for_each(|option| write!(f, " + {option}"))?;
        match self.cause {
            Cause::Unknown => write!(f, " has no confirmed information about {}", self.allergen),
            Cause::MayContain => write!(f, " may contain {}", self.allergen),
            Cause::Contains => write!(f, " contains {}", self.allergen),
        }
    }
}

/// Names the first conflicts in English, and counts the others.
pub fn describe_conflicts(conflicts: &BTreeSet<Conflict>) -> String {
    let more = conflicts.len().saturating_sub(NAMED_MAX);
    let named = conflicts.iter().take(NAMED_MAX).map(Conflict::to_string);
    named.chain((more > 0).then(|| format!("and {more} more"))).collect::<Vec<_>>().join("; ")
}

/// Reads the field `avoid_allergens` of a request with `Allergy::parse_name`.
pub fn read_avoided<'de, D: Deserializer<'de>>(input: D) -> Result<Allergens, D::Error> {
    let mut avoided = Allergens::new();
    for name in Vec::<String>::deserialize(input)? {
        avoided.extend(Allergy::parse_name(&name).map_err(serde::de::Error::custom)?);
    }
    Ok(avoided)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_tag_conflicts_under_any_name() {
        let allergy = Allergy::new(Allergy::parse_name("Nüsse").unwrap());
        let judge = |tag: &str| {
            let statement = Statement::new([tag.parse().unwrap()].into(), Default::default(), false);
            allergy.list_conflicts(&"pesto".parse().unwrap(), &statement).pop().map(|conflict| conflict.cause)
        };
        assert_eq!(["nuts", "pine-nuts", "Tree_Nuts", "walnuesse"].map(judge), [Some(Cause::Contains); 4]);
        assert_eq!(["noix", "H", "ground-nuts", "ask-staff"].map(judge), [Some(Cause::Unknown); 4]);
        assert_eq!(["milk", "garlic", "peanuts"].map(judge), [None; 3]);
    }

    #[test]
    fn trace_or_other_food_does_not_declare_a_pizza() {
        let is_undeclared = |tag: &str, is_trace: bool| {
            let mut statement = Statement::new([tag.parse().unwrap()].into(), Default::default(), false);
            statement.details.may_contain.extend(is_trace.then(|| (tag.parse().unwrap(), BTreeSet::new())));
            statement.is_undeclared(DishKind::default())
        };
        assert!(is_undeclared("nuts", true) && is_undeclared("garlic", false) && !is_undeclared("nuts", false));
    }

    #[test]
    fn name_that_no_menu_must_declare_is_refused() {
        for name in ["garlic", "ground nuts", "nutz", ""] {
            assert!(Allergy::parse_name(name).unwrap_err().contains("use one of celery"), "{name}");
        }
    }
}
