//! Menus as spreadsheets. docs/orders/spreadsheets.md describes the format.
//!
//! An import passes `file` (bytes to cells), `rows` (cells to records under headings) and `import` (records to a document). A reader
//! understands a value, or names it in an error: unknown is never none. `ledger` quotes every text that no reader has used.

mod allergens;
mod cells;
mod choices;
mod columns;
mod confirmation;
mod coverage;
mod dishes;
mod export;
mod file;
mod grid;
mod header;
mod headings;
mod import;
mod labels;
mod ledger;
mod marks;
mod outline;
mod package;
mod prices;
mod records;
mod rows;
mod table;
mod tills;
mod workbook;
mod writing;

pub use confirmation::find_entry;
pub use export::export_menu;
pub use file::is_workbook;
pub use import::read_spreadsheet;
pub(crate) use records::Record;
