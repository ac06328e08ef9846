//! The names of a server's backups, and the order in which they are deleted. Files with any other name are left alone.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

use super::Source;
use crate::backup_copies::Copies;

/// The extension that a backup has until it is complete.
pub(super) const UNFINISHED: &str = "part";
/// Follows the time in the name of a backup that was not due by the interval.
pub(super) const CHANGE: &str = "-change";
const TIME_FORMAT: &str = "%Y%m%dT%H%M%SZ";
/// The length of a time such as `20260728T123456Z`.
const TIME_LENGTH: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Occasion {
    /// A change or a request. Such backups are deleted first, so that a day of edits does not displace the earlier days.
    Change,
    Interval,
}

/// How far a backup's position can be trusted, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    Damaged,
    /// It is ahead of the server, so it comes from an earlier server with the same name, or from a wrong clock.
    Former,
    Own,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub path: PathBuf,
    pub wall: u64,
    pub bytes: u64,
    pub origin: Origin,
    pub position: u64,
    pub occasion: Occasion,
}

/// The position of each file that has been read, by its path, time and size.
#[derive(Default)]
pub(super) struct Positions(BTreeMap<(PathBuf, u64, u64), u64>);

impl Positions {
    /// Returns the server's backups, oldest first.
    pub(crate) fn list_backups(&mut self, copies: &Copies, source: &dyn Source) -> io::Result<Vec<Entry>> {
        let known = std::mem::take(&mut self.0);
        let mut backups = Vec::new();
        for file in fs::read_dir(copies.dir())? {
            let file = file?;
            let Some(occasion) = file.file_name().to_str().and_then(|name| parse_name(copies, name)) else { continue };
            let metadata = file.metadata()?;
            let wall = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
            let key = (file.path(), wall, metadata.len());
            let position = known.get(&key).copied().map_or_else(|| source.read_backup_position(&key.0), Ok)?;
            self.0.insert(key, position);
            let origin = match position {
                0 => Origin::Damaged,
                _ if position > source.read_position() => Origin::Former,
                _ => Origin::Own,
            };
            backups.push(Entry { path: file.path(), wall, bytes: metadata.len(), origin, position, occasion });
        }
        backups.sort_by_key(|backup| (backup.origin, backup.position, backup.path.clone()));
        Ok(backups)
    }
}

fn parse_name(copies: &Copies, name: &str) -> Option<Occasion> {
    let [prefix, suffix] = copies.affixes();
    let (time, rest) = name.strip_prefix(prefix)?.strip_suffix(suffix)?.split_at_checked(TIME_LENGTH)?;
    parse_time(time)?;
    match rest {
        "" => Some(Occasion::Interval),
        CHANGE => Some(Occasion::Change),
        _ => None,
    }
}

/// Reads the time at the start of a text, such as `20260728T123456Z`. Returns seconds since 1970.
pub fn parse_time(text: &str) -> Option<u64> {
    let time = DateTime::strptime(TIME_FORMAT, text.get(..TIME_LENGTH)?).ok()?;
    Offset::UTC.to_timestamp(time).ok()?.as_second().try_into().ok()
}

/// The names sort by time, as in `main-street-node2-20260728T123456Z.backup`.
pub(super) fn locate_backup(copies: &Copies, wall: u64, label: &str) -> PathBuf {
    let time = Timestamp::from_second((wall / 1_000) as i64).unwrap_or(Timestamp::UNIX_EPOCH).strftime(TIME_FORMAT);
    let [prefix, suffix] = copies.affixes();
    copies.dir().join(format!("{prefix}{time}{label}{suffix}"))
}

/// Times in the future are ignored, because either they or `wall` are wrong.
pub(super) fn is_due(backups: &[Entry], wall: u64, every_ms: u64) -> bool {
    let is_recent = |backup: &Entry| wall.checked_sub(backup.wall).is_some_and(|age_ms| age_ms < every_ms);
    !backups.iter().any(|backup| backup.occasion == Occasion::Interval && is_recent(backup))
}

/// Sorts backups so that the least valuable one comes first.
pub(super) fn sort_by_value(backups: &mut [Entry]) {
    backups.sort_by_key(|backup| (backup.origin, backup.occasion, backup.position, backup.path.clone()));
}

/// Returns the earlier backups to delete, so that `keep` remain together with a new one.
pub(super) fn list_surplus(mut earlier: Vec<Entry>, keep: usize) -> Vec<Entry> {
    sort_by_value(&mut earlier);
    earlier.truncate((earlier.len() + 1).saturating_sub(keep));
    earlier
}

/// Deletes what an interrupted backup has left. Call this before the server opens its data, which may need that space.
pub fn remove_unfinished(copies: &Copies) {
    copies.remove_sealed();
    let [prefix, suffix] = copies.affixes();
    let mark = format!("{suffix}.{UNFINISHED}");
    let is_unfinished = |path: &Path| {
        let name = path.file_name().and_then(|name| name.to_str());
        name.is_some_and(|name| name.starts_with(prefix) && name.contains(&mark))
    };
    for path in fs::read_dir(copies.dir()).into_iter().flatten().flatten().map(|file| file.path()) {
        if is_unfinished(&path)
            && let Err(error) = fs::remove_file(&path)
        {
            tracing::warn!(%error, "Could not delete the unfinished backup {}: {error}", path.display());
        }
    }
}
