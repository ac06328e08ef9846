//! Removes erased guests from this node's disks: from the replica's own files, and by deleting the backups and copies that have them.

use std::io;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use brigade_host::backups::{Kept, list_outdated, remove_outdated};
use brigade_kitchen::Kitchen;
use brigade_kitchen::orders::guests::Erasure;
use brigade_replica::{RaftNode, backup, read_conversion_index};

use super::Upkeep;
use super::backups::keep_backup;
use crate::config::Config;

const POLL: Duration = Duration::from_secs(1);
/// Lets the followers fetch the entries that are about to be purged, so that none needs a snapshot.
const CATCH_UP: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_secs(60);
/// Bounds the rest, so that a sweep, a purge and a backup together stay within an hour of the erasure.
const REST_MAX: Duration = Duration::from_secs(600);

/// Returns the pause after work that began at this time. A long series of erasures then takes little of a node's time.
pub(crate) fn find_rest(began: Instant) -> Duration {
    (began.elapsed() * 4).min(REST_MAX)
}

impl Upkeep {
    /// Runs until this future is dropped.
    pub(super) async fn follow_erasures(&self) {
        let mut done_index = 0;
        loop {
            sleep(POLL).await;
            let clean_index = self.node.with_kitchen(Kitchen::guest_retention).clean_index;
            if clean_index <= done_index || self.node.applied_index() < clean_index {
                continue;
            }
            sleep(CATCH_UP).await;
            let began = Instant::now();
            match self.remove_guests(clean_index).await {
                Ok(true) => done_index = clean_index,
                // The backup that follows an erasure is yet to come.
                Ok(false) => {}
                Err(error) => {
                    tracing::warn!(%error, "Failed to remove erased guests from this node's files, will retry: {error}");
                    sleep(RETRY).await;
                }
            }
            sleep(find_rest(began)).await;
        }
    }

    /// Returns false while a file with an erased guest must stay, because no good backup has replaced it.
    async fn remove_guests(&self, clean_index: u64) -> io::Result<bool> {
        self.node.purge_history(clean_index).await?;
        let (node, config) = (self.node.clone(), self.config.clone());
        let is_done = spawn_blocking(move || remove_old_copies(&node, &config, clean_index)).await??;
        if !is_done && self.config.backup.is_none() {
            keep_backup(self.node.clone(), &self.config, self.node.with_kitchen(Kitchen::rules)).await?;
        }
        Ok(is_done)
    }
}

fn remove_old_copies(node: &RaftNode, config: &Config, clean_index: u64) -> io::Result<bool> {
    let mut files = Vec::new();
    for dir in config.backup.iter().map(|backup| &backup.dir).chain([&config.data_dir]) {
        for entry in std::fs::read_dir(dir)? {
            files.extend(describe_file(&entry?.path(), node, config)?);
        }
    }
    let has_expired_guests = node.with_kitchen(Kitchen::guest_retention).erased_upto > 0;
    let outdated = list_outdated(&files, &list_spans(node)?, if has_expired_guests { clean_index } else { 0 });
    remove_outdated(&files, &outdated, |path| backup::verify(path).is_ok())
}

/// Returns None for a file that is not a copy of the kitchen, or that another member looks after.
fn describe_file(path: &Path, node: &RaftNode, config: &Config) -> io::Result<Option<Kept>> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if let Some(index) = read_conversion_index(&name) {
        return Ok(Some(Kept { path: path.to_owned(), position: Some(index), is_rotated: false }));
    }
    let owner = name.strip_prefix(&format!("{}-node", config.kitchen)).filter(|_| name.ends_with(".backup"));
    let Some(owner) = owner.and_then(|rest| rest.split_once('-')?.0.parse().ok()) else { return Ok(None) };
    if owner != config.node && node.peers().contains_key(&owner) {
        return Ok(None);
    }
    let position = match backup::read_index(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) if error.kind() == io::ErrorKind::InvalidData => None,
        read => Some(read?),
    };
    Ok(Some(Kept { path: path.to_owned(), position, is_rotated: owner == config.node && !name.contains("Z-rules") }))
}

fn list_spans(node: &RaftNode) -> io::Result<Vec<Range<u64>>> {
    let mut spans = Vec::new();
    let mut after = Some(Erasure::PREFIX.to_vec());
    while let Some(last) = after.take() {
        for (key, value) in node.archive_page(Some(&last), 1_000)? {
            if key.starts_with(Erasure::PREFIX) {
                spans.push(Erasure::read(&value).map_err(io::Error::other)?.find_span());
                after = Some(key);
            }
        }
    }
    Ok(spans)
}
