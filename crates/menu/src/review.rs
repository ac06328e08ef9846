//! Checks a menu before it is saved, and compares it with the present one.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use brigade_api::Message;
use brigade_api::menu::{Fields, MenuDocument, MenuFinding, MenuPreview};
use brigade_api::menu_reading::{ImportPreview, Reading};
use brigade_kitchen::backend::configuration::{Fault, check_recipe, read_recipe};
use brigade_kitchen::{Recipe, RecipeId, Rules};

use crate::coverage::LAW;
use crate::document::{Shared, describe_recipe, expand_dish, measure_dishes, measure_recipes};
use crate::sheet::Record;
use crate::values::read_title;
use crate::{Coverage, DISHES_MAX, Menu, RECIPES_BYTES_MAX, changes, list_briefly, name_recipe, warnings};

/// A larger dish is refused before it is read, because that copies it several times. No log entry has room for it.
const DISH_BYTES_MAX: usize = 256 << 10;
/// Maximum number of errors, and of warnings, in a preview.
pub(crate) const FINDINGS_MAX: usize = 100;

/// A checked change of a menu. It may be saved only if it has no errors.
#[derive(Default)]
pub struct Review {
    /// The recipes that are new or differ.
    pub changed: Vec<Recipe>,
    pub removed: Vec<RecipeId>,
    pub errors: Vec<MenuFinding>,
    pub warnings: Vec<MenuFinding>,
    pub(crate) document: MenuDocument,
    /// The row of each dish, if the menu comes from a file.
    pub(crate) rows: BTreeMap<String, Record>,
    pub(crate) reading: Reading,
}

impl Review {
    /// Reviews a document that is to replace the menu `present`.
    pub fn new(present: &Menu, document: MenuDocument) -> Self {
        Self { document, ..Self::default() }.check(present)
    }

    pub(crate) fn check(mut self, present: &Menu) -> Self {
        let sizes = Vec::from_iter(measure_dishes(&self.document));
        let oversized = sizes.iter().find(|(_, bytes)| *bytes > DISH_BYTES_MAX).map(|(id, _)| (*id).clone());
        let total_bytes: usize = sizes.iter().map(|(_, bytes)| bytes).sum();
        if self.document.dishes.len() > DISHES_MAX {
            self.errors.push(Message::new("import.too_many_dishes").with("max", DISHES_MAX).into());
        } else if total_bytes > RECIPES_BYTES_MAX {
            self.errors.push(Message::new("import.menu_too_large").with("max", RECIPES_BYTES_MAX >> 20).into());
        } else if let Some(id) = oversized {
            let why = format!("it is larger than {} KiB", DISH_BYTES_MAX >> 10);
            self.errors.push(self.blame(&id, &Fault { field: String::new(), why }));
        } else if self.errors.is_empty() {
            self.read_recipes(present);
            self.removed =
                present.keys().filter(|id| !self.document.dishes.contains_key(id.as_str())).cloned().collect();
            self.warnings.splice(0..0, warnings::compare_menus(present, &self.changed, &self.removed));
            self.warnings.extend(find_unused(&self.document));
        }
        self.errors.truncate(FINDINGS_MAX);
        self.warnings.truncate(FINDINGS_MAX);
        self
    }

    fn read_recipes(&mut self, present: &Menu) {
        let known: BTreeMap<&str, &Recipe> = present.iter().map(|(id, recipe)| (id.as_str(), recipe)).collect();
        let coverage = Coverage::of(present.values());
        for (id, dish) in &self.document.dishes {
            let (mut fields, before) = (expand_dish(dish, &self.document), known.get(id.as_str()).copied());
            // A recipe that stays as it is needs no check. It may be older than one of the checks.
            if before.is_some_and(|recipe| describe_recipe(recipe) == fields) {
                continue;
            }
            coverage.complete(&mut fields, before);
            match read_dish(id, fields, before) {
                Ok(recipe) if before.is_some_and(|old| is_as_stored(&recipe, old, dish)) => {}
                Ok(recipe) => self.changed.push(recipe),
                Err(fault) => self.errors.push(self.blame(id, &fault)),
            }
        }
    }

    /// Expresses the allergens in the fields that a kitchen with these rules has, so that an import works during an upgrade.
    pub fn fit_allergens_to(&mut self, present: &Menu, rules: Rules) {
        self.changed.iter_mut().for_each(|recipe| recipe.fit_allergens_to(rules));
        self.changed.retain(|recipe| present.get(&recipe.id) != Some(recipe));
    }

    /// Lets each dish lose the precautions that a request names.
    pub fn remove_precautions(&mut self, named: &BTreeMap<String, Vec<String>>) -> Result<(), String> {
        for recipe in &mut self.changed {
            let own = named.get(recipe.id.as_str()).into_iter().flatten();
            recipe.remove_precautions = own.map(|name| name.parse()).collect::<Result<_, _>>()?;
        }
        Ok(())
    }

