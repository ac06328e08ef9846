//! The errors of backups. The `replica` crate returns them, and they stand here so that a client can name them without RocksDB.

use std::io;
use std::path::PathBuf;

use crate::{NodeId, Rules};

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
        "log entry {index} {why}. To back up everything before it, add --before-entry {index} (docs/operate/recovery.md)"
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
