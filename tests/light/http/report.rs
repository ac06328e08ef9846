//! Tests reports, timelines, order numbers and the checklist, over HTTP and on the command line.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::Kitchen;

async fn run(kitchen: &Kitchen, line: &str) -> Result<String, String> {
    let api = &kitchen.members.values().next().unwrap().api;
    ctl(api, &line.split(' ').collect::<Vec<_>>()).await.map_err(|failure| failure.to_string())
}

/// The period has two days, so that a test also passes at midnight.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn report_and_timeline_survive_loss_of_leader() {
    let mut kitchen = Kitchen::open_patient(3).await;
    kitchen.order("a").await;
    kitchen.post("/v1/orders/a/cancellation", json!({ "reason": "the guest left" })).await.expect(StatusCode::OK);
    kitchen.stop(kitchen.leader().await).await;
    kitchen.follower().await;
    assert!(run(&kitchen, "report --days 2").await.unwrap().contains("0 ready, 1 cancelled"));
    assert!(run(&kitchen, "report --days 2 --csv totals").await.unwrap().contains("cancelled_orders,1\r\n"));
    assert!(run(&kitchen, "orders timeline a").await.unwrap().contains("\"the guest left\""));
    let totals = kitchen.get("/v1/report?days=2").await.expect(StatusCode::OK)["totals"].take();
    assert_eq!(
        json!([totals["cancelled_orders"], totals["wasted_pizzas"], totals["lateness_p50_ms"]]),
        json!([1, 0, null])
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn impossible_period_is_refused_with_its_reason() {
    let kitchen = Kitchen::open(1).await;
    for (query, hint) in [
        ("days=32", "1 to 31"),
        ("day=soon", "yesterday"),
        ("week=last&day=today", "only one"),
        ("table=tips", "totals"),
    ] {
        let problem = kitchen.get(&format!("/v1/report?{query}")).await.problem(400, "bad-query");
        assert!(problem["detail"].as_str().unwrap().contains(hint), "{problem}");
    }
    kitchen.get("/v1/orders/none/timeline").await.problem(404, "unknown-order");
    assert!(run(&kitchen, "report --day yesterday").await.unwrap().contains("No pizza order became ready"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn number_names_order_unless_ids_are_numbers() {
    let kitchen = Kitchen::open(1).await;
    let order = kitchen.order("first").await;
    let name = format!("{}@{}", order["daily_number"], &order["placed_at"].as_str().unwrap()[..10]);
    kitchen.order("7001").await;
    assert!(run(&kitchen, &format!("orders show {name}")).await.unwrap().contains("first"));
    let events = run(&kitchen, &format!("events --order {name}")).await.unwrap();
    assert!(events.contains("first") && !events.contains("7001"), "{events}");
    assert!(run(&kitchen, &format!("audit --object orders/{name}")).await.unwrap().contains("orders/first"));
    assert!(run(&kitchen, "orders show 9@yesterday").await.unwrap_err().contains("no order had the number 9"));
    run(&kitchen, "orders cancel 2 --yes").await.unwrap_err();
    assert_eq!(kitchen.get("/v1/orders/7001").await.expect(StatusCode::OK)["status"], "ACCEPTED");
    run(&kitchen, &format!("orders cancel {name} --yes")).await.unwrap();
    assert_eq!(kitchen.get("/v1/orders/first").await.expect(StatusCode::OK)["status"], "CANCELLED");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_are_filtered_by_time_and_device() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("first").await;
    for (filter, is_shown) in [
        ("--from 2020-01-01", true),
        ("--from 2999-01-01", false),
        ("--to 2020-01-01", false),
        ("--device oven1", false),
    ] {
        assert_eq!(run(&kitchen, &format!("events {filter}")).await.unwrap().contains("first"), is_shown, "{filter}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checklist_ticks_itself() {
    let kitchen = Kitchen::open(1).await;
    let list_done = async || -> Vec<Value> {
        let list = kitchen.get("/v1/checklist").await.expect(StatusCode::OK);
        list["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|item| item["is_done"] == true)
            .map(|item| item["id"].clone())
            .collect()
    };
    assert_eq!(list_done().await, ["menu"]);
    run(&kitchen, "hours set Mo-Fr 11:30am-10pm").await.unwrap();
    run(&kitchen, "tokens add --name tablet --role operator").await.unwrap();
    // This replica does not send webhooks, so the URL is never contacted.
    run(&kitchen, "webhooks put phone https://192.0.43.8/kitchen --alerts").await.unwrap();
    assert_eq!(list_done().await, ["menu", "hours", "people"], "no message has reached the phone");
    run(&kitchen, "webhooks put phone https://192.0.43.8/corrected --rotate-secret").await.unwrap();
    assert_eq!(kitchen.get("/v1/webhooks").await.expect(StatusCode::OK)["items"][0]["shop"], "#alerts");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn example_in_manual_sets_hours() {
    let kitchen = Kitchen::without_menu(1).await;
    let lines =
        include_str!("../../../docs/operate/hours.md").lines().filter_map(|line| line.strip_prefix("    brigade ctl "));
    for line in lines {
        run(&kitchen, line.split('#').next().unwrap().trim()).await.unwrap_or_else(|why| panic!("{line}: {why}"));
    }
    let weekly = kitchen.get("/v1/kitchen/hours").await.expect(StatusCode::OK)["hours"]["weekly"].take();
    assert_eq!(json!([weekly["sat"], weekly["sun"]]), json!([["17:00-01:00"], null]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_has_total_if_all_items_have_prices() {
    let kitchen = Kitchen::open(1).await;
    let cola =
        json!({ "kind": "side", "title": "Cola", "allergens": [], "price": { "amount": 250, "currency": "EUR" } });
    kitchen.put("/v1/recipes/cola", cola).await.expect(StatusCode::CREATED);
    let order = kitchen.put("/v1/orders/a", json!({ "items": ["cola", "cola"] })).await.expect(StatusCode::CREATED);
    assert_eq!(order["total"], json!({ "amount": 500, "currency": "EUR" }));
    let order = kitchen.put("/v1/orders/b", json!({ "items": ["cola", "funghi"] })).await.expect(StatusCode::CREATED);
    assert_eq!(order["total"], Value::Null);
    let dearer =
        json!({ "kind": "side", "title": "Cola", "allergens": [], "price": { "amount": 300, "currency": "EUR" } });
    kitchen.put("/v1/recipes/cola", dearer).await.expect(StatusCode::OK);
    assert_eq!(
        kitchen.get("/v1/orders/a").await.expect(StatusCode::OK)["total"]["amount"],
        500,
        "a sale keeps its price"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filtered_lists_follow_each_change_of_status_page_by_page() {
    let kitchen = Kitchen::open(1).await;
    kitchen.members[&kitchen.leader().await].node.take_charge(1).await.unwrap();
    kitchen
        .put("/v1/recipes/cola", json!({ "kind": "side", "title": "Cola", "allergens": [] }))
        .await
        .expect(StatusCode::CREATED);
    for id in ["a", "b", "c"] {
        kitchen.put(&format!("/v1/orders/{id}"), json!({ "items": ["cola"] })).await.expect(StatusCode::CREATED);
    }
    kitchen.order("d").await;
    kitchen.post("/v1/orders/d/cancellation", json!({})).await.expect(StatusCode::OK);
    kitchen.post("/v1/orders/b/collection", json!({})).await.expect(StatusCode::OK);
    for (query, expected) in [
        ("ready", "ca"),
        ("collected", "b"),
        ("completed", "cba"),
        ("completed&order=oldest", "abc"),
        ("cancelled", "d"),
        ("FAILED", ""),
    ] {
        let (mut ids, mut cursor) = (String::new(), Some(String::new()));
        while let Some(after) = cursor {
            let page = kitchen.get(&format!("/v1/orders?limit=1&status={query}{after}")).await.expect(StatusCode::OK);
            ids.extend(page["items"].as_array().unwrap().iter().map(|order| order["id"].as_str().unwrap()));
            cursor = page["next"].as_str().map(|next| format!("&cursor={next}"));
        }
        assert_eq!(ids, expected, "{query}");
    }
}
