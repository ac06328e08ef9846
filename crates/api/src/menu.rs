//! A whole menu as its owner edits it. Kitchens and the main backend serve the same routes for it.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::{IntoParams, ToSchema};

use brigade_protocol::Id;

use crate::{Message, Timestamp};

/// A recipe, a size or an option in JSON, or some of its fields.
pub type Fields = Map<String, Value>;

/// A menu whose sizes and options are defined once, and shared by its dishes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MenuDocument {
    /// Sizes by ID, each as in a recipe.
    #[serde(default)]
    #[schema(value_type = BTreeMap<String, Value>, required = true)]
    pub sizes: BTreeMap<String, Fields>,
    /// Toppings and other options by ID, each as in a recipe.
    #[serde(default)]
    #[schema(value_type = BTreeMap<String, Value>, required = true)]
    pub options: BTreeMap<String, Fields>,
    /// Recipes by ID. An entry in a recipe's `sizes` or `options` has only the fields that differ from the shared one. Null removes a field.
    #[schema(value_type = BTreeMap<String, Value>)]
    pub dishes: BTreeMap<String, Fields>,
}

/// The present menu.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MenuDocumentView {
    /// A number that grows with each change of the menu.
    pub revision: u64,
    pub menu: MenuDocument,
    /// The currency of most prices. Null if no dish has a price.
    pub currency: Option<String>,
    /// The times, oven program and camera checks with which a new pizza starts.
    #[schema(value_type = BTreeMap<String, Value>)]
    pub defaults: Fields,
    /// Likely mistakes in the change that was just saved.
    pub warnings: Vec<MenuFinding>,
}

/// A menu that replaces the present one. Dishes that it lacks are taken off the menu.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MenuDocumentBody {
    /// The revision on which the change is based. The request is refused if the menu has changed since.
    pub revision: u64,
    pub menu: MenuDocument,
    /// Main backend only: the group that tries the change first. Default: all kitchens get it at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<Id>,
    /// Main backend only: the time at which the change starts. Default: now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_at: Option<Timestamp>,
    /// For each dish, the precautions that it may lose, as in the preview's `precautions`. It keeps any other, and staff are asked about
    /// that. A kitchen asks its staff about every change from the main backend.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub remove_precautions: BTreeMap<String, Vec<String>>,
    /// Ignored, like `defaults` and `warnings`, so that a menu can be saved as it was read.
    #[serde(default, skip_serializing)]
    pub currency: Value,
    #[serde(default, skip_serializing)]
    pub defaults: Value,
    #[serde(default, skip_serializing)]
    pub warnings: Value,
}

/// The effect that saving a menu would have.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct MenuPreview {
    /// The revision with which the menu was compared.
    pub revision: u64,
    /// The menu to save.
    pub menu: MenuDocument,
    /// Up to 100 reasons why the menu can't be saved. If there is one, the lists of changes are empty.
    pub errors: Vec<MenuFinding>,
    /// Up to 100 likely mistakes. They don't prevent saving.
    pub warnings: Vec<MenuFinding>,
    /// IDs of the new dishes.
    pub added: Vec<String>,
    /// Names of the dishes that leave the menu.
    pub removed: Vec<String>,
    /// Up to 500 changes to the dishes that stay.
    pub changes: Vec<MenuDifference>,
    /// Number of further changes.
    pub more_changes: usize,
    /// For each dish, the precautions that the change would remove or weaken, such as `allergens/nuts`. Once a person has agreed, send
    /// them as `remove_precautions`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub precautions: BTreeMap<String, Vec<String>>,
}

/// One change, with all dishes that it affects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MenuDifference {
    /// Names of the first dishes, followed by the number of the others.
    pub dishes: String,
    /// Name of the size or option that changes. Empty if the dish itself changes.
    pub part: String,
    /// Name of the field, such as `bake_ms`.
    pub field: String,
    /// The old value, as it is written in a spreadsheet. Empty if there was none.
    pub before: String,
    /// The new value. Empty if it is removed.
    pub after: String,
}

/// An error in a menu, or a likely mistake.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MenuFinding {
    /// The message in English.
    pub text: String,
    pub message: Message,
    /// Name of the worksheet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sheet: Option<String>,
    /// Number of the row in the file, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub row: Option<usize>,
    /// Heading of the column.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub column: Option<String>,
}

impl From<Message> for MenuFinding {
    fn from(message: Message) -> Self {
        Self { text: message.to_english(), message, sheet: None, row: None, column: None }
    }
}

impl fmt::Display for MenuFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sheet = self.sheet.as_ref().map(|sheet| format!("sheet {sheet}"));
        let column = self.column.as_ref().map(|column| format!("column {column}"));
        let place: Vec<String> =
            [sheet, self.row.map(|row| format!("row {row}")), column].into_iter().flatten().collect();
        write!(f, "{}{}{}", place.join(", "), if place.is_empty() { "" } else { ": " }, self.text)
    }
}

/// How to write a spreadsheet.
#[derive(Clone, Copy, Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct MenuExportQuery {
    /// File format. Default: `csv`.
    #[param(inline)]
    pub format: SheetFormat,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum SheetFormat {
    #[default]
    Csv,
    Xlsx,
}

/// The bytes of a CSV or xlsx file.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct SheetFile(pub Vec<u8>);
