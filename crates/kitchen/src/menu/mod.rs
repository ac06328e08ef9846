//! Manages the menu: options, allergens, ingredients and what is marked as sold out.
//!
//! An order is accepted only if its ingredients can be reserved (`admission`). A pizza is started only if the robot has the ingredients for
//! it (`supply`). The first effect of a shortage is therefore that new orders are refused. An accepted order may be delayed or returned to
//! the backend, but never fails because of a shortage.

mod admission;
mod allergens;
mod contents;
mod corrections;
mod demand;
mod edits;
mod invariants;
mod keeping;
mod marks;
mod outlook;
mod precaution;
mod prices;
mod recipes;
mod refills;
mod statements;
mod stock;
mod supply;

// Entry points for other folders.
pub(crate) use admission::{admit_items, check_available, count_pizzas_left};
pub(crate) use allergens::{Removals, ask_about_restored_menu, report_removed_allergens};
pub(crate) use contents::find_details;
pub(crate) use corrections::{Corrections, correct_removed_dishes};
pub(crate) use edits::{Drafts, edit_menu};
pub(crate) use keeping::{DroppedToppings, NewWishes, Wishes, ask_about_precautions, follow_precaution_decision};
pub(crate) use outlook::forecast_stock;
pub(crate) use refills::{list_free_stock, review_stock};
pub(crate) use stock::{consume_ingredients, find_level, list_preparations, sum_reserved};
pub(crate) use supply::{can_supply, has_ingredients};

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{DeliveryId, IngredientId, OptionId};
use crate::message::{Denial, Detail};
use crate::{Event, Kitchen, Recipe, RecipeId, Refusal, Reply, devices, orders, schedule};

pub use admission::{SoldOutCause, Unavailable};
pub use allergens::{Declaration, RemovedAllergen};
pub use contents::Details;
pub(crate) use demand::Demand;
pub use edits::{Count, MenuEdit, MenuPart, PARTS_MAX};
pub(crate) use invariants::{demand_matches_pizzas, pizzas_match_items, shortages_are_reported};
pub use keeping::{KeptPrecaution, Loosening};
pub use marks::Mark;
pub(crate) use marks::Marks;
pub use outlook::Outlook;
pub use precaution::Precaution;
pub(crate) use recipes::Recipes;
pub(crate) use refills::Refills;
pub use refills::{Refill, Urgency};
pub(crate) use stock::Inventory;

/// A manual change to the menu or the stock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MenuChange {
    /// Marks a recipe, option or ingredient as sold out. New orders that need it are refused, but accepted orders are still made.
    MarkSoldOut {
        article: Article,
        mark: Mark,
    },
    MarkAvailable {
        article: Article,
    },
    /// Takes a recipe off the menu. Accepted orders are still made.
    RemoveRecipe {
        recipe: RecipeId,
    },
    /// Sets the kitchen's total stock of an ingredient. If `low` is None, the low-stock threshold is unchanged.
    CountStock {
        ingredient: IngredientId,
        level: u64,
        low: Option<u64>,
    },
    ForgetCount {
        ingredient: IngredientId,
    },
    AddDelivery {
        ingredient: IngredientId,
        delivery: DeliveryId,
        amount: u64,
    },
}

/// Anything that can be sold out: a recipe, an option or an ingredient.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Article {
    Recipe(RecipeId),
    /// An option or a size.
    Option(OptionId),
    Ingredient(IngredientId),
}

impl Article {
    /// Returns the kind and the ID.
    pub fn split(&self) -> (&'static str, &str) {
        match self {
            Self::Recipe(id) => ("recipe", id.as_str()),
            Self::Option(id) => ("option", id.as_str()),
            Self::Ingredient(id) => ("ingredient", id.as_str()),
        }
    }

    fn is_part_of(&self, recipe: &Recipe) -> bool {
        match self {
            Self::Recipe(id) => recipe.id == *id,
            Self::Option(id) => recipe.options.contains_key(id) || recipe.sizes.contains_key(id),
            Self::Ingredient(id) => recipe.list_portions().any(|uses| uses.contains_key(id)),
        }
    }
}

impl fmt::Display for Article {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, id) = self.split();
        write!(f, "{kind} {id}")
    }
}

impl MenuChange {
    /// Returns the action, object and detail for the audit log.
    pub(crate) fn describe(&self) -> (&'static str, String, Detail) {
        let (action, detail) = match self {
            Self::MarkSoldOut { .. } => ("mark_sold_out", Detail::SoldOut),
            Self::MarkAvailable { .. } => ("mark_available", Detail::Available),
            Self::RemoveRecipe { .. } => ("remove_recipe", Detail::Removed),
            Self::CountStock { level, .. } => ("count_stock", Detail::Counted { level: *level }),
            Self::ForgetCount { .. } => ("forget_count", Detail::NoLongerCounted),
            Self::AddDelivery { delivery, amount, .. } => {
                ("add_delivery", Detail::StockDelivery { delivery: delivery.clone(), amount: *amount })
            }
        };
        let article = self.article();
        let (kind, id) = article.split();
        (action, format!("{kind}s/{id}"), detail)
    }

    fn article(&self) -> Article {
        match self {
            Self::MarkSoldOut { article, .. } | Self::MarkAvailable { article } => article.clone(),
            Self::RemoveRecipe { recipe } => Article::Recipe(recipe.clone()),
            Self::CountStock { ingredient, .. }
            | Self::ForgetCount { ingredient }
            | Self::AddDelivery { ingredient, .. } => Article::Ingredient(ingredient.clone()),
        }
    }
}

