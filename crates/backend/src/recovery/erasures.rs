//! Removes erased guests from the files of a backend with SQLite: from the database, and by deleting the backups and copies that have them.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use tokio::runtime::Handle;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use brigade_host::backups::{Kept, Status, list_outdated, remove_outdated};
use brigade_host::clock::wall_ms;

use super::backups::{locate_data, read_backup_time, request_backup};
use crate::Options;
use crate::store::{self, Erased};

const POLL: Duration = Duration::from_secs(2);
/// Guests expire all day long, and each purge rewrites the database. A purge for them alone therefore waits this long after the last.
const EXPIRY_PAUSE: Duration = Duration::from_secs(45 * 60);
/// The longest pause after a purge. A shorter one is ten times as long as the purge took.
const REST_MAX: Duration = Duration::from_secs(600);
/// How long a request may wait for a quiet moment. A pause, this wait and the next backup together take less than an hour.
const QUIET_WAIT: Duration = Duration::from_secs(30 * 60);

/// Runs until this future is dropped. Returns at once for PostgreSQL, which looks after its own files.
pub(crate) async fn run(options: &Options) {
    let Some(database) = store::locate_database(options).ok().filter(|path| path.is_file()) else { return };
    let mut done = Erased::default();
    let mut expiry_at = Instant::now();
    let mut requested_at = None;
    let mut failure = None;
    loop {
        sleep(POLL).await;
        let began = Instant::now();
        let Ok(erased) = store::count_erasures(&database).await else { continue };
        if erased == done || (erased.requests == done.requests && began < expiry_at) {
            continue;
        }
        let is_overdue = erased.requests != done.requests && began > *requested_at.get_or_insert(began) + QUIET_WAIT;
        match remove_guests(options, &database, &erased, is_overdue).await {
            Ok(true) => (done, expiry_at, requested_at, failure) = (erased, began + EXPIRY_PAUSE, None, None),
            Ok(false) => {}
            Err(error) if failure.replace(error.to_string()).is_none() => {
                tracing::warn!(%error, "Failed to remove erased guests from the database's files, will retry: {error}");
            }
            Err(_) => {}
        }
        sleep((began.elapsed() * 10).min(REST_MAX)).await;
    }
}

/// Returns false while a step has to wait.
async fn remove_guests(options: &Options, database: &Path, erased: &Erased, is_overdue: bool) -> io::Result<bool> {
    let explain = |error: store::Error| io::Error::other(error.explain());
    let is_purged = store::purge_file(database, wall_ms(), is_overdue).await.map_err(explain)?;
    let spans = store::list_erased_spans(database).await.map_err(explain)?;
    // A backup from the very second of an erasure may have the guest, but the schedule takes it for the one that follows the erasure.
    let files = list_copies(options, database)?;
    let newest = files.iter().filter(|file| file.is_rotated).filter_map(|file| file.position).max();
    let needs_backup = spans.iter().any(|span| Some(span.end - 1) == newest && span.end <= wall_ms() / 1_000);
    if let Some(dir) = locate_data(options).filter(|dir| needs_backup && Status::read(dir).failure.is_none()) {
        request_backup(&dir)?;
    }
    let runtime = Handle::current();
    let expired_before = if erased.count > erased.requests { wall_ms() / 1_000 } else { 0 };
    let remove = move || {
        let outdated = list_outdated(&files, &spans, expired_before);
        remove_outdated(&files, &outdated, |file| runtime.block_on(store::verify_backup(file)).is_ok())
    };
    let is_removed = spawn_blocking(remove).await??;
    if !is_removed && options.backup.dir.is_none() {
        store::back_up(options, &database.with_added_extension("after-erasure.backup"))
            .await
            .map_err(io::Error::other)?;
    }
    Ok(is_purged && is_removed)
}

/// Returns the scheduled backups, and the copies beside the database: those from before a migration or a restore, and their replacement.
fn list_copies(options: &Options, database: &Path) -> io::Result<Vec<Kept>> {
    let mut files = Vec::new();
    for path in options.backup.dir.as_deref().map_or(Ok(Vec::new()), list_files)? {
        let position = read_backup_time(&path);
        if position.is_some() && name_file(&path).starts_with("backend-") && name_file(&path).ends_with(".db") {
            files.push(Kept { path, position, is_rotated: true });
        }
    }
    let database = std::path::absolute(database)?;
    let starts =
        ["schema-", "before-restore-", "after-erasure"].map(|start| format!("{}.{start}", name_file(&database)));
    for path in list_files(database.parent().unwrap_or(&database))? {
        if starts.iter().any(|start| name_file(&path).starts_with(start)) {
            let written = std::fs::metadata(&path)?.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
            files.push(Kept { path, position: Some(written.as_secs()), is_rotated: false });
        }
    }
    Ok(files)
}

fn list_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    std::fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect()
}

fn name_file(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}
