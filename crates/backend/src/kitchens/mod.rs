//! Each kitchen's name, place, delivery area and groups, as head office records them.

pub(crate) mod area;
pub(crate) mod overview;
mod registering;

use std::collections::BTreeSet;

use brigade_protocol::Id;
use brigade_web::FieldError;

pub(crate) use area::{Area, REACH_M_MAX};
pub use registering::RegisterError;

/// A kitchen's delivery area and groups.
#[derive(Clone, Debug, Default)]
pub(crate) struct Profile {
    pub area: Option<Area>,
    pub groups: BTreeSet<Id>,
}

/// Returns the error for a group that no kitchen belongs to. Such a name is probably misspelt.
pub(crate) fn refuse_group(group: &Id) -> FieldError {
    FieldError::new("group", format!("no kitchen is in the group {group}: add it to a kitchen's groups first"))
}
