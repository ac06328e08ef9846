//! Tests that one node always remains that may take charge, in whichever order messages arrive.

use std::collections::BTreeSet;
use std::time::Duration;

use brigade_replica::{MemberError, RaftNode, Sideline};

use super::gate::Messages;
use super::support::{Cluster, wait_for, with_long_lease};

const CHANGE: &str = "/raft/ticketed-maintenance";

/// Starts a cluster in which node 1 leads, and only node 2 could replace it.
async fn start_with_one_successor() -> (Cluster, RaftNode) {
    let cluster = Cluster::start_killable(3, |options| {
        with_long_lease(options);
        options.witness = options.node_id == 3;
        options.propose_limit = Duration::from_secs(60);
    })
    .await;
    let leader = cluster.leader().await;
    wait_for("node 2 to be eligible", || (leader.eligible_successors() == BTreeSet::from([2])).then_some(())).await;
    (cluster, leader)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_response_does_not_hide_maintenance() {
    let (mut cluster, leader) = start_with_one_successor().await;
    let (gate, unfit) = (&cluster.running[&2].gate, BTreeSet::new());
    gate.close(Messages::Responses("/raft/audition"));
    let (successor, ()) = tokio::join!(leader.choose_prompt_successor(&unfit), async {
        gate.wait_for_message().await;
        leader.set_maintenance(2, true).await.unwrap();
        gate.open();
    });
    assert_eq!(leader.set_maintenance(1, true).await, Err(MemberError::NobodyElse(1)));
    assert_eq!((leader.sideline_of(2), successor), (Some(Sideline::Maintenance), None));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn simultaneous_requests_leave_one_node_in_service() {
    for [first, second] in [[1, 2], [2, 1]] {
        let (mut cluster, leader) = start_with_one_successor().await;
        let results = tokio::join!(biased; leader.set_maintenance(first, true), leader.set_maintenance(second, true));
        assert_eq!(results, (Ok(()), Err(MemberError::NobodyElse(second))));
        assert_eq!(cluster.node(second).sideline(), None);
        cluster.stop_all().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unanswered_request_has_unknown_outcome() {
    let mut cluster = Cluster::start_killable(2, with_long_lease).await;
    let leader = cluster.leader().await;
    cluster.running[&2].gate.close(Messages::Responses(CHANGE));
    assert_eq!(leader.set_maintenance(2, true).await, Err(MemberError::TimedOut));
    wait_for("the request to take effect", || cluster.node(2).sideline()).await;
    assert_eq!(leader.set_maintenance(1, true).await, Err(MemberError::NobodyElse(1)));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn delayed_request_of_former_leader_is_ignored() {
    let (mut cluster, leader) = start_with_one_successor().await;
    let gate = &cluster.running[&2].gate;
    gate.close(Messages::Requests(CHANGE));
    let (delayed, ()) = tokio::join!(leader.set_maintenance(2, true), async {
        gate.wait_for_message().await;
        cluster.wait_until_applied(cluster.write().await.index).await;
        leader.transfer_leadership(Some(2)).await.unwrap();
        cluster.leader().await.set_maintenance(1, true).await.unwrap();
        gate.open();
    });
    assert_eq!(cluster.node(2).sideline(), None);
    assert_eq!(delayed, Err(MemberError::NotLeader));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn last_eligible_node_cannot_be_removed() {
    let (mut cluster, leader) = start_with_one_successor().await;
    leader.set_maintenance(1, true).await.unwrap();
    assert_eq!(leader.leave(2).await, Err(MemberError::NobodyElse(2)));
    let witness = leader.peers().remove(&3).unwrap();
    assert_eq!(leader.replace(2, 3, witness).await, Err(MemberError::NobodyElse(2)));
    leader.set_maintenance(1, false).await.unwrap();
    leader.leave(2).await.unwrap();
    assert_eq!(leader.set_maintenance(1, true).await, Err(MemberError::NobodyElse(1)));
    cluster.stop_all().await;
}
