//! Stores the recipes. A removed recipe keeps its row, because accepted orders may still need it.

use std::collections::BTreeMap;

use crate::dish::Amounts;
use crate::ids::OptionId;
use crate::state::table::{Table, owns_rows};
use crate::{Item, Pizza, Recipe, RecipeId};

/// All recipes, including removed ones. The other fields are derived from the rows, so that no log entry has to visit a large menu.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Recipes {
    rows: Table<RecipeId, Recipe>,
    timed_sizes: BTreeMap<RecipeId, BTreeMap<OptionId, Recipe>>,
    /// The largest amount of each ingredient that a recipe, a size or an option on the menu uses.
    portions: Amounts,
}

owns_rows!(Recipes, RecipeId, Recipe);

impl Recipes {
    /// Returns the recipe with the times of a size. Don't use the result to look up ingredients or options.
    pub(crate) fn for_size(&self, id: &RecipeId, size: Option<&OptionId>) -> Option<&Recipe> {
        size.and_then(|size| self.timed_sizes.get(id)?.get(size)).or_else(|| self.get(id))
    }

    pub(crate) fn for_item(&self, item: &Item) -> Option<&Recipe> {
        self.for_size(&item.recipe, item.size.as_ref())
    }

    pub(crate) fn for_pizza(&self, pizza: &Pizza) -> Option<&Recipe> {
        self.for_size(&pizza.recipe, pizza.size())
    }

    pub(crate) fn is_side(&self, item: &Item) -> bool {
        self.get(&item.recipe).is_some_and(|recipe| !recipe.kind.is_pizza())
    }

    pub(crate) fn count_pizzas(&self, items: &[Item]) -> usize {
        items.iter().filter(|item| !self.is_side(item)).count()
    }

    pub(super) fn portions(&self) -> &Amounts {
        &self.portions
    }

    /// Returns a number that grows with each change of a recipe, and with each removal.
    pub(crate) fn revision(&self) -> u64 {
        self.values().map(|recipe| 2 * u64::from(recipe.version) + u64::from(recipe.is_removed)).sum()
    }

    /// Adds or replaces a recipe. Returns its new version, or None if it is unchanged. Call `measure_portions` afterwards.
    pub(super) fn put(&mut self, recipe: &Recipe) -> Option<u32> {
        let before = self.get(&recipe.id);
        if before.is_some_and(|r| Recipe { version: 0, ..r.clone() } == Recipe { version: 0, ..recipe.clone() }) {
            return None;
        }
        let version = before.map_or(1, |r| r.version + 1);
        self.rows.insert(recipe.id.clone(), Recipe { version, ..recipe.clone() });
        self.index_sizes(&recipe.id);
        Some(version)
    }

    /// Takes a recipe off the menu. Returns false if it was not on the menu. Call `measure_portions` afterwards.
    pub(super) fn remove(&mut self, id: &RecipeId) -> bool {
        let Some(recipe) = self.get(id).filter(|recipe| !recipe.is_removed).cloned() else { return false };
        self.rows.insert(id.clone(), Recipe { is_removed: true, ..recipe });
        self.index_sizes(id);
        true
    }

    /// Builds the derived fields after the rows have been loaded.
    pub(crate) fn derive(&mut self) {
        self.keys().cloned().collect::<Vec<_>>().iter().for_each(|id| self.index_sizes(id));
        self.measure_portions();
    }

    pub(super) fn measure_portions(&mut self) {
        self.portions.clear();
        for (id, amount) in
            self.rows.values().filter(|recipe| !recipe.is_removed).flat_map(Recipe::list_portions).flatten()
        {
            if self.portions.get(id).is_none_or(|largest| largest < amount) {
                self.portions.insert(id.clone(), *amount);
            }
        }
    }

    fn index_sizes(&mut self, id: &RecipeId) {
        match self.get(id).map(Recipe::list_timed_sizes).filter(|sizes| !sizes.is_empty()) {
            Some(sizes) => self.timed_sizes.insert(id.clone(), sizes),
            None => self.timed_sizes.remove(id),
        };
    }
}
