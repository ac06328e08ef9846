//! Learns when any node has last copied a backup to another place. One node with a `backup.copy_command` is enough for a kitchen.

use std::sync::Arc;
use std::time::Duration;

use axum::routing::get;
use axum::{Json, Router};
use futures::future::join_all;
use tokio::sync::watch;

use brigade_net::backup_copies::Copies;
use brigade_net::clock::wall_ms;
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_replica::RaftNode;

use crate::leader::Status;

const PATH: &str = "/backup-copy";
const ASK_EVERY: Duration = Duration::from_secs(10);
const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the route on the peer port that tells the time of this node's newest copied backup.
pub(super) fn route(copies: Option<Copies>) -> Router {
    Router::new().route(PATH, get(async move || Json(read_own(copies.clone()).await)))
}

/// Runs until this future is dropped. The copy of a node that has stopped still counts.
pub(super) async fn follow(node: RaftNode, copies: Copies, dialer: Dialer, status: Arc<watch::Sender<Status>>) {
    let http = PeerHttp::new(&dialer);
    let ask = async |address: String| {
        let reading = async { http.get(&format!("{}{PATH}", dialer.url(&address))).await.ok()?.json().await.ok()? };
        tokio::time::timeout(ASK_TIMEOUT, reading).await.ok()?
    };
    loop {
        let others = node.peers().into_iter().filter(|(id, _)| *id != node.node_id());
        let mut times: Vec<Option<u64>> = join_all(others.map(|(_, at)| ask(at.peer))).await;
        times.push(read_own(Some(copies.clone())).await);
        times.push(status.borrow().copied_wall);
        let newest = times.into_iter().flatten().filter(|wall| *wall <= wall_ms()).max();
        status.send_if_modified(|status| std::mem::replace(&mut status.copied_wall, newest) != newest);
        tokio::time::sleep(ASK_EVERY).await;
    }
}

/// The backups may be on a network disk that hangs.
async fn read_own(copies: Option<Copies>) -> Option<u64> {
    tokio::task::spawn_blocking(move || copies?.find_newest_copy()).await.ok()?
}
