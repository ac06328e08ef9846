//! Tests the overview of kitchens, and tokens that are limited to a group.

use brigade_protocol::exchange::News;
use reqwest::Method;
use serde_json::{Value, json};

use super::kitchen::id;
use super::support::{Site, both, column};

both! {
    async fn overview_is_paged_and_searchable_with_problems_first(site: Site) {
        let api = &site.first;
        let mut lines = Vec::new();
        for (name, title) in [("k1", "Berlin Mitte"), ("k2", "Berlin Süd"), ("k3", "München Süd")] {
            lines.push(api.open_kitchen(name, json!({ "name": title })).await);
        }
        lines[1].kitchen.report.open_incidents = 1;
        lines[2].kitchen.report.state = "OUT_OF_ORDER".to_owned();
        for (line, [packed, discarded, kept, broken]) in lines.iter_mut().zip([[30, 10, 9, 1], [90, 0, 5, 5], [0; 4]]) {
            let counts = [("pizzas_packed", packed), ("pizzas_discarded", discarded), ("promises_kept", kept), ("promises_broken", broken), ("earlier_discards", 0)];
            line.kitchen.report.statistics = counts.map(|(name, count)| (name.to_owned(), count)).into();
            line.turn(0).await;
        }
        for (query, expected) in [
            ("", json!(["k3", "k2", "k1"])),
            ("limit=1&offset=1", json!(["k2"])),
            ("search=S%C3%9CD+berlin", json!(["k2"])),
            ("sort=output", json!(["k2", "k1", "k3"])),
            ("sort=waste", json!(["k1", "k2", "k3"])),
            ("sort=punctuality", json!(["k2", "k1", "k3"])),
        ] {
            let page = api.get(&format!("/v1/overview?{query}")).await;
            assert_eq!(json!(column(&page, "id")), expected, "{query}");
            assert_eq!(page["counts"], json!({ "all": 3, "alarm": 1, "warning": 1, "closed": 0 }));
        }
        let figures = api.get("/v1/overview?search=k1&days=7").await["items"][0]["figures"].take();
        assert_eq!(figures, json!({ "pizzas_packed": 30, "pizzas_discarded": 10, "punctual_permille": 900, "waste_permille": 250 }));
    }

    async fn waste_is_unknown_if_it_may_include_pizzas_that_were_never_started(site: Site) {
        let api = &site.first;
        for (name, earlier) in [("old", None), ("upgraded", Some(("earlier_discards", 9))), ("whole", Some(("earlier_discards", 0)))] {
            let mut line = api.open_kitchen(name, json!({})).await;
            let counts = [("pizzas_packed", 10), ("pizzas_discarded", 10)].into_iter().chain(earlier);
            line.kitchen.report.statistics = counts.map(|(name, count)| (name.to_owned(), count)).collect();
            line.turn(0).await;
        }
        let shares: Vec<Value> = column(&api.get("/v1/overview?days=7").await, "figures").iter().map(|it| it["waste_permille"].clone()).collect();
        assert_eq!(json!(shares), json!([null, null, 500]));
        assert!(!api.get("/v1/statistics").await["total"].to_string().contains("earlier_discards"));
    }

    async fn token_for_a_group_sees_and_changes_only_its_kitchens(site: Site) {
        let api = &site.first;
        for (name, group) in [("k1", "north"), ("k2", "south")] {
            let mut line = api.open_kitchen(name, json!({ "groups": [group] })).await;
            line.kitchen.report_news(News::Escalation { device: id("oven1"), failures: 3, within_ms: 1_000 });
            line.turn(0).await;
            api.route(&format!("of-{name}"), &json!({ "kitchen": name })).await;
        }
        let new = |group: &str| json!({ "name": "area-manager", "role": "operator", "group": group });
        assert_eq!(api.create(&api.root, "/v1/tokens", "t0", &new("nort")).await.1["field"], "group");
        let token = api.create(&api.root, "/v1/tokens", "t1", &new("north")).await.1["token"].as_str().unwrap().to_owned();
        for (path, field) in [("kitchens", "id"), ("overview", "id"), ("orders", "kitchen"), ("escalations", "kitchen")] {
            assert_eq!(column(&api.read(&token, &format!("/v1/{path}")).await.1, field), ["k1"], "{path}");
        }
        let order = |kitchen: Value| json!({ "items": ["funghi"], "kitchen": kitchen });
        let settings = json!({ "settings": { "promise_ms": 1_500_000 } });
        for (method, path, body, status) in [
            (Method::GET, "kitchens/k1", Value::Null, 200),
            (Method::GET, "kitchens/k2", Value::Null, 403),
            (Method::GET, "logs?kitchen=k1", Value::Null, 200),
            (Method::GET, "logs", Value::Null, 403),
            (Method::GET, "orders/of-k2", Value::Null, 404),
            (Method::GET, "orders/of-k2/history", Value::Null, 404),
            (Method::GET, "statistics", Value::Null, 403),
            (Method::GET, "audit", Value::Null, 403),
            (Method::GET, "tokens", Value::Null, 403),
            (Method::GET, "webhooks", Value::Null, 403),
            (Method::DELETE, "orders/of-k2", Value::Null, 404),
            (Method::DELETE, "orders/of-k1", Value::Null, 200),
            (Method::PUT, "orders/a", order(json!("k1")), 201),
            (Method::PUT, "orders/b", order(json!("k2")), 403),
            (Method::PUT, "orders/b", order(Value::Null), 403),
            (Method::POST, "escalations/2/acknowledgement", json!({}), 404),
            (Method::PATCH, "kitchens/k1", json!({ "name": "North" }), 200),
            (Method::PATCH, "kitchens/k1", json!({ "groups": ["north", "south"] }), 403),
            (Method::PATCH, "kitchens/k2", json!({ "name": "Mine" }), 403),
            (Method::PUT, "kitchens/k1/configuration", settings.clone(), 200),
            (Method::PUT, "configuration", settings.clone(), 403),
            (Method::PUT, "rollouts/r1", settings, 403),
        ] {
            let (got, answer) = api.call(&token, method.clone(), &format!("/v1/{path}"), Some(&body).filter(|body| !body.is_null())).await;
            assert_eq!(got, status, "{method} {path}: {answer}");
        }
        api.patch("/v1/kitchens/k1", &json!({ "groups": [] })).await;
        assert_eq!(api.read(&token, "/v1/kitchens/k1").await.0, 403);
    }
}
