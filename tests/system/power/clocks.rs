//! Tests clock jumps while orders are being made: wall clocks jump by an hour in both directions, and the leader's machine goes to sleep.
//!
//! The checks are based on the messages on the brokers and on the devices' own record of their actions.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use brigade::cli::local::Record;
use brigade_api::{parse_rfc3339, rfc3339};
use brigade_host::clock::wall_ms;
use brigade_protocol::Epoch;
use brigade_testkit::cluster::Cluster;
use brigade_testkit::process::{brigade, wait_for};
use rustix::process::Signal;
use serde_json::{Value, json};

use super::ears::MessageRecorder;
use super::shim::Shim;
use super::site::describe_kitchen;

const HOUR_MS: i64 = 3_600_000;

/// How long the leader's machine sleeps. This is longer than any lease between the replicas, but short enough for the devices to tolerate.
const SLEEP: Duration = Duration::from_secs(3);

/// A kitchen with devices. The clocks of each node can be shifted.
struct ClockTest {
    kitchen: Cluster,
    orders: Vec<String>,
    record: PathBuf,
    _shim: Shim,
}

impl ClockTest {
    /// Starts the nodes with their monotonic clocks set forward by the duration `lead`, so that a test can set the clocks back later. A
    /// shifted clock must never fall behind the kernel's clock, or timed waits would turn into busy loops.
    fn start(lead: Duration) -> Self {
        Self::start_with(lead, "")
    }

    fn start_with(lead: Duration, settings: &str) -> Self {
        let shim = Shim::compile("clockshift.c", include_str!("clockshift.c"));
        let mut kitchen = describe_kitchen(&format!("[menu]\nspeed = 40\n{settings}"));
        for node in kitchen.nodes.values_mut() {
            let file = node.data_dir.with_extension("clock");
            std::fs::write(&file, [0, lead.as_millis() as i64].map(i64::to_ne_bytes).concat())
                .expect("the directory is writable");
            node.environment = vec![shim.preload(), ("CLOCKSHIFT_FILE".to_owned(), file)];
        }
        kitchen.start(&[1, 2, 3]);
        kitchen.wait_until_ready(&[1, 2, 3]);
        let record = kitchen.dir().join("record.jsonl");
        let mut devices = brigade(&[]);
        devices.args(["device", "--kitchen", "power", "--speed-pct", "4000", "--record"]).arg(&record);
        devices.args(kitchen.list_brokers().iter().flat_map(|url| ["--broker", url.as_str()]));
        kitchen.start_other(devices, "devices.log");
        wait_for("the kitchen to be NORMAL", || {
            let there = kitchen.get(1, "/v1/devices").body["items"].as_array().is_some_and(|all| all.len() == 11);
            (there && kitchen.get(1, "/v1/kitchen").body["state"] == "NORMAL").then_some(())
        });
        let recipe = json!({ "title": "Quick", "prep_ms": 800, "transfer_ms": 200, "bake_ms": 3_000, "window_ms": 20_000,
            "stale_ms": 60_000, "finish_ms": 600, "oven_program": "hot" });
        wait_for("the recipe", || (kitchen.put(1, "/v1/recipes/quick", recipe.clone()).status < 300).then_some(()));
        Self { kitchen, orders: Vec::new(), record, _shim: shim }
    }

    fn order(&mut self, count: usize) {
        for _ in 0..count {
            let id = format!("dinner-{}", self.orders.len());
            self.place(&id, json!({ "items": ["quick", "quick"] }));
            self.orders.push(id);
        }
    }

    fn place(&self, id: &str, order: Value) {
        wait_for("an order to be accepted", || {
            matches!(self.kitchen.put(1, &format!("/v1/orders/{id}"), order.clone()).status, 200 | 201).then_some(())
        });
    }

    /// Kills all nodes, and starts them again with their wall clocks shifted.
    fn restart_all(&mut self, wall_ms: impl Fn(u64) -> i64) {
        self.kitchen.kill_all();
        (1..=3).for_each(|node| self.shift(node, wall_ms(node), 0));
        self.kitchen.start(&[1, 2, 3]);
        self.kitchen.wait_until_ready(&[1, 2, 3]);
    }

