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
mod restore;
mod verify;

use std::io::{self, Write};
use std::path::PathBuf;

use serde::Serialize;

use brigade_kitchen::{NodeId, Rules};

use super::node::RaftNode;
use super::snapshot;

use paced::Paced;

pub use directory::{of_directory, of_directory_before};
pub use file::CopyFile;
pub use inspect::{read_restored_state, read_state};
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

/// An error from creating, verifying or restoring a backup.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file can't be read or written.
    #[error("{path}: {source}", path = .path.display())]
    File { path: PathBuf, source: io::Error },
    /// The file is damaged, or its content is inconsistent.
    #[error("{path} can't be trusted: {why}. Use another backup", path = .path.display())]
    Damaged { path: PathBuf, why: String },
    /// The data directory of a replica can't be read.
    #[error("the data directory {path} can't be backed up: {why}", path = .path.display())]
    Directory { path: PathBuf, why: String },
    /// A log entry can't be applied, so it also stops every replica that runs this release.
    #[error(
        "log entry {index} {why}. To back up everything before it, add --before-entry {index} (docs/operate/backups.md)"
    )]
    Entry { index: u64, why: String },
    /// The backup belongs to another kitchen.
    #[error(
        "this is a backup of kitchen {found:?}, but the configuration is for {wanted:?}: use a backup of {wanted:?}, or the configuration for {found:?}. To rename a kitchen, set site.title"
    )]
    OtherKitchen {
        /// Name of the kitchen in the backup.
        found: String,
        /// Name of the kitchen in the configuration.
        wanted: String,
    },
    /// The data directory is not empty.
    #[error("the data directory {path} is not empty: move its contents to a safe place first", path = .path.display())]
    NotEmpty { path: PathBuf },
    /// A backup must be restored on the node with the lowest ID, which becomes the first node of the new cluster.
    #[error(
        "node {node} can't be the first node of the restored kitchen: restore on node {first}, and start the others with empty directories"
    )]
    NotFirst {
        /// ID of the configured node.
        node: NodeId,
        /// Node with the lowest ID.
        first: NodeId,
    },
    /// The requested incarnation is too low, so devices would ignore the restored kitchen.
    #[error("incarnation {given} is too low: devices have already accepted incarnation {at_least} or higher. Choose a higher number, or omit it", at_least = .above)]
    Incarnation {
        /// The requested incarnation.
        given: u32,
        /// The backup's incarnation. The new one must be higher.
        above: u32,
    },
    /// The backup was written by a newer release.
    #[error(
        "the backup uses rules version {found}, but this release supports only versions up to {known}: use the release that wrote the backup, or a newer one"
    )]
    NewerRules {
        /// The backup's rules version.
        found: Rules,
        /// The newest rules version that this program supports.
        known: Rules,
    },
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
