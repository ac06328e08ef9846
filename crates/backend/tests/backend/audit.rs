//! Tests the audit log, and the actor recorded in an order's history.

use brigade_protocol::exchange::News;
use reqwest::Method;
use serde_json::json;

use super::kitchen::id;
use super::support::{Site, both, column};

both! {
    async fn every_change_by_operator_is_recorded_once(site: Site) {
        let api = &site.first;
        let mut line = api.register("k1").await;
        line.kitchen.report_news(News::Escalation { device: id("robot1"), failures: 3, within_ms: 1 });
        line.turn(0).await;
        for _ in 0..2 {
            api.create(&api.operator, "/v1/orders", "o1", &json!({ "items": ["margherita"] })).await;
            api.delete(&api.operator, "/v1/orders/%6f1").await;
            let (_, escalation) = api.post("/v1/escalations/1/acknowledgement", &json!({ "actor": "bob" })).await;
            assert_eq!(escalation["acknowledged_by"], "ann: bob");
        }
        api.post("/v1/orders/o1/decision", &json!({ "decision": "wait" })).await;
        api.put("/v1/configuration", &json!({})).await;
        api.put("/v1/kitchens/k1/configuration", &json!({})).await;
        api.add_client("t1", "web").await;
        api.delete(&api.operator, "/v1/tokens/t1").await;
        api.delete(&api.operator, "/v1/kitchens/k1").await;
        let new = api.get("/v1/audit?actor=ann&outcome=done&from=2020-01-01&limit=4").await;
        assert_eq!(column(&new, "action"), ["retire_kitchen", "revoke_token", "put_kitchen_configuration", "put_configuration"]);
        let old = api.get(&format!("/v1/audit?actor=ann&cursor={}", new["next"])).await;
        let actions = ["decide_order", "acknowledge_escalation", "cancel_order", "place_order"];
        assert_eq!(column(&old, "action"), actions);
        let by_root = api.get("/v1/audit?actor=operator").await;
        assert_eq!(column(&by_root, "action"), ["add_token", "renew_kitchen_token", "register_kitchen"]);
        assert_eq!(column(&api.get("/v1/audit?object=orders/o1").await, "action").len(), 3);
        assert_eq!(api.get("/v1/audit?to=2020-01-01").await["items"], json!([]));
    }

    async fn actor_comes_from_token(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        api.place("o1").await;
        let forged = json!({ "actor": "ann", "reason": "cancelled by bob" });
        api.call(&api.client, Method::POST, "/v1/orders/o1/cancellation", Some(&forged)).await;
        assert_eq!(column(&api.get("/v1/orders/o1/history").await, "what")[1], "cancellation by shop: ann (cancelled by bob)");
        assert_eq!(column(&api.get("/v1/audit?action=cancel_order").await, "actor"), ["shop: ann"]);
    }

    async fn refused_requests_cannot_flood_audit_log(site: Site) {
        let api = &site.first;
        let done = api.get("/v1/audit").await;
        for _ in 0..100 {
            api.delete(&api.client, "/v1/tokens/t1").await;
        }
        api.delete(&api.operator, "/v1/tokens/t1").await;
        let refusals = column(&api.get("/v1/audit?outcome=refused&limit=400").await, "refusal");
        assert!((61..70).contains(&refusals.len()), "{}", refusals.len());
        assert_eq!(refusals[..2], ["unknown-token", "forbidden"]);
        assert_eq!(api.get("/v1/audit?outcome=done").await, done);
    }

    async fn control_characters_do_not_reach_audit_log(site: Site) {
        let api = &site.first;
        for text in ["\u{1b}[2J", "\0", "\u{9b}"] {
            for field in ["actor", "reason"] {
                assert_eq!(api.post("/v1/orders/o1/cancellation", &json!({ field: text })).await.0, 422, "{text:?}");
            }
        }
        api.register("k1").await.turn(0).await;
        api.place("o1").await;
        api.post("/v1/orders/o1/cancellation", &json!({ "actor": "a\nb\u{2028}\u{202e}" })).await;
        assert_eq!(column(&api.get("/v1/audit").await, "actor")[0], "ann: a b");
        api.delete(&api.client, "/v1/orders/a%0Ab%1Bc%00d").await;
        assert_eq!(column(&api.get("/v1/audit?actor=shop").await, "object"), ["orders/a b c d", "orders/o1"]);
        api.create(&api.operator, "/v1/orders", "o2", &json!({ "items": ["margherita"] })).await;
        api.post("/v1/orders/o2/cancellation", &json!({ "reason": "guest\r\nleft" })).await;
        assert!(column(&api.get("/v1/audit").await, "reason").contains(&json!("guest left")));
    }
}
