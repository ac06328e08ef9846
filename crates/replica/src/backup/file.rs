//! A backup file, readable only by its owner. It is synced at intervals while it is being written, because a single
//! sync of several gigabytes would block other writes.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

/// Number of bytes written between syncs.
const SYNC_EVERY: u64 = 8 << 20;

/// A backup file that is being written.
#[derive(Debug)]
pub struct CopyFile {
    file: File,
    unsynced: u64,
}

impl CopyFile {
    /// Creates the file, or truncates an existing one. Only the owner can read it, because a backup contains token hashes and staff names.
    pub fn create(path: &Path) -> io::Result<Self> {
        Ok(Self { file: brigade_host::files::create_private(path)?, unsynced: 0 })
    }

    /// Waits until the whole file is on disk.
    pub fn sync_all(&self) -> io::Result<()> {
        self.file.sync_all()
    }
}

impl Write for CopyFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.file.write(bytes)?;
        self.unsynced += written as u64;
        if self.unsynced >= SYNC_EVERY {
            self.file.sync_data()?;
            self.unsynced = 0;
        }
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
