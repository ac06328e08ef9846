//! Tests the exchange: which requests are accepted, ignored or rejected.

use brigade_net::tls::Dialer;
use brigade_protocol::exchange::{ExchangeRequest, Held, LogLine, News, Outcome, Progress};
use reqwest::StatusCode;
use serde_json::json;

use super::kitchen::id;
use super::support::{Site, both};

fn order_news(order: &str, assignment: u64, status: Progress) -> News {
    News::Order {
        order: id(order),
        assignment,
        status,
        reason: None,
        change: None,
        daily_number: None,
        reopened: false,
    }
}

both! {
    async fn repeated_request_is_applied_only_once(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        line.turn(0).await;
        line.kitchen.report_news(News::Escalation { device: id("robot1"), failures: 3, within_ms: 60_000 });
        let request = line.kitchen.request();
        for _ in 0..3 {
            assert_eq!(line.send(&request, 0).await.acknowledged, 2);
        }
        assert_eq!(site.first.get("/v1/escalations").await["items"].as_array().unwrap().len(), 1);
        assert_eq!(site.first.get("/v1/orders/o1/history").await["items"].as_array().unwrap().len(), 2);
    }

    async fn outcomes_after_gap_are_not_acknowledged(site: Site) {
        let line = site.first.register("k1").await;
        let outcome = |number| Outcome { number, wall: 0, news: News::Kitchen { status: "NORMAL".to_owned() } };
        let at = |first, outcomes| ExchangeRequest { first, outcomes, ..line.kitchen.request() };
        assert_eq!(line.send(&at(1, vec![outcome(1), outcome(3)]), 0).await.acknowledged, 1);
        assert_eq!(line.send(&at(1, vec![outcome(1), outcome(2), outcome(3)]), 0).await.acknowledged, 3);
    }

    async fn outcomes_acknowledged_by_thief_do_not_block_later_ones(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        line.turn(0).await;
        line.kitchen.feed.clear();
        line.kitchen.report_progress(&id("o1"), Progress::Ready);
        assert!(line.turn(0).await.recall.is_some());
        assert_eq!(line.turn(0).await.acknowledged, 2);
        assert_eq!(site.first.get("/v1/orders/o1").await["status"], "READY");
    }

    async fn outcome_numbers_restart_with_new_series(site: Site) {
        let mut line = site.first.register("k1").await;
        (0..5).for_each(|_| line.kitchen.report_news(News::Kitchen { status: "NORMAL".to_owned() }));
        assert_eq!(line.turn(0).await.acknowledged, 5);
        site.first.wait_out_old_cluster();
        (line.kitchen.series, line.kitchen.next) = (id("s2"), 1);
        line.kitchen.report_news(News::Kitchen { status: "NORMAL".to_owned() });
        assert_eq!(line.turn(0).await.acknowledged, 1);
    }

    async fn restored_copy_is_refused_until_original_falls_silent(site: Site) {
        site.first.stop_clock();
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        let original = json!(line.kitchen.request());
        let copy = ExchangeRequest { series: id("copy"), ..line.kitchen.request() };
        let (status, body) = line.try_send(&id("k1"), &json!(copy), 0).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{body}");
        assert!(body["detail"].as_str().unwrap().contains("another cluster"), "{body}");
        line.finish().await;
        assert_eq!(site.first.status("o1").await, "READY");

        site.first.wait_out_old_cluster();
        line.send(&copy, 0).await;
        assert_eq!(line.try_send(&id("k1"), &original, 0).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    }

    async fn exchange_with_another_kitchens_token_is_forbidden(site: Site) {
        let one = site.first.register("k1").await;
        let two = site.first.register("k2").await;
        let request = serde_json::to_value(one.kitchen.request()).unwrap();
        let (status, body) = two.try_send(&one.kitchen.id, &request, 0).await;
        assert_eq!((status, &body["type"]), (StatusCode::FORBIDDEN, &json!("urn:brigade:problem:forbidden")));
        let path = "/v1/kitchens/k1/exchange";
        assert_eq!(site.first.post(path, &request).await.0, StatusCode::FORBIDDEN);
        // A kitchen's token must not give access to orders either.
        let (status, _) = site.first.call(&one.token, reqwest::Method::GET, "/v1/orders", None).await;
        assert_eq!(status, StatusCode::FORBIDDEN);
    }

    async fn renewing_token_revokes_old_token(site: Site) {
        let line = site.first.register("k1").await;
        let (status, body) = site.first.post("/v1/kitchens/k1/token", &json!({})).await;
        assert!(status.is_success() && body["token"] != line.token.as_str());
        let request = serde_json::to_value(line.kitchen.request()).unwrap();
        assert_eq!(line.try_send(&line.kitchen.id, &request, 0).await.0, StatusCode::UNAUTHORIZED);
    }

    async fn outcome_for_unknown_order_is_acknowledged_and_order_revoked(site: Site) {
        let mut line = site.first.register("k1").await;
        line.kitchen.report_news(order_news("nobody-placed-this", 1, Progress::Ready));
        assert!(line.turn(0).await.recall.is_some());
        let answer = line.turn(0).await;
        assert_eq!(answer.acknowledged, 1);
        assert_eq!(answer.revoked, [Held { order: id("nobody-placed-this"), assignment: 1 }]);
    }

    async fn outcome_under_another_assignment_changes_nothing(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        let mut other = site.first.register("k2").await;
        line.kitchen.report_news(order_news("o1", 7, Progress::Ready));
        assert!(line.turn(0).await.recall.is_some());
        assert_eq!(line.turn(0).await.revoked, [Held { order: id("o1"), assignment: 7 }]);
        other.kitchen.report_news(order_news("o1", 1, Progress::Ready));
        assert!(other.turn(0).await.recall.is_some());
        assert_eq!(other.turn(0).await.revoked, [Held { order: id("o1"), assignment: 1 }]);
        assert_ne!(site.first.status("o1").await, "READY");
    }

    async fn wrong_kitchen_clock_does_not_affect_exchange(site: Site) {
        let mut line = site.first.register("k1").await;
        line.kitchen.wall = brigade_host::clock::wall_ms() - 3_600_000;
        line.kitchen.clock = 77;
        site.first.place("o1").await;
        let answer = line.turn(0).await;
        assert!(answer.as_of == 77 && (200_000..=300_000).contains(&answer.lease_ms));
        assert!(answer.assignments[0].promise_ms > 1_790_000);
        for _ in 0..4 {
            line.kitchen.work();
            line.kitchen.clock += 1_000;
            line.turn(0).await;
        }
        assert_eq!(site.first.status("o1").await, "READY");
    }

    async fn oversized_or_malformed_request_has_no_effect(site: Site) {
        let line = site.first.register("k1").await;
        let outcome = |number| Outcome { number, wall: 0, news: News::Kitchen { status: "NORMAL".to_owned() } };
        let many = ExchangeRequest { outcomes: (1..=501).map(outcome).collect(), ..line.kitchen.request() };
        let k1 = line.kitchen.id.clone();
        let (status, body) = line.try_send(&k1, &serde_json::to_value(many).unwrap(), 0).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{body}");
        let text = "x".repeat(3 << 20);
        let long = LogLine { index: 1, text, ..LogLine::default() };
        let long = ExchangeRequest { logs: vec![long], ..line.kitchen.request() };
        let url = format!("{}/v1/kitchens/{k1}/exchange", line.url);
        // The server rejects the body before reading all of it, which may break the connection. This request therefore uses a separate HTTP
        // client.
        if let Ok(response) = Dialer::plain().http().build().expect("the client can be built")
            .post(url).bearer_auth(&line.token).json(&long).send().await {
            assert_eq!(response.status(), StatusCode::PAYLOAD_TOO_LARGE);
        }
        assert_eq!(site.first.get("/v1/logs").await["items"], json!([]));
        for broken in [json!({ "v": 1 }), json!({ "v": 2, "series": "s", "as_of": 1, "first": 1 }), json!([])] {
            assert_eq!(line.try_send(&k1, &broken, 0).await.0, StatusCode::UNPROCESSABLE_ENTITY, "{broken}");
        }
        let foreign = json!({ "v": 1, "series": "s1", "as_of": 1, "first": 1, "outcomes": [{ "number": 1, "wall": 0, "news": "rumour" }] });
        assert_eq!(line.try_send(&k1, &foreign, 0).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    }

    async fn exchange_waits_if_there_are_no_instructions(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("o1").await;
        line.turn(0).await;
        line.turn(0).await;
        // The kitchen already has the order and has nothing to report, so the next exchange must wait instead of returning immediately.
        let began = std::time::Instant::now();
        assert!(line.turn(300).await.assignments.is_empty());
        assert!(began.elapsed().as_millis() >= 300);
    }
}
