//! Tests that when a leader's process dies, a new leader takes over before the old leader's lease expires. In these tests, the lease lasts
//! eight seconds.

use std::time::{Duration, Instant};

use brigade_replica::{Options, RaftNode};

use crate::support::{Cluster, command, wait_for};

const LEASE: Duration = Duration::from_secs(8);

fn slow(options: &mut Options) {
    (options.heartbeat_ms, options.election_min_ms, options.election_max_ms) = (100, 4_000, 8_000);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_leader_is_replaced_before_its_lease_expires() {
    let mut cluster = Cluster::start_killable(3, slow).await;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let dead = cluster.leader().await.node_id();
    let killed = Instant::now();
    cluster.kill(dead);
    let next = cluster.leader().await;
    assert!(killed.elapsed() < LEASE, "the leader must be replaced before its lease ends");
    assert_ne!(next.node_id(), dead);
    assert!(next.propose(command(), None).await.unwrap().index > index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn false_alarm_by_one_replica_has_no_effect() {
    let mut cluster = Cluster::start_killable(3, slow).await;
    let leader = cluster.leader().await;
    let term = leader.status().term;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let wrong: RaftNode = cluster.follower().await;
    wrong.replace_dead_leader(leader.node_id()).await;
    wait_for("a heartbeat", || wrong.leader().is_some_and(|known| known.node == leader.node_id()).then_some(())).await;
    assert!(leader.is_leading());
    assert_eq!(leader.status().term, term, "there was no election");
    assert!(cluster.write().await.index > index);
    cluster.stop_all().await;
}
