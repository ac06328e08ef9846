//! The scheduled backups of a SQLite database, and what `brigade doctor` and a restore need to know about one.

use std::io;
use std::path::{Path, PathBuf};

use tokio::runtime::Handle;
use tokio::sync::watch;

use brigade_host::backups::{Contents, Plan, Room, Source, Status, parse_time, remove_unfinished};
use brigade_host::clock::wall_ms;
use brigade_host::files;

use super::key::{KeyDirectory, seal_backup};
use super::machine::Machine;
use crate::Options;
use crate::store;

/// The file beside the database with the number of the last request for a backup.
const REQUEST: &str = "backup-request";

/// The contents of a backup.
#[non_exhaustive]
pub struct Inspection {
    pub contents: Contents,
    pub kitchens: u64,
    /// The machine's keys and settings, which `Machine::unseal` opens. None if the backup has none.
    pub sealed_machine: Option<String>,
}

/// Checks a whole backup, without changing it.
pub async fn inspect(file: &Path) -> io::Result<Inspection> {
    sqlx::any::install_default_drivers();
    let explain = |error: store::Error| {
        io::Error::other(format!("{} is not a usable backup of a backend: {}", file.display(), error.explain()))
    };
    store::verify_backup(file).await.map_err(explain)?;
    let sealed_machine = store::read_sealed_machine(file).await.map_err(explain)?;
    // A backup of an earlier schema may lack a column.
    let (contents, kitchens) = store::describe_file(file).await.unwrap_or_default();
    Ok(Inspection { contents, kitchens, sealed_machine })
}

/// Returns the contents that a backup would have now.
pub async fn describe_present(options: &Options) -> io::Result<Contents> {
    let database = store::locate_database(options).map_err(io::Error::other)?;
    let (contents, _) = store::describe_file(&database).await.map_err(|error| io::Error::other(error.explain()))?;
    Ok(add_machine(contents, Machine::read(options)?))
}

fn add_machine(contents: Contents, machine: Option<Machine>) -> Contents {
    contents.with_part("settings", &machine.map(Machine::summarize).unwrap_or_default())
}

/// Returns the directory of a SQLite database, which also has the state of its backups.
pub fn locate_data(options: &Options) -> Option<PathBuf> {
    Some(std::path::absolute(store::locate_database(options).ok()?).ok()?.parent()?.to_owned())
}

/// Asks the running backend for a backup. Its `Status` has the returned number once it has tried.
pub fn request_backup(data_dir: &Path) -> io::Result<u64> {
    let number = wall_ms().max(Status::read(data_dir).request + 1);
    files::replace(&data_dir.join(REQUEST), number.to_string(), files::PUBLIC).map(|()| number)
}

/// Runs until this future is dropped. Returns at once if no backups are scheduled.
pub(crate) async fn run(options: &Options, status: &watch::Sender<Status>) {
    let Some((copies, data_dir)) = options.backup.find_copies().zip(locate_data(options)) else { return };
    let own = copies.clone();
    drop(tokio::task::spawn_blocking(move || remove_unfinished(&own)).await);
    let mut plan = Plan::new(copies, data_dir.clone(), options.backup.every_h, options.backup.keep as usize);
    plan.copy_command.clone_from(&options.backup.copy_command);
    let own = options.clone();
    let seal = std::sync::Arc::new(move |plain: &Path, sealed: &Path| seal_backup(&own, plain, sealed));
    plan.run(Database { options: options.clone(), data_dir, runtime: Handle::current() }, seal, status).await;
}

/// Returns the time in the name of a scheduled backup, in seconds since 1970.
pub(super) fn read_backup_time(path: &Path) -> Option<u64> {
    parse_time(path.file_name()?.to_str()?.split_once('-')?.1)
}

struct Database {
    options: Options,
    data_dir: PathBuf,
    runtime: Handle,
}

impl Source for Database {
    fn describe_present(&self) -> io::Result<Option<Contents>> {
        self.runtime.block_on(describe_present(&self.options)).map(Some)
    }

    fn describe_backup(&self, path: &Path) -> io::Result<Contents> {
        let (contents, _) = self.runtime.block_on(store::describe_file(path)).map_err(io::Error::other)?;
        let sealed = self.runtime.block_on(store::read_sealed_machine(path)).map_err(io::Error::other)?;
        let key = KeyDirectory::find(&self.options).map(|dir| dir.read()).transpose()?.flatten();
        Ok(add_machine(contents, key.zip(sealed).and_then(|(key, sealed)| Machine::unseal(&sealed, &key))))
    }

    /// The database has no counter that survives a restore, so the position is the time in seconds.
    fn read_position(&self) -> u64 {
        wall_ms() / 1_000
    }

    fn read_backup_position(&self, path: &Path) -> io::Result<u64> {
        Ok(read_backup_time(path).unwrap_or(0))
    }

    fn read_request(&self) -> u64 {
        std::fs::read_to_string(self.data_dir.join(REQUEST)).ok().and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    /// A backup is at most as large as the database with its write-ahead log.
    fn estimate_bytes(&self) -> u64 {
        let Ok(database) = store::locate_database(&self.options) else { return 0 };
        let measure =
            |suffix| std::fs::metadata(format!("{}{suffix}", database.display())).map_or(0, |file| file.len());
        measure("") + measure("-wal")
    }

    fn write_backup(&self, path: &Path, _: &mut Room<'_>) -> io::Result<()> {
        self.runtime.block_on(store::back_up(&self.options, path)).map_err(|error| {
            let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}")).unwrap_or_default();
            io::Error::other(format!("{error}{cause}"))
        })
    }

    fn verify_backup(&self, path: &Path) -> io::Result<()> {
        self.runtime.block_on(store::verify_backup(path)).map_err(|error| io::Error::other(error.explain()))
    }
}
