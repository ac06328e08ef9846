//! Menus as spreadsheets. docs/orders/spreadsheets.md describes the format.
//!
//! An import passes `file` (bytes to cells), `rows` (cells to records under headings) and `import` (records to a document). A reader
//! understands a value, or names it in an error: unknown is never none.

mod allergens;
mod cells;
mod choices;
mod columns;
mod dishes;
mod export;
mod file;
mod grid;
mod headings;
mod ignored;
mod import;
mod marks;
mod package;
mod prices;
mod records;
mod rows;
mod table;
mod workbook;
mod writing;

pub use export::export_menu;
pub use file::is_workbook;
pub use import::{import_menu, import_sheet};
pub(crate) use records::Record;
