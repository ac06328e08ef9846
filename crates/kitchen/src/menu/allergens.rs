//! Tells staff when a dish no longer declares an allergen, and records who removed it.
//!
//! `keeping` decides which removals take place.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::dish::Allergens;
use crate::ids::{AllergenId, OptionId};
use crate::message::Ending;
use crate::{Archive, Entry, Kitchen, Question, Recipe, RecipeId, people};

/// Maximum number of declarations that one incident names, so that its row and its event stay small.
pub(super) const NAMED_MAX: usize = 20;
/// Maximum number of allergens that get their own incident and audit record in one entry. The law knows 14.
const ALLERGENS_MAX: usize = 48;
/// Maximum length of the list of dishes in an audit record.
const DETAIL_CHARS_MAX: usize = 8_000;
/// Stands for the caller of an entry that has none.
pub(super) const UNKNOWN_ACTOR: &str = "(unknown)";

/// A list of allergens: that of a dish, or of one of its toppings.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Declaration {
    pub recipe: RecipeId,
    pub option: Option<OptionId>,
}

/// An allergen that one caller has removed from dishes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RemovedAllergen {
    pub allergen: AllergenId,
    /// The first lists that lost it.
    pub from: BTreeSet<Declaration>,
    /// Number of further lists that lost it.
    pub more: usize,
    pub actor: String,
}

/// The allergens that the present entry has removed.
pub(crate) type Removals = BTreeMap<AllergenId, BTreeSet<Declaration>>;

impl RemovedAllergen {
    pub(crate) fn describe(&self) -> String {
        let Self { allergen, from, more, actor } = self;
        let more = if *more > 0 { format!(" and {more} more") } else { String::new() };
        let from = list_ids(from);
        format!("{actor} removed the allergen {allergen} from {from}{more}. Check the menu, then choose `resolved`")
    }
}

impl Declaration {
    /// Returns true if a guest who orders this dish or topping is told of the allergen, or can't order it.
    fn is_safe_in(&self, recipe: &Recipe, allergen: &AllergenId) -> bool {
        let in_option = |id| recipe.options.get(id).is_none_or(|option| option.allergens.contains(allergen));
        recipe.allergens.contains(allergen) || self.option.as_ref().is_some_and(in_option)
    }
}

pub(super) fn list_ids(lists: &BTreeSet<Declaration>) -> String {
    let name = |Declaration { recipe, option }: &Declaration| {
        option.as_ref().map_or_else(|| recipe.to_string(), |option| format!("{recipe}/{option}"))
    };
    lists.iter().map(name).collect::<Vec<_>>().join(", ")
}

/// Notes the allergens that `new` lacks. A dish that has left the menu counts too, because guests remember it.
pub(super) fn note_removals(kitchen: &mut Kitchen, new: &Recipe) {
    let Some(old) = kitchen.recipes.get(&new.id) else {
        return;
    };
    // Old rows mark an unconfirmed list with a tag among the allergens. That tag must not count as a removed allergen.
    let own = old.state_allergens().allergens;
    let removals = kitchen.scratch.removed_allergens.get_or_insert_default();
    let of_options = old.options.iter().map(|(id, option)| (Some(id.clone()), &option.allergens));
    let lists: Vec<(Option<OptionId>, &Allergens)> = of_options.chain([(None, &own)]).collect();
    for (option, allergens) in lists {
        let list = Declaration { recipe: new.id.clone(), option };
        for allergen in allergens.iter().filter(|allergen| !list.is_safe_in(new, allergen)) {
            removals.entry(allergen.clone()).or_default().insert(list.clone());
        }
    }
}

/// Raises an incident for each allergen that the entry has removed, and closes those whose allergen is back.
pub(crate) fn report_removed_allergens(kitchen: &mut Kitchen, entry: &Entry, archive: &dyn Archive) {
    let Some(removals) = kitchen.scratch.removed_allergens.take() else { return };
    close_mended(kitchen);
    let caller = entry.caller_or(UNKNOWN_ACTOR);
    for (allergen, from) in removals.into_iter().take(ALLERGENS_MAX) {
        let detail = format!("{:.DETAIL_CHARS_MAX$}", list_ids(&from));
        people::record_removed_allergen(kitchen, entry, &caller, (&allergen, detail), archive);
        // Staff know of a removal that they have just decided.
        if !matches!(entry.command, crate::Command::DecideIncident { .. }) {
            ask_staff(kitchen, RemovedAllergen { allergen, from, more: 0, actor: caller.actor.clone() });
        }
    }
}

fn list_open(kitchen: &Kitchen) -> Vec<(u64, RemovedAllergen)> {
    let read = |incident: &crate::Incident| match &incident.question {
        Question::AllergenRemoved(removed) => Some((incident.id, removed.clone())),
        _ => None,
    };
    kitchen.incidents.open().filter_map(read).collect()
}

fn close_mended(kitchen: &mut Kitchen) {
    for (id, RemovedAllergen { allergen, from, more, .. }) in list_open(kitchen) {
        let is_safe = |list: &Declaration| {
            kitchen.recipes.get(&list.recipe).is_some_and(|recipe| list.is_safe_in(recipe, &allergen))
        };
        if more == 0 && from.iter().all(is_safe) {
            people::close_incident(kitchen, id, Ending::AllergenDeclared);
        }
    }
}

/// The backend sends one recipe per entry, so its removals are joined. The joined incident gets a new ID, so that an answer to the
/// earlier one can't confirm dishes that the person has not seen.
fn ask_staff(kitchen: &mut Kitchen, mut new: RemovedAllergen) {
    let is_same = |old: &RemovedAllergen| old.allergen == new.allergen && old.actor == new.actor;
    if let Some((id, old)) = list_open(kitchen).into_iter().find(|(_, old)| is_same(old)) {
        people::close_incident(kitchen, id, Ending::Replaced);
        new.from.extend(old.from);
        new.more = old.more;
    }
    new.more += new.from.len().saturating_sub(NAMED_MAX);
    new.from = new.from.into_iter().take(NAMED_MAX).collect();
    people::raise_incident(kitchen, Question::AllergenRemoved(new), None);
}

/// Asks staff to check a menu that comes from a backup. The kitchen can't know which allergens were added after the backup.
pub(crate) fn ask_about_restored_menu(kitchen: &mut Kitchen) {
    if kitchen.recipes().next().is_some() {
        people::raise_once(kitchen, Question::MenuRestored { as_of_wall: kitchen.wall() });
    }
}
