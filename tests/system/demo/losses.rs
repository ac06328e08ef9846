//! Tests that the demo names an order that it counts as lost, and keeps its data.

use std::io::Write;

use serde_json::{Value, json};

use crate::demo::process::{Process, brigade, wait_for};

#[test]
fn lost_order_is_named_and_its_data_is_kept() {
    let dir = tempfile::tempdir().unwrap();
    let mut command = brigade(&["demo", "--random-ports", "--exit", "--orders", "1", "--pizzas", "2"]);
    command.env("TMPDIR", dir.path());
    let mut demo = Process::start(command, &dir.path().join("output"));
    let find_data = || dir.path().read_dir().ok()?.flatten().map(|entry| entry.path()).find(|path| path.is_dir());
    let data = wait_for("the demo's directory", find_data);
    let find_number = || {
        let record = std::fs::read_to_string(data.join("record.jsonl")).ok()?;
        record.lines().find_map(|line| {
            Some(serde_json::from_str::<Value>(line).ok()?["pizza"].as_str()?.split_once('.')?.0.to_owned())
        })
    };
    // Claim that the first pizza and its possible remakes have burnt. The kitchen does not learn that, so it hands the pizza out.
    let number = wait_for("the first pizza", find_number);
    let burn =
        |n| json!({ "device": "oven1", "event": "burnt", "pizza": format!("{number}.0.{n}") }).to_string() + "\n";
    let mut record = std::fs::OpenOptions::new().append(true).open(data.join("record.jsonl")).unwrap();
    record.write_all((0..10).map(burn).collect::<String>().as_bytes()).unwrap();
    wait_for("the demo to exit", || (!demo.is_running()).then_some(()));
    let said = std::fs::read_to_string(dir.path().join("output")).unwrap();
    assert!(said.contains(&format!("Order demo-0 counts as lost: it is READY, but pizza {number}.0.")), "{said}");
    assert!(said.contains("1 orders lost (demo-0)") && said.contains(&format!("kept in {}", data.display())), "{said}");
    let evidence: Value = serde_json::from_slice(&std::fs::read(data.join("lost-orders.jsonl")).unwrap()).unwrap();
    assert_eq!(evidence["order"]["id"], "demo-0");
    assert!(evidence["facts"].as_array().unwrap().iter().any(|fact| fact["event"] == "packed"), "{evidence}");
    assert!(data.join("node1").is_dir());
}
