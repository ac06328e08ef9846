//! Each kitchen's name, place, delivery area and groups, as head office records them, and this instance's memory of each kitchen.

pub(crate) mod area;
pub(crate) mod directory;
mod nearby;
pub(crate) mod overview;
pub(crate) mod profile;
mod refreshing;
mod registering;
pub(crate) mod session;
pub mod watch;

use brigade_protocol::Id;
use brigade_web::FieldError;

pub use registering::RegisterError;

/// Returns the error for a group that no kitchen belongs to. Such a name is probably misspelt.
pub(crate) fn refuse_group(group: &Id) -> FieldError {
    FieldError::new("group", format!("no kitchen is in the group {group}: add it to a kitchen's groups first"))
}
