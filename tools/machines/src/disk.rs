//! Remembers how much of each file has been synced, and removes the rest in a power cut. This suits files that only grow or are replaced
//! whole. Changes to directories always survive.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::UNIX_EPOCH;

/// An inode number and the file's creation time, in nanoseconds. The file system may reuse the number alone.
pub(crate) type FileId = (u64, u64);

#[derive(Default)]
pub(crate) struct Disk {
    synced_bytes: BTreeMap<FileId, u64>,
}

impl Disk {
    pub fn note_sync(&mut self, file: FileId, bytes: u64) {
        self.synced_bytes.insert(file, bytes);
    }

    /// Truncates every file below `dir`. Of the bytes that were not synced, `kept_pct` percent survive.
    pub fn lose_unsynced(&mut self, dir: &Path, kept_pct: u64) -> io::Result<()> {
        for entry in fs::read_dir(dir)? {
            let path = entry?.path();
            let metadata = path.metadata()?;
            if metadata.is_dir() {
                self.lose_unsynced(&path, kept_pct)?;
            } else {
                let synced = self.synced_bytes.entry(identify(&metadata)).or_default();
                *synced = metadata.len() - metadata.len().saturating_sub(*synced) * (100 - kept_pct) / 100;
                File::options().write(true).open(path)?.set_len(*synced)?;
            }
        }
        Ok(())
    }
}

fn identify(metadata: &Metadata) -> FileId {
    let born = metadata.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    (metadata.ino(), born.map_or(0, |time| time.as_nanos() as u64))
}
