//! Deletes the backups and copies on a server's own disks that have an erased guest. A good backup without the guest must exist first.

use std::fs;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use crate::clock::wall_ms;

/// How long a file that is not rotated may keep guests whose retention has ended: as long as a daily backup does by default.
const LASTING_MS: u64 = 14 * 86_400_000;

/// A backup, or a copy of a server's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kept {
    pub path: PathBuf,
    /// See `Source::read_position`. None if the file is damaged, so that it may have any guest.
    pub position: Option<u64>,
    /// False for a file that no schedule ever deletes, such as the copy from before an upgrade.
    pub is_rotated: bool,
}

/// Returns the files that must go. `spans` are the positions at which a file has a guest who was erased on request. The files before the
/// position `expired_before` have guests whose retention has ended.
pub fn list_outdated<'k>(files: &'k [Kept], spans: &[Range<u64>], expired_before: u64) -> Vec<&'k Kept> {
    let has_erased = |file: &Kept| spans.iter().any(|span| file.position.is_none_or(|at| span.contains(&at)));
    let has_expired = |file: &Kept| file.position < Some(expired_before) && measure_age_ms(&file.path) > LASTING_MS;
    files
        .iter()
        .filter(|file| has_erased(file) || (!file.is_rotated && expired_before > 0 && has_expired(file)))
        .collect()
}

/// Deletes `outdated`, but only if a newer backup among `files` passes `verify`. Returns false if none does.
pub fn remove_outdated(files: &[Kept], outdated: &[&Kept], verify: impl Fn(&Path) -> bool) -> io::Result<bool> {
    let newest_outdated = outdated.iter().filter_map(|file| file.position).max();
    let mut newer: Vec<&Kept> = files.iter().filter(|file| file.position > newest_outdated).collect();
    newer.sort_by_key(|file| std::cmp::Reverse(file.position));
    if !outdated.is_empty() && !newer.iter().any(|file| verify(&file.path)) {
        return Ok(false);
    }
    for Kept { path, .. } in outdated {
        match if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) } {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => tracing::info!("Deleted {}, because it has an erased guest", path.display()),
        }
    }
    Ok(true)
}

fn measure_age_ms(path: &Path) -> u64 {
    let written = fs::metadata(path).and_then(|file| file.modified()).ok();
    let written = written.and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
    written.map_or(0, |written| wall_ms().saturating_sub(written.as_millis() as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create(dir: &Path, position: u64, is_rotated: bool) -> Kept {
        let path = dir.join(position.to_string());
        fs::File::create(&path).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        Kept { path, position: Some(position), is_rotated }
    }

    #[test]
    fn backup_with_erased_guest_goes_only_once_a_newer_one_is_good() {
        let dir = tempfile::tempdir().unwrap();
        let mut files = Vec::from([5, 10, 15].map(|position| create(dir.path(), position, true)));
        let remove = |files: &[Kept], is_good: bool| {
            let is_done = remove_outdated(files, &list_outdated(files, &[10..20, 40..50], 0), |_| is_good).unwrap();
            (is_done, Vec::from_iter(files.iter().filter(|file| file.path.exists()).filter_map(|file| file.position)))
        };
        assert_eq!(remove(&files, true), (false, vec![5, 10, 15]));
        files.push(create(dir.path(), 20, true));
        assert_eq!(remove(&files, false), (false, vec![5, 10, 15, 20]));
        assert_eq!(remove(&files, true), (true, vec![5, 20]));
    }

    #[test]
    fn retention_ends_only_old_files_that_are_not_rotated() {
        let dir = tempfile::tempdir().unwrap();
        let files =
            [(1, true), (2, false), (3, false), (30, false)].map(|(at, is_rotated)| create(dir.path(), at, is_rotated));
        fs::write(&files[2].path, "recent").unwrap();
        assert_eq!(list_outdated(&files, &[], 20), [&files[1]]);
        assert!(list_outdated(&files, &[], 0).is_empty());
    }
}
