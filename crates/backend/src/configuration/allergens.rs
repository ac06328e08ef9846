//! Keeps the details and the confirmation of allergens in head office's recipes, whichever program writes them.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use brigade_kitchen::Recipe;
use brigade_menu::Coverage;
use brigade_protocol::Id;

use super::editor::Configurations;
use super::menu::read_entry;
use crate::store::{self, Error};

const UNCONFIRMED: &str = "allergens_unconfirmed";
/// The fields that qualify a recipe's lists of allergens.
const DETAIL_FIELDS: [&str; 6] =
    [UNCONFIRMED, "allergen_details", "option_allergen_details", "free_of", "option_free_of", "allergen_law"];

type Recipes = BTreeMap<Id, Value>;

impl Configurations {
    /// Completes the recipes of a kitchen's own document, or those for all kitchens.
    pub(crate) async fn complete_recipes(&self, kitchen: Option<&Id>, new: &mut Recipes) -> Result<(), Error> {
        let mut old = self.core.store().configuration("").await?.document.recipes;
        if let Some(kitchen) = kitchen {
            old.extend(self.core.store().configuration(kitchen.as_str()).await?.document.recipes);
        }
        complete_all(new, &old);
        Ok(())
    }

    /// A repeated request is completed from its own rollout, because the configuration may have changed since.
    pub(crate) async fn complete_rollout(&self, id: &Id, new: &mut Recipes) -> Result<(), Error> {
        match self.core.store().read_with(id, |c, id| Box::pin(store::rollout_in(c, id))).await? {
            Some(known) => complete_all(new, &known.change.recipes),
            None => self.complete_recipes(None, new).await?,
        }
        Ok(())
    }
}

/// A recipe that omits `allergens_unconfirmed` keeps the old value, and its lists are made to agree with their details. An invalid recipe is
/// left to the checks.
fn complete_all(new: &mut Recipes, old: &Recipes) {
    let old: BTreeMap<&Id, Recipe> = old.iter().filter_map(|entry| Some((entry.0, read_entry(entry)?))).collect();
    let coverage = Coverage::of(old.values());
    for (id, body) in new {
        brigade_api::json::make_numbers_whole(body);
        let before = old.get(id);
        body.as_object_mut().into_iter().for_each(|fields| coverage.complete(fields, before));
        let Some(sent) = read_entry((id, body)) else { continue };
        let mut recipe = sent.clone();
        if body.get(UNCONFIRMED).is_none() {
            recipe.allergens_unconfirmed = before.is_some_and(|before| before.allergens_unconfirmed);
        }
        recipe.reconcile_allergens(before);
        if recipe != sent {
            write_allergens(&recipe, body);
        }
    }
}

/// Leaves the other fields as their author wrote them.
fn write_allergens(recipe: &Recipe, body: &mut Value) {
    let Some(fields) = body.as_object_mut() else { return };
    let written = json!(recipe);
    for name in DETAIL_FIELDS.into_iter().chain(["allergens"]) {
        match written.get(name) {
            Some(value) => fields.insert(name.to_owned(), value.clone()),
            None => fields.remove(name),
        };
    }
    for (id, option) in recipe.options.iter().filter(|(_, option)| !option.allergens.is_empty()) {
        match fields.get_mut("options").and_then(|options| options.get_mut(id.as_str())) {
            Some(Value::Object(own)) => drop(own.insert("allergens".to_owned(), json!(option.allergens))),
            Some(other) => *other = json!(option),
            None => {}
        }
    }
}
