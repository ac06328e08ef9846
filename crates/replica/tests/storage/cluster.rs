//! Tests elections, replication and restarts. Also covers requests to followers and to isolated leaders.

use brigade_kitchen::{Command, Epoch, Reply};
use brigade_replica::{ProposeError, Role};
use futures::FutureExt;

use super::support::{Cluster, command, wait_for};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_node_cluster_survives_leader_loss() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let first = cluster.write().await;
    cluster.wait_until_applied(first.index).await;
    let old = cluster.leader().await.node_id();
    cluster.stop(old).await;
    let second = cluster.write().await;
    assert!(second.index > first.index);
    assert_ne!(cluster.leader().await.node_id(), old);
    let back = cluster.run(old).await.unwrap();
    cluster.wait_until_applied(second.index).await;
    let leader = cluster.leader().await;
    assert_eq!(*back.kitchen(), *leader.kitchen());
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn state_survives_restart_of_all_replicas() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let mut last = cluster.write().await;
    for _ in 0..20 {
        last = cluster.write().await;
    }
    cluster.wait_until_applied(last.index).await;
    let before = cluster.node(1).kitchen().clone();
    cluster.stop_all().await;
    for id in 1..=3 {
        let node = cluster.run(id).await.unwrap();
        assert_eq!(*node.kitchen(), before, "node {id} must load its rows");
        assert!(node.applied_index() >= last.index);
        assert!(!node.gap_measured(), "the duration of the full outage is unknown");
    }
    let leader = cluster.leader().await;
    let (epoch, index) = leader.take_charge(1).await.unwrap();
    assert_eq!(epoch, Epoch::new(1, index));
    assert!(index > last.index);
    // The proposer gets its reply a moment before the applied index is published.
    cluster.wait_until_applied(index).await;
    assert!(leader.gap_measured());
    assert!(leader.now() >= before.now());
    cluster.stop_all().await;
}

/// Nothing is proposed after the restart, so the follower can learn the current time only from heartbeats.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_follower_learns_time_from_heartbeats() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let leader = cluster.leader().await;
    let (_, index) = leader.take_charge(1).await.unwrap();
    cluster.wait_until_applied(index).await;
    let follower = cluster.follower().await.node_id();
    cluster.stop(follower).await;
    let follower = cluster.run(follower).await.unwrap();
    wait_for("the follower to learn that the time gap was measured", || follower.gap_measured().then_some(())).await;
    let (behind, ahead) = (follower.now(), leader.now());
    assert!(behind <= ahead, "{behind} is ahead of the leader's {ahead}");
    assert_eq!(
        follower.applied_index(),
        leader.applied_index(),
        "the follower must learn the time without a new entry"
    );
    drop(follower);
    cluster.stop_all().await;
}

/// Concurrent proposals are appended to the log in one write.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_proposals_get_their_own_replies() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    cluster.write().await;
    let node = cluster.node(1).clone();
    let hold = |zone: usize| Command::HoldZone { zone: format!("zone-{zone}"), held: true, actor: "ann".to_owned() };
    let twice = (0..200).map(|n| node.propose(hold(n / 2), None));
    let results = futures::future::join_all(twice).await.into_iter().map(|proposed| proposed.unwrap());
    let (mut last, mut replies) = (0, Vec::new());
    for proposed in results {
        assert!(proposed.index > last, "entries must be in the order they were proposed");
        last = proposed.index;
        replies.push(proposed.reply);
    }
    let wanted: Vec<Reply> = (0..100).flat_map(|_| [Reply::Done, Reply::Unchanged]).collect();
    assert_eq!(replies, wanted);
    assert_eq!(node.with_kitchen(|kitchen| kitchen.held_zones().len()), 100);
    cluster.stop_all().await;
}

/// Uses a single-threaded runtime, so that the first proposal can't be applied before the test abandons it.
#[tokio::test]
async fn abandoned_proposal_is_still_applied() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    cluster.write().await;
    let node = cluster.node(1).clone();
    let hold = |zone: &str| Command::HoldZone { zone: zone.to_owned(), held: true, actor: "ann".to_owned() };
    let abandoned = node.propose(hold("zone-1"), None).now_or_never();
    assert!(abandoned.is_none(), "the proposal must be abandoned before it is applied");
    let replies = futures::future::join(node.propose(hold("zone-1"), None), node.propose(hold("zone-2"), None)).await;
    assert_eq!((replies.0.unwrap().reply, replies.1.unwrap().reply), (Reply::Unchanged, Reply::Done));
    assert_eq!(
        node.with_kitchen(|kitchen| kitchen.held_zones().len()),
        2,
        "the abandoned proposal must be applied too"
    );
    cluster.stop_all().await;
}

