//! Tests the backend's webhooks with a real receiver.

use brigade_backend::Options;
use brigade_backend::store::{Store, expire_deliveries};
use brigade_host::clock::wall_ms;
use brigade_protocol::exchange::{News, Progress};
use brigade_testkit::receiver;
use brigade_web::webhook::Queue;
use reqwest::Method;
use serde_json::{Value, json};

use super::kitchen::id;
use super::support::{Instance, Site, both, column, wait_for};
use receiver::{Receiver, STALL, allow_loopback, list_statuses};

async fn put_webhook(api: &Instance, id: &str, body: Value) -> Value {
    api.call(&api.root, Method::PUT, &format!("/v1/webhooks/{id}"), Some(&body)).await.1
}

both! {
    async fn statuses_arrive_in_order_after_outage_of_receiver(site: Site) {
        site.options = Options { webhooks: allow_loopback(), ..site.options };
        site.first = site.another().await;
        let (api, _second) = (&site.first, site.another().await);
        let (receiver, stalled) = (Receiver::start(503).await, Receiver::start(STALL).await);
        put_webhook(api, "stalled", json!({ "url": stalled.url })).await;
        let added = put_webhook(api, "w", json!({ "url": receiver.url, "shop": "shop" })).await;
        let mut line = api.register("k1").await;
        api.put("/v1/orders/foreign", &json!({ "items": ["margherita"] })).await;
        api.place("o1").await;
        line.turn(0).await;
        line.kitchen.report_progress(&id("o1"), Progress::Ready);
        line.turn(0).await;
        let read_log = async |field| column(&api.get("/v1/webhooks/w/deliveries").await, field);
        wait_for("a failure", || async { read_log("result").await.contains(&json!("503 Service Unavailable")) }).await;
        assert_eq!(list_statuses(&receiver.wait_until(|_| true).await, "o1"), ["ASSIGNED"]);

        receiver.respond_with(200);
        wait_for("all deliveries", || async { read_log("state").await == ["delivered"; 3] }).await;
        let all = receiver.wait_until(|_| true).await;
        assert_eq!(list_statuses(&all, "o1"), ["ASSIGNED", "ACCEPTED", "READY"]);
        assert!(all.iter().all(|request| request.is_signed_with(&added["secret"]) && request.read_data("id") == "o1"));

        let rotated = put_webhook(api, "w", json!({ "url": receiver.url, "shop": "shop", "rotate_secret": true })).await;
        api.post("/v1/webhooks/w/redelivery", &json!({ "number": read_log("number").await[0] })).await;
        receiver.wait_until(|all| all.iter().any(|request| request.is_signed_with(&rotated["secret"]))).await;
        api.delete(&api.operator, "/v1/webhooks/w").await;
        assert_eq!(put_webhook(api, "w", json!({ "url": receiver.url })).await["delivered"], 0);
    }

    async fn receiver_gets_its_header_and_both_signatures_and_can_stop_messages(site: Site) {
        site.options = Options { webhooks: allow_loopback(), ..site.options };
        site.first = site.another().await;
        let (api, receiver) = (&site.first, Receiver::start(410).await);
        let old = put_webhook(api, "w", json!({ "url": receiver.url, "headers": { "x-login": "shop" } })).await;
        api.register("k1").await;
        api.place("o1").await;
        wait_for("410", || async { column(&api.get("/v1/webhooks").await, "disabled") == [true] }).await;
        api.place("o2").await;
        assert!(api.backend.store().list_due().await.unwrap().is_empty());

        receiver.respond_with(429);
        let new = put_webhook(api, "w", json!({ "url": receiver.url, "rotate_secret": true })).await;
        let is_postponed = |ms: &Value| ms.as_u64() > Some(1_000_000);
        let read_pauses = async || column(&api.get("/v1/webhooks/w/deliveries").await, "due_in_ms");
        wait_for("429", || async { read_pauses().await.iter().any(is_postponed) }).await;
        api.place("o3").await;
        assert!(api.backend.store().list_due().await.unwrap().is_empty());
        let last = receiver.wait_until(|_| true).await.pop().unwrap();
        assert!(last.is_signed_with(&old["secret"]) && last.is_signed_with(&new["secret"]));
        assert_eq!(last.header("x-login"), "shop");
        assert_eq!(put_webhook(api, "w", json!({ "url": receiver.url.clone() + "2" })).await["headers"], json!([]));
    }

    async fn message_has_daily_number_as_soon_as_kitchen_reports_it(site: Site) {
        site.options = Options { webhooks: allow_loopback(), ..site.options };
        site.first = site.another().await;
        let (api, receiver) = (&site.first, Receiver::start(200).await);
        put_webhook(api, "w", json!({ "url": receiver.url })).await;
        let mut line = api.register("k1").await;
        api.place("o1").await;
        line.turn(0).await;
        let (order, status, daily_number) = (id("o1"), Progress::Ready, Some(17));
        line.kitchen.report_news(News::Order { order, assignment: 1, status, reason: None, change: None, daily_number, reopened: false });
        line.turn(0).await;
        let all = receiver.wait_until(|all| all.iter().any(|request| request.read_data("status") == "READY")).await;
        assert_eq!(all.last().unwrap().read_data("display_number"), "17");
    }

    async fn changed_shop_drops_deliveries(site: Site) {
        site.options = Options { webhooks: allow_loopback(), ..site.options };
        site.first = site.another().await;
        let (api, receiver) = (&site.first, Receiver::start(STALL).await);
        let put_shop = async |shop: &str| put_webhook(api, "w", json!({ "url": receiver.url, "shop": shop })).await;
        put_shop("shop").await;
        api.register("k1").await;
        api.place("o1").await;
        assert!(put_shop("shop").await["pending"].as_u64().unwrap() > 0);
        assert_eq!(put_shop("other").await["pending"], 0);
    }

    async fn delivery_without_attempts_fails_after_three_days(site: Site) {
        let (store, now) = (Store::open(&site.options).await.unwrap(), wall_ms());
        // This delivery belongs to a webhook that does not exist, so no background sender will modify the row.
        let sql = "INSERT INTO deliveries (webhook, shop, order_id, notice, queued_wall) VALUES ('w', '', 'o1', '{}', $1)";
        let insert = sqlx::query(sql).bind(i64::try_from(now).unwrap());
        store.write(move |c| Box::pin(async move { Ok(insert.execute(c).await?.rows_affected()) })).await.unwrap();
        for (hours, counts) in [(72_u64, [1, 0, 0]), (73, [0, 0, 1])] {
            store.write(move |c| Box::pin(expire_deliveries(c, now + hours * 3_600_000))).await.unwrap();
            assert_eq!(store.count_deliveries("w").await.unwrap(), counts);
        }
    }

    async fn webhook_needs_root_and_public_target_and_hides_secret(site: Site) {
        let api = &site.first;
        // The test places no orders, so nothing is sent to this address.
        let body = json!({ "url": "https://192.0.43.8/private-path" });
        assert_eq!(api.put("/v1/webhooks/w", &body).await.0, 403);
        assert_eq!(put_webhook(api, "w", json!({ "url": api.url })).await["type"], "urn:brigade:problem:webhook-target");
        assert!(put_webhook(api, "w", body.clone()).await["secret"].is_string());
        assert_eq!(put_webhook(api, "w", body).await["secret"], Value::Null);
        assert_eq!(column(&api.get("/v1/webhooks").await, "secret"), [Value::Null]);
        assert_eq!(column(&api.get("/v1/audit").await, "detail")[0], "https://192.0.43.8, all orders");
        assert_eq!(api.post("/v1/webhooks/w/redelivery", &json!({ "number": 99 })).await.0, 404);
        assert_eq!(api.post("/v1/webhooks/w/redelivery", &json!({})).await.0, 200);
    }
}
