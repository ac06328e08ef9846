//! Each kitchen's name, place, delivery area and groups, as head office records them, and this instance's memory of each kitchen.

pub(crate) mod area;
pub(crate) mod details;
pub(crate) mod directory;
mod figures;
mod nearby;
pub mod overview;
pub(crate) mod profile;
mod refreshing;
pub(crate) mod registering;
pub(crate) mod session;
pub(crate) mod statements;
pub mod watch;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use brigade_api::FieldError;
use brigade_protocol::Id;

use crate::core::Core;
use crate::signals::ChangeSignals;
use directory::Directory;
use session::Sessions;

/// Registers kitchens, and keeps the directory in step with the database.
pub struct Kitchens {
    pub(crate) core: Arc<Core>,
    pub(crate) directory: Arc<Mutex<Directory>>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) signals: ChangeSignals,
    /// Wakes the keeper before its next scheduled round.
    pub(crate) keeper_wake: Arc<Notify>,
}

impl Kitchens {
    /// A panic does not poison the lock. That is safe: the directory is only a hint, and is refreshed every second.
    pub(crate) fn directory(&self) -> MutexGuard<'_, Directory> {
        self.directory.lock()
    }
}

/// Returns the error for a group that no kitchen belongs to. Such a name is probably misspelt.
pub(crate) fn refuse_group(group: &Id) -> FieldError {
    FieldError::new("group", format!("no kitchen is in the group {group}: add it to a kitchen's groups first"))
}
