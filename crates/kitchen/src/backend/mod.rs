//! Receives orders from the main backend and reports outcomes back to it.

pub mod assignment;
mod assignments;
pub mod configuration;
pub mod feed;
pub mod following;
pub mod merging;
pub mod originals;

// Entry points for other folders.
pub(crate) use assignments::{
    announce_start, announce_starts, follow_backend, lease_allows, lease_is_over, take_assignment,
};
pub(crate) use following::follow_recipe;
pub(crate) use originals::change_originals;
