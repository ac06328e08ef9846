//! Kills a backend process (SIGKILL) under load. After a restart, every order that the backend acknowledged must still exist.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use reqwest::StatusCode;
use serde_json::{Value, json};

use super::kitchen::FakeKitchen;
use super::patience::wait_for;
use brigade_net::tls::Dialer;
use brigade_testkit::process::Process;

/// Starts a backend. Returns its process and its URL.
fn start(database: &str) -> (Process, String) {
    let (output, stdout) = std::io::pipe().expect("a pipe can be created");
    let mut command = Command::new(env!("CARGO_BIN_EXE_brigade"));
    command.args(["backend", "--listen", "127.0.0.1:0", "--database", database]);
    command.env("BRIGADE_BACKEND_OPERATOR_TOKEN", "op").env("RUST_LOG", "error").stdout(stdout);
    let process = Process::spawn(&mut command);
    // The command holds the pipe open, which would block the read if the backend exited.
    drop(command);
    let mut line = String::new();
    BufReader::new(output).read_line(&mut line).unwrap();
    let url = line.trim().strip_prefix("listens at ").expect("the first line contains the address").to_owned();
    (process, url)
}

/// Places orders until the backend stops responding. Returns the acknowledged ones.
async fn place(url: String, round: usize, client: usize, count: Arc<AtomicUsize>) -> BTreeSet<String> {
    let http = Dialer::plain().http().build().expect("the client can be built");
    let mut acknowledged = BTreeSet::new();
    for n in 0.. {
        let order = format!("r{round}-{client}-{n}");
        let request = http.put(format!("{url}/v1/orders/{order}")).bearer_auth("op");
        match request.json(&json!({ "items": ["margherita"] })).send().await {
            Ok(response) if response.status() == StatusCode::CREATED => {
                acknowledged.insert(order);
                count.fetch_add(1, Relaxed);
            }
            Ok(response) => panic!("{order}: {}", response.text().await.unwrap_or_default()),
            Err(_) => break,
        }
    }
    acknowledged
}

async fn exchange(url: &str, token: &str, kitchen: &mut FakeKitchen) {
    let call = Dialer::plain()
        .http()
        .build()
        .expect("the client can be built")
        .post(format!("{url}/v1/kitchens/k1/exchange"))
        .bearer_auth(token);
    let answer = call.json(&kitchen.request()).send().await.unwrap().error_for_status().unwrap();
    kitchen.receive(&answer.json().await.unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_acknowledged_orders_are_lost_if_backend_is_killed() {
    let dir = tempfile::tempdir().unwrap();
    let database = format!("sqlite://{}", dir.path().join("brigade.db").display());
    let first = start(&database);
    let http = Dialer::plain().http().build().expect("the client can be built");
    let registered = http.put(format!("{}/v1/kitchens/k1", first.1)).bearer_auth("op").json(&json!({})).send().await;
    let registered: Value = registered.unwrap().json().await.unwrap();
    let token = registered["token"].as_str().unwrap().to_owned();
    let mut kitchen = FakeKitchen::new("k1");
    // Report a throughput of 100,000 pizzas per hour, so that the kitchen is never full.
    kitchen.report.limit_milli_per_hour = Some(100_000_000);
    let (mut acknowledged, mut process) = (BTreeSet::new(), Some(first));
    for round in 0..5 {
        let mut running = process.take().unwrap_or_else(|| start(&database));
        exchange(&running.1, &token, &mut kitchen).await;
        let count = Arc::new(AtomicUsize::new(0));
        let client = |n| tokio::spawn(place(running.1.clone(), round, n, count.clone()));
        let clients: Vec<_> = (0..8).map(client).collect();
        wait_for("enough orders", || (count.load(Relaxed) > 40 + 13 * round).then_some(()));
        running.0.kill();
        for client in clients {
            acknowledged.extend(client.await.unwrap());
        }
    }
    assert!(acknowledged.len() > 100, "only {} orders were acknowledged: too few for this test", acknowledged.len());
    let last = start(&database);
    for order in &acknowledged {
        let found = http.get(format!("{}/v1/orders/{order}", last.1)).bearer_auth("op").send().await.unwrap();
        assert_eq!(found.status(), StatusCode::OK, "{order} was lost");
    }
    // Each order must also reach the kitchen.
    exchange(&last.1, &token, &mut kitchen).await;
    let held: BTreeSet<String> = kitchen.held.keys().map(ToString::to_string).collect();
    assert!(acknowledged.is_subset(&held));
}
