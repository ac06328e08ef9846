//! Takes scheduled backups of the kitchen and keeps the most recent ones. The backup directory should be on a different disk. Each backup
//! is verified before it is renamed to its final name.
//!
//! Every replica with `[backup]` in its configuration takes its own backups. The time of the next backup is derived from the files on disk,
//! so a restart never causes a backup to be skipped or repeated. A wrong clock must never decide which backup is deleted.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use brigade_net::files;
use brigade_replica::RaftNode;
use brigade_replica::backup::{CopyFile, Summary, read_index, verify};
use brigade_web::rfc3339;

pub use crate::config::backups::Options;

/// Retry delay after a failed backup. Also the minimum interval between checks while no backup is due.
const RETRY: Duration = Duration::from_secs(60);
/// Interval between checks while a backup is due, but no leader is known.
const LEADER_WAIT: Duration = Duration::from_secs(1);

/// Takes backups until `stop` is cancelled.
pub async fn run(node: RaftNode, options: Options, stop: CancellationToken) {
    metrics::gauge!("brigade_backup_interval_seconds").set(options.every().as_secs() as f64);
    let mut wait = Duration::ZERO;
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(wait) => {}
        }
        let directory = BackupDirectory { node: node.clone(), options: options.clone() };
        let result = tokio::task::spawn_blocking(move || directory.back_up_if_due(SystemTime::now())).await;
        wait = match result {
            Ok(Ok(next)) => next,
            Ok(Err(error)) => {
                warn!(dir = %options.dir.display(), %error, "The backup failed: {error}");
                RETRY
            }
            Err(error) => {
                warn!(%error, "The backup failed");
                RETRY
            }
        };
    }
}

/// The directory that contains this replica's backups.
struct BackupDirectory {
    node: RaftNode,
    options: Options,
}

impl BackupDirectory {
    /// Takes a backup if one is due, and deletes old ones. Returns how long to wait until the next check.
    fn back_up_if_due(&self, now: SystemTime) -> io::Result<Duration> {
        fs::create_dir_all(&self.options.dir)?;
        let earlier = self.list_backups()?;
        let newest = find_newest_time(&earlier, now)?;
        update_backup_metric(newest);
        let left = time_until_due(newest, now, self.options.every());
        if !left.is_zero() {
            return Ok(left.max(RETRY).min(self.options.every()));
        }
        // A replica with no known leader may be partitioned, so its backup could be stale.
        if self.node.leader().is_none() {
            return Ok(LEADER_WAIT);
        }
        let (path, summary) = self.write_backup(now)?;
        update_backup_metric(Some(now));
        info!(index = summary.index, bytes = summary.bytes, "Wrote a backup to {}", path.display());
        let earlier = earlier.into_iter().filter(|other| *other != path).map(|path| Ok((find_index(&path)?, path)));
        for old in list_surplus(earlier.collect::<io::Result<_>>()?, summary.index, self.options.keep) {
            fs::remove_file(old)?;
        }
        Ok(self.options.every())
    }

    /// Takes a backup. The file gets its final name only after it is complete, on disk and verified.
    fn write_backup(&self, now: SystemTime) -> io::Result<(PathBuf, Summary)> {
        let wall = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
        let path = self.options.dir.join(file_name(&self.owner(), wall));
        let part = path.with_added_extension("part");
        self.node.back_up(CopyFile::create(&part)?)?.sync_all()?;
        let summary = verify(&part).map_err(io::Error::other)?;
        files::rename(&part, &path)?;
        Ok((path, summary))
    }

    fn owner(&self) -> String {
        format!("{}-node{}", self.node.options().cluster, self.node.node_id())
    }

    /// Returns this replica's backups. Deletes incomplete ones.
    fn list_backups(&self) -> io::Result<Vec<PathBuf>> {
        let mut found = vec![];
        for entry in fs::read_dir(&self.options.dir)? {
            let path = entry?.path();
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            match name.strip_prefix(&format!("{}-", self.owner())) {
                Some(rest) if rest.ends_with(".backup.part") => fs::remove_file(&path)?,
                Some(rest) if rest.ends_with(".backup") => found.push(path),
                _ => {}
            }
        }
        Ok(found)
    }
}

