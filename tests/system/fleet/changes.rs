//! Tests a scheduled order end to end, from the backend to the counter. The test changes the order through both the backend and the
//! kitchen.

use std::time::Duration;

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use brigade_testkit::patience::wait_within;
use reqwest::Method;
use serde_json::{Value, json};

use crate::fleet::harness::{Fleet, Plan};

/// Polls the backend until a field of the order has this value.
pub async fn wait_for_field(fleet: &Fleet, order: &str, field: &str, value: Value) {
    retry(field, async || fleet.backend.order(order).await.is_ok_and(|order| order[field] == value)).await;
}

pub async fn retry(what: &str, attempt: impl AsyncFn() -> bool) {
    let ask = async || attempt().await.then_some(());
    wait_within(Duration::from_secs(120), Duration::from_millis(100), what, ask).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_changes_propagate_between_backend_and_kitchen() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let mut fleet = Fleet::open(Plan::of(1)).await;
    fleet.order(1, 1).await;
    let kitchen = &fleet.kitchens[0].client;
    let put = async |path: &str, body: Value| {
        retry(path, async || fleet.backend.request(Method::PUT, path, body.clone()).await.is_ok()).await
    };
    let post = async |path: &str| retry(path, async || kitchen.post(path, &json!({})).await).await;

    let ready_at = rfc3339(wall_ms() + 3 * 86_400_000);
    put("/v1/orders/later", json!({ "items": ["funghi"], "ready_at": ready_at, "guest_name": "Ann" })).await;
    put("/v1/orders/later/items", json!({ "items": ["diavola", "marinara"] })).await;
    wait_for_field(&fleet, "later", "items", json!(["diavola", "marinara"])).await;
    retry("the cancellation of a pizza", async || {
        let Some(order) = kitchen.get("/v1/orders/later").await else { return false };
        assert_eq!(json!([order["scheduled"], order["ready_at"], order["guest_name"]]), json!([true, ready_at, "Ann"]));
        kitchen.post(&format!("/v1/pizzas/{}.1.0/cancellation", order["number"]), &json!({})).await
    })
    .await;
    wait_for_field(&fleet, "later", "items", json!(["marinara"])).await;
    post("/v1/orders/later/cancellation").await;

    for (action, status) in [("collection", "COLLECTED"), ("collection/undo", "READY")] {
        post(&format!("/v1/orders/f0/{action}")).await;
        wait_for_field(&fleet, "f0", "status", status.into()).await;
    }
    // Ignore the result of the final checks. Those checks expect each order to become READY only once, but order `f0` became READY a second
    // time when its collection was undone.
    fleet.close().await;
}
