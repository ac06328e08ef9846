//! A node's scheduled backups. `upkeep::backups` takes them.

use tokio_util::sync::CancellationToken;

use brigade_api::rfc3339;
use brigade_replica::RaftNode;

pub use crate::config::backups::Options;

/// Takes backups until `stop` is cancelled, for a replica that is not part of a whole node.
pub async fn run(node: RaftNode, options: Options, stop: CancellationToken) {
    stop.run_until_cancelled(crate::upkeep::backups::run(node, &options, Default::default(), &Default::default()))
        .await;
}

/// Returns the file name of a backup, for example `main-street-node2-20260728T123456Z.backup`. The names sort
/// chronologically.
pub fn file_name(owner: &str, wall: u64) -> String {
    let time: String = rfc3339(wall).chars().take(19).filter(|c| !"-:".contains(*c)).collect();
    format!("{owner}-{time}Z.backup")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_name_contains_owner_and_sortable_time() {
        assert_eq!(file_name("main-street-node2", 1_785_242_096_000), "main-street-node2-20260728T123456Z.backup");
    }

    #[test]
    fn invalid_backup_options_are_rejected() {
        let options = Options { dir: "".into(), every_h: 0, keep: 0, copy_command: Some(" ".to_owned()) };
        assert_eq!(options.faults().len(), 4);
    }
}