pub(crate) fn change_menu(kitchen: &mut Kitchen, change: &MenuChange) -> Result<Reply, Denial> {
    let article = change.article();
    if !knows_article(kitchen, &article) {
        return Err(Refusal::NotOnMenu { article }.into());
    }
    let is_changed = match change {
        MenuChange::MarkSoldOut { article, mark } => kitchen.marks.set(article, *mark, kitchen.wall())?,
        MenuChange::MarkAvailable { article } => kitchen.marks.remove(article),
        MenuChange::RemoveRecipe { recipe } => {
            let is_removed = remove_recipe(kitchen, recipe);
            kitchen.recipes.measure_portions();
            is_removed
        }
        MenuChange::CountStock { ingredient, level, low } => kitchen.stock.count(ingredient, *level, *low)?,
        MenuChange::ForgetCount { ingredient } => kitchen.stock.forget(ingredient),
        MenuChange::AddDelivery { ingredient, delivery, amount } => {
            kitchen.stock.add_delivery(ingredient, delivery, *amount, stock::find_level(kitchen, ingredient))?
        }
    };
    if !is_changed {
        return Ok(Reply::Unchanged);
    }
    announce_change(kitchen, &article, change.describe().2);
    Ok(Reply::Done)
}

fn announce_change(kitchen: &mut Kitchen, article: &Article, change: Detail) {
    // The event is stored, so it must not depend on how an article is displayed.
    let (kind, id) = article.split();
    kitchen.event(Event::MenuChanged { article: format!("{kind} {id}"), change: kitchen.store_text(change) });
}

/// Returns true if this recipe, option or ingredient is known. Unknown IDs are rejected in order to catch typos and to limit the number
/// of stored rows.
fn knows_article(kitchen: &Kitchen, article: &Article) -> bool {
    let is_counted = matches!(article, Article::Ingredient(id) if kitchen.stock.contains(id));
    is_counted || kitchen.marks.contains(article) || kitchen.recipes.values().any(|recipe| article.is_part_of(recipe))
}

pub(crate) fn put_recipe(kitchen: &mut Kitchen, recipe: &Recipe) -> Result<Reply, Denial> {
    check_recipe(kitchen, recipe)?;
    let event = store_recipe(kitchen, recipe);
    kitchen.recipes.measure_portions();
    Ok(kitchen.report_change(event))
}

/// Like `put_recipe`, for a recipe that is on the menu or not, as its `is_removed` says.
pub(crate) fn put_or_remove_recipe(kitchen: &mut Kitchen, recipe: &Recipe) -> Result<Reply, Denial> {
    if !recipe.is_removed {
        return put_recipe(kitchen, recipe);
    }
    // A dish must be able to leave the menu even if no oven can bake it.
    recipe.validate()?;
    contents::check_ordered_kind(kitchen, recipe)?;
    contents::check_ordered_options(kitchen, recipe)?;
    let reply = change_menu(kitchen, &MenuChange::RemoveRecipe { recipe: recipe.id.clone() })?;
    Ok(store_recipe(kitchen, recipe).map_or(reply, |event| kitchen.report_change(Some(event))))
}

/// Checks that this kitchen can take a recipe now.
pub(crate) fn check_recipe(kitchen: &Kitchen, recipe: &Recipe) -> Result<(), Denial> {
    recipe.validate()?;
    kitchen.check_new_id(recipe.id.as_str())?;
    devices::check_bake(kitchen, recipe)?;
    recipe.list_timed_sizes().values().try_for_each(|sized| devices::check_bake(kitchen, sized))?;
    contents::check_ordered_kind(kitchen, recipe)?;
    contents::check_ordered_options(kitchen, recipe)
}

/// Returns the event for the change, or None if the recipe is unchanged.
fn store_recipe(kitchen: &mut Kitchen, recipe: &Recipe) -> Option<Event> {
    let recipe = &mut recipe.clone();
    recipe.reconcile_allergens(kitchen.recipes.get(&recipe.id));
    keeping::keep_precautions(kitchen, recipe);
    orders::allergies::note_recipe(kitchen, recipe);
    corrections::note_corrections(kitchen, recipe);
    allergens::note_removals(kitchen, recipe);
    let version = kitchen.recipes.put(recipe)?;
    kitchen.pizzas.recipes_changed();
    orders::update_contents(kitchen, &recipe.id);
    orders::update_sides(kitchen, recipe);
    Some(Event::RecipeChanged { recipe: recipe.id.to_string(), version })
}

fn remove_recipe(kitchen: &mut Kitchen, id: &RecipeId) -> bool {
    let is_removed = kitchen.recipes.remove(id);
    if is_removed {
        kitchen.marks.remove(&Article::Recipe(id.clone()));
    }
    is_removed
}

/// Removes expired marks, and sets a timer for the next expiry.
pub(crate) fn expire_marks(kitchen: &mut Kitchen) {
    for article in kitchen.marks.expire(kitchen.wall()) {
        announce_change(kitchen, &article, Detail::Available);
    }
    if let Some(next) = kitchen.marks.next_expiry() {
        schedule::replan_in(kitchen, next - kitchen.wall());
    }
}
