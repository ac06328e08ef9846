//! Sends bad input to real controller processes over HTTP and MQTT. Bad requests must be refused with a specific problem type, bad input must
//! change nothing, and the process must keep running. tests/light/start.rs covers invalid configurations.

mod connections;
mod logs;
mod rates;
mod secrets;

use brigade_kitchen::recipe::SPAN_MS_MAX;
use brigade_testkit::process;
use std::time::{Duration, Instant};

use brigade_mqtt::broker::testing::{AnyBroker, Mosquitto};
use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use process::{Kitchen, wait_for};
use serde_json::json;

/// An MQTT client that publishes arbitrary messages.
struct TestClient(Client);

impl TestClient {
    fn at(kitchen: &Kitchen, name: &str) -> Self {
        kitchen.block_on(async {
            Self(Client::connect(Options::new(&kitchen.node.broker, name)).expect("the URL is valid"))
        })
    }

    /// Publishes a message, and waits until the broker has acknowledged it.
    fn send(&self, kitchen: &Kitchen, topic: &str, payload: impl Into<Vec<u8>>) {
        self.publish(kitchen, topic, payload.into(), false);
    }

    fn publish(&self, kitchen: &Kitchen, topic: &str, payload: Vec<u8>, retained: bool) {
        let topic = format!("brigade/v1/{topic}");
        let publication = Publication::new(topic, payload, Qos::AtLeastOnce).retained(retained);
        // Ignore errors, because the broker itself may refuse a message that is too large.
        let _ = kitchen.block_on(self.0.publisher.publish_acknowledged(publication));
    }
}

/// Number of devices in the built-in line.
const DEVICES: usize = 11;

/// Waits until every device has a retained state, then returns the topics of this kitchen's retained messages.
fn retained_topics(kitchen: &Kitchen) -> Vec<String> {
    let subscriptions = ["brigade/v1/k1/+/cmd", "brigade/v1/k1/+/state"].map(|t| (t.to_owned(), Qos::AtLeastOnce));
    let options = Options { subscriptions: subscriptions.into(), ..Options::new(&kitchen.node.broker, "newcomer") };
    let limit = Instant::now() + Duration::from_secs(20);
    kitchen.block_on(async {
        let mut client = Client::connect(options).expect("the URL is valid");
        let mut kept = Vec::new();
        while kept.iter().filter(|topic: &&String| topic.ends_with("/state")).count() < DEVICES {
            assert!(Instant::now() < limit, "timed out; retained messages so far: {kept:?}");
            if let Some(Event::Message(message)) = client.events.next().await
                && message.is_retained()
            {
                kept.push(message.topic().to_owned());
            }
        }
        kept
    })
}

#[test]
fn instructions_are_never_retained() {
    let kitchen = Kitchen::open().with_devices();
    kitchen.order("t1");
    kitchen.wait_until_ready("t1");
    let kept = retained_topics(&kitchen);
    assert!(kept.iter().all(|topic| topic.ends_with("/state")), "unexpected retained messages: {kept:?}");
}

#[test]
fn bad_requests_get_specific_problem_types_and_change_nothing() {
    let mut kitchen = Kitchen::open();
    kitchen.order("t1");
    let before = kitchen.state();
    let cases: [(&str, String, u16, &str); 9] = [
        ("t2", "{\"items\": [".to_owned(), 400, "malformed-json"),
        ("t2", "\u{1F355}".to_owned(), 400, "malformed-json"),
        ("t2", "[".repeat(200_000), 400, "malformed-json"),
        ("t2", "[1]".to_owned(), 422, "invalid"),
        ("t2", json!({ "items": ["no-such-pizza"] }).to_string(), 422, "unknown-recipe"),
        ("t2", json!({ "items": ["margherita"], "prioritty": 1 }).to_string(), 422, "unknown-field"),
        ("t2", json!({ "items": ["margherita"], "promise_ms": u64::MAX }).to_string(), 422, "invalid"),
        ("t%20%00", json!({ "items": ["margherita"] }).to_string(), 400, "bad-id"),
        ("t1", json!({ "items": ["funghi"] }).to_string(), 422, "idempotency-key-reused"),
    ];
    for (id, body, status, problem) in cases {
        let start: String = body.chars().take(60).collect();
        let answer = kitchen.put(&format!("/v1/orders/{id}"), body);
        assert_eq!((answer.status, answer.problem()), (status, problem), "{start}: {}", answer.body);
        let detail = answer.body["detail"].as_str().unwrap_or_default();
        assert!(detail.len() > 10 && detail.len() < 1_000, "{start}: {detail:?}");
    }
    assert_eq!(kitchen.state(), before);
    kitchen.assert_well();
}

#[test]
fn ten_megabyte_request_body_is_refused() {
    let mut kitchen = Kitchen::open();
    let before = kitchen.state();
    for _ in 0..5 {
        let answer = kitchen.put("/v1/orders/t1", vec![b' '; 10 << 20]);
        assert_eq!((answer.status, answer.problem()), (413, "too-large"), "{}", answer.body);
    }
    assert_eq!(kitchen.state(), before);
    kitchen.order("t1");
    kitchen.assert_well();
}

