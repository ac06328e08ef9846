//! Tests quotes and explanations in a kitchen without devices. tests/light/cli tests them with devices.

use reqwest::StatusCode;
use serde_json::json;

use crate::http::support::Kitchen;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn quotes_for_impossible_orders_are_refused() {
    let kitchen = Kitchen::open(1).await;
    let refused = kitchen.post("/v1/quotes", json!({ "items": ["margherita"] })).await;
    assert_eq!(refused.header("retry-after"), "30");
    refused.problem(503, "kitchen-out-of-order");
    kitchen.post("/v1/quotes", json!({ "items": ["hawaii"] })).await.problem(422, "unknown-recipe");
    kitchen.post("/v1/quotes", json!({ "items": [] })).await.problem(422, "invalid");
    kitchen.post("/v1/quotes", json!({ "items": vec!["margherita"; 1_001] })).await.problem(422, "invalid");
    let late = json!({ "items": ["margherita"], "promise_ms": 86_400_001 });
    kitchen.post("/v1/quotes", late).await.problem(422, "invalid");
    let orders = kitchen.get("/v1/orders").await.expect(StatusCode::OK);
    assert_eq!(orders["items"], json!([]), "a quote must not create an order");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_pizza_has_explanation() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("a").await;
    let order = kitchen.get("/v1/orders/a").await.expect(StatusCode::OK);
    let pizza = order["pizzas"][0]["id"].as_str().expect("the pizza has an ID").to_owned();
    let why = kitchen.get(&format!("/v1/pizzas/{pizza}/explanation")).await.expect(StatusCode::OK);
    assert_eq!(why["items"][0]["reason"], "queued");
    assert!(why["items"][0]["text"].as_str().is_some_and(|text| text.contains("will be started next")), "{why}");
    kitchen.get("/v1/pizzas/1.2.3/explanation").await.problem(404, "unknown-pizza");
    kitchen.get("/v1/devices/robot9/explanation").await.problem(404, "unknown-device");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn empty_kitchen_reports_no_promises_or_throughput() {
    let kitchen = Kitchen::open(1).await;
    let counts = kitchen.get("/v1/statistics").await.expect(StatusCode::OK);
    assert_eq!(counts["promises"], json!({ "kept": 0, "broken": 0 }));
    let shown = kitchen.get("/v1/kitchen").await.expect(StatusCode::OK);
    assert_eq!(shown["rate"], json!(null), "a kitchen without devices has no rate");
    let metrics = kitchen.get("/metrics").await;
    let text = metrics.text;
    assert!(text.contains("brigade_promises_total{promise=\"kept\"} 0"), "{text}");
    assert!(text.contains("brigade_pizzas_per_hour_limit 0"), "{text}");
}
