//! Runs the operator's command for each new backup, so that a copy leaves the building. Nothing else ever waits for that command.

mod command;
mod local;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::clock::{boottime_ms, wall_ms};
use crate::files;

pub use local::list_rclone_configurations;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_MS: u64 = 60_000;
/// Time after which a command is killed. A slow uplink carries about 2 GB in this time.
const TIME_LIMIT: Duration = Duration::from_secs(3_600);

/// Backups by name, with the time at which each was written, in milliseconds since 1970.
type Backups = BTreeMap<String, u64>;

/// Writes the backup at the first path to the second one, in the form in which it may leave this machine.
pub type Seal = Arc<dyn Fn(&Path, &Path) -> io::Result<()> + Send + Sync>;

/// The backups of one server. Several servers may share a directory. Clones share the results of `run`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Copies {
    dir: PathBuf,
    /// How the names of this server's backups begin and end.
    affixes: [String; 2],
    failures: Arc<Mutex<Failures>>,
}

/// The attempts that have failed since the last success.
#[derive(Debug, Default)]
struct Failures {
    backups: BTreeSet<String>,
    why: Option<String>,
    /// When these backups are tried again (CLOCK_BOOTTIME). A newer one is tried at once.
    retry_at: u64,
}

impl Copies {
    pub fn new(dir: PathBuf, prefix: &str, suffix: &str) -> Self {
        Self { dir, affixes: [prefix, suffix].map(str::to_owned), failures: Arc::default() }
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    pub(crate) fn affixes(&self) -> [&str; 2] {
        [&self.affixes[0], &self.affixes[1]]
    }

    /// Returns the newest backup, and when it was written, in milliseconds since 1970.
    pub fn locate_newest_backup(&self) -> Option<(PathBuf, u64)> {
        self.find_newest(self.list_backups().ok()?, wall_ms())
    }

    /// Returns when the newest backup that has been copied was written.
    pub fn find_newest_copy(&self) -> Option<u64> {
        self.locate_newest_copy(wall_ms()).map(|(_, written)| written)
    }

    pub(crate) fn locate_newest_copy(&self, wall: u64) -> Option<(PathBuf, u64)> {
        self.find_newest(self.read_record(), wall)
    }

    /// Times in the future are ignored, because a backup from a start with a wrong clock would otherwise look fresh for years.
    fn find_newest(&self, backups: Backups, wall: u64) -> Option<(PathBuf, u64)> {
        let past = backups.into_iter().filter(|(_, written)| *written <= wall);
        past.max_by_key(|(_, written)| *written).map(|(name, written)| (self.dir.join(name), written))
    }

    /// Returns true if the command has not yet ended for this backup.
    pub(crate) fn is_waiting(&self, name: &str) -> bool {
        !self.read_record().contains_key(name) && !self.failures.lock().backups.contains(name)
    }

    pub(crate) fn describe_failure(&self) -> Option<String> {
        self.failures.lock().why.clone()
    }

    /// Copies each backup once, until this future is dropped. Without a command, it only publishes the metric.
    pub async fn run(self, command: Option<String>, seal: Seal) {
        loop {
            // The backups may be on a network disk that hangs.
            let own = self.clone();
            let Ok((newest, next)) = spawn_blocking(move || (own.find_newest_copy(), own.choose_next())).await else {
                return;
            };
            metrics::gauge!("brigade_backup_last_copy_timestamp_seconds").set((newest.unwrap_or(0) / 1_000) as f64);
            let Some(command) = &command else { return };
            match next {
                Some((name, written)) => self.try_copy(command, &seal, name, written).await,
                None => sleep(CHECK_INTERVAL).await,
            }
        }
    }

    /// Returns the newest backup that has not been copied, unless it must wait after a failure.
    fn choose_next(&self) -> Option<(String, u64)> {
        let record = self.read_record();
        let waiting = self.list_backups().ok()?.into_iter().filter(|(name, _)| !record.contains_key(name));
        let next = waiting.max_by_key(|(_, written)| (*written <= wall_ms(), *written))?;
        let failures = self.failures.lock();
        (!failures.backups.contains(&next.0) || boottime_ms() >= failures.retry_at).then_some(next)
    }

    async fn try_copy(&self, command: &str, seal: &Seal, name: String, written: u64) {
        let result = self.copy(command, seal, &name, written).await;
        let own = self.clone();
        drop(spawn_blocking(move || own.remove_sealed()).await);
        let mut failures = self.failures.lock();
        let Err(error) = result else { return *failures = Failures::default() };
        tracing::warn!(%error, "backup.copy_command failed, and is repeated in a minute: {error}");
        failures.backups = BTreeSet::from([name]);
        failures.why = Some(error.to_string());
        failures.retry_at = boottime_ms() + RETRY_MS;
    }

    /// The sealed file has the backup's name, in a directory of its own.
    fn locate_sealed(&self) -> PathBuf {
        self.dir.join(format!(".{}sealed", self.affixes[0]))
    }

    pub(crate) fn remove_sealed(&self) {
        // The directory exists only during a copy, or after one that was interrupted.
        let _ = std::fs::remove_dir_all(self.locate_sealed());
    }

    async fn copy(&self, command: &str, seal: &Seal, name: &str, written: u64) -> io::Result<()> {
        let sealed = self.locate_sealed().join(name);
        let (own, seal, plain, target) = (self.clone(), seal.clone(), self.dir.join(name), sealed.clone());
        spawn_blocking(move || {
            files::create_private_directory(&own.locate_sealed()).and_then(|()| seal(&plain, &target))
        })
        .await??;
        let output = command::run_command(command, &sealed, TIME_LIMIT).await?;
        let (own, command, name) = (self.clone(), command.to_owned(), name.to_owned());
        let conclude = move || {
            if let Some(path) = local::find_local_copy(&command, &sealed) {
                return Err(io::Error::other(format!(
                    "the copy {} is on this machine's own disk. Mount the other disk, or end the name of an rclone remote with a colon",
                    path.display()
                )));
            }
            tracing::info!("Copied the backup {name}{}{output}", if output.is_empty() { "" } else { ": " });
            own.add_to_record(name, written)
        };
        spawn_blocking(conclude).await?
    }

    fn add_to_record(&self, name: String, written: u64) -> io::Result<()> {
        let (backups, mut record) = (self.list_backups()?, self.read_record());
        record.retain(|name, _| backups.contains_key(name));
        record.insert(name, written);
        let text: String = record.iter().map(|(name, written)| format!("{written} {name}\n")).collect();
        files::replace(&self.locate_record(), text, files::PRIVATE)
    }

    fn list_backups(&self) -> io::Result<Backups> {
        let describe = |entry: std::fs::DirEntry| {
            let name = entry.file_name().into_string().ok();
            let name = name.filter(|name| name.starts_with(&self.affixes[0]) && name.ends_with(&self.affixes[1]))?;
            Some((name, entry.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).ok()?.as_millis() as u64))
        };
        Ok(std::fs::read_dir(&self.dir)?.flatten().filter_map(describe).collect())
    }

