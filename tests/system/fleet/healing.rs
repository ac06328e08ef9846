//! Restores a backend and then its kitchen from older backups, and compares each order's whole view before and after.

use std::collections::BTreeSet;

use brigade_testkit::process::{brigade, run};
use reqwest::Method;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::api::Api;
use super::changes::retry;
use super::scene::Scene;

const ORDERS: [&str; 2] = ["waiting", "later"];
/// The order's history is lost, and time passes. Any other field must return.
const LOST_AT_BACKEND: [&str; 3] = ["revision", "changed_at", "promised_in_ms"];
/// The kitchen takes an order anew, without the steps and times of its pizzas, and asks its guest about allergies.
const LOST_IN_KITCHEN: [&str; 9] =
    ["number", "placed_at", "promised_at", "promised_in_ms", "ended_at", "took_ms", "late_ms", "pizzas", "doubts"];

async fn read_views(api: &Api, lost: &[&str]) -> Vec<Value> {
    let mut views = Vec::new();
    for order in ORDERS {
        let mut view = api.get(&format!("/v1/orders/{order}")).await;
        view.as_object_mut().unwrap().retain(|field, _| !lost.contains(&field.as_str()));
        views.push(view);
    }
    views
}

#[track_caller]
fn assert_same(after: &[Value], before: &[Value]) {
    let mut changes = Vec::new();
    for (after, before) in after.iter().zip(before) {
        let fields = BTreeSet::from_iter([after, before].into_iter().flat_map(|view| view.as_object().unwrap().keys()));
        let changed = fields.into_iter().filter(|field| after[field] != before[field]);
        changes.extend(changed.map(|field| format!("{} {field}: {} to {}", before["id"], before[field], after[field])));
    }
    assert!(changes.is_empty(), "{}", changes.join("\n"));
}

async fn wait_for_orders(api: &Api) {
    for (order, status) in ORDERS.into_iter().zip(["READY", "ACCEPTED"]) {
        wait_for_status(api, order, status).await;
    }
}

async fn wait_for_status(api: &Api, order: &str, status: &str) {
    retry(order, async || api.get(&format!("/v1/orders/{order}")).await["status"] == status).await;
}

async fn set_price(scene: &Scene, amount: u64) {
    let mut recipe = scene.kitchen.get("/v1/recipes/margherita").await;
    recipe.as_object_mut().unwrap().retain(|field, _| field != "id" && field != "version");
    recipe["price"] = json!({ "amount": amount, "currency": "EUR" });
    scene.kitchen.send(Method::PUT, "/v1/recipes/margherita", recipe).await;
    let order = json!({ "items": ["margherita"] });
    let read_quote = async || scene.backend.try_send(Method::POST, "/v1/quotes", &order).await.1;
    retry("the price", async || {
        serde_json::from_slice::<Value>(&read_quote().await).unwrap()["total"]["amount"] == amount
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kitchen_and_backend_restore_each_others_orders_whole() {
    let _alone = super::ONE_FLEET.lock().await;
    let mut scene = Scene::open().await;
    let elsewhere = tempfile::tempdir().unwrap();
    let [kitchen_backup, backend_backup] = ["kitchen", "backend"].map(|name| elsewhere.path().join(name));
    set_price(&scene, 700).await;
    scene.backend.send(Method::PUT, "/v1/orders/served", json!({ "items": ["margherita"] })).await;
    wait_for_status(&scene.backend, "served", "READY").await;
    scene.download_backup(&kitchen_backup).await;
    scene.kitchen.post("/v1/orders/served/collection", json!({})).await;
    wait_for_status(&scene.backend, "served", "COLLECTED").await;
    scene.run_at_office(&["backup", backend_backup.to_str().unwrap()]);

    set_price(&scene, 900).await;
    let mut order = json!({
        "items": ["margherita"], "guest_name": "Ada", "phone": "0171 2345678", "reference": "web 17", "destination": "pickup",
    });
    scene.backend.send(Method::PUT, "/v1/orders/waiting", order.clone()).await;
    order["ready_at"] = json!(brigade_api::rfc3339(brigade_host::clock::wall_ms() + 86_400_000));
    scene.backend.send(Method::PUT, "/v1/orders/later", order).await;
    wait_for_orders(&scene.backend).await;
    set_price(&scene, 1_200).await;
    let at_backend = read_views(&scene.backend, &LOST_AT_BACKEND).await;
    let in_kitchen = read_views(&scene.kitchen, &LOST_IN_KITCHEN).await;
    assert!(at_backend.iter().all(|view| view["total"]["amount"] == 900 && view["daily_number"].is_u64()));

    scene.restore_backend(&backend_backup);
    wait_for_orders(&scene.backend).await;
    assert_same(&read_views(&scene.backend, &LOST_AT_BACKEND).await, &at_backend);

    scene.restore(&kitchen_backup, None).await;
    wait_for_orders(&scene.kitchen).await;
    assert_same(&read_views(&scene.kitchen, &LOST_IN_KITCHEN).await, &in_kitchen);
    assert_same(&read_views(&scene.backend, &LOST_AT_BACKEND).await, &at_backend);
    wait_for_status(&scene.kitchen, "served", "COLLECTED").await;
    let next = scene.kitchen.send(Method::PUT, "/v1/orders/next", json!({ "items": ["margherita"] })).await;
    assert_eq!(next["daily_number"], 1_101);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_without_majority_gives_backup_only_on_request() {
    let _alone = super::ONE_FLEET.lock().await;
    let scene = Scene::open().await;
    let kitchen = &scene.fleet.kitchens[0];
    for node in [2, 3] {
        kill_process(Pid::from_raw(kitchen.processes.pid(node).unwrap() as i32).unwrap(), Signal::KILL).unwrap();
    }
    let file = scene.office.path().join("kitchen.backup");
    let back_up = |more: &[&str]| {
        let mut command = brigade(&["ctl", "--api", &kitchen.site.apis()[0], "backup"]);
        command.args(more).arg("--out").arg(&file).arg("--token-file").arg(kitchen.site.admin_token());
        run(command)
    };
    // Until its lease ends, a leader knows that its data is current.
    let is_refused = async || {
        drop(std::fs::remove_file(&file));
        back_up(&[]).stderr.contains("add --stale")
    };
    retry("the backup is refused", is_refused).await;
    assert!(!file.exists());
    let taken = back_up(&["--stale"]);
    assert!(taken.stderr.contains("may be out of date") && file.exists(), "{}", taken.stderr);
}
