//! Backs up and restores a SQLite database. Both work while the backend is running.

use std::fs;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};

use sqlx::{AnyConnection, AssertSqlSafe, Connection, Executor};

use brigade_host::clock::wall_ms;

use super::backup_contents::{DROP_MACHINE, add_sealed_machine};
use super::file::{copy_database, find_path};
use super::purge::repeat_erasures;
use crate::Options;
use crate::store::access::tokens::suspend_tokens;
use crate::store::{Error, PRAGMAS, begin_recovery, migrations, text};

/// Why a backup or a restore failed.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    #[error(
        "this command is for SQLite. For PostgreSQL, use pg_dump and pg_restore: see docs/operate/backend-recovery.md"
    )]
    Postgres,
    #[error("there is no file {}", .0.display())]
    Missing(PathBuf),
    #[error("{} is the database itself: name another file", .0.display())]
    SameFile(PathBuf),
    #[error("{} is not a usable backup of a backend, so nothing was changed: {why}", path.display())]
    Unusable { path: PathBuf, why: String },
    #[error("{} can't be written", path.display())]
    Write { path: PathBuf, source: sqlx::Error },
    #[error(transparent)]
    Store(#[from] Error),
}

/// Writes a consistent copy of the database to `file`, and replaces any file that is there. The copy includes the machine's keys and
/// settings, if the backend has a recovery key.
pub async fn back_up(options: &Options, file: &Path) -> Result<(), BackupError> {
    let database = locate_backup_source(options, file)?;
    if !database.exists() {
        return Err(BackupError::Missing(database));
    }
    let sealed = crate::recovery::machine::seal_machine(options).map_err(|error| writing(file)(error.into()))?;
    let Some(sealed) = sealed else {
        return copy_database(&to_url(&database, "rw"), file).await.map_err(writing(file));
    };
    let unsealed = file.with_added_extension("unsealed");
    let write = async {
        copy_database(&to_url(&database, "rw"), &unsealed).await?;
        add_sealed_machine(&to_url(&unsealed, "rw"), &sealed).await?;
        Ok(brigade_host::files::rename(&unsealed, file)?)
    };
    write.await.inspect_err(|_| drop(fs::remove_file(&unsealed))).map_err(writing(file))
}

pub(crate) fn locate_database(options: &Options) -> Result<PathBuf, BackupError> {
    locate_backup_source(options, Path::new(""))
}

/// Checks every page of a backup, without changing it.
pub(crate) async fn verify_backup(file: &Path) -> Result<(), Error> {
    let mut connection = AnyConnection::connect(&to_url(file, "ro")).await?;
    check_pages(&mut connection).await?;
    Ok(connection.close().await?)
}

async fn check_pages(connection: &mut AnyConnection) -> Result<(), Error> {
    let verdict = text(&connection.fetch_one("PRAGMA quick_check").await?, "quick_check")?;
    if verdict != "ok" {
        return Err(Error::Content(verdict));
    }
    Ok(connection.execute("SELECT id FROM kitchens LIMIT 1").await.map(drop)?)
}

/// Replaces the database's contents with those of a backup. Returns the file in which the previous contents are kept, if there were any.
pub async fn restore(options: &Options, file: &Path) -> Result<Option<PathBuf>, BackupError> {
    restore_at(options, file, wall_ms()).await
}

/// Like `restore`, but with the time in milliseconds since 1970, for a backend that runs on a simulated clock.
pub async fn restore_at(options: &Options, file: &Path, wall: u64) -> Result<Option<PathBuf>, BackupError> {
    let database = locate_backup_source(options, file)?;
    if !file.is_file() {
        return Err(BackupError::Missing(file.to_owned()));
    }
    let staged = database.with_added_extension("restoring");
    let restored = match stage(file, &staged, &database).await {
        Ok(()) => install(&staged, &database, wall).await,
        Err(why) => Err(BackupError::Unusable { path: file.to_owned(), why: why.explain() }),
    };
    // The file is gone already if it has become the database.
    let _ = fs::remove_file(&staged);
    restored
}

/// Returns the path of the SQLite database. Fails if that is `other`.
pub fn locate_backup_source(options: &Options, other: &Path) -> Result<PathBuf, BackupError> {
    if options.is_postgres() {
        return Err(BackupError::Postgres);
    }
    sqlx::any::install_default_drivers();
    let database = find_path(&options.database).map_err(Error::open)?;
    match database.canonicalize().is_ok_and(|database| other.canonicalize().is_ok_and(|other| other == database)) {
        true => Err(BackupError::SameFile(other.to_owned())),
        false => Ok(database),
    }
}

