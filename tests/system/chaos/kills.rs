//! Tests kitchens whose controllers are killed or suspended.

use std::time::{Duration, Instant};

use brigade_check_history::{Answer, Ask, Need};

use crate::chaos::harness::{Brokers, Plan, TestKitchen};

/// Rows 21 and 25 of the failure catalogue: the leader is killed together with its embedded broker.
#[test]
fn killing_leader_and_broker_causes_no_loss_or_duplication() {
    let mut kitchen = TestKitchen::with_orders(&Plan::default(), 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    kitchen.replay_outdated_instructions();
    kitchen.start(&[leader]);
    kitchen.finish_and_verify(&[Need::Kill, Need::Failover, Need::StaleCommand]);
}

/// Row 25 of the failure catalogue: all controllers are killed at the same time, as in a power cut that does not affect the devices.
#[test]
fn kitchen_recovers_if_all_controllers_are_killed() {
    let mut kitchen = TestKitchen::with_orders(&Plan::default(), 2);
    kitchen.wait_until_baking();
    kitchen.kill(&[1, 2, 3]);
    kitchen.start(&[1, 2, 3]);
    kitchen.finish_and_verify(&[Need::Kill]);
}

/// Rows 25 and 41 of the failure catalogue: a follower is killed, and all devices lose power.
#[test]
fn orders_survive_follower_crash_and_device_reboot() {
    let mut kitchen = TestKitchen::with_orders(&Plan::default(), 2);
    kitchen.wait_until_baking();
    let follower = kitchen.followers()[0];
    kitchen.kill(&[follower]);
    kitchen.reboot_devices();
    kitchen.start(&[follower]);
    kitchen.finish_and_verify(&[Need::Kill, Need::PowerCut]);
}

/// Row 26 of the failure catalogue.
#[test]
fn former_leader_does_not_control_devices_after_being_resumed() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::Mosquitto(1), ..Plan::default() }, 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.pause(leader);
    kitchen.wait_until("another node is in charge", |d| d.in_charge().is_some_and(|n| n != leader));
    kitchen.replay_outdated_instructions();
    kitchen.resume(leader);
    kitchen.wait_until("the former leader reports that it is not in charge", |d| {
        d.get_from(leader, "/v1/cluster?consistency=stale").body["tenure"]["in_charge"] == false
    });
    kitchen.finish_and_verify(&[Need::Pause, Need::Failover, Need::StaleCommand]);
}

/// Row 28 of the failure catalogue.
#[test]
fn kitchen_pauses_until_quorum_is_restored() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::Mosquitto(1), ..Plan::default() }, 4);
    kitchen.wait_until_baking();
    let (leader, followers) = (kitchen.leader(), kitchen.followers());
    let lost = [leader, followers[0]];
    let at = kitchen.kill(&lost);
    let left = followers[1];
    let place = Ask::Place { order: "alone".to_owned(), items: vec!["quick".to_owned()] };
    let answer = kitchen.call(left, place);
    assert!(
        matches!(answer, Answer::NotApplied { .. } | Answer::Unknown { .. }),
        "a node without a majority accepted an order: {answer:?}"
    );
    let read = kitchen.get_from(left, "/v1/kitchen");
    assert_eq!(
        (read.status, read.problem().as_str()),
        (503, "no-quorum"),
        "a linearizable read must fail without a majority"
    );
    let stale = kitchen.get_from(left, "/v1/kitchen?consistency=stale");
    assert_eq!(
        (stale.status, stale.staleness.as_deref()),
        (200, Some("unknown")),
        "the response to a stale read must say that its age is unknown"
    );
    // A lease lasts 3 s, and devices may start certain tasks up to 3 s after it expires. After those 6 s plus a safety margin, no device
    // may start anything.
    let quiet_from = at + 3_000 + 3_000 + 500;
    let until = Instant::now() + Duration::from_millis(9_000);
    kitchen.wait_until("the observation period has ended", |_| Instant::now() >= until);
    let late = kitchen.history().devices().filter(|(_, f)| f.event == "started" && f.t_ms > quiet_from).count();
    assert_eq!(late, 0, "devices started tasks without a majority");
    kitchen.start(&lost);
    // Any of the three nodes can now win the election, including the former leader.
    kitchen.finish_and_verify(&[Need::Kill]);
}

/// Invariants 6 and 9: after a long outage, a replica catches up by installing a snapshot, and ends up in the same state as the others.
#[test]
fn lagging_replica_catches_up_from_snapshot() {
    let mut kitchen = TestKitchen::open(&Plan { snapshot_every: 40, ..Plan::default() });
    let follower = kitchen.followers()[0];
    kitchen.kill(&[follower]);
    kitchen.start_guests(3);
    kitchen.wait_until("the other replicas are far ahead", |d| {
        d.history().replicas().filter(|(_, f)| f.replica != follower).count() > 500
    });
    kitchen.start(&[follower]);
    kitchen.wait_until("the replica has installed a snapshot", |d| Need::Snapshot.is_met(&d.history()));
    // The replica is now applying log entries again. `finish_and_verify` compares its state with that of the other replicas.
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    kitchen.start(&[leader]);
    kitchen.finish_and_verify(&[Need::Kill, Need::Snapshot]);
}
