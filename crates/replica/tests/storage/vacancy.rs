//! Tests a transfer of leadership that its target must refuse.

use super::gate::Messages;
use super::support::{Cluster, wait_for, with_long_lease};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_transfer_needs_no_election_timeout() {
    let mut cluster = Cluster::start_killable(3, |options| {
        with_long_lease(options);
        // The target waits this long for the entries that it lacks.
        options.election_min_ms = 2_000;
    })
    .await;
    let (old, gate) = (cluster.leader().await, &cluster.running[&2].gate);
    gate.close(Messages::Requests("/raft/append"));
    let index = cluster.write().await.index;
    let replaced = wait_for("node 3 to lead", || cluster.node(3).is_leading().then_some(()));
    assert_eq!(tokio::join!(old.transfer_leadership(Some(2)), replaced).0, Ok(3));
    gate.open();
    cluster.wait_until_applied(index).await;
    cluster.stop_all().await;
}
