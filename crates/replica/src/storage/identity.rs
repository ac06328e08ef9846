//! The identity file of a data directory. It records which replica the directory belongs to, and what that replica has acknowledged.
//!
//! If a voter loses a synced entry or forgets a vote, it could help elect a leader that is missing an acknowledged write. None of RocksDB's
//! recovery modes detects a deleted write-ahead log, so the identity file is stored outside the database. The file records the cluster, the
//! node, the disk, the highest vote, and the floor (the index up to which the log must be complete). `verify` checks these values against
//! the database before the replica responds to any peer. This module does not repair anything.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};

use brigade_host::files;
use brigade_kitchen::NodeId;

use crate::types::Vote;

/// Name of the file in the data directory.
pub(crate) const FILE: &str = "identity.json";

/// A Raft vote in readable form. Votes are compared by term, then by node, then by `committed`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VoteSeen {
    /// Raft term.
    pub term: u64,
    /// The node that the vote was cast for.
    pub node: NodeId,
    /// True if a majority has granted the vote.
    pub committed: bool,
}

impl std::fmt::Display for VoteSeen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let by = if self.committed { "a committed vote" } else { "a vote" };
        write!(f, "{by} for node {} in term {}", self.node, self.term)
    }
}

impl VoteSeen {
    pub(crate) fn of(vote: &Vote) -> Self {
        Self { term: vote.leader_id.term, node: vote.leader_id.node_id, committed: vote.committed }
    }
}

/// Contents of the identity file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster that this disk belongs to.
    pub cluster: String,
    /// The node whose votes and log entries are on this disk.
    pub node: NodeId,
    /// Random ID, generated when the directory was first used. The database contains the same ID.
    pub disk: String,
    /// True until the database has been created. While this flag is set, the replica has not acknowledged any votes or entries.
    pub fresh: bool,
    /// The highest vote that is known to be synced. It is recorded just after the vote has been acknowledged.
    pub vote: Option<VoteSeen>,
    /// Index up to which the log is known to be synced. While entries are being appended, this value is updated only once per
    /// `FLOOR_EVERY`, so it may lag behind.
    pub floor: Option<u64>,
    /// Version of this file, incremented on every change. Peers track it to detect a stale copy.
    #[serde(default)]
    pub edition: u64,
}

/// Database values to check against the identity file.
#[derive(Clone, Debug)]
pub(crate) struct DatabaseContent {
    pub disk: Option<String>,
    pub vote: Option<VoteSeen>,
    pub last_log: Option<u64>,
}

/// Why this data directory must not be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The directory belongs to another node or cluster.
    #[error(
        "the data directory belongs to node {node} of cluster {cluster:?}: give this replica its own directory, or start it \
         with the ID and cluster that the directory was created for. To rename a kitchen, set site.title"
    )]
    Foreign { cluster: String, node: NodeId },
    /// The database is missing.
    #[error(
        "the database is missing from a data directory that was already in use: put it back, or take node {node} out \
         of the cluster, empty the directory and let it join under a new node ID"
    )]
    DatabaseGone { node: NodeId },
    /// The identity file is missing.
    #[error(
        "{FILE} is missing but a database is present: put the file back, or take this replica out of the cluster, empty the \
         directory and let it join under a new node ID"
    )]
    IdentityGone,
    /// The database was copied from another directory.
    #[error(
        "the database has disk ID {found:?}, but {FILE} says {expected:?}: one of them was copied here. Put back the matching \
         one, or let this replica join under a new node ID"
    )]
    ForeignDatabase {
        /// Disk ID in the identity file.
        expected: String,
        /// Disk ID in the database.
        found: String,
    },
    /// The database lacks a vote that this replica had acknowledged.
    #[error(
        "the database has {}, but {expected} was acknowledged: it is an old copy or has lost synced writes. Take this replica out of \
         the cluster, empty its data directory and let it join under a new node ID (docs/operate/replicas.md)",
        .found.as_ref().map_or("no vote".to_owned(), ToString::to_string)
    )]
    VoteLost {
        /// The highest vote that this replica has acknowledged.
        expected: VoteSeen,
        /// The highest vote in the database.
        found: Option<VoteSeen>,
    },
    /// The database lacks entries that were synced.
    #[error(
        "the log ends {}, but entries up to {expected} were synced: it is an old copy or has lost synced writes. Take this replica \
         out of the cluster, empty its data directory and let it join under a new node ID (docs/operate/replicas.md)",
        .found.map_or("before its first entry".to_owned(), |index| format!("at entry {index}"))
    )]
    LogLost {
        /// Index up to which entries were synced.
        expected: u64,
        /// Index of the last entry in the log.
        found: Option<u64>,
    },
    /// The identity file can't be read or written.
    #[error("{path}: {source}")]
    File { path: PathBuf, source: io::Error },
}

impl Identity {
    pub(crate) fn new(cluster: &str, node: NodeId) -> Self {
        let disk = format!("{:032x}", rand::random::<u128>());
        Self { cluster: cluster.to_owned(), node, disk, fresh: true, vote: None, floor: None, edition: 0 }
    }

    /// Records a vote if it is higher than the recorded one.
    pub(crate) fn record_vote(&mut self, vote: VoteSeen) {
        self.vote = self.vote.max(Some(vote));
    }

    /// Lowers the floor, because the log is about to be truncated after `to`.
    pub(crate) fn lower_floor(&mut self, to: Option<u64>) {
        self.floor = self.floor.min(to);
    }

