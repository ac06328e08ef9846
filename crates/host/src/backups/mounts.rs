//! Notices a backup disk that is not mounted. Its mount point is then an ordinary directory, in which a backup would seem to succeed.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::status::FILE;
use crate::files;

/// The directories below which disks are usually mounted.
const MOUNT_ROOTS: [&str; 2] = ["/mnt", "/media"];

/// Where the backups were at the last check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Place {
    dir: PathBuf,
    /// None if the disk also has the server's data.
    mount: Option<PathBuf>,
}

/// Creates the directory on its first use. After that, fails if it has vanished, or if its disk has.
pub(super) fn prepare_directory(dir: &Path, data_dir: &Path, known: &mut Option<Place>) -> io::Result<()> {
    if let Some(place) = known.as_ref().filter(|place| place.dir == dir) {
        let is_unmounted = |mount: &&PathBuf| !find_mount(dir).starts_with(mount);
        if let Some(mount) = place.mount.as_ref().filter(is_unmounted) {
            return Err(io::Error::other(format!(
                "no disk is mounted at {}: mount it. If it is gone for good, change backup.dir, or delete {} and restart",
                mount.display(),
                data_dir.join(FILE).display()
            )));
        }
        let is_beside_data =
            dir.parent().is_some_and(|parent| [Some(data_dir), data_dir.parent()].contains(&Some(parent)));
        if !dir.exists() && !is_beside_data {
            return Err(io::Error::other(format!(
                "{} has vanished: mount its disk, or create it again",
                dir.display()
            )));
        }
    }
    if !dir.exists() {
        files::create_private_directory(dir)?;
    }
    *known = Some(Place { dir: dir.to_owned(), mount: (!is_same_disk(dir, data_dir)).then(|| find_mount(dir)) });
    Ok(())
}

/// Returns true if a directory is where another disk would usually be mounted, but is on the system's disk.
pub fn lacks_mount(dir: &Path) -> bool {
    let table = std::fs::read_to_string("/etc/fstab").unwrap_or_default();
    let lines = table.lines().filter(|line| !line.trim_start().starts_with('#'));
    let mut listed = lines.filter_map(|line| line.split_whitespace().nth(1));
    let mount = find_mount(dir);
    let is_usual = MOUNT_ROOTS.iter().any(|root| dir.starts_with(root)) && is_same_disk(&mount, Path::new("/"));
    is_usual || listed.any(|point| dir.starts_with(point) && !mount.starts_with(point))
}

pub(crate) fn is_same_disk(one: &Path, other: &Path) -> bool {
    read_device(one).is_some_and(|device| read_device(other) == Some(device))
}

/// Returns the mount point of the disk on which a path is, or would be created.
fn find_mount(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_default();
    let existing = path.ancestors().find_map(|path| path.canonicalize().ok()).unwrap_or_default();
    let on_disk = existing.ancestors().take_while(|parent| is_same_disk(parent, &existing));
    on_disk.last().unwrap_or(&existing).to_owned()
}

fn read_device(path: &Path) -> Option<u64> {
    std::fs::metadata(path).ok().map(|metadata| metadata.dev())
}
