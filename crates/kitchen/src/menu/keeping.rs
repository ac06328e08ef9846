//! Keeps each precaution that a new recipe lacks, unless its request names the removal, and asks staff whether it should go. Since rules
//! version 12.
//!
//! Every change of a recipe passes `store_recipe`, so no editor, import, rollout or rollback can avoid this.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::allergens::{Declaration, NAMED_MAX, UNKNOWN_ACTOR, list_ids};
use super::precaution::{Precaution, Setting};
use super::store_recipe;
use crate::allergens::AllergenDetails;
use crate::dish::{RecipeOption, TemperatureRange};
use crate::ids::{AllergenId, OptionId};
use crate::message::Ending;
use crate::state::table::{Table, owns_rows};
use crate::{Decision, Entry, Kitchen, Millis, Question, Recipe, RecipeId, people};

type Key = (RecipeId, Precaution);

/// A change that a request wanted, and that waits for staff.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Wish {
    setting: Setting,
    actor: String,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Wishes {
    rows: Table<Key, Wish>,
}

owns_rows!(Wishes, Key, Wish);

/// The toppings with allergens that dishes no longer offer. Two outdated copies could otherwise remove an allergen between them.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct DroppedToppings {
    rows: Table<(RecipeId, OptionId), (RecipeOption, AllergenDetails)>,
}

owns_rows!(DroppedToppings, (RecipeId, OptionId), (RecipeOption, AllergenDetails));

/// The wishes of the present entry.
pub(crate) type NewWishes = BTreeMap<Key, Setting>;

/// The change that a request wanted for a precaution.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Loosening {
    /// Remove the allergen, or declare less of it.
    Allergen(AllergenId),
    HoldingLimit {
        ms: Millis,
    },
    Temperature {
        min_c: i32,
        max_c: i32,
    },
}

/// A precaution that dishes have kept against one caller's change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptPrecaution {
    pub wanted: Loosening,
    /// The first dishes or toppings that have kept it.
    pub by: BTreeSet<Declaration>,
    /// Number of further ones. They get the next question.
    pub more: usize,
    pub actor: String,
}

impl KeptPrecaution {
    pub(crate) fn describe(&self) -> String {
        let change = match &self.wanted {
            Loosening::Allergen(allergen) => format!("remove or weaken the allergen {allergen}"),
            Loosening::HoldingLimit { ms } => format!("extend the holding limit to {} s", ms / 1_000),
            Loosening::Temperature { min_c, max_c } => format!("allow {min_c} to {max_c} °C"),
        };
        let (actor, dishes) = (&self.actor, list_ids(&self.by));
        format!(
            "A change by {actor} would {change} in {dishes}. That part was not saved. Choose `keep`, or `remove` to save it"
        )
    }
}

/// Puts the precautions that `new` may not lose back into it.
pub(super) fn keep_precautions(kitchen: &mut Kitchen, new: &mut Recipe) {
    let named = std::mem::take(&mut new.remove_precautions);
    let Some(mut old) = kitchen.recipes.get(&new.id).filter(|_| kitchen.rules().keeps_precautions()).cloned() else {
        return;
    };
    follow_toppings(kitchen, &mut old, new);
    let wishes = kitchen.scratch.wishes.get_or_insert_default();
    for precaution in &old.list_loosened(new) - &named {
        wishes.insert((new.id.clone(), precaution.clone()), new.read_precaution(&precaution));
        new.keep_precaution(&old, &precaution);
    }
    // An earlier wish was about a value that no longer exists.
    for precaution in old.list_loosened(new).into_iter().chain(new.list_loosened(&old)) {
        kitchen.wishes.rows.remove(&(new.id.clone(), precaution));
    }
}

/// Remembers the toppings that `new` drops, and adds those that it offers again to `old`.
fn follow_toppings(kitchen: &mut Kitchen, old: &mut Recipe, new: &Recipe) {
    let dropped = &mut kitchen.dropped_toppings.rows;
    for (id, option) in
        old.options.iter().filter(|(id, own)| !new.options.contains_key(*id) && !own.allergens.is_empty())
    {
        let details = old.option_allergen_details.get(id).cloned().unwrap_or_default();
        dropped.insert((old.id.clone(), id.clone()), (option.clone(), details));
    }
    for id in new.options.keys() {
        if let Some((option, details)) = dropped.remove(&(old.id.clone(), id.clone())) {
            old.options.insert(id.clone(), option);
            old.option_allergen_details.insert(id.clone(), details);
        }
    }
}

