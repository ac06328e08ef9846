//! The key that seals the kitchen's backups when they leave a node. It is part of the state, so that one recovery sheet fits all nodes,
//! and stays right after a restore.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Kitchen, Reply};

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredKey {
    /// The key as the recovery sheet shows it.
    pub text: String,
    /// True once a person has opened a backup with it.
    pub is_rehearsed: bool,
}

/// Omits the key.
impl fmt::Debug for StoredKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StoredKey(is_rehearsed: {})", self.is_rehearsed)
    }
}

/// Stores the first key, or records its rehearsal. A key is never replaced, because it may already have sealed a backup.
pub(super) fn change_key(kitchen: &mut Kitchen, new: &StoredKey) -> Reply {
    if kitchen.enrolment.recovery_key().is_some_and(|known| known.text != new.text || known.is_rehearsed) {
        return Reply::Unchanged;
    }
    kitchen.enrolment.common.update(|common| common.recovery_key = Some(new.clone()));
    Reply::Done
}
