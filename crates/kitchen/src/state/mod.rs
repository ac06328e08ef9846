//! The state as a whole: its tables and rows, its invariants, and read access for other crates.

pub mod invariants;
pub mod restored;
pub mod retention;
pub mod rows;
pub mod table;
pub mod view;
