//! Applies only what the backend has changed in a recipe, so that the kitchen keeps its own prices and its removed dishes. A rollback
//! undoes those changes, and no others. Since rules version 12.

use serde::{Deserialize, Serialize};

use super::merging::{Winner, merge_recipes};
use crate::message::Denial;
use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, Recipe, RecipeId, Reply, menu};

/// Number of a recipe's changes whose rollback brings back the kitchen's own values. An older one brings back the backend's.
const REPLACED_MAX: usize = 8;

/// The backend's present version of a recipe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentRecipe {
    pub id: RecipeId,
    /// None if the backend takes the dish off the menu.
    pub recipe: Option<Box<Recipe>>,
    pub occasion: Occasion,
}

/// The reason why the backend's version differs from the last one that the kitchen remembers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Occasion {
    Change,
    Rollback,
    /// The kitchen has applied this version under older rules, which did not remember it.
    Baseline,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Followed {
    /// The backend's last version.
    sent: Recipe,
    /// Earlier versions from which the kitchen differed, oldest first.
    replaced: Vec<Replaced>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Replaced {
    sent: Recipe,
    own: Recipe,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct FollowedRecipes {
    rows: Table<RecipeId, Followed>,
}

owns_rows!(FollowedRecipes, RecipeId, Followed);

impl FollowedRecipes {
    pub(super) fn forget(&mut self, id: &RecipeId) {
        self.rows.remove(id);
    }
}

impl Kitchen {
    /// Returns false if the kitchen has applied this version already, or is to remove a dish that it never had.
    pub fn is_news(&self, SentRecipe { id, recipe, .. }: &SentRecipe) -> bool {
        match (self.followed.get(id), recipe) {
            (Some(followed), Some(recipe)) => followed.sent != **recipe,
            (Some(followed), None) => !followed.sent.is_removed,
            (None, recipe) => recipe.is_some() || self.recipes.contains(id),
        }
    }

    fn copy_recipe(&self, id: &RecipeId) -> Option<Recipe> {
        self.recipes.get(id).map(|recipe| Recipe { version: 0, ..recipe.clone() })
    }
}

pub(crate) fn follow_recipe(kitchen: &mut Kitchen, news: &SentRecipe) -> Result<Reply, Denial> {
    let sent = news.recipe.as_deref().cloned();
    // To a kitchen without the dish, all of it is new. To one that has its own, every difference is.
    let own = kitchen.copy_recipe(&news.id).or_else(|| sent.clone());
    let Some(own) = own.filter(|_| kitchen.is_news(news)) else { return Ok(Reply::Unchanged) };
    let last = kitchen.followed.get(&news.id).cloned();
    let Followed { sent: base, mut replaced } =
        last.unwrap_or_else(|| Followed { sent: own.clone(), replaced: Vec::new() });
    let sent = sent.unwrap_or_else(|| Recipe { is_removed: true, ..base.clone() });
    let new = match news.occasion {
        Occasion::Baseline => None,
        Occasion::Change => {
            let new = merge_recipes(&base, &sent, &own, Winner::Change);
            replaced.retain(|earlier| earlier.sent != base);
            replaced.extend((own != base).then_some(Replaced { sent: base, own }));
            replaced.drain(..replaced.len().saturating_sub(REPLACED_MAX));
            Some(new)
        }
        Occasion::Rollback => {
            let at = replaced.iter().position(|earlier| earlier.sent == sent).unwrap_or(replaced.len());
            let before = replaced.drain(at..).next().map_or_else(|| sent.clone(), |earlier| earlier.own);
            let after = merge_recipes(&sent, &base, &before, Winner::Change);
            Some(merge_recipes(&after, &before, &own, Winner::Own))
        }
    };
    if let Some(new) = new {
        menu::put_or_remove_recipe(kitchen, &new)?;
    }
    kitchen.followed.rows.insert(news.id.clone(), Followed { sent, replaced });
    Ok(Reply::Done)
}

/// Returns the recipe with which the kitchen is left once the backend has withdrawn its first version. `original` preceded that version.
pub(super) fn undo_following(kitchen: &Kitchen, original: &Recipe) -> Recipe {
    let original = Recipe { version: 0, ..original.clone() };
    match kitchen.followed.get(&original.id).zip(kitchen.copy_recipe(&original.id)) {
        Some((followed, own)) => merge_recipes(&followed.sent, &original, &own, Winner::Own),
        None => original,
    }
}