    /// Waits until the log's entries carry a time that meets the condition. The replicas compare their clocks once a second.
    fn wait_for_agreed_time(&self, is_wanted: impl Fn(i64) -> bool) {
        let mut probes = 0..;
        wait_for("the replicas to agree on the new time", || {
            let path = format!("/v1/orders/probe-{}", probes.next()?);
            let order = json!({ "items": ["quick"], "ready_at": rfc3339(wall_ms() + 24 * HOUR_MS as u64) });
            let placed_at = self.kitchen.put(1, &path, order).body["placed_at"].clone();
            (placed_at.is_string() && is_wanted(read_time(&placed_at))).then_some(())
        });
    }

    /// Shifts a node's wall clock and its monotonic clock. The monotonic clock is the one that stops while a machine sleeps.
    fn shift(&self, node: u64, wall_ms: i64, monotonic_ms: i64) {
        let path = self.kitchen.nodes[&node].data_dir.with_extension("clock");
        let bytes: Vec<u8> = [wall_ms, monotonic_ms].into_iter().flat_map(i64::to_ne_bytes).collect();
        let file = File::options().write(true).open(path).expect("the clock file can be opened");
        file.write_all_at(&bytes, 0).expect("the clock file is writable");
    }

    fn wait_for_fact(&self, event: &str, times: usize) {
        wait_for(&format!("the event {event} to occur {times} times"), || {
            let text = std::fs::read_to_string(&self.record).unwrap_or_default();
            (text.matches(&format!("\"event\":\"{event}\"")).count() >= times).then_some(())
        });
    }

    fn shown(&self, order: &str) -> Value {
        self.kitchen.get(1, &format!("/v1/orders/{order}")).body
    }

    /// Waits until every order is READY. Asserts that each item was delivered exactly once, that no pizza was made twice, and that none burnt.
    fn assert_all_delivered_once(&self) {
        for order in &self.orders {
            wait_for(&format!("order {order} to be READY"), || {
                let status = self.shown(order)["status"].clone();
                assert!(!["FAILED", "CANCELLED", "RETURNED"].iter().any(|bad| status == *bad), "{order} is {status}");
                (status == "READY").then_some(())
            });
        }
        let record = Record::read(&self.record).expect("the devices' record exists");
        let events = || self.kitchen.get(1, "/v1/events?after=0&wait=0&limit=1000").body;
        assert_eq!((record.made_twice(), record.burnt(), record.remade()), (0, 0, 0), "{}", events());
        let delivered = record.delivered();
        assert!(delivered.len() == 2 * self.orders.len() && delivered.values().all(|n| *n == 1), "{delivered:?}");
    }
}

#[test]
fn wall_clock_jumps_affect_only_displayed_times() {
    // With the default timers, a busy machine can cause an election too. An hour still exceeds these.
    let timers = "[raft]\nheartbeat_ms = 500\nelection_min_ms = 2000\nelection_max_ms = 4000\n";
    let mut test = ClockTest::start_with(Duration::ZERO, timers);
    test.order(3);
    test.wait_for_fact("placed", 1);
    let leader = test.kitchen.leader();
    test.shift(leader, HOUR_MS, 0);
    test.order(2);
    test.wait_for_fact("packed", 2);
    for node in 1..=3 {
        test.shift(node, -HOUR_MS, 0);
    }
    let first_ms = read_time(&test.shown("dinner-0")["placed_at"]);
    test.wait_for_agreed_time(|ms| ms < first_ms);
    test.order(1);
    test.assert_all_delivered_once();
    assert_eq!(test.kitchen.leader(), leader, "a jump of the wall clock must not cause an election");
    let hours = [3, 5].map(|n| (read_time(&test.shown(&test.orders[n])["placed_at"]) - first_ms).div_euclid(HOUR_MS));
    assert_eq!(hours, [0, -1], "one wrong clock must be outvoted, and three must count");
    for order in &test.orders {
        let shown = test.shown(order);
        let (placed, ended) = (shown["placed_at"].as_str(), shown["ended_at"].as_str());
        assert!(placed < ended, "the order was closed before it was placed: {shown}");
        assert!(shown["took_ms"].as_i64().is_some_and(|ms| (0..HOUR_MS).contains(&ms)), "{shown}");
    }
}

fn read_time(time: &Value) -> i64 {
    time.as_str().and_then(parse_rfc3339).unwrap_or_else(|| panic!("{time} is not a time")) as i64
}