/// Entries that are applied together are written in one batch, which contains only the last value of each row.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn state_after_concurrent_writes_survives_restart() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    let node = cluster.node(1).clone();
    let writes = (0..200).map(|_| node.propose(command(), None));
    let written = futures::future::join_all(writes).await;
    let last = written.into_iter().map(|proposed| proposed.unwrap().index).max().unwrap();
    let before = node.kitchen().clone();
    assert_eq!(before.index(), last);
    drop(node);
    cluster.stop(1).await;
    assert_eq!(*cluster.run(1).await.unwrap().kitchen(), before);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bootstrap_on_every_node_creates_only_one_cluster() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let index = cluster.write().await.index;
    for id in 1..=3 {
        assert!(!cluster.node(id).bootstrap().await.unwrap());
    }
    assert_eq!(cluster.leader().await.status().voters.len(), 3);
    assert!(cluster.write().await.index > index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_rejects_writes_and_serves_linearizable_reads() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let index = cluster.write().await.index;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await);
    match follower.propose(command(), None).await {
        Err(ProposeError::NotLeader { leader: Some(named) }) => {
            assert_eq!(named.node, leader.node_id());
            assert_eq!(named.api, format!("api-of-{}", leader.node_id()));
        }
        other => panic!("{other:?}"),
    }
    assert_eq!(follower.quorum_age_ms(), None);
    assert!(follower.read_barrier().await.unwrap() >= index);
    assert!(follower.applied_index() >= index);
    assert!(leader.read_barrier().await.unwrap() >= index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_without_majority_rejects_entries() {
    let mut cluster =
        Cluster::start(3, |options| options.propose_limit = std::time::Duration::from_millis(1_500)).await;
    cluster.write().await;
    let leader = cluster.leader().await;
    for id in (1..=3).filter(|id| *id != leader.node_id()) {
        cluster.stop(id).await;
    }
    wait_for("the quorum age to exceed 1 s", || leader.quorum_age_ms().filter(|age| *age > 1_000)).await;
    assert!(
        leader.is_leading(),
        "it still considers itself the leader, and only the quorum age shows that it is cut off"
    );
    assert_eq!(leader.propose(command(), None).await, Err(ProposeError::NoQuorum));
    assert!(leader.read_barrier().await.is_err());
    assert!(leader.take_charge(1).await.is_err());
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_handed_over_on_request() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await);
    let new = leader.transfer_leadership(Some(follower.node_id())).await.unwrap();
    assert_ne!(new, leader.node_id());
    wait_for("the old leader to become a follower", || (leader.status().role == Role::Follower).then_some(())).await;
    assert!(leader.transfer_leadership(None).await.is_err());
    assert!(cluster.write().await.index > index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn observers_see_each_entry_once_in_order() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    cluster.wait_until_applied(cluster.write().await.index).await;
    let mut observers: Vec<_> = (1..=3).map(|id| cluster.node(id).subscribe_events()).collect();
    let mut written = vec![];
    for _ in 0..10 {
        written.push(cluster.write().await);
    }
    for (observer, id) in observers.iter_mut().zip(1..) {
        let mut with_events = vec![];
        for proposed in &written {
            let observed = observer.recv().await.unwrap();
            assert_eq!(observed, proposed.observed);
            with_events.extend((!observed.events.is_empty()).then(|| (*observed).clone()));
        }
        let first = written[0].index;
        assert_eq!(cluster.node(id).events_after(first - 1, 100).unwrap(), with_events);
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_replica_accepts_writes_before_and_after_restart() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    let index = cluster.write().await.index;
    assert_eq!(cluster.node(1).quorum_age_ms(), Some(0));
    cluster.stop(1).await;
    cluster.run(1).await.unwrap();
    assert!(cluster.write().await.index > index);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_replica_replaces_lost_replica() {
    let mut cluster = Cluster::reserve(4, |_| ()).await;
    cluster.start_only([1, 2, 3]).await;
    let lost = cluster.follower().await.node_id();
    cluster.stop(lost).await;
    let newcomer = cluster.run(4).await.unwrap();
    assert!(!newcomer.bootstrap().await.unwrap());
    let leader = cluster.leader().await;
    leader.join(4, newcomer.options().peers[&4].clone()).await.unwrap();
    leader.leave(lost).await.unwrap();
    let index = cluster.write().await.index;
    cluster.wait_until_applied(index).await;
    assert_eq!(*newcomer.kitchen(), *leader.kitchen());
    let voters: Vec<_> = leader.status().voters.into_keys().collect();
    assert_eq!(voters, (1..=4).filter(|id| *id != lost).collect::<Vec<_>>());
    cluster.stop_all().await;
}
