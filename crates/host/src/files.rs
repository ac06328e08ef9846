//! Writes files atomically, so that a crash never leaves an incomplete file.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// File mode for owner-only access.
pub const PRIVATE: u32 = 0o600;
/// File mode for world-readable files.
pub const PUBLIC: u32 = 0o644;

/// Replaces or creates a file. The mode is set before any content is written.
pub fn replace(path: &Path, content: impl AsRef<[u8]>, mode: u32) -> io::Result<()> {
    let new = path.with_added_extension("new");
    // An earlier, interrupted call may have left this temporary file behind, and the file may have a different mode.
    match fs::remove_file(&new) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&new)?;
    file.write_all(content.as_ref())?;
    file.sync_all()?;
    rename(&new, path)
}

/// Creates a file that only its owner can read, or empties an existing one.
pub fn create_private(path: &Path) -> io::Result<File> {
    OpenOptions::new().write(true).create(true).truncate(true).mode(PRIVATE).open(path)
}

/// Creates a directory that only its owner can access. If the directory already exists and is not empty, its mode is left unchanged,
/// because it may be shared.
pub fn create_private_directory(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path)?;
    if fs::read_dir(path)?.next().is_none() {
        // This fails if the directory is a volume owned by another user. Ignore the error, because the volume is still usable.
        let _ = fs::set_permissions(path, Permissions::from_mode(fs::metadata(path)?.permissions().mode() & !0o077));
    }
    Ok(())
}

/// Returns true if the file is accessible to users other than its owner and group.
pub fn is_public(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| file.permissions().mode() & 0o007 != 0)
}

/// Renames a file that has already been synced, and syncs its directory.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_directory(to.parent().filter(|directory| !directory.as_os_str().is_empty()).unwrap_or(Path::new(".")))
}

/// Syncs a directory, so that file creations, renames and deletions in it are durable.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replace_sets_mode_and_leaves_no_temporary_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("admin-token");
        fs::write(&path, "left by a crash").unwrap();
        fs::write(path.with_added_extension("new"), "left by another").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        replace(&path, "secret\n", PRIVATE).unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "secret\n");
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }

    #[test]
    fn replace_fails_if_directory_is_missing() {
        assert!(replace(Path::new("/no/such/directory/admin-token"), "secret", PRIVATE).is_err());
    }
}
