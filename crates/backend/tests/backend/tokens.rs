//! Tests token creation, revocation and expiry, as well as rate limits and the token that is set in the configuration.

use std::sync::atomic::Ordering;

use brigade_backend::Options;
use brigade_protocol::exchange::ExchangeRequest;
use reqwest::Method;
use serde_json::json;

use super::kitchen::id;
use super::support::{Instance, Site, both, column, wait_for};

both! {
    async fn token_secret_is_shown_only_once(site: Site) {
        let api = &site.first;
        let secret = api.add_client("t1", "web").await;
        let add = async |id, body| api.create(&api.root, "/v1/tokens", id, &body).await;
        api.read(&secret, "/v1/menu").await;
        let (status, again) = add("t1", json!({ "name": "web", "role": "client" })).await;
        assert!(status == 200 && again["token"].is_null() && again["added_by"] == "operator" && again["last_used"].is_string());
        let list = api.get("/v1/tokens").await;
        assert!(column(&list, "id").contains(&json!("t1")) && !list.to_string().contains(&secret));
        assert_eq!(add("t1", json!({ "name": "web", "role": "operator" })).await.0, 422);
        for (name, role, life_ms) in [("a: b", "client", 1_000), ("a\n", "client", 1_000), ("a", "kitchen", 1_000), ("a", "client", 0)] {
            assert_eq!(add("t2", json!({ "name": name, "role": role, "life_ms": life_ms })).await.0, 422);
        }
    }

    async fn stolen_operator_token_issues_no_tokens(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        let thief = async |method, path| api.call(&api.operator, method, path, Some(&json!({}))).await.0;
        assert_eq!(api.create(&api.operator, "/v1/tokens", "t1", &json!({ "name": "a", "role": "operator" })).await.0, 403);
        assert_eq!(thief(Method::POST, "/v1/kitchens/k1/token").await, 403);
        assert_eq!(thief(Method::PUT, "/v1/kitchens/k2").await, 403);
        assert_eq!(thief(Method::PUT, "/v1/kitchens/k1").await, 200);
        assert_eq!(api.delete(&api.operator, "/v1/kitchens/k1").await.0, 204);
        assert_eq!(thief(Method::PUT, "/v1/kitchens/k1").await, 403);
    }

    async fn revocation_ends_requests_on_every_instance(site: Site) {
        let (api, second) = (&site.first, Instance::start(Options { streams_per_token: 1, ..site.options.clone() }).await);
        api.register("k1").await;
        api.place("o1").await;
        let secret = api.add_client("t1", "shop").await;
        let streams = [api.follow(&secret, "o1").await, second.follow(&secret, "o1").await];
        // Start two long polls. Only one is allowed at a time, so when one of them is refused, the other is known to be waiting.
        let poll = || Box::pin(second.read(&secret, "/v1/orders/o1?after_revision=1&wait=60"));
        let (_, waiting) = futures::future::select(poll(), poll()).await.factor_first();
        assert_eq!(api.delete(&api.operator, "/v1/tokens/t1").await.0, 200);
        assert_eq!(second.read(&secret, "/v1/orders").await.0, 401);
        assert_eq!(waiting.await.0, 401);
        for stream in streams {
            stream.error_for_status().unwrap().text().await.expect("the stream ends");
        }
        assert_eq!(api.delete(&api.operator, "/v1/tokens/t1").await.0, 404);
    }

    async fn waiting_exchange_with_replaced_token_gets_no_orders(site: Site) {
        let (api, kitchen) = (&site.first, id("k1"));
        let line = api.register("k1").await;
        // A new configuration version makes the exchange a stored one, which the test can wait for.
        let request = serde_json::to_value(ExchangeRequest { configuration: 1, ..line.kitchen.request() }).unwrap();
        let ((status, _), _) = tokio::join!(line.try_send(&kitchen, &request, 30_000), async {
            wait_for("the exchange", || async { api.backend.store().beats().await.unwrap()[0].beat == 2 }).await;
            api.post("/v1/kitchens/k1/token", &json!({})).await;
            api.place("o1").await
        });
        assert_eq!(status, 401);
    }

    async fn expired_token_is_rejected_and_its_stream_ends(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        api.place("o1").await;
        let body = json!({ "name": "shop", "role": "client", "life_ms": 1_000 });
        let (_, added) = api.create(&api.root, "/v1/tokens", "t1", &body).await;
        let secret = added["token"].as_str().unwrap();
        api.follow(secret, "o1").await.text().await.expect("the stream ends");
        assert_eq!(api.read(secret, "/v1/orders").await, api.read("unknown", "/v1/orders").await);
        assert_eq!(column(&api.get("/v1/tokens").await, "ended"), [false, false, false, true]);
    }

    async fn changed_operator_token_replaces_old_one(site: Site) {
        let start = |token: &str| Instance::start(Options { operator_token: Some(token.to_owned()), ..site.options.clone() });
        assert_eq!(start("first").await.read("first", "/v1/kitchens").await.0, 200);
        let api = start("second").await;
        assert_eq!(api.read("first", "/v1/kitchens").await.0, 401);
        assert_eq!(api.read("second", "/v1/kitchens").await.0, 200);
    }

    async fn failed_logins_are_limited(site: Site) {
        let operator_token = Some("weak".to_owned());
        let api = Instance::start(Options { failures_per_min: 1, operator_token, ..site.options.clone() }).await;
        for (token, status) in [("guess", 401), ("guess", 429), ("weak", 429), (&api.client, 200)] {
            assert_eq!(api.read(token, "/v1/orders").await.0, status, "{token}");
        }
        api.ahead_ms.store(60_000, Ordering::Relaxed);
        assert_eq!(api.read("weak", "/v1/orders").await.0, 200);
    }

    async fn requests_are_limited_for_each_token(site: Site) {
        let api = Instance::start(Options { requests_per_s: 1, ..site.options.clone() }).await;
        wait_for("the limit", || async { api.read(&api.client, "/v1/menu").await.0 == 429 }).await;
        api.get("/v1/menu").await;
    }
}