fn classify_wish((recipe, precaution): &Key, Wish { setting, actor }: &Wish) -> ((Loosening, String), Declaration) {
    let (wanted, option) = match (precaution, setting) {
        (Precaution::Allergen { option, allergen }, _) => (Loosening::Allergen(allergen.clone()), option.clone()),
        (_, Setting::Temperature(range)) => {
            let TemperatureRange { min, max } = range.unwrap_or_default();
            (Loosening::Temperature { min_c: min, max_c: max }, None)
        }
        (_, Setting::HoldingLimit(Some(ms))) => (Loosening::HoldingLimit { ms: *ms }, None),
        (_, Setting::HoldingLimit(None) | Setting::Allergen { .. }) => {
            (Loosening::HoldingLimit { ms: crate::recipe::HOLDING_MS }, None)
        }
    };
    ((wanted, actor.clone()), Declaration { recipe: recipe.clone(), option })
}

/// Stores the entry's wishes, and brings the questions up to date. A question that changes gets a new ID, so that an answer to the
/// earlier one can't cover dishes that the person has not seen.
pub(crate) fn ask_about_precautions(kitchen: &mut Kitchen, entry: &Entry) {
    let Some(new) = kitchen.scratch.wishes.take() else { return };
    let actor = entry.caller_or(UNKNOWN_ACTOR).actor;
    // A caller who saves the recipe again, with its precaution, no longer wants the removal.
    if let crate::Command::PutRecipe { recipe } = &entry.command {
        let own = kitchen.wishes.iter().filter(|((id, _), wish)| *id == recipe.id && wish.actor == actor);
        for key in Vec::from_iter(own.map(|(key, _)| key.clone())) {
            kitchen.wishes.rows.remove(&key);
        }
    }
    new.into_iter().for_each(|(key, setting)| kitchen.wishes.rows.insert(key, Wish { setting, actor: actor.clone() }));
    let mut groups = BTreeMap::<_, Vec<Declaration>>::new();
    for (group, list) in kitchen.wishes.iter().map(|(key, wish)| classify_wish(key, wish)) {
        groups.entry(group).or_default().push(list);
    }
    let ask = |((wanted, actor), lists): (_, Vec<Declaration>)| {
        let more = lists.len().saturating_sub(NAMED_MAX);
        Question::PrecautionKept(KeptPrecaution {
            wanted,
            by: lists.into_iter().take(NAMED_MAX).collect(),
            more,
            actor,
        })
    };
    let questions: Vec<Question> = groups.into_iter().map(ask).collect();
    let asked = kitchen.incidents.open().filter(|incident| matches!(incident.question, Question::PrecautionKept(_)));
    for incident in
        Vec::from_iter(asked.filter(|incident| !questions.contains(&incident.question)).map(|incident| incident.id))
    {
        people::close_incident(kitchen, incident, Ending::Replaced);
    }
    questions.into_iter().for_each(|question| people::raise_once(kitchen, question));
}

/// `Remove` covers the dishes that the question names. `Keep` can do no harm, so it also covers the further ones.
pub(crate) fn follow_precaution_decision(kitchen: &mut Kitchen, kept: &KeptPrecaution, decision: &Decision) {
    kitchen.scratch.wishes.get_or_insert_default();
    let is_covered = |(key, wish): &(&Key, &Wish)| {
        let ((wanted, actor), list) = classify_wish(key, wish);
        wanted == kept.wanted && actor == kept.actor && (*decision == Decision::Keep || kept.by.contains(&list))
    };
    for key in Vec::from_iter(kitchen.wishes.iter().filter(is_covered).map(|(key, _)| key.clone())) {
        let wish = kitchen.wishes.rows.remove(&key).filter(|_| *decision == Decision::Remove);
        let Some((wish, mut recipe)) = wish.zip(kitchen.recipes.get(&key.0).cloned()) else { continue };
        recipe.write_precaution(&key.1, wish.setting);
        recipe.remove_precautions.insert(key.1);
        let event = store_recipe(kitchen, &recipe);
        kitchen.report_change(event);
    }
}
