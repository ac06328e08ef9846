//! Compares the money that a shop hears of, that the backend exports, and that the kitchen reports.

use std::collections::BTreeMap;

use brigade_testkit::process::{brigade, run};
use reqwest::Method;
use serde_json::{Value, json};

use super::api::Api;
use super::changes::retry;
use super::scene::Scene;

async fn set_price(scene: &Scene, amount: u64) {
    let mut recipe = scene.kitchen.get("/v1/recipes/margherita").await;
    recipe["price"] = json!({ "amount": amount, "currency": "EUR" });
    scene.kitchen.send(Method::PUT, "/v1/recipes/margherita", recipe.clone()).await;
    assert_eq!(
        scene.kitchen.try_send(Method::PUT, "/v1/recipes/margherita", &recipe).await.0,
        412,
        "the copy is outdated"
    );
    let quote = async || scene.backend.post("/v1/quotes", json!({ "items": ["margherita"] })).await;
    retry("the backend has the price", async || quote().await["total"]["amount"] == amount).await;
}

async fn wait_for(api: &Api, order: &str, field: &str, value: Value) {
    retry(&format!("{order} has {field} {value}"), async || {
        api.get(&format!("/v1/orders/{order}")).await[field] == value
    })
    .await;
}

/// Returns each order's last message, and the sum of its first total and all differences.
async fn listen(backend: &Api) -> BTreeMap<String, (Value, i64)> {
    let mut heard = BTreeMap::new();
    let deliveries = backend.get("/v1/webhooks/shop/deliveries?limit=1000").await;
    for data in deliveries["items"].as_array().unwrap().iter().rev().map(|delivery| &delivery["message"]["data"]) {
        let first = (Value::Null, data["total"]["amount"].as_i64().unwrap());
        let (last, sum) = heard.entry(data["id"].as_str().unwrap().to_owned()).or_insert(first);
        *last = data.clone();
        *sum += data["difference"].as_i64().unwrap_or(0);
    }
    heard
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shop_export_and_report_agree_to_the_cent() {
    let _alone = super::ONE_FLEET.lock().await;
    let mut scene = Scene::open().await;
    let (kitchen, backend) = (scene.kitchen.clone(), scene.backend.clone());
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    backend
        .send(Method::PUT, "/v1/webhooks/shop", json!({ "url": format!("http://{}", receiver.local_addr().unwrap()) }))
        .await;
    set_price(&scene, 700).await;
    // The counter has used this ID first.
    kitchen.send(Method::PUT, "/v1/orders/1001", json!({ "items": ["margherita"] })).await;
    let later = brigade_api::rfc3339(brigade_host::clock::wall_ms() + 86_400_000);
    for order in ["1001", "shortened", "extended", "cancelled"] {
        let body = json!({ "items": ["margherita", "margherita"], "ready_at": later });
        backend.send(Method::PUT, &format!("/v1/orders/{order}"), body).await;
        wait_for(&backend, order, "status", json!("ACCEPTED")).await;
    }
    set_price(&scene, 950).await;
    kitchen.send(Method::PUT, "/v1/orders/shortened/items", json!({ "items": ["margherita"] })).await;
    backend.send(Method::PUT, "/v1/orders/extended/items", json!({ "items": vec!["margherita"; 3] })).await;
    backend.post("/v1/orders/cancelled/cancellation", json!({})).await;
    let leader = kitchen.get("/v1/kitchen").await["in_charge"]["node"].as_u64().unwrap();
    scene.fleet.kitchens[0].processes.kill(leader).unwrap();
    scene.revive_nodes().await;
    wait_for(&backend, "shortened", "items", json!(["margherita"])).await;
    wait_for(&backend, "extended", "requested_items", Value::Null).await;
    for order in ["1001", "shortened", "extended"] {
        backend.send(Method::PATCH, &format!("/v1/orders/{order}"), json!({ "ready_at": null })).await;
        wait_for(&backend, order, "status", json!("READY")).await;
    }
    wait_for(&kitchen, "1001", "status", json!("READY")).await;

    let heard = listen(&backend).await;
    let (_, export) = backend.try_send(Method::GET, "/v1/exports/orders?kitchen=kitchen1", &Value::Null).await;
    let export: Vec<Value> = serde_json::Deserializer::from_slice(&export).into_iter().map(Result::unwrap).collect();
    assert_eq!(export.len(), 4);
    for order in &export {
        let (last, sum) = &heard[order["id"].as_str().unwrap()];
        for field in ["status", "kitchen", "daily_number", "items", "total"] {
            assert!(!order[field].is_null() && order[field] == last[field], "{field}: {order} {last}");
        }
        assert_eq!(order["total"]["amount"], *sum, "{order}");
    }
    let sold = export.iter().filter(|order| order["status"] == "READY");
    assert_eq!(sold.map(|order| order["total"]["amount"].as_u64().unwrap()).sum::<u64>(), 6 * 700);
    let totals = &kitchen.get("/v1/report?days=2").await["totals"];
    assert_eq!(
        [&totals["value"], &totals["cancelled_orders"], &totals["returned_orders"]],
        [7 * 700, 1, 0],
        "{totals}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shop_from_one_command_hears_of_its_order_and_sees_a_correction() {
    let _alone = super::ONE_FLEET.lock().await;
    let scene = Scene::open().await;
    let database = format!("sqlite://{}", scene.office.path().join("brigade.db").display());
    let mut command =
        brigade(&["backend", "--database", &database, "shop", "web", "--webhook", "http://127.0.0.1:9/hook"]);
    command.env("BRIGADE_BACKEND_WEBHOOKS__ALLOW", "[\"127.0.0.1\"]");
    let ended = run(command);
    let lines: BTreeMap<_, _> = ended.stdout.lines().filter_map(|line| line.split_once('=')).collect();
    assert!(lines.get("BRIGADE_WEBHOOK_SECRET").is_some_and(|it| it.starts_with("whsec_")), "{}", ended.stderr);
    let shop = Api::new(scene.fleet.backend.url(), lines["BRIGADE_TOKEN"]);
    let order = json!({ "items": ["margherita"], "guest_name": "Ann", "phone": "030 1234", "destination": "pickup" });
    shop.send(Method::PUT, "/v1/orders/own", order.clone()).await;
    scene.backend.send(Method::PUT, "/v1/orders/other", json!({ "items": ["margherita"] })).await;
    wait_for(&shop, "own", "status", json!("READY")).await;

    let contact = json!({ "guest_name": "Anna", "phone": "030 4321", "table": "4" });
    scene.kitchen.send(Method::PATCH, "/v1/orders/own", json!({ "contact": contact })).await;
    wait_for(&shop, "own", "phone", json!("030 4321")).await;
    let repeated = shop.send(Method::PUT, "/v1/orders/own", order).await;
    assert_eq!([&repeated["guest_name"], &repeated["destination"]], ["Anna", "table"]);
    let deliveries = scene.backend.get("/v1/webhooks/web/deliveries").await;
    let messages = Vec::from_iter(deliveries["items"].as_array().unwrap().iter().map(|it| &it["message"]));
    assert_eq!(messages[0]["type"], "order.changed");
    assert!(messages.iter().all(|message| message["data"]["id"] == "own"), "{deliveries}");
}
