//! Loads the embedded broker's password and ACL files, which use mosquitto's format.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::password;
use super::rules::Rules;

/// Paths of the password and ACL files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    /// Users and password hashes: mosquitto's `password_file`.
    pub password_file: PathBuf,
    /// Permissions: mosquitto's `acl_file`.
    pub acl_file: PathBuf,
}

impl Access {
    /// Checks that both files are valid. The error contains the path and the reason.
    pub fn check(&self) -> Result<(), String> {
        AccessFiles::read(self).map(drop)
    }
}

/// Parsed contents of the password and ACL files.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct AccessFiles {
    /// Password hashes by user name.
    pub(super) hashes: BTreeMap<String, String>,
    pub(super) rules: Rules,
}

impl AccessFiles {
    /// Reads both files. The error contains the path, and the line number if a line is invalid.
    pub(super) fn read(access: &Access) -> Result<Self, String> {
        let text = |path: &Path| {
            brigade_host::input::read_text(path).map_err(|error| format!("{} can't be read: {error}", path.display()))
        };
        let wrong = |path: &Path, why: String| format!("{}, {why}", path.display());
        let hashes = hashes(&text(&access.password_file)?).map_err(|why| wrong(&access.password_file, why))?;
        let rules = Rules::parse(&text(&access.acl_file)?).map_err(|why| wrong(&access.acl_file, why))?;
        Ok(Self { hashes, rules })
    }
}

/// Parses a password file. Each line has the form `name:$7$…`.
fn hashes(text: &str) -> Result<BTreeMap<String, String>, String> {
    let mut hashes = BTreeMap::new();
    for (n, line) in text.lines().enumerate().filter(|(_, line)| !line.is_empty() && !line.starts_with('#')) {
        let hash = line.split_once(':').filter(|(_, hash)| password::is_hash(hash));
        let (user, hash) = hash.ok_or_else(|| {
            format!("line {}: expected name:$7$rounds$salt$hash, as written by mosquitto_passwd or `brigade ctl devices enrol`", n + 1)
        })?;
        hashes.insert(user.to_owned(), hash.to_owned());
    }
    Ok(hashes)
}
