//! Tests placing, showing and quoting orders, and watching them for changes.

use brigade_net::tls::Dialer;
use brigade_protocol::exchange::Progress;
use reqwest::{Method, StatusCode};
use serde_json::json;

use super::kitchen::id;
use super::support::{Site, both, wait_for};

both! {
    async fn repeated_request_places_order_once(site: Site) {
        let (backend, _line) = (&site.first, site.first.register("k1").await);
        let (status, body) = backend.place("o1").await;
        assert_eq!((status, body["status"].as_str()), (StatusCode::CREATED, Some("ASSIGNED")), "{body}");
        assert_eq!(body["kitchen"], "k1");
        assert_eq!(backend.place("o1").await.0, StatusCode::OK);
        let other = json!({ "items": ["funghi"] });
        let (status, body) = backend.put("/v1/orders/o1", &other).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY);
        assert_eq!(body["type"], "urn:brigade:problem:idempotency-key-reused");
    }

    async fn concurrent_identical_requests_create_one_order(site: Site) {
        let _line = site.first.register("k1").await;
        let calls = futures::future::join_all((0..20).map(|_| site.first.place("same"))).await;
        let created = calls.iter().filter(|(status, _)| *status == StatusCode::CREATED).count();
        assert_eq!(created, 1, "{calls:?}");
        assert!(calls.iter().all(|(status, _)| status.is_success()));
    }

    async fn order_reaches_waiting_kitchen_immediately(site: Site) {
        let mut line = site.first.register("k1").await;
        let began = std::time::Instant::now();
        let (answer, placed) = tokio::join!(line.turn(crate::support::POLL_MS), async {
            // Wait until the backend has recorded contact with the kitchen. At that point, the kitchen's long poll is guaranteed to be in
            // progress.
            wait_for("the kitchen's contact", || async { site.first.get("/v1/kitchens/k1").await["last_contact_at"].is_string() }).await;
            site.first.place("o1").await
        });
        assert_eq!(placed.0, StatusCode::CREATED);
        assert_eq!(answer.assignments[0].order, id("o1"));
        assert!(answer.assignments[0].promise_ms <= 1_800_000 && answer.assignments[0].promise_ms > 1_790_000);
        assert!(began.elapsed().as_millis() < crate::support::POLL_MS.into(), "the order did not end the poll");
    }

    async fn history_lists_every_status_change(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        line.turn(0).await;
        line.turn(0).await;
        assert_eq!(site.first.status("o1").await, "ACCEPTED");
        line.kitchen.work();
        // STARTING was reported but not acknowledged, so the order has not been started.
        assert!(line.kitchen.started.is_empty());
        line.turn(0).await;
        assert_eq!((site.first.status("o1").await.as_str(), line.kitchen.started.len()), ("STARTING", 1));
        line.turn(0).await;
        assert_eq!(site.first.status("o1").await, "IN_PROGRESS");
        line.kitchen.work();
        line.turn(0).await;
        let history = site.first.get("/v1/orders/o1/history").await;
        let states: Vec<&str> = history["items"].as_array().unwrap().iter().map(|h| h["status"].as_str().unwrap()).collect();
        assert_eq!(states, ["ASSIGNED", "ACCEPTED", "STARTING", "IN_PROGRESS", "READY"]);
        assert_eq!(history["items"][0]["why_this_kitchen"]["kitchen"], "k1");
        assert_eq!(line.kitchen.started.len(), 1);
    }

    async fn order_is_rejected_if_no_kitchen_is_available(site: Site) {
        let backend = &site.first;
        let (status, body) = backend.place("o1").await;
        assert_eq!((status.as_u16(), &body["type"]), (422, &json!("urn:brigade:problem:unknown-recipe")));
        let mut line = backend.register("k1").await;
        let (status, body) = backend.put("/v1/orders/o1", &json!({ "items": ["calzone"] })).await;
        assert_eq!((status.as_u16(), &body["recipe"]), (422, &json!("calzone")));
        line.kitchen.report.state = "OUT_OF_ORDER".to_owned();
        line.kitchen.report.quotes.clear();
        line.turn(0).await;
        let (status, body) = backend.place("o1").await;
        assert_eq!((status.as_u16(), &body["type"]), (503, &json!("urn:brigade:problem:no-kitchen")));
        assert_eq!(body["kitchens"][0], json!({ "kitchen": "k1", "why_not": "out of order" }));
        let (status, _) = backend.call(&backend.client, Method::GET, "/v1/orders/o1", None).await;
        assert_eq!(status, StatusCode::NOT_FOUND);
    }

    async fn rejection_for_lateness_reports_earliest_delivery_time(site: Site) {
        let mut line = site.first.register("k1").await;
        line.kitchen.report.quotes.values_mut().for_each(|quote| quote.p95_ms = 9_000_000);
        line.turn(0).await;
        let (status, body) = site.first.place("o1").await;
        assert_eq!((status.as_u16(), &body["earliest_ms"]), (429, &json!(9_000_000)), "{body}");
    }

    async fn returned_order_is_assigned_to_another_kitchen(site: Site) {
        let mut one = site.first.register("k1").await;
        let mut two = site.first.register("k2").await;
        site.first.place("o1").await;
        let had = site.first.get("/v1/orders/o1").await["kitchen"].as_str().unwrap().to_owned();
        let (first, second) = if had == "k1" { (&mut one, &mut two) } else { (&mut two, &mut one) };
        first.turn(0).await;
        first.kitchen.report_progress(&id("o1"), Progress::Returned);
        first.turn(0).await;
        let answer = second.turn(10_000).await;
        assert_eq!((answer.assignments[0].order.as_str(), answer.assignments[0].assignment), ("o1", 2));
    }

    async fn returned_order_waits_if_no_kitchen_is_available(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        line.turn(0).await;
        line.kitchen.report.state = "OUT_OF_ORDER".to_owned();
        line.kitchen.report.quotes.clear();
        line.kitchen.report_progress(&id("o1"), Progress::Returned);
        line.turn(0).await;
        assert_eq!(site.first.status("o1").await, "WAITING");
        // The kitchen may get the order in its first exchange or a moment later.
        let mut other = site.first.register("k2").await;
        while other.kitchen.held.is_empty() {
            other.turn(10_000).await;
        }
        let order = site.first.get("/v1/orders/o1").await;
        assert_eq!((&order["kitchen"], &order["assignment"]), (&json!("k2"), &json!(2)));
    }

    async fn order_changes_can_be_polled_or_streamed(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        let (seen, ()) = tokio::join!(site.first.get("/v1/orders/o1?after_revision=1&wait=20"), async {
            line.turn(0).await;
            line.turn(0).await;
        });
        assert_eq!((seen["status"].as_str(), seen["revision"].as_u64()), (Some("ACCEPTED"), Some(2)));
        site.first.call(&site.first.client, Method::DELETE, "/v1/orders/o1", None).await;
        let url = format!("{}/v1/orders/o1/events", site.first.url);
        // The stream ends when the order is closed.
        let text = Dialer::plain().http().build().expect("the client can be built")
            .get(url).bearer_auth(&site.first.client).send().await.unwrap().text().await.unwrap();
        assert!(text.contains("id: 3") && text.contains("CANCELLED"), "{text}");
    }

    async fn guest_link_shows_only_its_own_order(site: Site) {
        let _line = site.first.register("k1").await;
        site.first.place("o1").await;
        site.first.place("o2").await;
        let (_, link) = site.first.call(&site.first.client, Method::GET, "/v1/orders/o1/guest-link", None).await;
        let key = link["key"].as_str().unwrap();
        let (status, seen) = site.first.call("", Method::GET, &format!("/guest/o1?key={key}"), None).await;
        assert_eq!((status, seen["stage"].as_str()), (StatusCode::OK, Some("accepted")), "{seen}");
        for forged in [format!("o2?key={key}"), format!("o1?key={key}0"), "o1?key=%00~0".to_owned()] {
            assert_eq!(site.first.call("", Method::GET, &format!("/guest/{forged}"), None).await.0, StatusCode::NOT_FOUND);
        }
    }

    async fn order_and_guest_follow_forecast_of_kitchen(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        let placed = api.place("o1").await.1;
        assert!(placed["ready_at_p50"].is_string() && placed["ready_at_p50"].as_str() <= placed["ready_at_p95"].as_str(), "{placed}");
        let link = api.read(&api.client, "/v1/orders/o1/guest-link").await.1;
        let guest = format!("/guest/o1?key={}", link["key"].as_str().unwrap());
        line.turn(0).await;
        // In the second case, the forecast has no completion time. This happens when an order is waiting for a person.
        for (wall, expected) in [(Some(4_102_444_800_000), json!("2100-01-01T00:00:00.000Z")), (None, json!(null))] {
            let mut request = line.kitchen.request();
            let forecast = brigade_protocol::exchange::OrderForecast { step: None, p50_wall: wall, p95_wall: wall };
            request.report.as_mut().unwrap().forecasts.insert("o1".parse().unwrap(), forecast);
            line.send(&request, 0).await;
            assert_eq!(api.get("/v1/orders/o1").await["ready_at_p50"], expected);
            assert_eq!(api.read("", &guest).await.1["expected_at"], expected);
            assert!(!api.get("/v1/kitchens").await.to_string().contains("o1"));
        }
    }

    async fn paging_returns_every_order_once(site: Site) {
        let _line = site.first.register("k1").await;
        for n in 0..7 {
            site.first.place(&format!("o{n}")).await;
        }
        let (mut seen, mut cursor) = (Vec::new(), String::new());
        loop {
            let page = site.first.get(&format!("/v1/orders?limit=3&status=open&kitchen=k1{cursor}")).await;
            seen.extend(page["items"].as_array().unwrap().iter().map(|o| o["id"].as_str().unwrap().to_owned()));
            match page["next"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
        }
        seen.sort();
        assert_eq!(seen, (0..7).map(|n| format!("o{n}")).collect::<Vec<_>>());
    }

    async fn quote_does_not_create_order_and_menu_lists_recipes(site: Site) {
        let _line = site.first.register("k1").await;
        let (status, quote) = site.first.post("/v1/quotes", &json!({ "items": ["margherita", "funghi"] })).await;
        assert_eq!((status.as_u16(), quote["ready_in_p95_ms"].as_u64()), (200, Some(460_000)), "{quote}");
        assert_eq!(site.first.get("/v1/orders").await["items"], json!([]));
        let menu = site.first.get("/v1/menu").await;
        let item = &menu["items"][1];
        assert_eq!(json!([item["recipe"], item["kitchens"], item["ready_in_ms"]]), json!(["margherita", 1, 400_000]));
    }
}
