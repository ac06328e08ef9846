//! Tests adding, removing and replacing replicas, including changes that are rejected because they would stop the kitchen.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use brigade_replica::MemberError;

use super::support::{Cluster, wait_for};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removing_replica_is_rejected_if_too_few_voters_respond() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    cluster.write().await;
    let dead = cluster.follower().await.node_id();
    cluster.stop(dead).await;
    let leader = cluster.leader().await;
    let alive = (1..=3).find(|id| ![dead, leader.node_id()].contains(id)).unwrap();
    wait_for("the leader to notice the dead replica", || (leader.tolerates() == Some(0)).then_some(())).await;
    let refused = leader.leave(alive).await.unwrap_err();
    let voters = (1..=3).filter(|id| *id != alive).collect();
    assert_eq!(refused, MemberError::NoQuorum { missing: vec![dead], voters }, "{refused}");
    assert_eq!(leader.status().voters.len(), 3);
    leader.leave(dead).await.unwrap();
    assert_eq!(leader.status().voters.len(), 2);
    assert_eq!(leader.tolerates(), Some(0));
    cluster.write().await;
    leader.leave(alive).await.unwrap();
    cluster.write().await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_replica_replacement_can_be_retried() {
    let mut cluster = Cluster::reserve(5, |_| ()).await;
    cluster.start_only([1, 2, 3]).await;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let dead = cluster.follower().await.node_id();
    cluster.stop(dead).await;
    let peer = cluster.options(4).peers[&4].clone();
    let leader = cluster.leader().await;
    // The new replica is not running yet.
    tokio::select! {
        () = wait_for("the new learner", || leader.status().learners.contains_key(&4).then_some(())) => {}
        done = leader.replace(dead, 4, peer.clone()) => panic!("the change ended without the new replica: {done:?}"),
    }
    assert_eq!(leader.status().voters.len(), 3, "the old replica keeps its vote until the new one has caught up");
    let newcomer = cluster.run(4).await.unwrap();
    // Kill the leader in the middle of the change. At that point, the cluster needs a majority of the old voters and a majority of the new
    // voters.
    // The status is read each time before the request continues, so the request never reaches its second step.
    let is_joint = poll_fn(|_| if leader.status().voters.len() == 4 { Poll::Ready(()) } else { Poll::Pending });
    tokio::select! {
        biased;
        () = is_joint => {}
        done = leader.replace(dead, 4, peer.clone()) => panic!("the change ended before it could be interrupted: {done:?}"),
    }
    cluster.stop(leader.node_id()).await;
    let second = cluster.run(leader.node_id()).await.unwrap();
    let leader = cluster.leader().await;
    assert_eq!(leader.status().voters.len(), 4, "the change must have been interrupted");
    match leader.replace(dead, 4, peer.clone()).await {
        Ok(()) => {}
        // Another node has become the leader in the meantime.
        Err(MemberError::NotLeader | MemberError::TimedOut) => {
            cluster.leader().await.replace(dead, 4, peer.clone()).await.unwrap()
        }
        Err(error) => panic!("{error}"),
    }
    let leader = cluster.leader().await;
    leader.replace(dead, 4, peer).await.unwrap();
    let voters: Vec<_> = leader.status().voters.into_keys().collect();
    assert_eq!(voters, (1..=4).filter(|id| *id != dead).collect::<Vec<_>>());
    assert!(leader.status().learners.is_empty());
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    assert_eq!(*newcomer.kitchen(), *second.kitchen());
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn change_waits_until_earlier_change_is_committed() {
    let mut cluster = Cluster::reserve(5, |_| ()).await;
    cluster.start_only([1, 2, 3]).await;
    cluster.write().await;
    let (leader, peers) = (cluster.leader().await, cluster.options(4).peers);
    // Neither replica is running, so both requests must keep waiting. The second one finds the first one's entry uncommitted.
    tokio::select! {
        () = wait_for("two learners", || (leader.status().learners.len() == 2).then_some(())) => {}
        done = leader.join(4, peers[&4].clone()) => panic!("the request for node 4 ended: {done:?}"),
        done = leader.join(5, peers[&5].clone()) => panic!("the request for node 5 ended: {done:?}"),
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_replacement_is_rejected() {
    let mut cluster = Cluster::reserve(5, |_| ()).await;
    cluster.start_only([2, 3, 4]).await;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await.node_id());
    let peer = |id| cluster.options(id).peers[&id].clone();
    for (old, new) in [(follower, follower), (leader.node_id(), 5), (9, 5), (follower, 1)] {
        let refused = leader.replace(old, new, peer(new)).await.unwrap_err();
        assert!(matches!(refused, MemberError::Refused(_)), "{old} by {new}: {refused}");
    }
    assert!(
        matches!(leader.join(1, peer(1)).await, Err(MemberError::Refused(_))),
        "node 1 would have created its own cluster"
    );
    assert_eq!(leader.status().voters.len(), 3);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_node_cluster_needs_both_nodes_for_writes() {
    let mut cluster = Cluster::start(2, |options| options.propose_limit = Duration::from_millis(1_500)).await;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let leader = cluster.leader().await;
    assert_eq!(leader.tolerates(), Some(0));
    let other = 3 - leader.node_id();
    cluster.stop(other).await;
    wait_for("the quorum age to exceed 1 s", || leader.quorum_age_ms().filter(|age| *age > 1_000)).await;
    assert!(leader.take_charge(1).await.is_err(), "one voter out of two is not a majority");
    let refused = leader.leave(other).await.unwrap_err();
    assert!(matches!(refused, MemberError::NoQuorum { .. }), "{refused}");
    cluster.run(other).await.unwrap();
    assert!(cluster.write().await.index > index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn join_interrupted_by_new_leader_has_unknown_outcome() {
    let mut cluster = Cluster::start_killable(3, super::support::with_long_lease).await;
    let leader = cluster.leader().await;
    let absent = brigade_net::loopback::Claim::reserve_permanently().unwrap().to_string();
    let peer = brigade_replica::Peer { peer: absent.clone(), api: absent };
    let (joined, ()) = tokio::join!(leader.join(4, peer), async {
        wait_for("the new learner", || leader.is_member(4).then_some(())).await;
        cluster.wait_until_applied(cluster.write().await.index).await;
        leader.transfer_leadership(Some(2)).await.unwrap();
    });
    assert_eq!(joined, Err(MemberError::TimedOut));
    cluster.stop_all().await;
}
