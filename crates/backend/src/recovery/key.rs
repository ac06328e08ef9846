//! The backend's recovery key. It stays on the machine, which has the data that it protects anyway.

use std::io;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};

use brigade_host::input::read_text;
use brigade_host::{files, secret};
use brigade_sealing::RecoveryKey;

use super::backups::locate_data;
use super::machine::find_keys;
use crate::Options;

const KEY: &str = "recovery-key";
/// Has the hash of the key with which a person has opened a backup.
const REHEARSED: &str = "recovery-key-rehearsed";

/// The directory with the key: that of the backend's own CA, or else that of its SQLite database.
#[derive(Clone, Debug)]
pub struct KeyDirectory(pub PathBuf);

impl KeyDirectory {
    pub fn find(options: &Options) -> Option<Self> {
        find_keys(options).map(Path::to_owned).or_else(|| locate_data(options)).map(Self)
    }

    /// Returns the stored key, or None if there is none yet.
    pub fn read(&self) -> io::Result<Option<RecoveryKey>> {
        let path = self.0.join(KEY);
        let damaged =
            || io::Error::other(format!("{} is damaged: copy the key from the recovery sheet", path.display()));
        path.try_exists()?.then(|| RecoveryKey::parse(&read_text(&path)?).ok_or_else(damaged)).transpose()
    }

    /// Returns the key, and creates one if there is none.
    pub fn open(&self) -> io::Result<RecoveryKey> {
        if let Some(key) = self.read()? {
            return Ok(key);
        }
        let key = RecoveryKey::draw();
        self.store(&key).map(|()| key)
    }

    pub fn store(&self, key: &RecoveryKey) -> io::Result<()> {
        self.write(KEY, &format!("{}\n", key.reveal()))
    }

    /// Records that a person has opened a backup with `key`. Returns false if that is not this backend's key.
    pub fn note_rehearsal(&self, key: &RecoveryKey) -> io::Result<bool> {
        let is_own = self.read()?.as_ref() == Some(key);
        if is_own { self.write(REHEARSED, &secret::digest(&key.reveal())).map(|()| true) } else { Ok(false) }
    }

    pub fn is_rehearsed(&self) -> bool {
        let hash = self.read().ok().flatten().map(|key| secret::digest(&key.reveal()));
        hash.is_some() && read_text(self.0.join(REHEARSED)).ok() == hash
    }

    /// The file gets the directory's owner, because root may run the command that creates it.
    fn write(&self, name: &str, text: &str) -> io::Result<()> {
        files::replace(&self.0.join(name), text, files::PRIVATE)?;
        let owner = std::fs::metadata(&self.0)?;
        // For any other user than root, the call is needless and may fail.
        let _ = chown(self.0.join(name), Some(owner.uid()), Some(owner.gid()));
        Ok(())
    }
}

/// Writes a sealed copy of a backup of this backend.
pub fn seal_backup(options: &Options, plain: &Path, sealed: &Path) -> io::Result<()> {
    let dir =
        KeyDirectory::find(options).ok_or_else(|| io::Error::other("only a backend with SQLite has a recovery key"))?;
    dir.open()?.seal_file(plain, sealed)
}
