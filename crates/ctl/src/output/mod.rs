//! Formats values, tables and times for a terminal.

pub(crate) mod format;
pub mod table;
pub mod time;
pub mod zone;
