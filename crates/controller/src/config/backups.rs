//! The `[backup]` section.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use brigade_host::backup_copies::Copies;

/// Options for scheduled backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Options {
    /// Directory for backups, preferably on another disk or another machine.
    pub dir: PathBuf,
    /// Interval between backups, in hours.
    #[serde(default = "day")]
    pub every_h: u64,
    /// Number of backups to keep.
    #[serde(default = "default_keep")]
    pub keep: usize,
    /// Shell command that copies the new backup in `$BACKUP_FILE` to another place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_command: Option<String>,
}

fn day() -> u64 {
    24
}

fn default_keep() -> usize {
    14
}

impl Options {
    /// Returns all errors in these options.
    pub fn faults(&self) -> Vec<String> {
        let hours =
            (!(1..=720).contains(&self.every_h)).then(|| format!("backup.every_h is {}: use 1 to 720", self.every_h));
        let keep = (!(1..=1_000).contains(&self.keep)).then(|| format!("backup.keep is {}: use 1 to 1000", self.keep));
        let dir = self.dir.as_os_str().is_empty().then(|| "backup.dir is empty: specify a directory".to_owned());
        let is_blank = self.copy_command.as_ref().is_some_and(|command| command.trim().is_empty());
        let command = is_blank.then(|| "backup.copy_command is empty: give a command, or remove the key".to_owned());
        [hours, keep, dir, command].into_iter().flatten().collect()
    }

    pub(crate) fn locate(&self, kitchen: &str, node: u64) -> Copies {
        Copies::new(self.dir.clone(), &format!("{kitchen}-node{node}-"), ".backup")
    }

    pub(crate) fn every(&self) -> Duration {
        Duration::from_secs(self.every_h * 3_600)
    }
}

impl super::Config {
    /// Returns this node's scheduled backups and their copies.
    pub fn find_copies(&self) -> Option<Copies> {
        Some(self.backup.as_ref()?.locate(self.kitchen.as_str(), self.node))
    }
}
