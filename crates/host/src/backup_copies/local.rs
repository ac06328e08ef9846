//! Looks for a copy that has not left this machine. A command exits with 0 after it has written into an empty mount point, or into a
//! local folder that rclone took for a remote. Only the places that the command or its configuration names are searched.

use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::backups::mounts::is_same_disk;

const DEPTH_MAX: usize = 3;
/// Limits the search of a large directory.
const FILES_MAX: usize = 20_000;
/// Encryption adds this much to a file at most, besides a fiftieth of its size.
const OVERHEAD_BYTES: u64 = 1_024;

/// Returns a file on the system's or the backup's disk that looks like a copy of the backup, and is not older than it.
pub(super) fn find_local_copy(command: &str, backup: &Path) -> Option<PathBuf> {
    let backup = backup.canonicalize().ok()?;
    let original = fs::metadata(&backup).ok()?;
    let mut places: Vec<(PathBuf, usize)> = list_places(command).into_iter().map(|place| (place, 0)).collect();
    for _ in 0..FILES_MAX {
        let (path, depth) = places.pop()?;
        let is_local = is_same_disk(&path, &backup) || is_same_disk(&path, Path::new("/"));
        let Some(found) = fs::symlink_metadata(&path).ok().filter(|_| is_local) else { continue };
        if found.is_dir() && depth < DEPTH_MAX && Some(&*path) != backup.parent() {
            let children = fs::read_dir(&path).into_iter().flatten().flatten().take(FILES_MAX);
            places.extend(children.map(|child| (child.path(), depth + 1)));
        } else if path != backup && resembles((&path, &found), (&backup, &original)) {
            return Some(path);
        }
    }
    None
}

fn resembles((path, found): (&Path, &Metadata), (backup, original): (&Path, &Metadata)) -> bool {
    let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let sizes = original.len()..=original.len() + original.len() / 50 + OVERHEAD_BYTES;
    let is_text = path.extension().is_some_and(|extension| extension == "conf" || extension == "log");
    let is_new = (found.ctime(), found.ctime_nsec()) >= (original.ctime(), original.ctime_nsec());
    found.is_file() && is_new && !is_text && (sizes.contains(&found.len()) || name(path).contains(&name(backup)))
}

fn list_places(command: &str) -> Vec<PathBuf> {
    let configurations = list_rclone_configurations(command);
    let texts: Vec<String> = configurations.iter().filter_map(|path| crate::input::read_text(path).ok()).collect();
    let lines = texts.iter().flat_map(|text| text.lines()).filter_map(|line| line.split_once('='));
    let remotes = lines.filter(|(key, _)| key.trim() == "remote").map(|(_, value)| value.trim());
    // The part before a colon names a remote. One of the type `local` has its folder after the colon.
    let names = split_words(command).chain(remotes).filter_map(|name| name.rsplit(':').next());
    names.filter(|name| *name != "/").filter_map(|name| Path::new(name).canonicalize().ok()).collect()
}

/// Returns the files in which rclone would look for its remotes, if the command uses it.
pub fn list_rclone_configurations(command: &str) -> Vec<PathBuf> {
    let named: Vec<PathBuf> = split_words(command).filter(|word| word.ends_with(".conf")).map(PathBuf::from).collect();
    let usual = std::env::var_os("HOME").map(|home| Path::new(&home).join(".config/rclone/rclone.conf"));
    match command.contains("rclone") {
        true if named.is_empty() => usual.into_iter().collect(),
        true => named,
        false => Vec::new(),
    }
}

fn split_words(command: &str) -> impl Iterator<Item = &str> {
    command.split(|c: char| c.is_whitespace() || "'\"=;&|<>()$`".contains(c)).filter(|word| !word.is_empty())
}
