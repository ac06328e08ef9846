//! How Brigade has read a spreadsheet, and a person's answers to it.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::menu::MenuPreview;

/// The effect that importing a file would have.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportPreview {
    #[serde(flatten)]
    pub preview: MenuPreview,
    #[serde(default)]
    pub reading: Reading,
}

/// How a spreadsheet was read. Only the preview of an import has this.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Reading {
    /// Up to 1,000 texts that may say something about allergens, because Brigade has not understood them.
    pub unread: Vec<UnreadText>,
    /// Number of further such texts.
    pub more_unread: usize,
    /// The dishes and toppings in the file. Empty if one of its rows has an error.
    pub entries: Vec<ReadEntry>,
    /// True if an allergen has a column of marks.
    pub has_marks: bool,
    /// True if the file has lists of allergens, and neither the menu nor the request names their `law`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_law: bool,
    /// The first filled rows of the main sheet.
    pub first_rows: Vec<SheetRow>,
    /// The row that has the headings, or most likely has them. 0 if there is none.
    pub heading_row: usize,
    /// The headings, as `columns` takes them.
    pub headings: Vec<String>,
    /// The headings that are neither understood nor assigned.
    pub unknown_headings: Vec<String>,
    /// The locations in a till's export.
    pub locations: Vec<String>,
}

/// A text that was not understood.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UnreadText {
    pub text: String,
    /// Name of the worksheet.
    pub sheet: Option<String>,
    /// Number of the row, from 1.
    pub row: Option<usize>,
    /// Heading of the column, if the text is in the row of a dish, a size or a topping.
    pub column: Option<String>,
    /// The name in that row.
    pub name: Option<String>,
}

/// The allergens of a dish or a topping, as they would be saved.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReadEntry {
    /// Identifies the entry in `corrections`.
    pub key: String,
    /// A topping's name begins with `+`.
    pub name: String,
    /// As in a spreadsheet, such as `gluten (wheat); may contain nuts`.
    pub allergens: String,
    pub is_unconfirmed: bool,
}

/// A row of a spreadsheet. Long cells are shortened.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SheetRow {
    /// Number of the row, from 1.
    pub row: usize,
    pub cells: Vec<String>,
}

/// How to read a spreadsheet, with everything that a person has said about it.
#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ReadingQuery {
    /// ISO 4217 code for the prices whose currency the file does not name. Default: the menu's currency.
    pub currency: Option<String>,
    /// Keep the dishes that the file lacks. Default: they are taken off the menu.
    pub keep: bool,
    /// A JSON object that gives columns another meaning, such as `{"Hinweise": "Allergens", "Vegan": "ignore"}`.
    pub columns: Option<String>,
    /// The row that has the headings, from 1, or 0 if there is none. Default: the first row whose headings are understood.
    pub heading_row: Option<u32>,
    /// The location whose prices and dishes are taken from a till's export.
    pub location: Option<String>,
    /// A mark in an allergen's column means "free from", and a dish without the mark contains the allergen.
    pub free_from: bool,
    /// A JSON object that replaces the allergens of entries, by key or name, such as `{"Pesto": "gluten, nuts"}`.
    pub corrections: Option<String>,
    /// A person has compared the allergens with the unread text. Default: unread text leaves the dishes unconfirmed.
    pub confirm_allergens: bool,
    /// The law that the menu's lists of allergens follow: `eu` or `us`. It is saved with the menu. Default: the menu's law.
    #[param(inline)]
    pub law: Option<brigade_types::allergens::Law>,
}
