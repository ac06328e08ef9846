//! Tests that the kitchen's headline, the readiness check and the metrics all report the same status message.

use std::time::Duration;

use reqwest::StatusCode;
use tokio::time::timeout;

use crate::doors::{add, closed};
use crate::support::{Kitchen, client, send};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_without_majority_reports_alarm_in_headline_readiness_and_metrics() {
    let mut kitchen = Kitchen::open(2).await;
    kitchen.stop(2).await;
    let not_ready = async {
        loop {
            let answer = send(client().get(kitchen.url(1, "/readyz"))).await;
            if answer.status != StatusCode::OK {
                break answer.expect(StatusCode::SERVICE_UNAVAILABLE);
            }
        }
    };
    let readiness = timeout(Duration::from_secs(60), not_ready).await.expect("the replica notices the loss");
    let text =
        "Nobody controls the kitchen. Stop the robots with their own buttons. Check the ovens, and empty them by hand.";
    assert_eq!(readiness["headline"], text);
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