pub(crate) fn to_url(path: &Path, mode: &str) -> String {
    // These characters have a meaning in a URL.
    let path = path.to_string_lossy().replace('%', "%25").replace('?', "%3F").replace('#', "%23");
    format!("sqlite:{path}?mode={mode}")
}

fn writing(path: &Path) -> impl Fn(sqlx::Error) -> BackupError {
    |source| BackupError::Write { path: path.to_owned(), source }
}

/// Copies a backup, checks the copy, and brings its schema, its erasures and its tokens up to date.
async fn stage(file: &Path, staged: &Path, database: &Path) -> Result<(), Error> {
    copy_database(&to_url(file, "ro"), staged).await?;
    let mut connection = open_sound(staged).await?;
    connection.execute(DROP_MACHINE).await?;
    repeat_erasures(&mut connection, database).await?;
    suspend_tokens(&mut connection).await?;
    Ok(connection.close().await?)
}

/// Opens and migrates a file, unless it is damaged or not a backend's database.
async fn open_sound(path: &Path) -> Result<AnyConnection, Error> {
    let mut connection = AnyConnection::connect(&to_url(path, "rw")).await?;
    check_pages(&mut connection).await?;
    connection.execute(PRAGMAS).await?;
    migrations::migrate(&mut connection).await?;
    Ok(connection)
}

async fn install(staged: &Path, database: &Path, wall: u64) -> Result<Option<PathBuf>, BackupError> {
    let kept = database.with_added_extension(format!("before-restore-{}", wall / 1_000));
    let existed = database.exists();
    let mut connection = match open_sound(database).await {
        Ok(mut connection) => {
            copy_database(&to_url(database, "rw"), &kept).await.map_err(writing(&kept))?;
            let attach = sqlx::query("ATTACH $1 AS backup").bind(staged.to_string_lossy().into_owned());
            attach.execute(&mut connection).await.map_err(Error::from)?;
            connection
        }
        Err(_) => {
            swap_files(staged, database, &kept).map_err(|error| writing(database)(error.into()))?;
            open_sound(database).await?
        }
    };
    replace_rows(&mut connection, wall).await?;
    connection.close().await.map_err(Error::from)?;
    Ok(existed.then_some(kept))
}

/// Puts the staged file in the place of a database that is missing or can't be opened.
fn swap_files(staged: &Path, database: &Path, kept: &Path) -> std::io::Result<()> {
    for suffix in ["", "-wal", "-shm"] {
        let [from, to] = [database, kept].map(|path| PathBuf::from(format!("{}{suffix}", path.display())));
        if from.exists() {
            fs::rename(from, to)?;
        }
    }
    // If root runs the command, the file must still belong to the backend's user. For any other user, the call is needless and may fail.
    let directory = fs::metadata(staged.canonicalize()?.parent().unwrap_or(staged))?;
    let _ = chown(staged, Some(directory.uid()), Some(directory.gid()));
    brigade_host::files::rename(staged, database)
}

/// Copies the rows of the attached backup, if there is one, and begins the recovery. A running backend sees all of this or none.
async fn replace_rows(connection: &mut AnyConnection, wall: u64) -> Result<(), Error> {
    let is_attached =
        connection.fetch_optional("SELECT name FROM pragma_database_list WHERE name = 'backup'").await?.is_some();
    let mut transaction = connection.begin_with("BEGIN IMMEDIATE").await?;
    if is_attached {
        // A backup from before the first receipt has no key.
        let keep_key = "UPDATE backup.backend_state SET receipt_key = (SELECT receipt_key FROM main.backend_state) WHERE receipt_key = ''";
        transaction.execute(keep_key).await?;
        // A token that the database still accepts has not been revoked.
        let keep_tokens = "DELETE FROM backup.suspended_tokens WHERE hash IN (SELECT hash FROM main.token_states WHERE suspended = 0)";
        transaction.execute(keep_tokens).await?;
        // The pages of the replaced rows may have copies of erased guests.
        transaction
            .execute("UPDATE backup.retention SET purged = 0, erased = erased + (SELECT erased FROM main.retention)")
            .await?;
        // The counts come last, because triggers change them while orders are copied.
        let tables = "SELECT name FROM main.sqlite_master WHERE type = 'table' AND name NOT IN ('sqlite_sequence', '_sqlx_migrations') \
                      ORDER BY name = 'order_counts'";
        for row in transaction.fetch_all(tables).await? {
            let table = text(&row, "name")?;
            let copy =
                format!("DELETE FROM main.\"{table}\"; INSERT INTO main.\"{table}\" SELECT * FROM backup.\"{table}\"");
            transaction.execute(AssertSqlSafe(copy)).await?;
        }
    }
    begin_recovery(&mut transaction, "a backup was restored", None, wall).await?;
    Ok(transaction.commit().await?)
}
