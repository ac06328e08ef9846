//! Tests failovers between controllers that are slow, but not dead.

use brigade_check_history::Need;

use crate::harness::{Plan, TestKitchen};

/// The disks become slow after the timers have been chosen. With 400 ms, a single sync outlasts the first election.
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
