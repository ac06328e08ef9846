//! Backs up a whole kitchen to one file, from a running replica or from the data directory of a stopped one. Also
//! verifies backups, and restores them as new clusters.
//!
//! The file is a snapshot, in the format that replicas exchange (`snapshot::file`). Every frame has a checksum, and an
//! end frame marks a complete file. `verify` also checks that the content is consistent. `restore` creates the first
//! replica of a new cluster from the file.

mod directory;
mod file;
mod inspect;
mod paced;
mod predecessors;
mod restore;
mod verify;

use std::io::{self, Write};

use serde::Serialize;

use brigade_kitchen::Rules;

use super::node::RaftNode;
use super::snapshot;

use paced::Paced;

pub use brigade_kitchen::state::backup::Error;
pub use directory::of_directory;
pub use file::CopyFile;
pub use inspect::{read_restored_state, read_state};
pub use predecessors::Predecessors;
pub use restore::{Restored, restore};
pub use verify::{read_index, verify, verify_checksums};

/// Summary of a backup's content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Summary {
    /// Name of the kitchen.
    pub kitchen: String,
    /// Index of the last log entry that the backup includes.
    pub index: u64,
    /// Wall-clock time of the last included entry, in milliseconds since 1970. Shows the age of the backup.
    pub wall: u64,
    /// The kitchen's rules version.
    pub rules: Rules,
    pub incarnation: u32,
    pub open_orders: u64,
    /// Number of closed orders in the archive.
    pub archived_orders: u64,
    pub food_safety_records: u64,
    /// Number of records in the audit log.
    pub audit_records: u64,
    /// File size in bytes.
    pub bytes: u64,
}

impl RaftNode {
    /// Writes a backup of this replica's current state, and returns the writer. Blocks until the backup is complete. The backup is written
    /// at a limited rate, so that it does not delay orders.
    pub fn back_up<W: Write>(&self, to: W) -> io::Result<W> {
        let store = self.store()?;
        let view = store.db.snapshot();
        let written = snapshot::write(&store, &view, &self.options().cluster, Paced::new(to))?;
        Ok(written.1.into_inner())
    }
}
