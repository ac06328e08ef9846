//! Changes many recipes, or counts many ingredients, in one step: either all of it takes effect, or nothing.
//!
//! A large menu does not fit in one log entry. Its parts are staged first, and have no effect until the draft is saved.

use serde::{Deserialize, Serialize};

use super::{Article, announce_change, check_recipe, knows_article, remove_recipe, store_recipe};
use crate::ids::IngredientId;
use crate::message::{Denial, Detail};
use crate::state::table::{Table, owns_rows};
use crate::{Event, Kitchen, Recipe, RecipeId, Refusal, Reply, Rules};

/// Maximum number of staged parts. It bounds the state that an abandoned draft leaves behind.
pub const PARTS_MAX: u32 = 512;
/// Maximum number of events about single recipes, so that an import does not flood the logs.
const EVENTS_MAX: usize = 200;

/// A change to several recipes or ingredients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MenuEdit {
    /// Stores a part of a draft. Parts are numbered from 0, and the first one discards any earlier draft.
    Stage {
        draft: u64,
        number: u32,
        part: MenuPart,
    },
    /// Applies `staged` parts of a draft and then `last`, if the menu still has this revision.
    Save {
        draft: u64,
        staged: u32,
        last: MenuPart,
        revision: u64,
    },
    Count(Vec<Count>),
}

/// Recipes to add or replace, and recipes to take off the menu.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MenuPart {
    pub recipes: Vec<Recipe>,
    pub removed: Vec<RecipeId>,
}

/// The counted stock of an ingredient. A value that is None stays as it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Count {
    pub ingredient: IngredientId,
    pub level: Option<u64>,
    pub low: Option<u64>,
    pub unit: Option<String>,
}

/// The staged parts, by draft and number. All belong to one draft.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Drafts {
    rows: Table<(u64, u32), MenuPart>,
}

owns_rows!(Drafts, (u64, u32), MenuPart);

impl MenuEdit {
    /// Returns the oldest rules version that supports this edit.
    pub(crate) fn since(&self) -> Rules {
        match self {
            Self::Stage { part, .. } | Self::Save { last: part, .. } => {
                part.recipes.iter().map(Recipe::since).fold(Rules::OLDEST, Rules::max)
            }
            Self::Count(_) => Rules::OLDEST,
        }
    }

    /// Returns the action and the object for the audit log. Staging changes nothing, so it is not recorded.
    pub(crate) fn describe(&self) -> Option<(&'static str, String)> {
        match self {
            Self::Stage { .. } => None,
            Self::Save { .. } => Some(("put_menu", "menu/document".to_owned())),
            Self::Count(_) => Some(("count_ingredients", "ingredients".to_owned())),
        }
    }
}

pub(crate) fn edit_menu(kitchen: &mut Kitchen, edit: &MenuEdit) -> Result<Reply, Denial> {
    match edit {
        MenuEdit::Stage { draft, number, part } => stage_part(kitchen, *draft, *number, part),
        MenuEdit::Save { draft, staged, last, revision } => save_draft(kitchen, *draft, *staged, last, *revision),
        MenuEdit::Count(counts) => count_ingredients(kitchen, counts),
    }
}

fn stage_part(kitchen: &mut Kitchen, draft: u64, number: u32, part: &MenuPart) -> Result<Reply, Denial> {
    if number == 0 {
        kitchen.drafts.rows.clear();
    } else if number >= PARTS_MAX || !kitchen.drafts.contains(&(draft, number - 1)) {
        return Err(Refusal::MenuChanged.into());
    }
    kitchen.drafts.rows.insert((draft, number), part.clone());
    Ok(Reply::Done)
}

fn save_draft(kitchen: &mut Kitchen, draft: u64, staged: u32, last: &MenuPart, revision: u64) -> Result<Reply, Denial> {
    let parts: Option<Vec<MenuPart>> =
        (0..staged).map(|number| kitchen.drafts.get(&(draft, number)).cloned()).collect();
    let parts = parts.filter(|_| revision == kitchen.recipes.revision()).ok_or(Refusal::MenuChanged)?;
    let recipes = || parts.iter().chain([last]).flat_map(|part| &part.recipes);
    recipes().try_for_each(|recipe| check_recipe(kitchen, recipe))?;
    kitchen.drafts.rows.clear();
    let events: Vec<Event> = recipes().filter_map(|recipe| store_recipe(kitchen, recipe)).collect();
    let removed =
        parts.iter().chain([last]).flat_map(|part| &part.removed).filter(|id| remove_recipe(kitchen, id)).count();
    if events.is_empty() && removed == 0 {
        return Ok(Reply::Unchanged);
    }
    kitchen.recipes.measure_portions();
    let change = kitchen.store_text(Detail::MenuSaved { changed: events.len(), removed });
    events.into_iter().take(EVENTS_MAX).for_each(|event| kitchen.event(event));
    kitchen.event(Event::MenuChanged { article: "menu".to_owned(), change });
    Ok(Reply::Done)
}

fn count_ingredients(kitchen: &mut Kitchen, counts: &[Count]) -> Result<Reply, Denial> {
    let (mut stock, mut changed) = (kitchen.stock.clone(), Vec::new());
    for count in counts {
        let article = Article::Ingredient(count.ingredient.clone());
        if !kitchen.recipes.portions().contains_key(&count.ingredient) && !knows_article(kitchen, &article) {
            return Err(Refusal::NotOnMenu { article }.into());
        }
        changed.extend(stock.recount(count)?.map(|level| (article, level)));
    }
    kitchen.stock = stock;
    changed.iter().for_each(|(article, level)| announce_change(kitchen, article, Detail::Counted { level: *level }));
    Ok(if changed.is_empty() { Reply::Unchanged } else { Reply::Done })
}