    /// Checks that the database contains everything that this replica has acknowledged.
    pub(crate) fn verify(&self, found: &DatabaseContent) -> Result<(), Error> {
        let disk = found.disk.clone().unwrap_or_default();
        if disk != self.disk {
            return Err(Error::ForeignDatabase { expected: self.disk.clone(), found: disk });
        }
        match self.vote {
            Some(expected) if found.vote < Some(expected) => Err(Error::VoteLost { expected, found: found.vote }),
            _ => match self.floor {
                Some(expected) if found.last_log < Some(expected) => {
                    Err(Error::LogLost { expected, found: found.last_log })
                }
                _ => Ok(()),
            },
        }
    }
}

/// The path and contents of the identity file.
#[derive(Debug)]
pub(crate) struct IdentityFile {
    path: PathBuf,
    identity: Identity,
    /// The version number of the file on disk. Shared with the code that reports it to peers.
    edition: Arc<AtomicU64>,
}

impl IdentityFile {
    /// Reads the identity file of this directory, or creates one if the directory is new.
    pub(crate) fn open(data_dir: &Path, database: bool, cluster: &str, node: NodeId) -> Result<Self, Error> {
        let path = data_dir.join(FILE);
        let known = read(&path).map_err(|source| Error::File { path: path.clone(), source })?;
        let identity = match known {
            Some(known) if known.cluster != cluster || known.node != node => {
                return Err(Error::Foreign { cluster: known.cluster, node: known.node });
            }
            Some(known) if !known.fresh && !database => return Err(Error::DatabaseGone { node }),
            Some(known) => known,
            None if database => return Err(Error::IdentityGone),
            None => Identity::new(cluster, node),
        };
        let edition = Arc::new(AtomicU64::new(identity.edition));
        let mut file = Self { path, identity, edition };
        if file.identity.fresh {
            file.update(|_| ()).map_err(|source| Error::File { path: file.path.clone(), source })?;
        }
        Ok(file)
    }

    /// Creates the identity file in a directory that does not have one yet.
    pub(crate) fn create(data_dir: &Path, identity: Identity) -> io::Result<()> {
        let edition = Arc::new(AtomicU64::new(identity.edition));
        Self { path: data_dir.join(FILE), identity, edition }.update(|_| ())
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Returns a shared counter that tracks the file's on-disk version.
    pub(crate) fn edition(&self) -> Arc<AtomicU64> {
        self.edition.clone()
    }

    /// Applies `change` and rewrites the file atomically. The update is durable when this returns.
    pub(crate) fn update(&mut self, change: impl FnOnce(&mut Identity)) -> io::Result<()> {
        let before = self.identity.clone();
        change(&mut self.identity);
        if self.identity == before && self.path.exists() {
            return Ok(());
        }
        self.identity.edition += 1;
        let text = serde_json::to_vec_pretty(&self.identity).expect("an identity can be written as JSON");
        files::replace(&self.path, text, files::PUBLIC)?;
        self.edition.store(self.identity.edition, Ordering::Release);
        Ok(())
    }
}

fn read(path: &Path) -> io::Result<Option<Identity>> {
    match fs::read(path) {
        Ok(text) => Ok(Some(serde_json::from_slice(&text)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(identity: &Identity) -> DatabaseContent {
        DatabaseContent { disk: Some(identity.disk.clone()), vote: identity.vote, last_log: identity.floor }
    }

    #[test]
    fn verify_rejects_database_that_lacks_acknowledged_data() {
        let vote = VoteSeen { term: 3, node: 2, committed: false };
        let identity = Identity { vote: Some(vote), floor: Some(9), ..Identity::new("c", 1) };
        assert!(identity.verify(&found(&identity)).is_ok());
        let copied = DatabaseContent { disk: Some("other".into()), ..found(&identity) };
        assert!(matches!(identity.verify(&copied), Err(Error::ForeignDatabase { .. })));
        let forgot = DatabaseContent { vote: Some(VoteSeen { node: 1, ..vote }), ..found(&identity) };
        assert!(matches!(identity.verify(&forgot), Err(Error::VoteLost { .. })));
        for last_log in [None, Some(8)] {
            let short = DatabaseContent { last_log, ..found(&identity) };
            assert!(matches!(identity.verify(&short), Err(Error::LogLost { expected: 9, .. })));
        }
    }

    #[test]
    fn identity_persists_and_is_checked_on_reopen() {
        let dir = tempfile::tempdir().unwrap();
        let mut file = IdentityFile::open(dir.path(), false, "c", 1).unwrap();
        file.update(|identity| identity.fresh = false).unwrap();
        let again = IdentityFile::open(dir.path(), true, "c", 1).unwrap();
        assert_eq!(again.identity(), file.identity());
        assert!(matches!(IdentityFile::open(dir.path(), false, "c", 1), Err(Error::DatabaseGone { node: 1 })));
        assert!(matches!(IdentityFile::open(dir.path(), true, "c", 2), Err(Error::Foreign { node: 1, .. })));
        assert!(matches!(IdentityFile::open(dir.path(), true, "d", 1), Err(Error::Foreign { .. })));
    }

    #[test]
    fn interrupted_first_start_can_be_retried() {
        let dir = tempfile::tempdir().unwrap();
        let first = IdentityFile::open(dir.path(), false, "c", 1).unwrap();
        let again = IdentityFile::open(dir.path(), false, "c", 1).unwrap();
        assert_eq!(again.identity(), first.identity());
    }
}