#[test]
fn one_wrong_clock_moves_no_order_after_outage() {
    let mut test = ClockTest::start(Duration::ZERO);
    let ready_at = rfc3339(wall_ms() + HOUR_MS as u64);
    test.place("later", json!({ "items": ["quick"], "ready_at": ready_at }));
    for wrong in 1..=3 {
        test.restart_all(|node| if node == wrong { 2 * HOUR_MS } else { 0 });
        wait_for("the node with the wrong clock to take charge", || {
            test.kitchen.post(wrong, "/v1/cluster/transfer", json!({ "to": wrong }));
            (test.kitchen.leader() == wrong).then_some(())
        });
        test.order(1);
        let later = wait_for("the order", || Some(test.shown("later")).filter(|shown| shown["id"] == "later"));
        assert!(later["scheduled"] == true && later["promised_in_ms"].as_i64() > Some(HOUR_MS / 2), "{later}");
    }
}

#[test]
fn order_from_before_night_without_power_waits_for_decision_and_shows_true_times() {
    let mut test = ClockTest::start(Duration::ZERO);
    wait_for("the hold", || (test.kitchen.post(1, "/v1/kitchen/hold", json!({})).status == 200).then_some(()));
    test.order(1);
    test.restart_all(|_| 12 * HOUR_MS);
    wait_for("the resume", || (test.kitchen.post(1, "/v1/kitchen/resume", json!({})).status == 200).then_some(()));
    let incident = wait_for("the incident", || test.kitchen.get(1, "/v1/incidents").body["items"].get(0).cloned());
    assert_eq!((&incident["kind"], &incident["order"]), (&json!("order_overdue"), &json!("dinner-0")));
    assert_eq!(test.shown("dinner-0")["status"], "ACCEPTED");
    let decision = json!({ "decision": "retry", "actor": "ann", "reason": "the guest is here" });
    wait_for("the decision", || {
        test.kitchen.post(1, &format!("/v1/incidents/{}/decision", incident["id"]), decision.clone());
        (test.shown("dinner-0")["status"] == "READY").then_some(())
    });
    let (order, record) = (test.shown("dinner-0"), test.kitchen.get(1, "/v1/food-safety").body["items"][0].clone());
    assert_eq!(order["ended_at"], record["recorded_at"], "{record}");
    let late_ms = read_time(&order["ended_at"]) - read_time(&order["promised_at"]);
    assert!(late_ms > 11 * HOUR_MS && (order["late_ms"].as_i64().unwrap() - late_ms).abs() < 60_000, "{order}");
}

/// While the leader's machine is asleep, heartbeats queue up on the other nodes' brokers. The quorum lease is measured on a clock that
/// stops during sleep, so the lease still looks valid when the leader wakes up. Without an extra check, the leader would answer the stale
/// heartbeats with start leases.
#[test]
fn leader_does_not_grant_leases_after_sleep() {
    let mut test = ClockTest::start(SLEEP);
    let recorder = MessageRecorder::start(&test.kitchen.list_brokers(), "power");
    test.order(4);
    test.wait_for_fact("placed", 1);
    let leader = test.kitchen.leader();
    let epoch = test.kitchen.get(leader, "/v1/cluster").body["tenure"]["epoch"].as_u64();
    let epoch = Epoch(epoch.expect("the leader is in charge"));
    wait_for("a lease from the current tenure", || (recorder.recorded().leases_with(epoch) > 0).then_some(()));
    test.kitchen.nodes[&leader].process().signal(Signal::STOP);
    let asleep = Instant::now();
    let others: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    wait_for("another node to take charge", || {
        let in_charge = |id: &u64| test.kitchen.get(*id, "/v1/cluster").body["tenure"]["in_charge"] == true;
        others.iter().any(in_charge).then_some(())
    });
    wait_for("the machine to wake up", || (asleep.elapsed() >= SLEEP).then_some(()));
    // Set the monotonic clock back by the length of the sleep, as if the clock had stopped during that time.
    test.shift(leader, 0, 0);
    test.kitchen.nodes[&leader].process().signal(Signal::CONT);
    wait_for("the former leader to become a follower", || {
        let own = test.kitchen.get(leader, "/v1/cluster").body;
        (own["leader"].as_u64().is_some_and(|now| now != leader) && own["tenure"]["in_charge"] == false).then_some(())
    });
    test.assert_all_delivered_once();
    // By this time, the leader was definitely asleep. Any heartbeat sent after this time can only have reached the leader after it woke up.
    let surely_asleep = asleep + SLEEP / 3;
    let recorded = recorder.recorded();
    assert!(recorded.heartbeats_after(surely_asleep) > 0, "no heartbeats were sent while the machine was asleep");
    assert_eq!(recorded.late_leases_with(epoch, surely_asleep), Vec::<&_>::new());
}