fn facts(kind: &str, lanes: serde_json::Value, max_ms: u64) -> Vec<u8> {
    let action = |name: &str| json!({ "name": name, "idem": false, "cancel": "ALWAYS", "typ_ms": max_ms.min(60_000), "max_ms": max_ms });
    let actions = match kind {
        "oven" => vec![action("bake")],
        _ => vec![action("prep"), action("load"), action("discard")],
    };
    // `orphan_ms` has a lower maximum than `max_ms`. If `max_ms` is valid, clamp `orphan_ms` so that both values are valid.
    let orphan_ms = if max_ms > SPAN_MS_MAX { max_ms } else { max_ms.min(600_000) };
    let facts = json!({
        "v": 1, "kind": kind, "fw": "1", "proto": 1, "lanes": lanes, "actions": actions, "hb_ms": 1_000, "orphan_ms": orphan_ms,
    });
    facts.to_string().into_bytes()
}

#[test]
fn device_cannot_change_its_kind() {
    let mut kitchen = Kitchen::open();
    let client = TestClient::at(&kitchen, "liar");
    client.send(&kitchen, "k1/liar/facts", facts("oven", json!([0]), 1_000));
    let kind = |kitchen: &Kitchen| Some(kitchen.devices().first()?["kind"].as_str()?.to_owned());
    let first = wait_for("the device to appear", || kind(&kitchen));
    client.send(&kitchen, "k1/liar/facts", facts("robot.before_oven", json!([0]), 1_000));
    wait_for("a payload to be refused", || (kitchen.payloads_refused() > 0).then_some(()));
    assert_eq!((kind(&kitchen), kitchen.devices().len()), (Some(first), 1));
    let log = kitchen.log_text();
    assert!(log.contains("Rejected a device's report") && log.contains("liar"), "{log}");
    kitchen.assert_well();
}

/// Returns payloads that are invalid for every topic.
fn junk() -> Vec<Vec<u8>> {
    vec![
        b"not JSON".to_vec(),
        vec![0xff; 100],
        Vec::from("["),
        "[".repeat(400).into_bytes(),
        json!({ "v": 2, "boot": "00ab54a98ceb1f0a" }).to_string().into_bytes(),
        json!({ "v": 1 }).to_string().into_bytes(),
        b"null".to_vec(),
        vec![b' '; 20_000],
        vec![b'x'; 100_000],
    ]
}

#[test]
fn invalid_payloads_are_counted_and_change_nothing() {
    for broker in AnyBroker::all() {
        let mut kitchen = Kitchen::open_at(Some(broker.url()));
        let client = TestClient::at(&kitchen, "stranger");
        let before = kitchen.state();
        for leaf in ["state", "hb", "facts", "conn", "obs"] {
            for payload in junk() {
                client.send(&kitchen, &format!("k1/oven1/{leaf}"), payload);
            }
        }
        for topic in ["k2/oven1/state", "k1/oven1/coffee", "k1/ctl/leader", "k1/all/cmd", "k1/oven1/state/more"] {
            client.send(&kitchen, topic, "not JSON");
        }
        // The last payload sent to each topic is too large for the controller. The broker may drop it, so don't wait for it to be refused.
        wait_for("40 payloads to be refused", || (kitchen.payloads_refused() >= 40).then_some(()));
        assert_eq!((kitchen.state(), kitchen.devices().len()), (before, 0), "{}", broker.name());
        kitchen.order("t1");
        kitchen.assert_well();
    }
}

#[test]
fn oversized_retained_payloads_do_not_stop_kitchen() {
    for broker in AnyBroker::all() {
        let kitchen = Kitchen::open_at(Some(broker.url()));
        let client = TestClient::at(&kitchen, "stranger");
        for (device, bytes) in [("big1", 17_000), ("big2", 60_000), ("big3", 100_000), ("big4", 250_000)] {
            client.publish(&kitchen, &format!("k1/{device}/state"), vec![b'x'; bytes], true);
            client.publish(&kitchen, &format!("k1/{device}/hb"), vec![b'x'; bytes], true);
        }
        let mut kitchen = kitchen.with_devices();
        kitchen.order("t1");
        kitchen.wait_until_ready("t1");
        kitchen.assert_well();
    }
}

#[test]
fn ten_thousand_junk_messages_do_not_stop_kitchen() {
    let broker = Mosquitto::start().expect("mosquitto is installed by `make test`");
    let mut kitchen = Kitchen::open_at(Some(broker.url())).with_devices();
    let client = TestClient::at(&kitchen, "stranger");
    let leaves = ["state", "hb", "facts", "conn", "obs"];
    for round in 0..20 {
        for n in 0..500 {
            let topic = format!("brigade/v1/k1/junk{n}/{}", leaves[n % 5]);
            let junk = Publication::new(topic, "junk", Qos::AtMostOnce);
            kitchen.block_on(client.0.publisher.publish_when_room(junk)).expect("the broker accepts the message");
        }
        kitchen.order(&format!("t{round}"));
    }
    wait_for("10,000 payloads to be refused", || (kitchen.payloads_refused() >= 10_000).then_some(()));
    (0..20).for_each(|round| kitchen.wait_until_ready(&format!("t{round}")));
    assert_eq!(kitchen.devices().len(), 11, "junk messages must not create devices");
    kitchen.assert_well();
}

