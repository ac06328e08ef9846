//! The directory in which a restore is rehearsed. A rehearsal must not fill the disk of a running server.

use std::io;
use std::path::Path;

use tempfile::TempDir;

/// A restored database and its write-ahead log can take this many times the size of their backup.
const GROWTH: u64 = 3;
/// The space that stays free. It is twice the limit below which a node refuses orders by default.
const RESERVE_BYTES: u64 = 512 << 20;

/// Creates a private directory, which is deleted with the result.
pub(crate) fn create_scratch(backup: &Path) -> io::Result<TempDir> {
    let parent = std::env::temp_dir();
    let needed = GROWTH * std::fs::metadata(backup)?.len() + RESERVE_BYTES;
    let disk = rustix::fs::statvfs(&parent)?;
    if disk.f_bavail.saturating_mul(disk.f_frsize) < needed {
        let text =
            format!("a rehearsal needs {} MB in {}: set TMPDIR to a larger disk", needed >> 20, parent.display());
        return Err(io::Error::other(text));
    }
    let scratch = tempfile::Builder::new().prefix("brigade-rehearsal-").tempdir_in(parent)?;
    brigade_host::files::create_private_directory(scratch.path()).map(|()| scratch)
}
