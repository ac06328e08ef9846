//! Tests that the backend learns a kitchen's whole menu, whichever side calls.

use reqwest::Method;
use serde_json::{Value, json};

use crate::fleet::changes::retry;
use crate::fleet::harness::{Fleet, Plan};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backend_follows_menu_of_pulling_and_of_polled_kitchen() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    for polled in [false, true] {
        let fleet = Fleet::open(Plan { polled, ..Plan::of(1) }).await;
        // A longer limit would weaken a precaution, so the kitchen would keep the first.
        for holding_ms in [900_000, 600_000] {
            let salad = json!({ "kind": "side", "title": "Salad", "holding_ms": holding_ms });
            retry("the recipe", async || fleet.kitchens[0].client.put("/v1/recipes/salad", &salad).await.is_ok()).await;
            retry("the menu at the backend", async || {
                let view = fleet.backend.request(Method::GET, "/v1/kitchens/kitchen1/menu", Value::Null).await;
                view.is_ok_and(|view| view["menu"]["dishes"]["salad"] == salad)
            })
            .await;
        }
        fleet.close().await;
    }
}
