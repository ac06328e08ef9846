//! Finds the recipe for each dish in an export. A dish that is not on the menu gets a recipe with the menu's average times.

use std::collections::{BTreeSet, HashMap};

use unicode_normalization::UnicodeNormalization;

use crate::words::{count, list_some};
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::text::is_control;
use brigade_kitchen::{Millis, Recipe, RecipeId};

use super::rows::Sale;

/// Maximum length of a name in bytes. It is the limit for the title of a size.
const NAME_MAX: usize = 100;
/// Maximum length of a derived ID. It leaves room for a number.
const ID_MAX: usize = 40;

pub(super) struct Dishes<'a> {
    menu: &'a [Recipe],
    /// Recipes by ID and title, after `fold_name`.
    by_name: HashMap<String, RecipeId>,
    /// Recipes by dish and size, as written.
    found: HashMap<(String, String), RecipeId>,
    added: Vec<Recipe>,
    /// IDs of the recipes in `menu` and `added`.
    taken: BTreeSet<String>,
    pizzas: HashMap<RecipeId, usize>,
    /// Sizes that have no recipe of their own.
    untimed_sizes: BTreeSet<String>,
}

impl<'a> Dishes<'a> {
    pub(crate) fn new(menu: &'a [Recipe]) -> Self {
        let titles = menu.iter().rev().map(|r| (fold_name(&r.title), r.id.clone()));
        // A renamed dish keeps its ID, so another dish's title prevails over it.
        let by_name = menu.iter().rev().map(|r| (fold_name(r.id.as_str()), r.id.clone())).chain(titles).collect();
        let taken = menu.iter().map(|recipe| recipe.id.to_string()).collect();
        let (found, pizzas, untimed_sizes) = Default::default();
        Self { menu, by_name, found, added: Vec::new(), taken, pizzas, untimed_sizes }
    }

    /// Returns the recipe for a sale, and counts its pizzas.
    pub(crate) fn find_recipe(&mut self, sale: &Sale) -> RecipeId {
        let key = (sale.dish.clone(), sale.size.clone());
        let id = self.found.get(&key).cloned().unwrap_or_else(|| self.match_dish(&sale.dish, &sale.size));
        self.found.entry(key).or_insert_with(|| id.clone());
        *self.pizzas.entry(id.clone()).or_default() += sale.quantity;
        id
    }

    /// Prefers a recipe for the size, such as `funghi-large`.
    fn match_dish(&mut self, dish: &str, size: &str) -> RecipeId {
        if !size.is_empty() {
            let sized = self.by_name.get(&fold_name(&format!("{dish} {size}")));
            if let Some(id) = sized.filter(|id| self.menu.iter().any(|recipe| recipe.id == **id)) {
                return id.clone();
            }
            self.untimed_sizes.insert(size.to_owned());
        }
        let exact = self.menu.iter().map(|recipe| &recipe.id).find(|id| id.as_str() == dish);
        exact.or(self.by_name.get(&fold_name(dish))).cloned().unwrap_or_else(|| self.add_recipe(dish))
    }

    fn add_recipe(&mut self, dish: &str) -> RecipeId {
        let name = derive_id(dish, |id| self.taken.contains(id));
        let id: RecipeId = name.parse().expect("a derived ID is valid");
        let usual = average_times(self.menu);
        self.added.push(Recipe { id: id.clone(), title: dish.to_owned(), oven_program: name.clone(), ..usual });
        self.by_name.insert(fold_name(dish), id.clone());
        self.taken.insert(name);
        id
    }

    /// Returns the notes about default times and sizes.
    pub(crate) fn describe(&self) -> impl Iterator<Item = String> {
        let sizes = list_some(self.untimed_sizes.iter().cloned());
        let sizes = format!("Sizes ({sizes}) do not change the times. For that, add a recipe such as funghi-large.");
        self.describe_added().into_iter().chain((!self.untimed_sizes.is_empty()).then_some(sizes))
    }

    fn describe_added(&self) -> Option<String> {
        let usual = self.added.first()?;
        let [prep, bake, finish] = [usual.prep_ms, usual.bake_ms, usual.finish_ms].map(|ms| ms as f64 / 1_000.0);
        let mut added: Vec<&Recipe> = self.added.iter().collect();
        added.sort_by_key(|recipe| std::cmp::Reverse(self.pizzas[&recipe.id]));
        Some(format!(
            "Not on the menu: {} with {} ({}). They get default times: prep {prep} s, bake {bake} s, finish {finish} s. \
             Set their times with --menu, or leave them out with --ignore.",
            count(added.len(), "dish"),
            count(added.iter().map(|recipe| self.pizzas[&recipe.id]).sum(), "pizza"),
            list_some(added.iter().map(|recipe| recipe.title.clone())),
        ))
    }

    pub(crate) fn into_added(self) -> Vec<Recipe> {
        self.added
    }
}

fn average_times(menu: &[Recipe]) -> Recipe {
    let mean = |of: fn(&Recipe) -> Millis| menu.iter().map(of).sum::<Millis>() / menu.len().max(1) as u64;
    Recipe {
        prep_ms: mean(|r| r.prep_ms),
        transfer_ms: mean(|r| r.transfer_ms),
        bake_ms: mean(|r| r.bake_ms),
        window_ms: mean(|r| r.window_ms),
        stale_ms: mean(|r| r.stale_ms),
        finish_ms: mean(|r| r.finish_ms),
        ..built_in_menu().remove(0)
    }
}

/// Returns a valid ID that resembles `name`, and for which `is_taken` is false.
pub fn derive_id(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let ascii = name.nfkd().filter(char::is_ascii).collect::<String>().to_lowercase();
    let words: Vec<&str> = ascii.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|w| !w.is_empty()).collect();
    let stem: String =
        if words.is_empty() { "item".to_owned() } else { words.join("-").chars().take(ID_MAX).collect() };
    let numbered = (2..u32::MAX).map(|n| format!("{stem}-{n}"));
    [stem.clone()].into_iter().chain(numbered).find(|id| !is_taken(id)).expect("there are more numbers than names")
}

/// Returns a form in which names are equal if they differ only in case, spaces, punctuation or Unicode composition.
pub(super) fn fold_name(name: &str) -> String {
    let folded: String = name.nfkc().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect();
    if folded.is_empty() { name.to_owned() } else { folded }
}

/// Returns a name that is safe to print and to use as a title: one short line without control characters.
pub(super) fn clean_name(name: &str) -> String {
    let words = name.split(|c: char| is_control(c) || c.is_whitespace()).filter(|word| !word.is_empty());
    let mut name = words.collect::<Vec<_>>().join(" ");
    if !name.is_ascii() {
        name = name.nfc().collect();
    }
    name.truncate(name.floor_char_boundary(NAME_MAX));
    name
}
