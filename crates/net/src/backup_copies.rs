//! Runs the operator's command for each new backup, so that a copy leaves the building. Nothing else ever waits for that command.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::{Duration, UNIX_EPOCH};

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::AsyncReadExt;
use tokio::process::Command;
use tokio::time::{sleep, timeout};

use crate::clock::wall_ms;
use crate::files;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// Time after which a command is killed. A slow uplink carries about 2 GB in this time.
const TIME_LIMIT: Duration = Duration::from_secs(3_600);
/// How much of a failed command's error output is logged, in bytes.
const OUTPUT_BYTES_MAX: u64 = 2_000;

/// Backups by name, with the time at which each was written, in milliseconds since 1970.
type Backups = BTreeMap<String, u64>;

/// The backups of one server. Several servers may share a directory.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Copies {
    dir: PathBuf,
    /// How the names of this server's backups begin and end.
    affixes: [String; 2],
}

impl Copies {
    pub fn new(dir: PathBuf, prefix: &str, suffix: &str) -> Self {
        Self { dir, affixes: [prefix, suffix].map(str::to_owned) }
    }

    /// Returns when the newest backup was written, in milliseconds since 1970.
    pub fn find_newest_backup(&self) -> Option<u64> {
        find_newest(&self.list_backups().ok()?)
    }

    /// Like `find_newest_backup`, for the backups that have been copied.
    pub fn find_newest_copy(&self) -> Option<u64> {
        find_newest(&self.read_record())
    }

    /// Copies each backup once, until this future is dropped. Without a command, it only publishes the metric.
    pub async fn run(self, command: Option<String>) {
        loop {
            let newest_s = self.find_newest_copy().unwrap_or(0) / 1_000;
            metrics::gauge!("brigade_backup_last_copy_timestamp_seconds").set(newest_s as f64);
            let Some(command) = &command else { return };
            match self.copy_next(command).await {
                Ok(()) => sleep(CHECK_INTERVAL).await,
                Err(error) => {
                    tracing::warn!(%error, "backup.copy_command failed, and is repeated in a minute: {error}");
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    async fn copy_next(&self, command: &str) -> io::Result<()> {
        let (backups, mut record) = (self.list_backups().unwrap_or_default(), self.read_record());
        let waiting = backups.iter().filter(|(name, _)| !record.contains_key(*name));
        let Some((name, written)) = waiting.max_by_key(|(_, written)| **written) else { return Ok(()) };
        run_command(command, self.dir.join(name), TIME_LIMIT).await?;
        tracing::info!("Copied the backup {name}");
        record.retain(|name, _| backups.contains_key(name));
        record.insert(name.clone(), *written);
        let (path, lines) = (self.locate_record(), record.iter().map(|(name, written)| format!("{written} {name}\n")));
        let text: String = lines.collect();
        tokio::task::spawn_blocking(move || files::replace(&path, text, files::PRIVATE)).await?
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

/// Times in the future are ignored, because a backup from a start with a wrong clock would otherwise look fresh for years.
fn find_newest(backups: &Backups) -> Option<u64> {
    backups.values().copied().filter(|written| *written <= wall_ms()).max()
}

/// The backup's path is passed in a variable, so that no character in it can change the command.
async fn run_command(command: &str, backup: PathBuf, limit: Duration) -> io::Result<()> {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).env("BACKUP_FILE", backup).process_group(0);
    let mut child = shell.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    let _group = ProcessGroup(child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)));
    let (mut errors, mut output) = (child.stderr.take().expect("the stream is piped"), Vec::new());
    let finish = async {
        (&mut errors).take(OUTPUT_BYTES_MAX).read_to_end(&mut output).await?;
        tokio::io::copy(&mut errors, &mut tokio::io::sink()).await?;
        child.wait().await
    };
    let status =
        timeout(limit, finish).await.map_err(|_| io::Error::other(format!("it did not end in {limit:?}")))??;
    let output = brigade_types::text::escape_controls(String::from_utf8_lossy(&output).trim());
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("{status}: {output}"))) }
}

/// Kills a command with all that it has started.
struct ProcessGroup(Option<Pid>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // This fails if all have ended.
        let _ = self.0.map(|group| kill_process_group(group, Signal::KILL));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_backup_is_copied_once_and_a_failure_is_not_recorded() {
        let dir = tempfile::tempdir().unwrap();
        let copies = Copies::new(dir.path().to_owned(), "k-node1-", ".backup");
        for name in ["k-node1-$(a b).backup", "k-node1-2.backup.part", "k-node2-1.backup"] {
            std::fs::write(dir.path().join(name), "").unwrap();
        }
        let error = copies.copy_next("echo no route >&2; exit 3").await.unwrap_err().to_string();
        assert!(error.contains("no route") && copies.find_newest_copy().is_none(), "{error}");
        let log = dir.path().join("log");
        for _ in 0..2 {
            copies.copy_next(&format!("basename \"$BACKUP_FILE\" >>{log:?}")).await.unwrap();
        }
        assert_eq!(std::fs::read_to_string(log).unwrap(), "k-node1-$(a b).backup\n");
        assert!(copies.find_newest_copy().is_some() && copies.find_newest_copy() == copies.find_newest_backup());
    }

    #[tokio::test]
    async fn hanging_command_is_ended() {
        let error = run_command("sleep 1000", PathBuf::new(), Duration::from_millis(1)).await.unwrap_err();
        assert!(error.to_string().contains("did not end"), "{error}");
    }
}
