//! Stores the recipes. A removed recipe keeps its row, because accepted orders may still need it.

use crate::table::{Table, owns_rows};
use crate::{Recipe, RecipeId};

/// All recipes, including removed ones.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Recipes {
    rows: Table<RecipeId, Recipe>,
}

owns_rows!(Recipes, RecipeId, Recipe);

impl Recipes {
    /// Adds or replaces a recipe. Returns its new version, or None if it is unchanged.
    pub(super) fn put(&mut self, recipe: &Recipe) -> Option<u32> {
        let before = self.get(&recipe.id);
        if before.is_some_and(|r| Recipe { version: 0, ..r.clone() } == Recipe { version: 0, ..recipe.clone() }) {
            return None;
        }
        let version = before.map_or(1, |r| r.version + 1);
        self.rows.insert(recipe.id.clone(), Recipe { version, ..recipe.clone() });
        Some(version)
    }

    /// Takes a recipe off the menu. Returns false if it was not on the menu.
    pub(super) fn remove(&mut self, id: &RecipeId) -> bool {
        let Some(recipe) = self.get(id).filter(|recipe| !recipe.is_removed).cloned() else { return false };
        self.rows.insert(id.clone(), Recipe { is_removed: true, ..recipe });
        true
    }
}
