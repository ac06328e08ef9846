//! Tests a cluster with a witness and two other replicas. The witness votes and stores the log. If no other node can be elected, the
//! witness briefly becomes the leader.

use std::time::{Duration, Instant};

use brigade_kitchen::NodeId;
use brigade_replica::{MemberError, Options, ProposeError, RaftNode, Sideline, TransferError};

use super::support::{Cluster, command, wait_for};

const WITNESS: NodeId = 3;

fn with_witness(options: &mut Options) {
    options.witness = options.node_id == WITNESS;
}

/// Hands over leadership whenever this node becomes the leader, as the controller does on sidelined nodes.
async fn keep_handing_back(node: RaftNode) {
    loop {
        if node.is_leading() {
            node.hand_back_leadership().await;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Waits for a leader that is allowed to take charge.
async fn eligible_leader(cluster: &Cluster) -> RaftNode {
    wait_for("a leader that is allowed to take charge", || {
        let mut nodes = cluster.running.values().map(|member| &member.node);
        let leads = |node: &&RaftNode| node.is_leading() && node.quorum_age_ms().is_some_and(|age| age < 300);
        nodes.find(|node| node.sideline().is_none() && leads(node)).cloned()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn witness_votes_but_never_takes_charge() {
    let mut cluster = Cluster::start(3, with_witness).await;
    let hand_back = tokio::spawn(keep_handing_back(cluster.node(WITNESS).clone()));
    let first = eligible_leader(&cluster).await;
    let index = first.propose(command(), None).await.unwrap().index;
    cluster.wait_until_applied(index).await;
    let witness = cluster.node(WITNESS).clone();
    assert_eq!(*witness.kitchen(), *first.kitchen());
    let known = || (first.sideline_of(WITNESS) == Some(Sideline::Witness)).then_some(());
    wait_for("the witness to announce its status", known).await;
    assert_eq!(first.transfer_leadership(Some(WITNESS)).await, Err(TransferError::OnSideline(WITNESS)));
    let second = first.transfer_leadership(None).await.unwrap();
    assert_ne!(second, WITNESS, "leadership must go to a node that is allowed to take charge");
    assert_eq!(witness.take_charge(1).await, Err(ProposeError::NotLeader { leader: None }));
    // The remaining replica can take charge, because the witness votes for it.
    cluster.stop(second).await;
    let third = eligible_leader(&cluster).await;
    assert!(third.take_charge(1).await.is_ok());
    // Stop the witness instead. The other two replicas form a majority, so one of them can still take charge.
    cluster.run(second).await.unwrap();
    hand_back.abort();
    cluster.stop(WITNESS).await;
    let leader = eligible_leader(&cluster).await;
    assert!(leader.take_charge(1).await.is_ok());
    assert!(leader.sideline_of(WITNESS).is_some(), "the last announced status is remembered");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_node_catches_up_from_witness() {
    let took = restart_node_lacking_entries(with_witness).await;
    println!("the lagging node became the leader {took:?} after it started");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "benchmark: needs a quiet machine"]
async fn witness_supplies_missing_entries_within_two_seconds() {
    let mut times = vec![];
    for _ in 0..7 {
        times.push(restart_node_lacking_entries(with_witness_and_normal_timeouts).await);
    }
    times.sort();
    println!("time for the lagging node to become the leader after starting: {times:?}");
    assert!(times[3] < Duration::from_secs(2));
}

fn with_witness_and_normal_timeouts(options: &mut Options) {
    with_witness(options);
    (options.heartbeat_ms, options.election_min_ms, options.election_max_ms) = (50, 150, 300);
}

/// Restarts a node whose log is out of date, and returns how long that node took to become the leader.
async fn restart_node_lacking_entries(tune: fn(&mut Options)) -> Duration {
    let mut cluster = Cluster::start(3, tune).await;
    let hand_back = tokio::spawn(keep_handing_back(cluster.node(WITNESS).clone()));
    let index = eligible_leader(&cluster).await.propose(command(), None).await.unwrap().index;
    cluster.wait_until_applied(index).await;
    let old = eligible_leader(&cluster).await;
    let other = 3 - old.node_id();
    cluster.stop(other).await;
    let mut last = 0;
    for _ in 0..5 {
        last = old.propose(command(), None).await.unwrap().index;
    }
    cluster.stop(old.node_id()).await;
    let start = Instant::now();
    let back = cluster.run(other).await.unwrap();
    assert!(back.status().last_log < Some(last), "the node must be missing entries");
    let leader = eligible_leader(&cluster).await;
    let took = start.elapsed();
    assert_eq!(leader.node_id(), other);
    let (_, index) = leader.take_charge(1).await.unwrap();
    assert!(index > last);
    cluster.wait_until_applied(index).await;
    assert_eq!(*leader.kitchen(), *cluster.node(WITNESS).kitchen());
    hand_back.abort();
    cluster.stop_all().await;
    took
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn witness_becomes_leader_only_as_last_resort() {
    let mut cluster = Cluster::start(3, with_witness).await;
    let hand_back = tokio::spawn(keep_handing_back(cluster.node(WITNESS).clone()));
    for _ in 0..3 {
        let old = eligible_leader(&cluster).await;
        old.propose(command(), None).await.unwrap();
        let index = old.applied_index();
        cluster.wait_until_applied(index).await;
        let mut leaders = cluster.node(WITNESS).watch_status();
        let patience = Duration::from_millis(3 * old.options().election_max_ms);
        cluster.stop(old.node_id()).await;
        let stopped = Instant::now();
        let led = tokio::spawn(async move {
            let led = leaders.wait_for(|s| s.leader.as_ref().is_some_and(|l| l.node == WITNESS)).await.is_ok();
            (led, stopped.elapsed())
        });
        let new = eligible_leader(&cluster).await;
        if led.is_finished() {
            // On a busy machine, the other replica may be so slow that the witness is elected first. If so, check that the witness waited
            // long enough before campaigning.
            let (_, after) = led.await.unwrap();
            assert!(
                after + Duration::from_millis(500) > patience,
                "the witness became the leader too early, after {after:?}"
            );
        } else {
            led.abort();
        }
        assert_ne!(new.node_id(), old.node_id());
        cluster.run(old.node_id()).await.unwrap();
    }
    hand_back.abort();
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn last_eligible_node_cannot_enter_maintenance() {
    let mut cluster = Cluster::start(3, with_witness).await;
    let leader = eligible_leader(&cluster).await;
    let index = leader.propose(command(), None).await.unwrap().index;
    cluster.wait_until_applied(index).await;
    let other = 3 - leader.node_id();
    wait_for("the witness to announce its status", || leader.sideline_of(WITNESS).map(drop)).await;
    leader.set_maintenance(other, true).await.unwrap();
    leader.set_maintenance(other, true).await.unwrap();
    assert_eq!(cluster.node(other).sideline(), Some(Sideline::Maintenance));
    wait_for("the leader to learn of the maintenance", || leader.sideline_of(other).map(drop)).await;
    wait_for("the witness to learn of the maintenance", || cluster.node(WITNESS).sideline_of(other).map(drop)).await;
    let refused = leader.set_maintenance(leader.node_id(), true).await;
    assert_eq!(refused, Err(MemberError::NobodyElse(leader.node_id())));
    assert_eq!(leader.transfer_leadership(None).await, Err(TransferError::Nobody));
    cluster.stop(other).await;
    let back = cluster.run(other).await.unwrap();
    assert_eq!(back.sideline(), Some(Sideline::Maintenance));
    assert!(matches!(leader.set_maintenance(9, true).await, Err(MemberError::Refused(_))));
    wait_for("the restarted node to discover the leader", || back.leader().map(drop)).await;
    leader.set_maintenance(other, false).await.unwrap();
    assert_eq!(back.sideline(), None);
    wait_for("the leader to learn that the maintenance is over", || leader.sideline_of(other).is_none().then_some(()))
        .await;
    leader.set_maintenance(leader.node_id(), true).await.unwrap();
    leader.hand_back_leadership().await;
    assert_eq!(eligible_leader(&cluster).await.node_id(), other);
    cluster.stop_all().await;
}
