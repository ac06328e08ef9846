//! Accepts, numbers, changes, cancels, hands out and closes orders. Start with `placing`.

pub(super) mod announcing;
pub(super) mod cancelling;
pub mod changes;
pub(super) mod closing;
pub(crate) mod correcting;
pub(super) mod days;
pub(crate) mod editing;
pub(super) mod handing_out;
pub(super) mod identity;
pub(super) mod later;
pub mod numbering;
pub(super) mod opening;
pub(super) mod placing;
pub(super) mod returning;
pub(super) mod sales;
pub(super) mod shops;
