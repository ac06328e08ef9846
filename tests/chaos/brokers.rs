//! Tests kitchens whose broker is killed or loses its data.

use brigade_check_history::Need;

use crate::harness::{Brokers, Plan, TestKitchen};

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
