//! Checks the age of the newest backup, and of its newest copy in another place.

use brigade_net::backup_copies::Copies;

use super::Finding;
use crate::clock::wall_ms;

const HOUR_MS: u64 = 3_600_000;

/// `known_copy_age_ms` is the age of a copy that another node has made.
pub fn check_backups(copies: Option<Copies>, every_h: u64, known_copy_age_ms: Option<u64>) -> Vec<Finding> {
    let Some(copies) = copies else { return Vec::new() };
    let age = |wall: Option<u64>| wall.map(|wall| wall_ms().saturating_sub(wall));
    let judge = |what: &str, age_ms: Option<u64>, fix: &str| match age_ms.map(|ms| ms / HOUR_MS) {
        None => Finding::warning("backups", format!("there is no {what}"), fix),
        Some(hours) if hours >= 2 * every_h => {
            Finding::warning("backups", format!("the newest {what} is {hours} h old"), fix)
        }
        Some(hours) => Finding::ok("backups", format!("the newest {what} is {hours} h old")),
    };
    let copy_age_ms = age(copies.find_newest_copy()).into_iter().chain(known_copy_age_ms).min();
    vec![
        judge("backup", age(copies.find_newest_backup()), "see the server's log, and check backup.dir"),
        judge(
            "copy in another place",
            copy_age_ms,
            "set backup.copy_command, or see in the log why it fails: docs/operate/backups.md",
        ),
    ]
}