    fn read_record(&self) -> Backups {
        let text = std::fs::read_to_string(self.locate_record()).unwrap_or_default();
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        lines.filter_map(|(written, name)| Some((name.to_owned(), written.parse().ok()?))).collect()
    }

    fn locate_record(&self) -> PathBuf {
        self.dir.join(format!(".{}copied", self.affixes[0]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn copy_next(copies: &Copies, command: &str) {
        copies.failures.lock().retry_at = 0;
        if let Some((name, written)) = copies.choose_next() {
            let seal: Seal = Arc::new(|plain, sealed| std::fs::copy(plain, sealed).map(drop));
            copies.try_copy(command, &seal, name, written).await;
        }
    }

    fn create_backups(dir: &Path) -> Copies {
        std::fs::create_dir(dir.join("backups")).unwrap();
        for name in ["k-node1-$(a b).backup", "k-node1-2.backup.part", "k-node2-1.backup"] {
            std::fs::write(dir.join("backups").join(name), [0; 5_000]).unwrap();
        }
        Copies::new(dir.join("backups"), "k-node1-", ".backup")
    }

    #[tokio::test]
    async fn each_backup_is_copied_once_and_a_failure_is_not_recorded() {
        let dir = tempfile::tempdir().unwrap();
        let copies = create_backups(dir.path());
        copy_next(&copies, "echo no route >&2; exit 3").await;
        assert!(copies.describe_failure().unwrap().contains("no route") && copies.find_newest_copy().is_none());
        let log = dir.path().join("log");
        for _ in 0..2 {
            copy_next(&copies, &format!("basename \"$BACKUP_FILE\" >>{log:?}")).await;
        }
        assert_eq!(std::fs::read_to_string(log).unwrap(), "k-node1-$(a b).backup\n");
        assert!(copies.locate_newest_backup().is_some_and(|(_, written)| copies.find_newest_copy() == Some(written)));
        assert_eq!(copies.describe_failure(), None);
    }

    #[tokio::test]
    async fn copy_on_own_disk_is_a_failure() {
        let dir = tempfile::tempdir().unwrap();
        let copies = create_backups(dir.path());
        let root = dir.path().display();
        std::fs::write(dir.path().join("rclone.conf"), format!("[safe]\nremote = {root}/nas\n")).unwrap();
        for command in [
            format!("mkdir {root}/mnt && gzip <\"$BACKUP_FILE\" >{root}/mnt/\"$(basename \"$BACKUP_FILE\").gz\""),
            format!(": --config={root}/rclone.conf; cd $(dirname \"$BACKUP_FILE\") && install -D k-node1* ../../nas/x"),
        ] {
            copy_next(&copies, &command).await;
            let why = copies.describe_failure().unwrap_or_default();
            assert!(why.contains("own disk") && copies.find_newest_copy().is_none(), "{command}: {why}");
        }
    }
}
