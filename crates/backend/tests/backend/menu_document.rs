//! Tests head office's menu editor, sides, and what kitchens report about numbered and reopened orders.

use brigade_protocol::exchange::{News, Progress};
use serde_json::{Value, from_value, json};

use super::kitchen::id;
use super::rollouts::recipe;
use super::support::{Line, Site, both};

/// Reports an order's status with its daily number.
async fn report(line: &mut Line, status: Progress, reopened: bool) {
    let (reason, change, daily_number) = (None, None, Some(17));
    line.kitchen.report_news(News::Order {
        order: id("o1"),
        assignment: 1,
        status,
        reason,
        change,
        daily_number,
        reopened,
    });
    line.turn(0).await;
}

both! {
    async fn saved_menu_is_rollout_that_can_be_taken_back(site: Site) {
        let (api, mut line) = (&site.first, site.first.open_kitchen("k1", json!({})).await);
        let mut calzone = recipe(180);
        calzone["options"] = json!({ "olives": {} });
        let menu = json!({ "options": { "olives": { "title": "Olives" } }, "dishes": { "calzone": calzone, "cola": { "kind": "side", "title": "Cola" } } });
        let (_, preview) = api.post("/v1/menu/previews", &menu).await;
        assert_eq!(json!([preview["added"], preview["warnings"][1]["message"]["key"]]), json!([["calzone", "cola"], "warning.bake_short"]));
        let (status, saved) = api.put("/v1/menu/document", &json!({ "revision": preview["revision"], "menu": menu })).await;
        assert_eq!(status, 200, "{saved}");
        let recipes = json!(line.turn(0).await.configuration.unwrap().recipes);
        assert_eq!(json!([recipes["calzone"]["options"]["olives"]["title"], recipes["cola"]["kind"]]), json!(["Olives", "side"]));

        let outdated = json!({ "revision": preview["revision"], "menu": { "dishes": { "water": { "kind": "side", "title": "Water" } } } });
        assert_eq!(api.put("/v1/menu/document", &outdated).await.0, 412);
        let rollout = api.get("/v1/rollouts").await["items"][0]["id"].take();
        api.post(&format!("/v1/rollouts/{}/rollback", rollout.as_str().unwrap()), &json!({})).await;
        assert_eq!(api.get("/v1/menu/document").await["menu"]["dishes"], json!({}));
    }

    async fn order_with_quantity_of_side_reaches_kitchen(site: Site) {
        let mut line = site.first.register("k1").await;
        line.kitchen.report.menu = from_value(json!({ "funghi": {}, "cola": { "kind": "side" } })).unwrap();
        line.kitchen.report.quotes.insert(id("cola"), from_value(json!({ "p50_ms": 0, "p95_ms": 0 })).unwrap());
        line.turn(0).await;
        let (status, order) = site.first.put("/v1/orders/o1", &json!({ "items": ["funghi", { "recipe": "cola", "quantity": 2 }] })).await;
        assert_eq!(status, 201, "{order}");
        assert_eq!(json!(line.turn(0).await.assignments[0].items), json!(["funghi", "cola", "cola"]));
    }

    async fn ready_order_is_in_progress_again_only_if_kitchen_reopens_it(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        let summarize = |order: Value| json!([order["status"], order["daily_number"]]);
        api.place("o1").await;
        line.turn(0).await;
        line.finish().await;
        report(&mut line, Progress::Ready, false).await;
        report(&mut line, Progress::InProgress, false).await;
        assert_eq!(api.status("o1").await, "READY");
        report(&mut line, Progress::InProgress, true).await;
        assert_eq!(summarize(api.get("/v1/orders/o1").await), json!(["IN_PROGRESS", 17]));
        report(&mut line, Progress::Ready, false).await;
        assert_eq!(summarize(api.get("/v1/orders/o1").await), json!(["READY", 17]));
    }
}
