//! A whole menu as its owner edits it: one document with shared sizes and toppings, or a spreadsheet.
//!
//! Kitchens and the main backend store only recipes. This crate converts between recipes and the owner's forms, and reviews a change before
//! it is saved. It stores nothing, and its functions may run for a second on a large menu.

#![warn(unreachable_pub)]

mod changes;
mod coverage;
mod document;
mod losses;
mod review;
mod schemas;
mod settings;
mod sheet;
mod statements;
mod values;
mod warnings;
pub mod xlsx;

use std::collections::BTreeMap;

use brigade_kitchen::{Recipe, RecipeId};

pub use changes::{describe_details, describe_prices};
pub use coverage::{Coverage, find_law};
pub use document::{describe_menu, describe_recipe, encode_without_prices, expand_menu};
pub use losses::Losses;
pub use review::Review;
pub use schemas::describe_entries;
pub use settings::{AllSettings, SettingsBody};
pub use sheet::{export_menu, find_entry, is_workbook, read_spreadsheet};
pub use values::{Ambiguity, Names, format_allergens, read_allergens, read_price};
pub use warnings::{list_warnings, warn_of_kept};

/// Maximum size of a spreadsheet or a menu document, in bytes.
pub const FILE_BYTES_MAX: usize = 8 << 20;
/// Maximum number of dishes on a menu.
pub const DISHES_MAX: usize = 5_000;
/// Maximum size of all recipes, each with its own copy of its sizes and toppings. Each replica keeps them in memory.
pub(crate) const RECIPES_BYTES_MAX: usize = 12 << 20;

/// Recipes by ID. Their versions are 0, so that equal recipes compare as equal.
pub type Menu = BTreeMap<RecipeId, Recipe>;

pub fn collect_menu(recipes: impl IntoIterator<Item = Recipe>) -> Menu {
    recipes.into_iter().map(|recipe| (recipe.id.clone(), Recipe { version: 0, ..recipe })).collect()
}

/// Number of names that a brief list shows.
const NAMES_MAX: usize = 5;

/// Returns the first names, followed by the number of the others: `A, B, C, D, E (+27)`.
fn list_briefly(names: &[impl AsRef<str>]) -> String {
    list_names(names, NAMES_MAX)
}

fn list_names(names: &[impl AsRef<str>], max: usize) -> String {
    let shown = names.iter().take(max).map(AsRef::as_ref).collect::<Vec<_>>().join(", ");
    if names.len() > max { format!("{shown} (+{})", names.len() - max) } else { shown }
}

fn name_recipe(recipe: &Recipe) -> &str {
    if recipe.title.is_empty() { recipe.id.as_str() } else { &recipe.title }
}
