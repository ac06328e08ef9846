//! Keeps the SQLite files private. They contain the customers' locations, and the tokens for the kitchens that the backend polls.

use std::fs::{self, OpenOptions, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

use sqlx::any::AnyConnectOptions;
use sqlx::sqlite::SqliteConnectOptions;

const PRIVATE: u32 = 0o600;

/// Creates the database file with mode 0600, or tightens the permissions of existing files. SQLite creates new journals with the same mode
/// as the database file.
pub(super) fn make_private(url: &str) -> Result<(), sqlx::Error> {
    let options = SqliteConnectOptions::try_from(&url.parse::<AnyConnectOptions>()?)?;
    let path = options.get_filename();
    // SQLite treats a name that starts with `file:` as a URI. In-memory databases use names of this form.
    if url.contains("mode=rwc") && !path.to_string_lossy().starts_with("file:") {
        create(path)?;
    }
    for suffix in ["", "-wal", "-shm"] {
        let path = format!("{}{suffix}", path.display());
        if let Err(error) = restrict(&path) {
            tracing::warn!(%error, "Other users can access {path}, and its mode can't be changed: {error}");
        }
    }
    Ok(())
}

/// Creates the file if it is missing. An existing file is never opened, because closing a file releases all of this process's locks on it,
/// including SQLite's.
fn create(path: &Path) -> io::Result<()> {
    match OpenOptions::new().write(true).create_new(true).mode(PRIVATE).open(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        result => result.map(drop),
    }
}

/// Tightens the permissions of a file that is accessible to all users. A file that is shared only with a group, for example for backups, is
/// left unchanged.
fn restrict(path: &str) -> io::Result<()> {
    let is_public = fs::metadata(path).is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o007 != 0);
    if is_public { fs::set_permissions(path, Permissions::from_mode(PRIVATE)) } else { Ok(()) }
}