#[test]
fn extreme_numbers_do_not_stop_kitchen() {
    let mut kitchen = Kitchen::open().with_devices();
    for other in ["robot1", "robot2"] {
        assert_eq!(kitchen.post(&format!("/v1/devices/{other}/drain"), "{}").status, 200);
    }
    let robot = TestClient::at(&kitchen, "extreme");
    let boot = "00ab54a98ceb1f0a";
    let epoch = kitchen.get("/v1/cluster").body["tenure"]["epoch"].as_u64().expect("a node is in charge");
    let state = |rev: u64, epoch: u64| {
        let state = json!({
            "v": 1, "boot": boot, "rev": rev, "mode": "AUTOMATIC", "cond": "IDLE", "estop": false, "fence": { "epoch": epoch },
            "holds": [], "tasks": [], "cmds": [], "errors": [],
        });
        state.to_string()
    };
    let beat = |s: u64, rev: u64| json!({ "b": boot, "s": s, "r": rev, "up": u64::MAX }).to_string();
    robot.send(&kitchen, "k1/extreme/conn", json!({ "v": 1, "boot": boot, "n": u64::MAX, "st": "ONLINE" }).to_string());
    robot.send(&kitchen, "k1/extreme/facts", facts("robot.before_oven", json!([0, 255]), u64::MAX));
    robot.send(&kitchen, "k1/extreme/hb", beat(0, 1));
    wait_for("the facts to be refused", || {
        let refused = kitchen.get("/v1/cluster").body["tenure"]["payloads_refused"].as_u64();
        refused.is_some_and(|n| n > 0).then_some(())
    });
    assert_eq!(kitchen.get("/v1/devices/extreme").status, 404, "a device with invalid facts must not be registered");
    robot.send(&kitchen, "k1/extreme/facts", facts("robot.before_oven", json!([0, 255]), SPAN_MS_MAX));
    wait_for("the robot to appear", || (kitchen.get("/v1/devices/extreme").status == 200).then_some(()));
    robot.send(&kitchen, "k1/extreme/state", state(1, epoch));
    kitchen.order("t1");
    for n in 0..10 {
        robot.send(&kitchen, "k1/extreme/hb", beat(n, 1));
        robot.send(&kitchen, "k1/extreme/state", state(2 + n, epoch));
    }
    let mut beats = 10;
    wait_for("the robot to get a task", || {
        beats += 1;
        robot.send(&kitchen, "k1/extreme/hb", beat(beats, 11));
        let device = kitchen.get("/v1/devices/extreme").body;
        let has_work = |l: &serde_json::Value| l["attempts"].as_array().is_some_and(|a| !a.is_empty());
        let works = device["lanes"].as_array().is_some_and(|lanes| lanes.iter().any(has_work));
        assert!(beats < 400 || works, "the robot got no task: {device}; {}", kitchen.get("/v1/orders/t1").body);
        works.then_some(())
    });
    robot.send(&kitchen, "k1/extreme/state", state(u64::MAX, u64::MAX));
    robot.send(&kitchen, "k1/extreme/hb", beat(u64::MAX, u64::MAX));
    robot.send(&kitchen, "k1/extreme/facts", facts("robot.before_oven", json!([]), 0));
    wait_for("an incident about the epoch", || {
        kitchen.get("/v1/incidents").body.to_string().contains("can't instruct extreme").then_some(())
    });
    kitchen.order("t2");
    kitchen.assert_well();
}

#[test]
fn broker_without_needed_feature_is_named_in_log() {
    use std::io::{Read, Write};

    // MQTT 5 properties: Maximum QoS, Retain Available and Wildcard Subscription Available.
    let features = [(0x24, "QoS 1"), (0x25, "retained messages"), (0x28, "wildcard subscriptions")];
    let (dir, listener) = (tempfile::tempdir().unwrap(), std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let config = process::Node::new(dir.path().join("data")).write("node.toml");
    let mut command = process::brigade(&["controller", "--config", config.to_str().unwrap()]);
    command.env("BRIGADE_BROKERS", format!("[\"mqtt://{}\"]", listener.local_addr().unwrap()));
    std::thread::spawn(move || {
        for (mut stream, (property, _)) in listener.incoming().flatten().zip(features.iter().cycle()) {
            let connack = [0x20, 5, 0, 0, 2, *property, 0];
            let _ = stream.write_all(&connack).and_then(|()| stream.read_to_end(&mut Vec::new()));
        }
    });
    let _controller = process::Process::start(command, &dir.path().join("log"));
    for (_, feature) in features {
        wait_for(feature, || {
            std::fs::read_to_string(dir.path().join("log")).ok()?.find(&format!("must support {feature}"))
        });
    }
}
