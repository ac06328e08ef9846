//! Tests that the audit log reaches a syslog server without gaps, even if the server or the leader fails.

use std::collections::BTreeSet;
use std::time::Duration;

use brigade_controller::node::syslog;
use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::io::AsyncReadExt;
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;

use crate::http::support::{Kitchen, wait_for};

async fn accept(server: &TcpListener) -> TcpStream {
    tokio::time::timeout(Duration::from_secs(30), server.accept()).await.expect("the leader connects").unwrap().0
}

/// Reads from one connection until it is closed, and returns the numbers of the records received.
async fn receive(server: &TcpListener) -> Vec<u64> {
    let (mut text, mut numbers) = (String::new(), Vec::new());
    accept(server).await.read_to_string(&mut text).await.unwrap();
    let mut rest = text.as_str();
    while let Some((length, tail)) = rest.split_once(' ') {
        let (message, tail) = tail.split_at(length.parse().unwrap());
        let fields: Vec<&str> = message.splitn(8, ' ').collect();
        assert_eq!([fields[0], fields[2], fields[3], fields[5]], ["<109>1", "test", "brigade", "audit"]);
        numbers.push(serde_json::from_str::<Value>(fields[7]).unwrap()["number"].as_u64().unwrap());
        rest = tail;
    }
    numbers
}

/// Accepts connections until record `last` has arrived, and returns the distinct numbers received. A new leader may split the records
/// into several batches, because it can start sending before it has applied the last entry of its predecessor.
async fn receive_through(server: &TcpListener, last: u64) -> Vec<u64> {
    let mut numbers = BTreeSet::new();
    while !numbers.contains(&last) {
        numbers.extend(receive(server).await);
    }
    numbers.into_iter().collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn delivery_resumes_after_server_outage_and_failover() {
    let mut kitchen = Kitchen::without_menu(3).await;
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    // Generate records in more than one section of the audit log.
    for action in ["drain", "drain", "undrain"] {
        kitchen.post(&format!("/v1/kitchen/{action}"), json!({ "actor": "jürgen" })).await.expect(StatusCode::OK);
    }
    let stops = [1, 2, 3].map(|id| {
        let (node, stop) = (kitchen.members[&id].node.clone(), CancellationToken::new());
        tokio::spawn(syslog::follow(node, server.local_addr().unwrap().to_string(), stop.clone()));
        stop
    });
    // The server dies before it has read the whole batch.
    accept(&server).await.read_u8().await.unwrap();
    assert_eq!(receive_through(&server, 3).await, [1, 2, 3]);
    let is_noted = || kitchen.members.values().all(|m| m.node.with_kitchen(|k| k.meta().audit_sent == 3));
    wait_for("the position to be replicated", || is_noted().then_some(())).await;

    kitchen.post("/v1/kitchen/hold", json!({})).await.expect(StatusCode::OK);
    let _stalled = accept(&server).await;
    kitchen.post("/v1/kitchen/resume", json!({})).await.expect(StatusCode::OK);
    let leader = kitchen.leader().await;
    stops[leader as usize - 1].cancel();
    kitchen.stop(leader).await;
    assert_eq!(receive_through(&server, 5).await, [4, 5]);
    stops.iter().for_each(CancellationToken::cancel);
}
