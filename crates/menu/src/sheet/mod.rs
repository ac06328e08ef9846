//! Menus as spreadsheets. docs/orders/spreadsheets.md describes the format.
//!
//! An import passes `file` (bytes to cells), `records` (cells to rows under headings) and `import` (rows to a document).

mod cells;
mod choices;
mod columns;
mod dishes;
mod export;
mod file;
mod import;
mod records;
mod writing;

pub use export::export_menu;
pub use file::is_workbook;
pub use import::import_menu;
pub(crate) use records::Record;
