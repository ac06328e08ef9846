//! Tests a kitchen with a main backend that fails in various ways.

use brigade_check_history::Need;

use crate::chaos::harness::{Plan, TestKitchen};

/// Covers rows 23 and 24 of the failure catalogue, and invariant 7.
#[test]
fn faulty_backend_receives_every_outcome_despite_leader_crash() {
    let mut kitchen = TestKitchen::open(&Plan { has_backend: true, ..Plan::default() });
    (0..3).for_each(|_| kitchen.assign_order(2));
    kitchen.order(1);
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    (0..3).for_each(|_| kitchen.assign_order(1));
    kitchen.wait_until("another node is in charge", |d| d.in_charge().is_some_and(|n| n != leader));
    kitchen.start(&[leader]);
    kitchen.wait_until_backend_has_outcomes();
    kitchen.finish_and_verify(&[Need::Failover, Need::BackendFails]);
}
