//! Carries a topping's added allergens to the dishes that have left the menu.
//!
//! Each recipe has its own copy of a topping. Nobody can edit a removed recipe, but orders still use it.

use std::collections::BTreeMap;

use super::store_recipe;
use crate::allergens::Statement;
use crate::ids::OptionId;
use crate::{Kitchen, Recipe};

/// The toppings that have gained an allergen in the present entry.
pub(crate) type Corrections = BTreeMap<OptionId, Statement>;

/// Notes the toppings in which a recipe that is about to be stored declares more than before.
pub(super) fn note_corrections(kitchen: &mut Kitchen, new: &Recipe) {
    if new.is_removed {
        return;
    }
    for id in new.options.keys() {
        let old = kitchen.recipes.get(&new.id).and_then(|old| old.state_option_allergens(id)).unwrap_or_default();
        if let Some(own) = new.state_option_allergens(id).filter(|own| !own.list_added(&old).is_empty()) {
            kitchen.scratch.corrections.entry(id.clone()).or_default().merge(&own);
        }
    }
}

pub(crate) fn correct_removed_dishes(kitchen: &mut Kitchen) {
    let corrections = std::mem::take(&mut kitchen.scratch.corrections);
    if corrections.is_empty() {
        return;
    }
    let removed = kitchen.recipes.values().filter(|recipe| recipe.is_removed);
    for recipe in removed.filter_map(|recipe| correct_toppings(recipe, &corrections)).collect::<Vec<_>>() {
        store_recipe(kitchen, &recipe);
    }
}

/// Returns None if the recipe already declares everything.
fn correct_toppings(old: &Recipe, corrections: &Corrections) -> Option<Recipe> {
    let mut new = None;
    for (id, correction) in old.options.keys().filter_map(|id| corrections.get_key_value(id)) {
        let mut own = old.state_option_allergens(id)?;
        if !correction.list_added(&own).is_empty() {
            let recipe = new.get_or_insert_with(|| old.clone());
            recipe.option_free_of.insert(id.clone(), own.list_free());
            own.merge(correction);
            recipe.options.get_mut(id)?.allergens = own.allergens;
            recipe.option_allergen_details.insert(id.clone(), own.details);
        }
    }
    new
}
