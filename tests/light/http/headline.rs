//! Tests that the kitchen's headline, the readiness check and the metrics all report the same status message.

use std::time::Duration;

use reqwest::StatusCode;
use serde_json::Value;
use tokio::time::timeout;

use crate::http::doors::{add, closed};
use crate::http::support::{Kitchen, client, send};

/// Requests `path` from a replica until the body meets the condition, whatever the status is.
async fn poll(kitchen: &Kitchen, node: u64, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
    let polling = async {
        loop {
            let body = serde_json::from_str(&send(client().get(kitchen.url(node, path))).await.text).unwrap();
            if holds(&body) {
                break body;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(Duration::from_secs(60), polling).await.unwrap_or_else(|_| panic!("timed out waiting for {path}"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_without_majority_reports_alarm_in_headline_readiness_and_metrics() {
    let mut kitchen = Kitchen::open(2).await;
    kitchen.stop(2).await;
    let text =
        "Nobody controls the kitchen. Stop the robots with their own buttons. Check the ovens, and empty them by hand.";
    // On a busy machine, the devices can miss their leases before the node misses its majority.
    poll(&kitchen, 1, "/readyz", |body| body["ready"] == false && body["headline"] == text).await;
    let headline = kitchen.get("/v1/headline").await.expect(StatusCode::OK);
    assert_eq!((headline["level"].as_str(), headline["text"].as_str()), (Some("alarm"), Some(text)));
    assert!(kitchen.get("/metrics").await.text.contains(&format!("brigade_headline_level{{text=\"{text}\"}} 2")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readiness_check_shows_headline_only_to_authorized_callers() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let (shop, viewer) = (add(&kitchen, "till", "shop").await, add(&kitchen, "wall", "viewer").await);
    for (token, is_shown) in [("", false), ("mistyped", false), (&shop, false), (&viewer, true)] {
        let answer = send(client().get(kitchen.url(1, "/readyz")).bearer_auth(token)).await.expect(StatusCode::OK);
        assert_eq!(answer["headline"].is_string(), is_shown, "{token}: {answer}");
    }
}
