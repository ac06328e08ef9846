//! Tests that a client can't access another client's orders, and that one kitchen can't interfere with the others.

use brigade_backend::Options;
use brigade_protocol::exchange::News;
use reqwest::Method;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::kitchen::id;
use super::support::{Instance, Site, both, column, wait_for};

/// Sends a PUT request without normalizing its path.
async fn put_raw(api: &Instance, path: &str, body: &str) -> String {
    let mut stream = tokio::net::TcpStream::connect(api.url.trim_start_matches("http://")).await.unwrap();
    let head = format!("PUT {path} HTTP/1.1\r\nconnection: close\r\nauthorization: Bearer {}", api.operator);
    let request = format!("{head}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    response
}

both! {
    async fn order_of_another_client_looks_like_missing_order(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        let other = api.add_client("t1", "other").await;
        let probe = async || {
            let mut responses = vec![api.delete(&other, "/v1/orders/o1").await];
            responses.push(api.call(&other, Method::POST, "/v1/orders/o1/cancellation", Some(&json!({ "actor": "shop" }))).await);
            for rest in ["", "?kitchen=k1&status=open", "/o1", "/o1?after_revision=0&wait=5", "/o1/history", "/o1/events"] {
                responses.push(api.read(&other, &format!("/v1/orders{rest}")).await);
            }
            responses
        };
        let before = probe().await;
        api.place("o1").await;
        assert_eq!(probe().await, before);
        assert_eq!(api.status("o1").await, "ASSIGNED");
    }

    async fn retry_by_another_client_does_not_reveal_order(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        api.place("o1").await;
        let other = api.add_client("t1", "other").await;
        let same = api.create(&other, "/v1/orders", "o1", &json!({ "items": ["margherita"] })).await;
        assert_eq!(same.0, 422);
        assert_eq!(same, api.create(&other, "/v1/orders", "o1", &json!({ "items": ["funghi"] })).await);
    }

    async fn client_keeps_its_orders_after_token_rotation(site: Site) {
        let (api, order) = (&site.first, json!({ "items": ["margherita"] }));
        api.register("k1").await;
        // The operator is named "ann", like the client created below.
        api.put("/v1/orders/of-operator", &order).await;
        api.create(&api.add_client("old", "ann").await, "/v1/orders", "o1", &order).await;
        api.delete(&api.operator, "/v1/tokens/old").await;
        let new = api.add_client("new", "ann").await;
        assert_eq!(column(&api.read(&new, "/v1/orders").await.1, "id"), ["o1"]);
        assert_eq!(api.create(&new, "/v1/orders", "o1", &order).await.0, 200);
        assert_eq!(api.delete(&new, "/v1/orders/o1").await.0, 200);
        assert_eq!(api.delete(&new, "/v1/orders/of-operator").await.0, 404);
    }

    async fn one_token_cannot_take_all_streams(site: Site) {
        let api = Instance::start(Options { streams_per_token: 1, ..site.options.clone() }).await;
        api.register("k1").await;
        api.place("o1").await;
        let stream = api.follow(&api.client, "o1").await;
        assert_eq!(api.follow(&api.client, "o1").await.status(), 503);
        assert_eq!(api.follow(&api.operator, "o1").await.status(), 200);
        let poll = || Box::pin(api.read(&api.client, "/v1/orders/o1?after_revision=1&wait=60"));
        let (refused, waiting) = futures::future::select(poll(), poll()).await.factor_first();
        assert_eq!(refused.0, 503);
        api.delete(&api.client, "/v1/orders/o1").await;
        assert_eq!(waiting.await.0, 200);
        assert!(stream.text().await.unwrap().contains("CANCELLED"));
        wait_for("a free stream", || async { api.follow(&api.client, "o1").await.status() == 200 }).await;
    }

    async fn dots_are_rejected_as_new_ids(site: Site) {
        let (api, order) = (&site.first, json!({ "items": ["margherita"] }));
        api.register("k1").await;
        for dots in [".", ".."] {
            assert_eq!(api.create(&api.client, "/v1/orders", dots, &order).await.0, 400);
            assert_eq!(api.create(&api.root, "/v1/tokens", dots, &json!({ "name": "a", "role": "client" })).await.0, 400);
            assert_eq!(api.put("/v1/configuration", &json!({ "recipes": { dots: {} } })).await.0, 422);
        }
        for dots in [".", "..", "%2e%2E"] {
            assert!(put_raw(api, &format!("/v1/kitchens/{dots}"), "{}").await.contains("bad-id"));
            assert!(put_raw(api, &format!("/v1/orders/{dots}"), &order.to_string()).await.contains("bad-id"));
        }
    }

    async fn hostile_kitchen_cannot_hide_other_kitchens(site: Site) {
        let api = &site.first;
        for (name, escalations) in [("honest", 1), ("hostile", 250)] {
            let mut line = api.register(name).await;
            line.kitchen.report.statistics = [("pizzas_packed".to_owned(), u64::MAX)].into();
            line.kitchen.report.rate_milli_per_hour = Some(u64::MAX);
            (0..escalations).for_each(|_| line.kitchen.report_news(News::Escalation { device: id("r"), failures: 3, within_ms: 1 }));
            line.turn(0).await;
        }
        let kitchens = column(&api.get("/v1/escalations").await, "kitchen");
        assert_eq!((kitchens.len(), kitchens.last()), (200, Some(&json!("honest"))));
        assert_eq!(column(&api.get("/v1/kitchens").await, "id"), ["honest", "hostile"]);
        assert_eq!(api.get("/v1/statistics").await["sum"]["pizzas_packed"], u64::MAX);
    }
}
