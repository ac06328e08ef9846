//! Tests kitchens under network partitions.

use brigade_check_history::{Answer, Ask, History, Need};
use reqwest::Method;
use serde_json::json;

use crate::chaos::harness::{Brokers, Party, Plan, TestKitchen, Wiring};

fn plan() -> Plan {
    Plan { brokers: Brokers::Mosquitto(1), wiring: Wiring::Cuttable, ..Plan::default() }
}

/// Returns the links between a node and the other two nodes.
fn peers_of(node: u64) -> Vec<(Party, Party)> {
    let others = [1, 2, 3].into_iter().filter(|n| *n != node);
    others.map(|other| (Party::Node(node), Party::Node(other))).collect()
}

/// Row 27 of the failure catalogue.
#[test]
fn leader_cut_off_from_peers_is_replaced_and_ignored() {
    let mut kitchen = TestKitchen::with_orders(&plan(), 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.disconnect(&peers_of(leader));
    let place = Ask::Place { order: "minority".to_owned(), items: vec!["quick".to_owned()] };
    let answer = kitchen.call(leader, place);
    assert!(
        matches!(answer, Answer::NotApplied { .. } | Answer::Unknown { .. }),
        "a node without a majority accepted an order: {answer:?}"
    );
    kitchen.wait_until("another node is in charge", |d| d.in_charge().is_some_and(|n| n != leader));
    kitchen.order(1);
    let show = Ask::Show { order: "dinner-2".to_owned(), stale: false };
    let answer = kitchen.call(leader, show);
    assert!(
        matches!(answer, Answer::NotApplied { .. }),
        "a node without a majority served a linearizable read: {answer:?}"
    );
    kitchen.replay_outdated_instructions();
    kitchen.heal();
    kitchen.finish_and_verify(&[Need::Cut, Need::Failover, Need::StaleCommand]);
}

/// A one-way variant of row 27 of the failure catalogue: the leader receives messages, but its own messages do not arrive. Proxies keep the
/// connections open.
#[test]
fn leader_that_cannot_send_is_replaced() {
    let mut kitchen = TestKitchen::with_orders(&Plan { wiring: Wiring::Proxied, ..plan() }, 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.cut(&peers_of(leader));
    kitchen.wait_until("another node is in charge", |d| d.in_charge().is_some_and(|n| n != leader));
    kitchen.heal();
    kitchen.finish_and_verify(&[Need::Cut, Need::Failover]);
}

/// Row 66 of the failure catalogue.
#[test]
fn follower_cut_off_from_leader_accepts_orders() {
    let kitchen = TestKitchen::with_orders(&plan(), 2);
    let (leader, follower) = (kitchen.leader(), kitchen.followers()[0]);
    kitchen.disconnect(&[(Party::Node(follower), Party::Node(leader))]);
    let place = Ask::Place { order: "relayed".to_owned(), items: vec!["quick".to_owned()] };
    kitchen.wait_until("the follower accepts", |k| matches!(k.call(follower, place.clone()), Answer::Placed { .. }));
    kitchen.heal();
    kitchen.finish_and_verify(&[Need::Cut]);
}

/// Row 44 of the failure catalogue.
#[test]
fn leader_cut_off_from_broker_hands_over_leadership() {
    let mut kitchen = TestKitchen::with_orders(&plan(), 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let leader = kitchen.leader();
    kitchen.disconnect(&[(Party::Node(leader), Party::Broker(1))]);
    kitchen.wait_until("another node is in charge", |d| d.in_charge().is_some_and(|n| n != leader));
    kitchen.replay_outdated_instructions();
    kitchen.heal();
    kitchen.finish_and_verify(&[Need::Cut, Need::Failover, Need::StaleCommand]);
}

/// Row 43 of the failure catalogue.
#[test]
fn devices_fail_over_when_controllers_cannot_reach_broker() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::Mosquitto(2), ..plan() }, 1);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let nodes = [1, 2, 3].map(|n| (Party::Node(n), Party::Broker(1)));
    // No controller can reach this broker, so changing the leader would not help. The devices must switch to the other broker.
    let at = kitchen.disconnect(&nodes);
    let devices: Vec<String> = kitchen.device_states().into_keys().collect();
    let find_instruction = |history: &History, device: &String| {
        let its = history.devices().filter(|(_, f)| f.event == "instructed" && f.device == *device);
        its.map(|(_, f)| f.t_ms).find(|t_ms| *t_ms > at + 1_000)
    };
    kitchen.wait_until("the devices have had time to switch", |_| brigade_host::clock::boottime_ms() > at + 3_000);
    // A device may have received no instructions simply because the scheduler has no task for it. To force an instruction, briefly put each
    // of these devices on hold.
    let history = kitchen.history();
    for device in devices.iter().filter(|device| find_instruction(&history, device).is_none()) {
        for path in ["hold", "resume"].map(|action| format!("/v1/devices/{device}/{action}")) {
            kitchen.wait_until(&path, |d| d.send(Method::POST, 1, &path, &json!({})).status == 200);
        }
    }
    let spans = kitchen.wait_for("every device has received an instruction", |d| {
        let history = d.history();
        devices.iter().map(|device| Some(find_instruction(&history, device)? - at)).collect::<Option<Vec<u64>>>()
    });
    let worst = spans.into_iter().max().unwrap_or(0);
    assert!(worst < 10_000, "a device received no instructions for {worst} ms");
    kitchen.heal();
    kitchen.finish_and_verify(&[Need::Cut]);
}

/// A silent variant of row 21 of the failure catalogue: only traffic from the broker to the devices is blocked, and neither side gets an
/// error.
#[test]
fn partitioned_devices_do_not_start_tasks_without_lease() {
    let kitchen = TestKitchen::with_orders(&Plan { wiring: Wiring::Proxied, ..plan() }, 2);
    kitchen.wait_until_baking();
    let at = kitchen.cut(&[(Party::Broker(1), Party::Devices)]);
    kitchen.wait_until("the devices have received no lease for 3.5 s", |d| {
        // The proxy buffers all messages while the link is cut. Keep the link cut until every buffered lease has expired.
        let history = d.history();
        let quiet = history.devices().filter(|(_, f)| f.event == "leased").map(|(_, f)| f.t_ms).max().unwrap_or(0);
        brigade_host::clock::boottime_ms() > quiet.max(at) + 3_500
    });
    kitchen.heal();
    kitchen.finish_and_verify(&[Need::Cut]);
}
