//! Tests failovers between controllers that are slow, but not dead.

use std::process::Command;
use std::time::Duration;

use brigade_check_history::{Answer, Ask, Need};
use brigade_testkit::process::Process;

use reqwest::Method;
use serde_json::json;

use crate::chaos::harness::{Plan, TestKitchen};

/// Row 68 of the failure catalogue. The disks become slow after the timers have been chosen. With 400 ms, a single sync outlasts the first election.
#[test]
fn leader_is_replaced_although_disks_have_become_slow() {
    let mut kitchen = TestKitchen::with_orders(&Plan { has_slow_disks: true, ..Plan::default() }, 2);
    for (slow_followers, delay_ms) in [(1, 40), (2, 200), (1, 400)] {
        let (leader, followers) = (kitchen.leader(), kitchen.followers());
        followers[..slow_followers].iter().for_each(|node| kitchen.delay_syncs(*node, delay_ms));
        kitchen.kill(&[leader]);
        kitchen.wait_until("another node is in charge", |k| k.in_charge().is_some_and(|node| node != leader));
        kitchen.order(1);
        followers.iter().for_each(|node| kitchen.delay_syncs(*node, 0));
        kitchen.start(&[leader]);
        kitchen.wait_until_ready(&[1, 2, 3]);
    }
    kitchen.finish_and_verify(&[Need::Failover]);
}

/// Row 69 of the failure catalogue. The frozen leader never responds, so each request succeeds only if its replica turns to the new leader.
#[test]
fn requests_that_wait_for_frozen_leader_follow_new_one() {
    let mut kitchen = TestKitchen::with_orders(&Plan::default(), 1);
    let (leader, followers) = (kitchen.leader(), kitchen.followers());
    kitchen.pause(leader);
    let place = Ask::Place { order: "waiting".to_owned(), items: vec!["quick".to_owned()] };
    let (placed, read, other) = std::thread::scope(|scope| {
        let read = scope.spawn(|| kitchen.send(Method::GET, followers[0], "/v1/orders/dinner-0", &json!({})).status);
        let other = scope.spawn(|| kitchen.send(Method::POST, followers[0], "/v1/kitchen/undrain", &json!({})));
        (kitchen.call(followers[1], place), read.join().unwrap(), other.join().unwrap())
    });
    assert!(matches!(placed, Answer::Placed { created: true, .. }), "{placed:?}");
    assert_eq!(read, 200);
    assert!(other.status == 200 || other.problem().contains("outcome-unknown"), "{}", other.problem());
    kitchen.resume(leader);
    kitchen.finish_and_verify(&[Need::Pause, Need::Failover]);
}

/// Row 70 of the failure catalogue.
#[test]
fn starved_leader_hands_over() {
    let kitchen = TestKitchen::with_orders(&Plan::default(), 2);
    let leader = kitchen.leader();
    kitchen.starve(&[leader], || {
        kitchen.wait_until("another node is in charge", |k| k.in_charge().is_some_and(|node| node != leader));
    });
    kitchen.finish_and_verify(&[Need::Failover]);
}

#[test]
#[ignore = "cooks for half an hour"]
fn busy_machine_causes_no_restart_and_no_false_alarm() {
    let minutes: u64 = std::env::var("BUSY_MINUTES").map_or(30, |text| text.parse().unwrap());
    let mut kitchen = TestKitchen::open(&Plan::default());
    kitchen.start_guests(2);
    let busy = [(); 4].map(|()| Process::spawn(Command::new("sh").args(["-c", "while :; do :; done"])));
    for _ in 0..minutes * 60 {
        kitchen.run_for(Duration::from_secs(1));
        for node in 1..=3 {
            let headline = kitchen.get_from(node, "/v1/headline").body;
            assert!(headline["level"] == "ok" || headline["level"] == "warning", "node {node}: {headline}");
        }
    }
    drop(busy);
    for log in [1, 2, 3].map(|node| kitchen.read_log(node)) {
        assert_eq!(log.lines().find(|line| line.contains("started again")), None);
        println!(
            "{} times in charge, {} times down",
            log.matches("is in charge").count(),
            log.matches("counts as down").count()
        );
    }
    println!("{} orders", kitchen.accepted());
    kitchen.finish_and_verify(&[]);
}
