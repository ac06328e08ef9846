//! Tests that when a leader's process dies, a new leader takes over before the old leader's lease expires. In these tests, the lease lasts
//! longer than any wait, so an election can only be the result of the alarm.

use brigade_replica::RaftNode;

use crate::support::{Cluster, command, wait_for, with_long_lease};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_leader_is_replaced_before_its_lease_expires() {
    let mut cluster = Cluster::start_killable(3, with_long_lease).await;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let (leader, next) = (cluster.leader().await, cluster.follower().await);
    let dead = leader.node_id();
    // The third node only votes, so that no vote is split. It votes only once it has noticed the leader's death by itself.
    let voter = (1..=3).find(|id| ![dead, next.node_id()].contains(id)).unwrap();
    leader.set_maintenance(voter, true).await.unwrap();
    drop(leader);
    cluster.kill(dead);
    let campaign = async {
        // A campaign ends after a fixed time, and the voter may be slower than that.
        while next.leader().is_some_and(|leader| leader.node == dead) {
            next.replace_dead_leader(dead).await;
        }
    };
    let ((), elected) = tokio::join!(campaign, cluster.leader());
    assert_eq!(elected.node_id(), next.node_id());
    assert!(next.propose(command(), None).await.unwrap().index > index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn false_alarm_by_one_replica_has_no_effect() {
    let mut cluster = Cluster::start_killable(3, with_long_lease).await;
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
