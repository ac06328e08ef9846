//! Keeps the API addresses of the current members in a file, so that `brigade ctl` on this machine finds them while this node is down.

use std::path::PathBuf;
use std::time::Duration;

use tracing::warn;

use brigade_host::files;
use brigade_replica::RaftNode;

use super::keys;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Runs until this future is dropped.
pub(crate) async fn follow(node: RaftNode, dir: PathBuf) {
    let mut written = String::new();
    loop {
        let others = node.peers().into_iter().filter(|(id, _)| *id != node.node_id());
        let text: String = others.map(|(_, peer)| peer.api + "\n").collect();
        if text != written {
            // A failure is not repeated until the members change again. `ctl` then still has the configured addresses.
            written.clone_from(&text);
            let path = dir.join(keys::MEMBERS);
            if let Ok(Err(error)) =
                tokio::task::spawn_blocking(move || files::replace(&path, text, files::PUBLIC)).await
            {
                warn!(%error, "Could not store the members' addresses: {error}");
            }
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}
