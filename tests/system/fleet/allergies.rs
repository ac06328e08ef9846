//! Tests that a guest's allergy travels between the backend and a real kitchen in both directions, whichever side calls.

use brigade_net::tls::Dialer;
use reqwest::Method;
use serde_json::{Value, json};

use crate::fleet::changes::{retry, wait_for_field};
use crate::fleet::harness::{Fleet, Plan};

const ORDER: &str = "/v1/orders/guest";

async fn send_to_backend(fleet: &Fleet, method: Method, body: Value) {
    retry("the request", async || fleet.backend.request(method.clone(), ORDER, body.clone()).await.is_ok()).await;
}

/// The request is refused while a conflict is open.
async fn hand_out(fleet: &Fleet) -> bool {
    fleet.kitchens[0].client.post(&format!("{ORDER}/collection"), &json!({ "read_notes": ["No kiwi"] })).await
}

async fn place_order(fleet: &Fleet) {
    let salad = json!({ "kind": "side", "title": "Salad", "allergens": ["mustard", "sesame"] });
    retry("the recipe", async || fleet.kitchens[0].client.put("/v1/recipes/salad", &salad).await.is_ok()).await;
    let order =
        json!({ "items": ["margherita", "salad"], "avoid_allergens": ["sesame"], "accept_allergen_conflicts": true });
    send_to_backend(fleet, Method::PUT, order).await;
    wait_for_field(fleet, "guest", "status", json!("READY")).await;
}

async fn add_at_backend(fleet: &Fleet) {
    send_to_backend(fleet, Method::PATCH, json!({ "avoid_allergens": ["mustard"], "note": "No kiwi" })).await;
    wait_for_field(fleet, "guest", "note", json!("No kiwi")).await;
    retry("the allergy in the kitchen", async || {
        let Some(order) = fleet.kitchens[0].client.get(ORDER).await else { return false };
        order["allergy"]["avoid"] == json!(["mustard", "sesame"]) && order["allergy"]["accepted"][0].is_object()
    })
    .await;
}

async fn add_and_accept_in_kitchen(fleet: &Fleet) {
    let http = Dialer::plain().http().build().unwrap();
    let url = format!("{}{ORDER}", fleet.kitchens[0].site.apis()[0]);
    let edit = json!({ "avoid_allergens": ["lupin"], "accept_allergen_conflicts": true });
    // Only a polled kitchen requires a token.
    let token = std::fs::read_to_string(fleet.kitchens[0].site.admin_token());
    let build = || token.iter().fold(http.patch(&url).json(&edit), |request, token| request.bearer_auth(token));
    retry("the edit", async || build().send().await.is_ok_and(|answer| answer.status().is_success())).await;
    retry("the allergy and the decision at the backend", async || {
        let Ok(order) = fleet.backend.order("guest").await else { return false };
        order["allergy"]["avoid"] == json!(["lupin", "mustard", "sesame"]) && order["allergy"]["conflicts"] == json!([])
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_allergy_from_backend_stops_hand_out_until_staff_decide() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    for polled in [false, true] {
        let fleet = Fleet::open(Plan { polled, ..Plan::of(1) }).await;
        place_order(&fleet).await;
        add_at_backend(&fleet).await;
        assert!(!hand_out(&fleet).await);
        add_and_accept_in_kitchen(&fleet).await;
        retry("the hand-out", async || hand_out(&fleet).await).await;
        fleet.close().await;
    }
}
