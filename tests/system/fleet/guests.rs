//! Tests that a guest's data travels between the backend and a real kitchen, and that one request erases it on both sides.

use std::time::Duration;

use brigade_testkit::patience::wait_within;
use reqwest::Method;
use serde_json::{Value, json};

use crate::fleet::changes::{retry, wait_for_field};
use crate::fleet::harness::{Fleet, Plan};

async fn serve_guest(fleet: &Fleet, id: &str) {
    let path = format!("/v1/orders/{id}");
    let order = json!({ "items": ["margherita"], "guest_name": "Zoë", "phone": "+49 171 2345678", "table": "7" });
    retry("the order", async || fleet.backend.request(Method::PUT, &path, order.clone()).await.is_ok()).await;
    wait_for_field(fleet, id, "status", json!("READY")).await;
    for found in search(fleet, "01712345678").await {
        assert_eq!(
            (&found[0]["id"], &found[0]["destination"], &found[0]["table"]),
            (&json!(id), &json!("table"), &json!("7")),
            "{found}"
        );
    }
    assert!(fleet.backend.request(Method::POST, &format!("{path}/erasure"), json!({})).await.is_err());
    retry("the hand-out", async || fleet.kitchens[0].client.post(&format!("{path}/collection"), &json!({})).await)
        .await;
    wait_for_field(fleet, id, "status", json!("COLLECTED")).await;
}

/// Returns the orders that the backend finds, and those that the kitchen finds. A read that fails, as during an election, is repeated.
async fn search(fleet: &Fleet, words: &str) -> [Value; 2] {
    let path = format!("/v1/orders?search={words}");
    let ask_both = async || {
        let at_backend = fleet.backend.request(Method::GET, &path, Value::Null).await.ok()?;
        Some([at_backend, fleet.kitchens[0].client.get(&path).await?].map(|page| page["items"].clone()))
    };
    wait_within(Duration::from_secs(120), Duration::from_millis(100), "both searches", ask_both).await
}

async fn wait_until_erased(fleet: &Fleet) {
    for words in ["zoe", "2345678"] {
        retry("the erasure", async || search(fleet, words).await == [json!([]), json!([])]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guest_is_found_and_erased_on_both_sides() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    for polled in [false, true] {
        let mut fleet = Fleet::open(Plan { polled, ..Plan::of(1) }).await;
        serve_guest(&fleet, "at-backend").await;
        fleet.backend.request(Method::POST, "/v1/orders/at-backend/erasure", json!({})).await.unwrap();
        wait_until_erased(&fleet).await;

        serve_guest(&fleet, "in-kitchen").await;
        fleet.backend.kill().await;
        retry("the request", async || fleet.kitchens[0].client.post("/v1/orders/in-kitchen/erasure", &json!({})).await)
            .await;
        fleet.backend.run().unwrap();
        wait_until_erased(&fleet).await;
        fleet.close().await;
    }
}
