//! Tests scheduled orders, ticket details and order changes, over HTTP and on the command line.

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::{Kitchen, ask};

fn in_days(days: u64) -> String {
    rfc3339(wall_ms() + days * 86_400_000)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_order_is_listed_with_its_details_but_not_counted_as_open() {
    let kitchen = Kitchen::open(1).await;
    let mut body = json!({ "items": ["funghi"], "ready_at": in_days(3), "display_number": "7", "guest_name": "Zoë" });
    body["reference"] = "é/#".repeat(85).into();
    kitchen.put("/v1/orders/a", body.clone()).await.expect(StatusCode::CREATED);
    let listed = kitchen.get("/v1/orders?status=scheduled").await.expect(StatusCode::OK);
    body.as_object().unwrap().iter().for_each(|(name, value)| assert_eq!(listed["items"][0][name], *value));
    assert_eq!(kitchen.get("/v1/orders?status=active").await.expect(StatusCode::OK)["items"], json!([]));
    let shown = kitchen.get("/v1/kitchen").await.expect(StatusCode::OK);
    assert_eq!(["scheduled_orders", "open_orders", "open_pizzas"].map(|name| shown[name].clone()), [1, 0, 0]);
    body["guest_name"] = "Max".into();
    let problem = kitchen.put("/v1/orders/a", body).await.problem(422, "idempotency-key-reused");
    assert_eq!([&problem["field"], &problem["order_status"]], ["guest_name", "ACCEPTED"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_times_and_names_are_refused() {
    let kitchen = Kitchen::open(1).await;
    let times = ["2020-01-01T12:00:00Z", &in_days(31), &in_days(2)[..10], &in_days(2)[..19], "9999-12-31T23:59:59Z"];
    let others = [
        json!({ "ready_at": in_days(1), "promise_ms": 60_000 }),
        json!({ "reference": "x".repeat(256) }),
        json!({ "display_number": "1".repeat(17) }),
        json!({ "guest_name": "Ann\u{1b}[2J" }),
    ];
    for mut body in times.iter().map(|time| json!({ "ready_at": time })).chain(others) {
        body["items"] = json!(["funghi"]);
        kitchen.put("/v1/orders/a", body.clone()).await.problem(422, "invalid");
        kitchen.post("/v1/quotes", body).await.problem(422, "invalid");
    }
    kitchen.get("/v1/orders/a").await.problem(404, "unknown-order");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_that_arrives_after_its_cancellation_is_cancelled() {
    let kitchen = Kitchen::open(1).await;
    kitchen.post("/v1/orders/a/cancellation", json!({ "reason": "guest left" })).await.problem(404, "unknown-order");
    let order = kitchen.order("a").await;
    assert_eq!([&order["status"], &order["reason"]], ["CANCELLED", "guest left"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_change_leaves_order_unchanged() {
    let kitchen = Kitchen::open(1).await;
    let before = kitchen.order("a").await;
    for (body, status, word) in [
        (json!({ "items": [] }), 422, "invalid"),
        (json!({ "items": vec!["funghi"; 101] }), 422, "invalid"),
        (json!({ "items": ["funghi", "soup"] }), 422, "unknown-recipe"),
        (json!({ "items": [{ "recipe": "funghi", "options": [{ "id": "gold" }] }] }), 422, "unknown-option"),
        (json!({ "items": ["funghi"], "previous_items": ["diavola"] }), 409, "order-state"),
    ] {
        kitchen.put("/v1/orders/a/items", body).await.problem(status, word);
    }
    kitchen
        .post(&format!("/v1/pizzas/{}.9.0/cancellation", before["number"]), json!({}))
        .await
        .problem(404, "unknown-pizza");
    kitchen.post("/v1/orders/a/collection/undo", json!({})).await.problem(409, "order-state");
    assert_eq!(kitchen.get("/v1/orders/a").await.expect(StatusCode::OK)["items"], before["items"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ctl_can_add_replace_and_cancel_pizzas_in_order() {
    let kitchen = Kitchen::open(1).await;
    let run = async |line: &str| -> Value {
        let words: Vec<&str> = ["--json", "orders"].into_iter().chain(line.split(' ')).collect();
        serde_json::from_str(&ctl(&kitchen.members[&1].api, &words).await.unwrap()).unwrap()
    };
    let number = run(&format!("place --id a --guest Ann --ready-at {} funghi", in_days(1))).await["number"].take();
    assert_eq!(run("add a diavola").await["items"], json!(["funghi", "diavola"]));
    assert_eq!(run("change a marinara diavola").await["items"], json!(["diavola", "marinara"]));
    assert_eq!(run(&format!("cancel-pizza --yes {number}.1.0")).await["items"], json!(["marinara"]));
    assert_eq!(kitchen.get(&format!("/v1/pizzas/{number}.0.0")).await.expect(StatusCode::OK)["recipe"], "funghi");
    assert_eq!(run(&format!("cancel-pizza --yes {number}.2.0")).await["status"], "CANCELLED");
    let audit = kitchen.get("/v1/audit?limit=1").await.expect(StatusCode::OK);
    assert_eq!([&audit["items"][0]["action"], &audit["items"][0]["object"]], ["cancel_pizza", "orders/a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn correction_changes_only_its_fields_and_never_overwrites_another() {
    let kitchen = Kitchen::open(1).await;
    let placed = json!({ "items": ["funghi"], "guest_name": "Ann", "phone": "030 1234", "table": "4" });
    kitchen.put("/v1/orders/a", placed.clone()).await.expect(StatusCode::CREATED);
    let edit = async |body: Value| ask(reqwest::Method::PATCH, kitchen.url(1, "/v1/orders/a"), Some(body)).await;
    let rename =
        |name: &str| json!({ "contact": { "guest_name": name }, "previous": { "contact": { "guest_name": "Ann" } } });
    for _ in 0..2 {
        assert_eq!(edit(rename("Anna")).await.expect(StatusCode::OK)["phone"], "030 1234");
    }
    edit(rename("Hanna")).await.problem(409, "order-state");
    edit(json!({ "note": "new", "previous": { "items": ["margherita"] } })).await.problem(409, "order-state");
    edit(json!({ "contact": { "phone": "none" } })).await.problem(422, "invalid");
    edit(json!({ "contact": { "destination": "pickup", "phone": "" } })).await.expect(StatusCode::OK);

    let repeated = kitchen.put("/v1/orders/a", placed).await.expect(StatusCode::OK);
    let shown = ["guest_name", "destination", "table", "phone", "note"].map(|name| repeated[name].clone());
    assert_eq!(json!(shown), json!(["Anna", "pickup", null, null, null]));
    kitchen.post("/v1/orders/a/cancellation", json!({})).await.expect(StatusCode::OK);
    edit(json!({ "contact": { "guest_name": "Late" } })).await.problem(409, "order-state");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_is_refused_at_another_price_but_its_retry_is_not() {
    let kitchen = Kitchen::open(1).await;
    let price = |amount: u32| json!({ "amount": amount, "currency": "EUR" });
    let order = json!({ "items": ["funghi"], "expected_total": price(1_100) });
    for (amount, id, status) in [(1_100, "a", StatusCode::CREATED), (1_400, "a", StatusCode::OK)] {
        let mut recipe = kitchen.get("/v1/recipes/funghi").await.expect(StatusCode::OK);
        recipe["price"] = price(amount);
        kitchen.put("/v1/recipes/funghi", recipe).await.expect(StatusCode::OK);
        assert_eq!(kitchen.put(&format!("/v1/orders/{id}"), order.clone()).await.expect(status)["total"], price(1_100));
    }
    assert_eq!(kitchen.put("/v1/orders/b", order).await.problem(409, "price-changed")["total"], price(1_400));
}
