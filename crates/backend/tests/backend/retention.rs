//! Tests the deletion of old orders, the erasure of guests' details, and the export.

use reqwest::Method;
use serde_json::{Value, json};

use super::support::{Site, both, column, plain};

const DAY_MS: u64 = 86_400_000;

/// Places an order that has all of a guest's details, and cancels it unless it is to stay open.
async fn place(site: &Site, order: &str) {
    let body = json!({ "items": ["margherita"], "guest_name": "Guest", "place": { "lat": 52.5, "lon": 13.4 } });
    let (api, path) = (&site.first, format!("/v1/orders/{order}"));
    assert_eq!(api.call(&api.client, Method::PUT, &path, Some(&body)).await.0, 201);
    if order != "open" {
        api.delete(&api.client, &path).await;
    }
}

both! {
    async fn closed_orders_lose_guest_and_are_deleted_only_if_configured(site: Site) {
        let _line = site.first.register("k1").await;
        site.first.put("/v1/kitchens/k1/configuration", &json!({})).await;
        for (order, days) in [("oldest", 20), ("old", 20), ("recent", 5)] {
            place(&site, order).await;
            site.first.age_orders(days * DAY_MS).await;
        }
        place(&site, "open").await;
        site.first.execute("UPDATE orders SET placed_wall = 1, changed_wall = 1, state = 'IN_PROGRESS' WHERE id = 'open'").await;
        site.first.backend.housekeeping.prune().await.unwrap();
        assert_eq!(column(&site.first.get("/v1/orders").await, "guest_name"), ["Guest"; 4]);

        (site.options.guests_keep_days, site.options.orders_keep_days) = (Some(10), 30);
        let api = site.another().await;
        api.backend.housekeeping.prune().await.unwrap();
        let page = api.get("/v1/orders").await;
        assert_eq!(column(&page, "id"), ["recent", "old", "open"]);
        let has_guest = |order: &Value| order.to_string().contains("Guest") || order.to_string().contains("52.5,");
        assert_eq!(page["items"].as_array().unwrap().iter().map(has_guest).collect::<Vec<_>>(), [true, false, true]);
        assert!(api.backend.store().history(&"oldest".parse().unwrap()).await.unwrap().is_empty());
        assert_eq!(api.get("/v1/statistics").await["orders"], json!({ "cancelled": 2, "in_progress": 1 }));
    }

    async fn new_database_keeps_guests_for_90_days(site: Site) {
        let _line = site.first.register("k1").await;
        for (order, days) in [("old", 2), ("recent", 89)] {
            place(&site, order).await;
            site.first.age_orders(days * DAY_MS).await;
        }
        site.first.backend.housekeeping.prune().await.unwrap();
        assert_eq!(column(&site.first.get("/v1/orders").await, "guest_name"), [json!("Guest"), Value::Null]);
    }

    async fn export_streams_every_order_of_period_once_and_counts_survive_merging(site: Site) {
        let api = &site.first;
        // Orders of 1 and 2 January 2026, many of them in the same millisecond.
        api.execute("WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 1399) \
            INSERT INTO orders (id, body, client, pizzas, state, kitchen, assignment, cancel_requested, reason, returned_by, revision, \
            placed_wall, changed_wall) SELECT 'o' || i, '{\"items\":[\"funghi\"]}', CASE WHEN i % 7 = 0 THEN 'other' ELSE 'shop' END, 1, \
            CASE WHEN i % 2 = 0 THEN 'READY' ELSE 'FAILED' END, 'k1', 1, 0, '', '', 1, 1767225600000 + i / 700 * 86400000 + i % 3, 0 FROM n").await;
        let export = async |token: &str, query: &str| {
            let response = plain().get(format!("{}/v1/exports/orders{query}", api.url)).bearer_auth(token).send().await.unwrap();
            let text = response.error_for_status().unwrap().text().await.unwrap();
            let ids: std::collections::BTreeSet<_> = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()["id"].to_string()).collect();
            assert_eq!(ids.len(), text.lines().count());
            ids.len()
        };
        assert_eq!(export(&api.operator, "").await, 1_400);
        assert_eq!(export(&api.operator, "?to=2026-01-02").await, 700);
        assert_eq!(export(&api.client, "?from=2026-01-02").await, 600);
        assert_eq!(export(&api.client, "?kitchen=k1&status=ready").await, 600);
        assert_eq!(api.read(&api.client, "/v1/exports/orders?from=yesterday").await.0, 400);
        api.backend.housekeeping.prune().await.unwrap();
        assert_eq!(api.get("/v1/statistics").await["orders"], json!({ "ready": 700, "failed": 700 }));
    }
}
