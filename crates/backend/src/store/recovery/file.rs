//! Keeps the SQLite files private, and copies them before a migration. The files contain the customers' locations, and the
//! tokens for the kitchens that the backend polls.

use std::fs::{self, OpenOptions, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use sqlx::any::AnyConnectOptions;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{AnyConnection, Connection};

use brigade_host::files::{self, PRIVATE};

use crate::store::Error;

/// Creates the database file with mode 0600, or tightens the permissions of existing files. SQLite creates new journals with the same mode
/// as the database file.
pub(crate) fn make_private(url: &str) -> Result<(), sqlx::Error> {
    let path = &find_path(url)?;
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

pub(crate) fn find_path(url: &str) -> Result<PathBuf, sqlx::Error> {
    Ok(SqliteConnectOptions::try_from(&url.parse::<AnyConnectOptions>()?)?.get_filename().to_owned())
}

/// Copies the database to `FILE.schema-N.backup`. An older release can't open the database after a migration, but it can open this copy.
pub(crate) async fn back_up(url: &str, schema: usize) -> Result<(), Error> {
    let path = find_path(url).map_err(Error::open)?.with_added_extension(format!("schema-{schema}.backup"));
    copy_database(url, &path).await.map_err(|source| Error::Backup { path: path.clone(), source })?;
    let path = path.display();
    tracing::info!(%path, "Copied the database to {path} before upgrading it from schema {schema}");
    Ok(())
}

/// Writes a consistent copy of the database at `url`, while others may be writing to it.
pub(crate) async fn copy_database(url: &str, path: &Path) -> Result<(), sqlx::Error> {
    let mut source = AnyConnection::connect(url).await?;
    let partial = path.with_added_extension("partial");
    // SQLite accepts an empty file as the target, and keeps its mode.
    let file = OpenOptions::new().write(true).create(true).truncate(true).mode(PRIVATE).open(&partial)?;
    let copied = sqlx::query("VACUUM INTO $1").bind(partial.to_string_lossy().into_owned()).execute(&mut source).await;
    source.close().await?;
    copied.inspect_err(|_| drop(fs::remove_file(&partial)))?;
    file.sync_all()?;
    Ok(files::rename(&partial, path)?)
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
