//! Tests the routes that place, show, list, cancel and collect orders.

use std::collections::BTreeSet;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use brigade_controller::http::Api;
use brigade_kitchen::{Command, NewOrder};
use futures::future::join_all;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use crate::http::support::{Kitchen, ask, client, send, sources};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn placing_order_is_idempotent() {
    let kitchen = Kitchen::open(1).await;
    let body = json!({ "items": ["margherita", "funghi"], "priority": 3, "promise_ms": 600_000 });
    let first = kitchen.put("/v1/orders/table-7", body.clone()).await;
    assert_eq!(first.header("location"), "./table-7");
    let first = first.expect(StatusCode::CREATED);
    assert_eq!(first["status"], "ACCEPTED");
    assert_eq!(first["classic_status"], "new");
    assert_eq!(first["pizzas"].as_array().unwrap().len(), 2);
    assert!(first["placed_at"].as_str().unwrap().ends_with('Z'));
    assert!((1..=600_000).contains(&first["promised_in_ms"].as_i64().unwrap()), "{first}");

    let again = kitchen.put("/v1/orders/table-7", body).await.expect(StatusCode::OK);
    assert_eq!(again["number"], first["number"]);
    let shown = kitchen.get("/v1/orders/table-7").await.expect(StatusCode::OK);
    assert_eq!(shown["items"], json!(["margherita", "funghi"]));
    let pizza = shown["pizzas"][1]["id"].as_str().unwrap();
    let pizza = kitchen.get(&format!("/v1/pizzas/{pizza}")).await.expect(StatusCode::OK);
    assert_eq!((&pizza["recipe"], &pizza["state"]), (&json!("funghi"), &json!("QUEUED")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reused_order_id_with_different_content_is_refused() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("a").await;
    let other = json!({ "items": ["funghi"] });
    let problem = kitchen.put("/v1/orders/a", other.clone()).await.problem(422, "idempotency-key-reused");
    assert_eq!(problem["order"], "a");
    kitchen.post("/v1/orders/a/cancellation", json!({})).await.expect(StatusCode::OK);
    kitchen.put("/v1/orders/a", other).await.problem(422, "idempotency-key-reused");
    // Repeating the request with the same content returns the existing order, which stays cancelled.
    let again = kitchen.put("/v1/orders/a", json!({ "items": ["margherita"] })).await.expect(StatusCode::OK);
    assert_eq!(again["status"], "CANCELLED");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn post_requires_idempotency_key_and_uses_it_as_order_id() {
    let kitchen = Kitchen::open(1).await;
    let url = format!("{}/v1/orders", kitchen.members[&1].api);
    let post = || client().post(&url).json(&json!({ "items": ["diavola"] }));
    send(post()).await.problem(400, "missing-idempotency-key");
    send(post().header("idempotency-key", "no id at all")).await.problem(400, "bad-id");
    let first = send(post().header("idempotency-key", "\"k-1\"")).await.expect(StatusCode::CREATED);
    assert_eq!(first["id"], "k-1");
    let again = send(post().header("idempotency-key", "k-1")).await.expect(StatusCode::OK);
    assert_eq!(again["number"], first["number"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cancelled_order_is_archived_with_pizzas_and_history() {
    let kitchen = Kitchen::open(1).await;
    let order = kitchen.order("a").await;
    let cancelled = kitchen.post("/v1/orders/a/cancellation", json!({ "reason": "guest left", "actor": "ann" })).await;
    let cancelled = cancelled.expect(StatusCode::OK);
    assert_eq!((&cancelled["status"], &cancelled["classic_status"]), (&json!("CANCELLED"), &json!("failed")));
    assert_eq!(cancelled["reason"], "guest left");
    assert!(cancelled["ended_at"].is_string() && cancelled["took_ms"].as_i64().unwrap() >= 0, "{cancelled}");
    assert!(cancelled["promised_in_ms"].is_null(), "{cancelled}");

    // Cancellation is idempotent, and DELETE is equivalent.
    let again = ask(Method::DELETE, kitchen.url(1, "/v1/orders/a"), None).await.expect(StatusCode::OK);
    assert_eq!(again["number"], order["number"]);
    let history = kitchen.get("/v1/orders/a/history").await.expect(StatusCode::OK);
    assert_eq!((&history["status"], &history["order"]), (&json!("CANCELLED"), &json!("a")));
    assert_eq!(history["pizzas"][0]["state"], "DISCARDED CANCELLED");
    let pizza = order["pizzas"][0]["id"].as_str().unwrap();
    let pizza = kitchen.get(&format!("/v1/pizzas/{pizza}")).await.expect(StatusCode::OK);
    assert_eq!((&pizza["order"], &pizza["discarded"]), (&json!("a"), &json!("CANCELLED")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_cannot_be_collected_before_it_is_ready() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("a").await;
    let problem = kitchen.post("/v1/orders/a/collection", json!({})).await.problem(409, "not-ready");
    assert_eq!(problem["order_status"], "ACCEPTED");
    let long = json!({ "reason": "x".repeat(201) });
    kitchen.post("/v1/orders/a/collection", long).await.problem(422, "invalid");
    kitchen.post("/v1/orders/nobody/collection", json!({})).await.problem(404, "unknown-order");
    kitchen.post("/v1/orders/nobody/cancellation", json!({})).await.problem(404, "unknown-order");
    kitchen.get("/v1/orders/nobody").await.problem(404, "unknown-order");
    kitchen.get("/v1/orders/nobody/history").await.problem(404, "unknown-order");
    kitchen.get("/v1/pizzas/999.0.0").await.problem(404, "unknown-pizza");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn paging_in_either_direction_returns_every_order_once() {
    let kitchen = Kitchen::open(1).await;
    for n in 0..25 {
        kitchen.order(&format!("o{n}")).await;
    }
    for n in (0..25).step_by(2) {
        kitchen.post(&format!("/v1/orders/o{n}/cancellation"), json!({})).await.expect(StatusCode::OK);
    }
    for (order, limit) in [("newest", 4), ("oldest", 4), ("newest", 25), ("oldest", 24), ("newest", 1)] {
        let all = read_all_pages(&kitchen, &format!("order={order}&limit={limit}")).await;
        assert_eq!(all.len(), 25, "{order} by {limit}");
        assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), 25, "{order} by {limit}");
        let first = if order == "newest" { "o24" } else { "o0" };
        assert_eq!(all[0], first);
    }
    assert_eq!(read_all_pages(&kitchen, "status=ended&limit=5").await.len(), 13);
    assert_eq!(read_all_pages(&kitchen, "status=cancelled&limit=5").await.len(), 13);
    assert_eq!(read_all_pages(&kitchen, "status=open&limit=5").await.len(), 12);
    assert_eq!(read_all_pages(&kitchen, "status=new&limit=5").await.len(), 12);
    assert_eq!(read_all_pages(&kitchen, "status=ready").await.len(), 0);
    assert_eq!(read_all_pages(&kitchen, "status=all&limit=500").await.len(), 25);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_stays_readable_during_archiving() {
    let kitchen = Kitchen::open(1).await;
    let node = kitchen.members[&1].node.clone();
    let router = Api::router(sources(&node, &CancellationToken::new()));
    for round in 0..10 {
        let ids: Vec<String> = (0..64).map(|n| format!("r{round}-{n}")).collect();
        let orders = ids
            .iter()
            .map(|id| Command::PlaceOrder(NewOrder::new(id.parse().unwrap(), vec!["margherita".parse().unwrap()])));
        join_all(orders.map(|order| node.propose(order, None))).await;
        // Cancel all orders at the same time, so that the cancellations are applied in one batch. The first orders in the batch are then
        // removed from memory long before the batch is written to disk.
        let cancel = |id: &String| Command::CancelOrder { order: id.parse().unwrap(), reason: String::new() };
        let cancelled = ids.iter().map(cancel).collect::<Vec<_>>().into_iter().map(|c| node.propose(c, None));
        let (router, first) = (router.clone(), ids[0].clone());
        let reader = tokio::spawn(async move {
            loop {
                let get = |path: String| router.clone().oneshot(Request::get(path).body(Body::empty()).unwrap());
                let answer = get(format!("/v1/orders/{first}?consistency=stale")).await.unwrap();
                assert_eq!(answer.status(), StatusCode::OK);
                let body = to_bytes(answer.into_body(), 1 << 20).await.unwrap();
                if serde_json::from_slice::<Value>(&body).unwrap()["status"] == "CANCELLED" {
                    return;
                }
            }
        });
        join_all(cancelled).await;
        reader.await.unwrap();
    }
}

/// Reads all pages of a list. Returns the order IDs.
async fn read_all_pages(kitchen: &Kitchen, query: &str) -> Vec<String> {
    let (mut ids, mut cursor) = (vec![], String::new());
    loop {
        let page = kitchen.get(&format!("/v1/orders?{query}{cursor}")).await.expect(StatusCode::OK);
        ids.extend(page["items"].as_array().unwrap().iter().map(|o| o["id"].as_str().unwrap().to_owned()));
        match &page["next"] {
            Value::String(next) => cursor = format!("&cursor={next}"),
            _ => return ids,
        }
    }
}
