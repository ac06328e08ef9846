//! Proposes the entries that no person or device asks for.

pub mod deadlines;
pub(super) mod initial_setup;
pub mod rules;