/// Returns the time of the newest backup. Times in the future are ignored, because either they or `now` are wrong.
fn find_newest_time(backups: &[PathBuf], now: SystemTime) -> io::Result<Option<SystemTime>> {
    let times = backups.iter().map(|path| fs::metadata(path)?.modified()).collect::<io::Result<Vec<_>>>()?;
    Ok(times.into_iter().filter(|time| *time <= now).max())
}

/// Returns the log index of a backup, or 0 if the file is damaged.
fn find_index(path: &Path) -> io::Result<u64> {
    read_index(path).or_else(|error| if error.kind() == io::ErrorKind::InvalidData { Ok(0) } else { Err(error) })
}

/// Returns the earlier backups to delete, so that `keep` remain together with the new one. Their age follows from their log indexes. An index
/// above `new_index` belongs to a former kitchen with the same name, so such a backup is older than the others.
fn list_surplus(mut earlier: Vec<(u64, PathBuf)>, new_index: u64, keep: usize) -> Vec<PathBuf> {
    earlier.sort_by_key(|(index, path)| (*index > 0, *index <= new_index, *index, path.clone()));
    earlier.truncate((earlier.len() + 1).saturating_sub(keep));
    earlier.into_iter().map(|(_, path)| path).collect()
}

/// Returns the file name of a backup, for example `main-street-node2-20260728T123456Z.backup`. The names sort
/// chronologically.
pub fn file_name(owner: &str, wall: u64) -> String {
    let time: String = rfc3339(wall).chars().take(19).filter(|c| !"-:".contains(*c)).collect();
    format!("{owner}-{time}Z.backup")
}

/// Returns the time until the next backup is due. If clock skew has left the newest backup with a future timestamp, the
/// next one is due immediately.
fn time_until_due(newest: Option<SystemTime>, now: SystemTime, every: Duration) -> Duration {
    let age = newest.and_then(|newest| now.duration_since(newest).ok());
    age.map_or(Duration::ZERO, |age| every.saturating_sub(age))
}

fn update_backup_metric(newest: Option<SystemTime>) {
    let at = newest.and_then(|at| at.duration_since(SystemTime::UNIX_EPOCH).ok()).unwrap_or_default();
    metrics::gauge!("brigade_backup_last_success_timestamp_seconds").set(at.as_secs() as f64);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_name_contains_owner_and_sortable_time() {
        assert_eq!(file_name("main-street-node2", 1_785_242_096_000), "main-street-node2-20260728T123456Z.backup");
    }

    #[test]
    fn next_backup_is_due_one_interval_after_newest() {
        let (now, hour) = (SystemTime::now(), Duration::from_secs(3_600));
        let left = |newest| time_until_due(newest, now, 24 * hour);
        assert_eq!(left(None), Duration::ZERO);
        assert_eq!(left(Some(now - hour)), 23 * hour);
        assert_eq!(left(Some(now - 30 * hour)), Duration::ZERO);
        assert_eq!(left(Some(now + hour)), Duration::ZERO);
    }

    #[test]
    fn backups_are_deleted_by_log_index_and_not_by_name() {
        let earlier = [(30, "1970"), (10, "2026"), (20, "2099"), (900, "former"), (0, "damaged")];
        let surplus = |keep| list_surplus(earlier.map(|(index, name)| (index, name.into())).to_vec(), 40, keep);
        assert_eq!(surplus(1), ["damaged", "former", "2026", "2099", "1970"].map(PathBuf::from));
        assert_eq!(surplus(3), ["damaged", "former", "2026"].map(PathBuf::from));
        assert!(surplus(6).is_empty());
    }

    #[test]
    fn invalid_backup_options_are_rejected() {
        let options = Options { dir: PathBuf::new(), every_h: 0, keep: 0, copy_command: Some(" ".to_owned()) };
        assert_eq!(options.faults().len(), 4);
    }
}
