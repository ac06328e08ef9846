//! Keeps the recipes and settings that the backend's configuration has replaced, so that a rollback can bring them back. The backend can't
//! do this alone, because it does not know the kitchen's own values.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::following::undo_following;
use crate::message::{Denial, Violation};
use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, MenuChange, Recipe, RecipeId, Reply, Settings, menu};

/// A recipe or a setting that the backend can replace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    Recipe(RecipeId),
    Setting(String),
}

/// A change to the stored originals. Repeating it has no further effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OriginalsChange {
    /// Stores the present values, before the backend replaces them for the first time.
    Keep(Vec<Part>),
    /// Deletes the originals of parts that the backend has left to the kitchen.
    Forget(Vec<Part>),
    /// Brings an original back.
    Restore(Part),
}

/// A replaced value. None stands for a recipe that was not on the menu, and for a setting that is omitted at its default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Original {
    Recipe(Option<Box<Recipe>>),
    /// The value as JSON.
    Setting(Option<String>),
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Originals {
    rows: Table<Part, Original>,
}

owns_rows!(Originals, Part, Original);

impl OriginalsChange {
    /// Returns the action and the object for the audit log. Only a restore changes how the kitchen works.
    pub(crate) fn describe(&self) -> Option<(&'static str, String)> {
        match self {
            Self::Restore(Part::Recipe(id)) => Some(("put_recipe", format!("recipes/{id}"))),
            Self::Restore(Part::Setting(_)) => Some(("put_settings", "kitchen/settings".to_owned())),
            Self::Keep(_) | Self::Forget(_) => None,
        }
    }
}

pub(crate) fn change_originals(kitchen: &mut Kitchen, change: &OriginalsChange) -> Result<Reply, Denial> {
    match change {
        OriginalsChange::Keep(parts) => parts.iter().for_each(|part| keep_original(kitchen, part)),
        OriginalsChange::Forget(parts) => parts.iter().for_each(|part| forget_original(kitchen, part)),
        OriginalsChange::Restore(part) => return restore_original(kitchen, part),
    }
    Ok(Reply::Done)
}

fn keep_original(kitchen: &mut Kitchen, part: &Part) {
    if kitchen.originals.contains(part) {
        return;
    }
    let original = match part {
        Part::Recipe(id) => Original::Recipe(kitchen.recipe(id).cloned().map(Box::new)),
        Part::Setting(name) => Original::Setting(list_settings(kitchen).get(name).map(Value::to_string)),
    };
    kitchen.originals.rows.insert(part.clone(), original);
}

fn restore_original(kitchen: &mut Kitchen, part: &Part) -> Result<Reply, Denial> {
    match (part, kitchen.originals.get(part).cloned()) {
        (_, Some(Original::Recipe(Some(recipe)))) => {
            menu::put_or_remove_recipe(kitchen, &undo_following(kitchen, &recipe))?
        }
        (Part::Recipe(id), Some(_)) if kitchen.recipe(id).is_some() => {
            menu::change_menu(kitchen, &MenuChange::RemoveRecipe { recipe: id.clone() })?
        }
        (Part::Setting(name), Some(Original::Setting(json))) => restore_setting(kitchen, name, json.as_deref())?,
        (_, Some(_)) => Reply::Done,
        (_, None) => return Ok(Reply::Unchanged),
    };
    forget_original(kitchen, part);
    Ok(Reply::Done)
}

fn forget_original(kitchen: &mut Kitchen, part: &Part) {
    kitchen.originals.rows.remove(part);
    if let Part::Recipe(id) = part {
        kitchen.followed.forget(id);
    }
}

fn restore_setting(kitchen: &mut Kitchen, name: &str, json: Option<&str>) -> Result<Reply, Denial> {
    let mut all = list_settings(kitchen);
    match json.and_then(|json| serde_json::from_str(json).ok()) {
        Some(value) => all.insert(name.to_owned(), value),
        None => all.remove(name),
    };
    let settings = Settings::deserialize(all).map_err(|_| Violation::OriginalSetting { name: name.to_owned() })?;
    kitchen.configure(&settings)
}

fn list_settings(kitchen: &Kitchen) -> Map<String, Value> {
    kitchen.settings().to_fields()
}
