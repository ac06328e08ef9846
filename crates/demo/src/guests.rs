//! The guests of a demo that runs until it is stopped. They collect their orders, and new ones keep coming.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::sleep;

use brigade_api::parse_rfc3339;
use brigade_host::clock::wall_ms;

use super::kitchen::Kitchen;

const PAUSE: Duration = Duration::from_secs(2);
/// A ready order stays on the counter for this long, so that a visitor can see it and hand it out.
const COUNTER_MS: u64 = 20_000;
/// This many open orders keep the line busy, and a visitor's own order does not wait for long.
const OPEN_ORDERS: usize = 5;

/// Collects the demo's own orders. Never returns.
pub(crate) async fn collect_orders(kitchen: &Kitchen) {
    loop {
        sleep(PAUSE).await;
        let Some(ready) = kitchen.client.get("/v1/orders?status=ready&limit=50").await else { continue };
        let has_waited = |order: &&Value| {
            order["ended_at"].as_str().and_then(parse_rfc3339).is_some_and(|at| at + COUNTER_MS < wall_ms())
        };
        let ids =
            ready["items"].as_array().into_iter().flatten().filter(has_waited).filter_map(|order| order["id"].as_str());
        for id in ids.filter(|id| id.starts_with("demo-")).collect::<Vec<_>>() {
            kitchen.client.post(&format!("/v1/orders/{id}/collection"), &json!({})).await;
        }
    }
}

/// Places an order whenever few are open. Never returns. An order that is refused, as for a sold-out dish, is skipped.
pub(crate) async fn keep_ordering(kitchen: &Kitchen, first: u32, pizzas: u32) {
    for number in first..=u32::MAX {
        while kitchen.client.list_orders("open").await.is_none_or(|open| open.len() >= OPEN_ORDERS) {
            sleep(PAUSE).await;
        }
        match kitchen.client.place_next_order(number, pizzas, kitchen.speed).await {
            Ok(order) => kitchen.accepted.lock().push(order.id),
            Err(_) => sleep(PAUSE).await,
        }
    }
}
