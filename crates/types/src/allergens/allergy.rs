//! A guest's allergy, its conflicts with dishes, and the decisions to accept them.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::vocabulary::{ALLERGENS, list_covered};
use super::{Exemptions, Statement, words};
use crate::Item;
use crate::dish::{Allergens, DishKind};
use crate::ids::{AllergenId, BadId, OptionId, RecipeId};

/// Maximum number of allergens that one order avoids.
pub const AVOIDED_MAX: usize = ALLERGENS.len();
/// Maximum number of conflicts that a message names. A refusal has no more than this.
const NAMED_MAX: usize = 50;
/// Maximum number of unread texts, and of staff notes, so that an order's row stays small. Unread notes are read again once there is room.
const TEXTS_MAX: usize = 20;

/// The allergens that an order's guests avoid, and what staff have recorded about them. It only grows,
/// so that no late message and no outdated screen can remove one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct Allergy {
    #[schema(value_type = Vec<AllergenId>)]
    pub avoid: Allergens,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<Acceptance>,
    #[serde(skip_serializing_if = "Exemptions::is_unused")]
    pub exemptions: Exemptions,
    /// The guest's words that may be about an allergy, until a person has read them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unread: BTreeSet<String>,
    /// Notes by staff. No guest sees them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub staff_notes: Vec<String>,
    /// Conflicts that were found after the hand-out.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[schema(value_type = Vec<Conflict>)]
    pub received: BTreeSet<Conflict>,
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
    /// The guest's words that the person has read.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub words: BTreeSet<String>,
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

/// The reason for a conflict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = AllergenCause)]
#[non_exhaustive]
pub enum Cause {
    /// Nobody has said whether the dish has the allergen, its allergens are unconfirmed, or one of its tags is not understood.
    Unknown,
    MayContain,
    Contains,
}

impl Allergy {
    pub fn new(avoid: Allergens) -> Self {
        Self { avoid, ..Self::default() }
    }

    pub fn is_empty(&self) -> bool {
        let has_texts = !self.unread.is_empty() || !self.staff_notes.is_empty() || self.has_settled_words();
        self.avoid.is_empty() && !has_texts && self.exemptions.is_unused() && self.received.is_empty()
    }

    /// Returns true if the guest's words may be about an allergy, even after a person has read them.
    pub fn needs_reading(&self) -> bool {
        !self.unread.is_empty() || self.has_settled_words()
    }

    fn has_settled_words(&self) -> bool {
        self.accepted.iter().any(|decision| !decision.words.is_empty())
    }

    /// Takes in each note of an order, of its items and of staff that speaks of an allergy. Every allergen that it names is avoided, and
    /// a person must read it. Returns true if anything was new.
    pub fn read_notes(&mut self, note: &str, items: &[Item]) -> bool {
        let of_order = self.staff_notes.iter().map(String::as_str).chain([note]);
        let notes: BTreeSet<&str> = items.iter().map(|item| item.note.as_str()).chain(of_order).collect();
        let mut read = Self::default();
        for text in notes.into_iter().filter(|text| words::speaks_of_allergy(text)) {
            read.avoid.extend(words::find_named(text));
            read.unread.insert(text.to_owned());
        }
        self.merge(&read)
    }

    /// Records that a person has read these words.
    pub fn settle_words(&mut self, words: &BTreeSet<String>, actor: &str, reason: &str, wall: u64) {
        self.unread.retain(|text| !words.contains(text));
        let words: BTreeSet<_> = words.iter().filter(|text| !self.is_settled(text)).cloned().collect();
        if !words.is_empty() {
            self.accepted.push(Acceptance { words, ..Acceptance::new(actor, reason, wall) });
        }
    }

    /// Returns true if a person has read these words.
    pub fn is_settled(&self, text: &str) -> bool {
        self.accepted.iter().any(|decision| decision.words.contains(text))
    }

