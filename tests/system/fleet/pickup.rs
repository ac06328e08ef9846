//! Tests pickup orders and opening hours with real processes, on both databases.

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use reqwest::Method;
use serde_json::{Value, json};

use crate::fleet::changes::{retry, wait_for_field};
use crate::fleet::harness::{Fleet, Plan};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes a minute; `make long-fleet` runs it"]
async fn pickup_stays_and_closed_kitchen_takes_only_orders_for_later_on_sqlite() {
    run(None).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes a minute; `make long-fleet` runs it"]
async fn pickup_stays_and_closed_kitchen_takes_only_orders_for_later_on_postgres() {
    if let Some(database) = tokio::task::spawn_blocking(brigade_testkit::postgres::fresh).await.unwrap() {
        run(Some(database)).await;
    }
}

async fn run(database: Option<String>) {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let mut fleet = Fleet::open(Plan { short_leases: true, database, ..Plan::of(2) }).await;
    collect_from_disconnected_kitchen(&mut fleet).await;
    close_second_kitchen(&mut fleet).await;
    fleet.close().await.assert_sound(32);
}

async fn collect_from_disconnected_kitchen(fleet: &mut Fleet) {
    fleet.order(24, 8).await;
    let pickups = fleet.order_for_pickup(4, 1).await;
    fleet.links[1].cut();
    fleet.wait_until_order_moved().await;
    fleet.links[1].repair();
    fleet.wait_until_all_closed().await;
    for id in pickups {
        let history = fleet.backend.history(&id).await.unwrap();
        let mut kitchens = history["items"].as_array().unwrap().iter().filter_map(|line| line["kitchen"].as_str());
        assert!(kitchens.all(|kitchen| kitchen == "kitchen2"), "{history}");
    }
}

async fn close_second_kitchen(fleet: &mut Fleet) {
    let date = &rfc3339(wall_ms() + 3 * 86_400_000)[..10];
    let hours = json!({ "weekly": {}, "exceptions": { date: ["11:00-22:00"] } });
    fleet.kitchens[1].client.put("/v1/kitchen/hours", &hours).await.unwrap();
    fleet.kill_leader(1).await;
    retry("the closing", async || fleet.backend.kitchen("kitchen2").await.is_ok_and(|k| k["status"] == "CLOSED")).await;

    let opens_at = format!("{date}T11:00:00.000Z");
    let mut pickup = json!({ "items": ["funghi"], "kitchen": "kitchen2" });
    let refusal = fleet.backend.request(Method::PUT, "/v1/orders/now", pickup.clone()).await.unwrap_err().to_string();
    assert!(refusal.contains(":kitchen-closed") && refusal.contains(&opens_at), "{refusal}");
    pickup["ready_at"] = Value::from(opens_at);
    fleet.backend.request(Method::PUT, "/v1/orders/later", pickup).await.unwrap();
    wait_for_field(fleet, "later", "status", "ACCEPTED".into()).await;
    fleet.backend.request(Method::PATCH, "/v1/orders/later", json!({ "note": "ring twice" })).await.unwrap();
    wait_for_field(fleet, "later", "note", "ring twice".into()).await;

    fleet.order(4, 1).await;
    fleet.wait_until_all_closed().await;
    for id in ["f28", "f29", "f30", "f31"] {
        assert_eq!(fleet.backend.order(id).await.unwrap()["kitchen"], "kitchen1");
    }

    fleet.backend.kill().await;
    let local = fleet.kitchens[1].client.put("/v1/orders/local", &json!({ "items": ["funghi"] })).await;
    assert!(local.unwrap_err().to_string().contains(":kitchen-closed"), "the hours must hold without the backend");
    fleet.backend.run().unwrap();
    retry("the backend", async || fleet.backend.order("later").await.is_ok()).await;
}
