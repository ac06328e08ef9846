//! Tests the rate limits for messages from devices.

use std::time::Instant;

use brigade_controller::leader::throttle::Throttle;
use brigade_mqtt::{Publication, Qos};
use brigade_protocol::{Leaf, Topic};
use serde_json::json;

use crate::input::process::{Kitchen, wait_for};
use crate::input::{TestClient, facts};

#[test]
fn throttle_limits_each_topic_separately_and_releases_latest_message() {
    let mut throttle = Throttle::new(1);
    let rates = [(Leaf::Hb, 100), (Leaf::State, 20), (Leaf::Obs, 20), (Leaf::Facts, 5), (Leaf::Conn, 5)];
    for (leaf, per_s) in rates {
        let topic = |device: &str| Topic::Device(device.parse().unwrap(), leaf);
        assert_eq!((0..1_000).filter(|_| throttle.admit(&topic("loud"), 0)).count(), 5 * per_s);
        assert!(throttle.admit(&topic("quiet"), 0));
        assert!(!throttle.defer(topic("loud"), "older"));
        assert!(throttle.defer(topic("loud"), leaf.as_str()));
    }
    assert!(throttle.release_due(9).is_empty());
    assert!(
        !throttle.admit(&Topic::Device("loud".parse().unwrap(), Leaf::Hb), 10),
        "a message must not overtake another"
    );
    assert_eq!(throttle.release_due(10), ["hb"]);
    assert_eq!(throttle.release_due(50), ["state", "obs"]);
    assert_eq!(throttle.release_due(200), ["conn", "facts"]);
    assert!(!throttle.has_waiting());
}

#[test]
fn message_flood_creates_few_log_entries_and_latest_state_is_kept() {
    let kitchen = Kitchen::open_with(|node| node.more.clear());
    let device = TestClient::at(&kitchen, "loud");
    device.send(&kitchen, "k1/loud/facts", facts("robot.before_oven", json!([0]), 1_000));
    wait_for("the device to appear", || kitchen.devices().pop());
    let index = || kitchen.get("/v1/events?wait=0").body["next"].as_u64().unwrap();
    let (before, began) = (index(), Instant::now());
    for rev in 1..=500 {
        let state = json!({
            "v": 1, "boot": "00ab54a98ceb1f0a", "rev": rev, "mode": if rev == 500 { "MANUAL" } else { "AUTOMATIC" },
            "cond": "IDLE", "estop": rev % 2 == 1, "fence": { "epoch": 0 }, "holds": [], "tasks": [], "cmds": [], "errors": [],
        });
        let publication = Publication::new("brigade/v1/k1/loud/state", state.to_string(), Qos::AtLeastOnce);
        kitchen.block_on(device.0.publisher.publish_when_room(publication)).unwrap();
    }
    wait_for("the last state", || (kitchen.devices()[0]["mode"] == "MANUAL").then_some(()));
    let (entries, took) = (index() - before, began.elapsed());
    println!("500 states in {took:.1?} caused {entries} log entries");
    // Allow up to 30 log entries per second. The limit is generous because the kitchen may also add entries that mark the device as silent.
    assert!(entries <= 100 + 30 * (took.as_secs() + 1), "{entries} entries in {took:?}");
    assert!(kitchen.log_text().contains("Device loud publishes `state` too often"));
}

#[test]
fn busy_line_at_demo_speed_is_not_throttled() {
    let kitchen = Kitchen::open().with_devices();
    (0..4).for_each(|n| kitchen.order(&format!("t{n}")));
    (0..4).for_each(|n| kitchen.wait_until_ready(&format!("t{n}")));
    assert!(!kitchen.log_text().contains("too often"), "{}", kitchen.log_end());
}

#[test]
fn warnings_about_invalid_topics_are_rate_limited() {
    let kitchen = Kitchen::open();
    let (device, began) = (TestClient::at(&kitchen, "loud"), Instant::now());
    (0..300).for_each(|n| device.send(&kitchen, &format!("k1/not an ID {n}/state"), "{}"));
    wait_for("all messages", || (kitchen.get("/v1/cluster").body["tenure"]["payloads_refused"] == 300).then_some(()));
    let warnings = kitchen.log_text().matches("Rejected an invalid MQTT message").count() as u64;
    assert!((1..=101 + began.elapsed().as_secs()).contains(&warnings), "{warnings} warnings");
}
