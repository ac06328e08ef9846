//! Indexes, erases and deletes closed orders.

pub mod guests;
pub(super) mod retention;
pub mod status_index;
