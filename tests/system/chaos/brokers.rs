//! Tests kitchens whose broker is killed or loses its data.

use brigade_check_history::Need;

use crate::chaos::harness::{Brokers, Plan, TestKitchen};

/// Row 21 of the failure catalogue.
#[test]
fn no_orders_are_lost_if_mosquitto_is_killed() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::Mosquitto(1), ..Plan::default() }, 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    kitchen.kill_broker(1);
    kitchen.start_broker(1);
    kitchen.finish_and_verify(&[Need::BrokerKill]);
}

/// Row 22 of the failure catalogue.
#[test]
fn orders_survive_mosquitto_data_loss() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::Mosquitto(1), ..Plan::default() }, 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    kitchen.kill_broker(1);
    kitchen.wipe_broker(1);
    kitchen.start_broker(1);
    kitchen.finish_and_verify(&[Need::BrokerKill, Need::BrokerWipe]);
}

#[test]
#[ignore = "needs RabbitMQ 4: make long-rabbitmq"]
fn rabbitmq_alone_carries_kitchen_through_failover() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::RabbitMq(1), ..Plan::default() }, 2);
    kitchen.start_guests(2);
    replace_leader_while_baking(&mut kitchen);
    kitchen.finish_and_verify(&[Need::Kill, Need::Failover]);
}

#[test]
#[ignore = "needs RabbitMQ 4: make long-rabbitmq"]
fn rabbitmq_cluster_survives_loss_of_leader_and_broker_node() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::RabbitMq(3), ..Plan::default() }, 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    // Each link is displaced at most once, and a node opens new links only after a tenure. A takeover also proves that this is a cluster.
    let log = kitchen.read_log(kitchen.leader());
    assert!((1..=3 * log.matches("is in charge").count()).contains(&log.matches("SessionTakenOver").count()), "{log}");
    replace_leader_while_baking(&mut kitchen);
    kitchen.order(2);
    kitchen.wait_until_baking();
    kitchen.kill_rabbitmq_node(1);
    kitchen.order(2);
    kitchen.finish_and_verify(&[Need::Kill, Need::Failover, Need::BrokerKill]);
}

fn replace_leader_while_baking(kitchen: &mut TestKitchen) {
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    kitchen.leader();
    kitchen.start(&[leader]);
}
