//! Tests a transfer of leadership that its target must refuse. The lease is longer than any wait, so no election timeout can help.

use std::collections::BTreeSet;

use super::gate::Messages;
use super::support::{Cluster, wait_for, with_long_lease};

/// Commits an entry that node 2 lacks, and returns its index.
async fn leave_node_2_behind(cluster: &Cluster) -> u64 {
    wait_for("both followers to respond", || (cluster.node(1).eligible_successors().len() == 2).then_some(())).await;
    cluster.running[&2].gate.close(Messages::Requests("/raft/append"));
    cluster.write().await.index
}

async fn assert_node_3_takes_over(mut cluster: Cluster, index: u64) {
    let replaced = wait_for("node 3 to lead", || cluster.node(3).is_leading().then_some(()));
    assert_eq!(tokio::join!(cluster.node(1).transfer_leadership(Some(2)), replaced).0, Ok(3));
    cluster.running[&2].gate.open();
    cluster.wait_until_applied(index).await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_transfer_needs_no_election_timeout() {
    let cluster = Cluster::start_killable(3, |options| {
        with_long_lease(options);
        // The target waits this long for the entries that it lacks.
        options.election_min_ms = 2_000;
    })
    .await;
    let index = leave_node_2_behind(&cluster).await;
    assert_node_3_takes_over(cluster, index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn successor_does_not_wait_for_entries_from_leader_that_has_abdicated() {
    let cluster = Cluster::start_killable(3, with_long_lease).await;
    let index = leave_node_2_behind(&cluster).await;
    // A busy machine can fail an audition, so the controller also repeats them.
    while cluster.node(1).choose_prompt_successor(&BTreeSet::from([3])).await.is_none() {
        assert!(cluster.node(1).eligible_successors().contains(&2));
    }
    assert_node_3_takes_over(cluster, index).await;
}