    /// Adds an error for each changed recipe that `check` refuses.
    pub fn check_each(&mut self, check: impl Fn(&Recipe) -> Result<(), String>) {
        let refuse = |recipe: &Recipe| {
            let why = check(recipe).err()?;
            Some(self.blame(recipe.id.as_str(), &Fault { field: String::new(), why }))
        };
        let errors: Vec<_> =
            self.changed.iter().filter_map(refuse).take(FINDINGS_MAX.saturating_sub(self.errors.len())).collect();
        self.errors.extend(errors);
    }

    fn blame(&self, id: &str, Fault { field, why }: &Fault) -> MenuFinding {
        let dish = read_title(id, &self.document.dishes[id]);
        let reason = if field.is_empty() || why.contains(field) { why.clone() } else { format!("{field}: {why}") };
        let message = Message::new("import.invalid_dish")
            .with("dish", format!("{dish:.100}"))
            .with("reason", format!("{reason:.300}"));
        match self.rows.get(id) {
            Some(row) => row.blame_field(field, message),
            None => message.into(),
        }
    }

    /// Returns the size in JSON of all recipes after the change.
    pub fn measure_bytes(&self) -> usize {
        measure_recipes(&self.document)
    }

    pub fn is_unchanged(&self) -> bool {
        self.changed.is_empty() && self.removed.is_empty()
    }

    /// Returns the errors as one text, or None if there are none.
    pub fn describe_errors(&self) -> Option<String> {
        let texts: Vec<String> = self.errors.iter().map(ToString::to_string).collect();
        (!texts.is_empty()).then(|| list_briefly(&texts))
    }

    /// Like `into_preview`, and also says how the file was read.
    pub fn into_import_preview(mut self, present: &Menu, revision: u64) -> ImportPreview {
        let mut whole = ImportPreview::default();
        whole.reading = std::mem::take(&mut self.reading);
        whole.preview = self.into_preview(present, revision);
        whole
    }

    /// Describes the change. `present` must be the menu that was reviewed, and `revision` its revision.
    pub fn into_preview(self, present: &Menu, revision: u64) -> MenuPreview {
        let mut preview =
            MenuPreview { revision, errors: self.errors, warnings: self.warnings, ..MenuPreview::default() };
        if preview.errors.is_empty() {
            let added = self.changed.iter().filter(|recipe| !present.contains_key(&recipe.id));
            preview.added = added.map(|recipe| recipe.id.to_string()).collect();
            preview.removed = self.removed.iter().map(|id| name_recipe(&present[id]).to_owned()).collect();
            (preview.changes, preview.more_changes) = changes::list_differences(present, &self.changed);
            let list_loosened = |new: &Recipe| {
                let loosened = Vec::from_iter(present.get(&new.id)?.list_loosened(new).iter().map(ToString::to_string));
                (!loosened.is_empty()).then(|| (new.id.to_string(), loosened))
            };
            preview.precautions = self.changed.iter().filter_map(list_loosened).collect();
            preview.menu = self.document;
        }
        preview
    }
}

/// Returns true if `new` differs at most in the law that it has taken from the menu.
fn is_as_stored(new: &Recipe, old: &Recipe, sent: &Fields) -> bool {
    let allergen_law = if sent.contains_key(LAW) { new.allergen_law } else { old.allergen_law };
    *old == Recipe { allergen_law, ..new.clone() }
}

fn read_dish(id: &str, mut fields: Fields, before: Option<&Recipe>) -> Result<Recipe, Fault> {
    brigade_types::dish::clean_titles(&mut fields);
    let refuse = |field: &str, why: String| Fault { field: field.to_owned(), why };
    id.parse::<RecipeId>().map_err(|error| refuse("id", error.to_string()))?;
    let mut body = Value::Object(fields);
    brigade_api::json::make_numbers_whole(&mut body);
    let mut recipe =
        read_recipe(id, &body).map_err(|fault| refuse(&fault.field, brigade_api::wording::reword_error(&fault.why)))?;
    recipe.reconcile_allergens(before);
    check_recipe(&recipe)?;
    if recipe.is_removed { Err(refuse("is_removed", "leave the dish out instead".to_owned())) } else { Ok(recipe) }
}

/// A size or an option is stored only as part of the dishes that offer it.
fn find_unused(document: &MenuDocument) -> Option<MenuFinding> {
    let list_unused = |kind: Shared| {
        let used: BTreeSet<&String> =
            document.dishes.values().flat_map(|dish| kind.list_in(dish)).map(|(id, _)| id).collect();
        kind.of(document).iter().filter(move |(id, _)| !used.contains(id)).map(|(id, fields)| read_title(id, fields))
    };
    let names: Vec<&str> = Shared::ALL.into_iter().flat_map(list_unused).collect();
    (!names.is_empty()).then(|| Message::new("warning.unused").with("names", list_briefly(&names)).into())
}
