//! Tests that the headline, the readiness check and the metrics show the same sentence.

use std::time::Duration;

use reqwest::StatusCode;
use tokio::time::timeout;

use crate::doors::closed;
use crate::support::{Kitchen, client, send};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_without_majority_reports_alarm_everywhere() {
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
    let text = "Nobody controls the kitchen. Check the ovens, and empty them by hand. Stop robots at the machine.";
    assert_eq!(readiness["headline"], text);
    let headline = kitchen.get("/v1/headline").await.expect(StatusCode::OK);
    assert_eq!((headline["level"].as_str(), headline["text"].as_str()), (Some("alarm"), Some(text)));
    assert!(kitchen.get("/metrics").await.text.contains(&format!("brigade_headline_level{{text=\"{text}\"}} 2")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readiness_of_closed_kitchen_reveals_no_headline() {
    let answer = Kitchen::with_access(1, closed()).await.get("/readyz").await;
    assert!(answer.status != StatusCode::OK || !answer.text.contains("headline"), "{}", answer.text);
}
