//! Stores the kitchen's state in tables, checks its invariants, and exposes it read-only to other crates.

pub mod backup;
pub(crate) mod clock;
pub mod invariants;
pub(crate) mod meta;
mod queries;
mod restored;
pub mod rows;
pub(crate) mod settings;
pub mod table;
mod view;
