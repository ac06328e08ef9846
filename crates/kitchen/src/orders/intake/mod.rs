//! Accepts, numbers, changes and cancels orders. Start with `placing`.

pub mod changes;
pub(super) mod days;
pub mod editing;
pub(super) mod identity;
pub(super) mod later;
pub mod numbering;
pub(super) mod opening;
pub mod placing;
pub(super) mod sales;
pub(super) mod shops;