    /// Returns false if the order can't take this further note.
    pub fn has_room_for(&self, staff_note: &String) -> bool {
        self.staff_notes.len() < TEXTS_MAX || self.staff_notes.contains(staff_note)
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
    ///
    /// Every decision about a dish and an allergy is made here. For the items of an order, start with `list_avoided`.
    pub fn list_conflicts(&self, item: &Item, statement: &Statement) -> Vec<Conflict> {
        let added = || item.options.iter().filter(|choice| choice.is_added()).map(|choice| choice.id.clone()).collect();
        let describe = |allergen: &AllergenId| {
            let describe =
                |cause| Conflict { recipe: item.recipe.clone(), options: added(), allergen: allergen.clone(), cause };
            Vec::from_iter(statement.list_causes(allergen).into_iter().rev().map(describe))
        };
        self.avoid.iter().flat_map(describe).collect()
    }

    /// Returns true if a decision covers the conflict. Only one about "contains" covers another cause.
    pub fn has_accepted(&self, conflict: &Conflict) -> bool {
        self.accepted.iter().flat_map(|acceptance| &acceptance.conflicts).any(|known| known.covers(conflict))
    }

    /// Records a decision about those of the conflicts that have none yet.
    pub fn accept(&mut self, conflicts: impl IntoIterator<Item = Conflict>, actor: &str, reason: &str, wall: u64) {
        let conflicts: BTreeSet<_> = conflicts.into_iter().filter(|conflict| !self.has_accepted(conflict)).collect();
        if !conflicts.is_empty() {
            self.accepted.push(Acceptance { conflicts, ..Acceptance::new(actor, reason, wall) });
        }
    }

    /// Adds everything in another copy. Returns true if anything was new.
    pub fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        self.avoid.extend(other.avoid.iter().cloned());
        for Acceptance { conflicts, actor, reason, wall, words } in &other.accepted {
            self.accept(conflicts.iter().cloned(), actor, reason, *wall);
            self.settle_words(words, actor, reason, *wall);
        }
        for text in &other.unread {
            if self.unread.len() < TEXTS_MAX && !self.is_settled(text) {
                self.unread.insert(text.clone());
            }
        }
        for note in &other.staff_notes {
            if self.has_room_for(note) && !self.staff_notes.contains(note) {
                self.staff_notes.push(note.clone());
            }
        }
        self.exemptions.merge(&other.exemptions);
        self.received.extend(other.received.iter().cloned());
        before != *self
    }
}

impl Acceptance {
    fn new(actor: &str, reason: &str, wall: u64) -> Self {
        let actor = format!("{actor:.200}");
        Self { conflicts: BTreeSet::new(), actor, reason: format!("{reason:.200}"), wall, words: BTreeSet::new() }
    }
}

impl Statement {
    /// Returns true if this statement about a dish without toppings can't be complete. Hardly any pizza is without an allergen, and
    /// neither a trace nor a food such as garlic counts as one.
    pub fn is_undeclared(&self, kind: DishKind) -> bool {
        let is_allergen = |tag: &AllergenId| list_covered(tag.as_str()).is_none_or(|covered| !covered.is_empty());
        kind.is_pizza() && !self.list_contained().keys().any(is_allergen)
    }

    /// One part of a dish may have traces while another is unknown, and a guest must be told both.
    fn list_causes(&self, avoided: &AllergenId) -> BTreeSet<Cause> {
        let contained = self.list_contained();
        let judge = |tag: &AllergenId| match list_covered(tag.as_str()) {
            None => Some(Cause::Unknown),
            Some(covered) if !covered.contains(&avoided.as_str()) => None,
            Some(_) if contained.contains_key(tag) => Some(Cause::Contains),
            Some(_) => Some(Cause::MayContain),
        };
        let is_unknown = self.is_unconfirmed || self.unknown.contains(avoided);
        let causes: BTreeSet<_> =
            self.allergens.iter().filter_map(judge).chain(is_unknown.then_some(Cause::Unknown)).collect();
        if causes.contains(&Cause::Contains) { [Cause::Contains].into() } else { causes }
    }
}

impl Conflict {
    /// Returns true if the item is this dish with these toppings.
    pub fn is_about(&self, item: &Item) -> bool {
        let added = item.options.iter().filter(|choice| choice.is_added()).map(|choice| choice.id.clone());
        self.recipe == item.recipe && self.options == added.collect()
    }

    /// Returns true if `other` is about the same item and allergen, and has the same cause. "Contains" covers every cause.
    pub fn covers(&self, other: &Self) -> bool {
        let is_same_item = self.recipe == other.recipe && self.options == other.options;
        is_same_item && self.allergen == other.allergen && [other.cause, Cause::Contains].contains(&self.cause)
    }
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.recipe)?;
        self.options.iter().try_for_each(|option| write!(f, " + {option}"))?;
        write!(f, "{}{}", self.cause.name_verb(), self.allergen)
    }
}

/// Reads the text that `Display` writes.
impl std::str::FromStr for Conflict {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        let find = |cause: Cause| Some((cause, text.split_once(cause.name_verb())?));
        let found = [Cause::Unknown, Cause::MayContain, Cause::Contains].into_iter().find_map(find);
        let (cause, (item, allergen)) = found.unwrap_or((Cause::Unknown, (text, "")));
        let mut ids = item.split(" + ");
        let recipe = ids.next().unwrap_or_default().parse()?;
        Ok(Self { recipe, options: ids.map(str::parse).collect::<Result<_, _>>()?, allergen: allergen.parse()?, cause })
    }
}

impl Cause {
    fn name_verb(self) -> &'static str {
        match self {
            Self::Unknown => " has no confirmed information about ",
            Self::MayContain => " may contain ",
            Self::Contains => " contains ",
        }
    }
}

/// Names the first conflicts in English, and counts the others.
pub fn describe_conflicts(conflicts: &BTreeSet<Conflict>) -> String {
    let more = conflicts.len().saturating_sub(NAMED_MAX);
    let named = conflicts.iter().take(NAMED_MAX).map(Conflict::to_string);
    named.chain((more > 0).then(|| format!("and {more} more"))).collect::<Vec<_>>().join("; ")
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
