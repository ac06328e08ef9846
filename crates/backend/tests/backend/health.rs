//! Tests what head office sees and hears of its kitchens' problems.

use std::sync::atomic::Ordering;

use brigade_backend::Options;
use brigade_testkit::receiver::{Receiver, Request, allow_loopback};
use reqwest::Method;
use serde_json::{Value, json};

use super::support::{Instance, Line, Site, both, column, wait_for};

fn describe(level: &str, cause: &str, subject: &str) -> Value {
    let say = |text: &str| json!({ "key": "later.release", "values": {}, "text": text });
    let since = "2027-01-03T10:00:00.000Z";
    json!({ "cause": cause, "subject": subject, "level": level, "since": since, "summary": say(cause), "cure": say("Cure.") })
}

/// Sends a report with this health, and returns the health.
async fn report(line: &mut Line, problems: Value) -> Value {
    let nodes =
        json!([{ "node": 1, "state": "leader", "version": "0.6.0" }, { "node": 2, "state": "down", "version": null }]);
    let health = json!({ "problems": problems, "nodes": nodes, "copied_at": null });
    let mut request = json!(line.kitchen.request());
    request["health"] = health.clone();
    assert_eq!(line.try_send(&line.kitchen.id, &request, 0).await.0, 200);
    health
}

/// Reports these rules, and returns the order in the answer.
async fn report_rules(line: &mut Line, rules: u32, finishable: Option<u32>) -> Value {
    line.kitchen.report.rules = Some(rules);
    let mut request = json!(line.kitchen.request());
    request["health"] = json!({ "finishable_rules": finishable });
    line.try_send(&line.kitchen.id, &request, 0).await.1["ordered_rules"].take()
}

/// Opens an instance that may call the receiver, and stops the one before it.
async fn restart(site: &mut Site) {
    site.options = Options { webhooks: allow_loopback(), ..site.options.clone() };
    site.first = site.another().await;
}

async fn add_phone(api: &Instance) -> Receiver {
    let phone = Receiver::start(200).await;
    let body = json!({ "url": phone.url, "shop": "#alerts" });
    assert_eq!(api.call(&api.root, Method::PUT, "/v1/webhooks/phone", Some(&body)).await.0, 201);
    phone
}

async fn wait_for_deliveries(api: &Instance, count: usize) {
    let read = async || column(&api.get("/v1/webhooks/phone/deliveries").await, "state");
    wait_for("the delivery log", || async { read().await.len() >= count }).await;
}

fn list_texts(requests: &[Request]) -> Vec<String> {
    let read = |request: &Request, field| request.read_data(field).as_str().unwrap().to_owned();
    requests.iter().map(|request| format!("{}: {}", read(request, "kitchen"), read(request, "text"))).collect()
}

both! {
    async fn order_to_finish_reaches_ready_kitchens_of_the_group_until_they_have_switched(site: Site) {
        let api = &site.first;
        let mut lines = Vec::new();
        for (id, group, finishable) in [("ready", "north", Some(12)), ("busy", "north", None), ("far", "south", Some(12))] {
            let mut line = api.register(id).await;
            api.call(&api.root, Method::PATCH, &format!("/v1/kitchens/{id}"), Some(&json!({ "groups": [group] }))).await;
            assert_eq!(report_rules(&mut line, 11, finishable).await, Value::Null);
            lines.push((line, finishable));
        }
        let finish = async |body: Value| api.call(&api.root, Method::POST, "/v1/kitchen-upgrades/finish", Some(&body)).await;
        assert_eq!([finish(json!({})).await.0, finish(json!({ "group": "west" })).await.0], [422, 422]);
        let orders = json!([{ "kitchen": "busy", "rules": null }, { "kitchen": "ready", "rules": 12 }]);
        assert_eq!(finish(json!({ "group": "north" })).await.1["items"], orders);
        for ((line, finishable), order) in lines.iter_mut().zip([json!(12), Value::Null, Value::Null]) {
            assert_eq!(report_rules(line, 11, *finishable).await, order);
        }
        assert_eq!(report_rules(&mut lines[0].0, 12, None).await, Value::Null);
        assert_eq!(report_rules(&mut lines[0].0, 11, Some(12)).await, Value::Null, "a restored kitchen needs a new order");
    }

    async fn problems_and_nodes_are_stored_and_shown_until_a_report_lacks_them(site: Site) {
        let api = &site.first;
        let mut line = api.register("k1").await;
        line.kitchen.report.overview = serde_json::from_value(json!({ "level": "ok" })).unwrap();
        api.register("old").await;
        let mut health = report(&mut line, json!([describe("upkeep", "upkeep.copy_fails", "1")])).await;
        let card = api.get("/v1/overview").await["items"][0].take();
        assert_eq!([&card["id"], &card["level"], &card["messages"][0]["text"]], ["k1", "warning", "upkeep.copy_fails"]);

        let other = site.another().await;
        (health["kitchen"], health["reachable"]) = (json!("k1"), json!(true));
        wait_for("the stored health", || async { other.get("/v1/kitchen-problems?kitchen=k1").await["items"] == json!([health]) }).await;
        assert_eq!(column(&api.get("/v1/kitchen-problems").await, "problems")[1], Value::Null);

        let mut request = line.kitchen.request();
        request.report = Some(line.kitchen.report.clone());
        line.send(&request, 0).await;
        assert_eq!(column(&api.get("/v1/kitchen-problems").await, "nodes"), [json!([]), json!([])]);
    }

    async fn one_receiver_hears_of_each_problem_once_and_of_its_end_after_a_restart(site: Site) {
        site.options.unreachable_ms = 3_600_000;
        site.options.lease_ms = 3_600_000;
        restart(&mut site).await;
        let phone = add_phone(&site.first).await;
        let mut line = site.first.register("k1").await;
        let (hold, node) = (describe("alarm", "hold", ""), describe("warning", "node", "2"));
        report(&mut line, json!([hold, node])).await;
        wait_for_deliveries(&site.first, 1).await;

        restart(&mut site).await;
        line.url.clone_from(&site.first.url);
        report(&mut line, json!([hold])).await;
        let texts = list_texts(&phone.wait_until(|all| all.len() == 2).await);
        assert_eq!(texts, ["k1: hold node Cure.", "k1: Control computer 2 is no longer missing. Still: hold"]);
    }

    async fn kitchen_that_was_missing_before_a_restart_is_reported_when_it_returns(site: Site) {
        restart(&mut site).await;
        let phone = add_phone(&site.first).await;
        let mut line = site.first.register("k1").await;
        site.first.ahead_ms.fetch_add(600_000, Ordering::Relaxed);
        phone.wait_until(|all| all.len() == 1).await;
        wait_for_deliveries(&site.first, 1).await;

        restart(&mut site).await;
        line.url.clone_from(&site.first.url);
        report(&mut line, json!([])).await;
        let texts = list_texts(&phone.wait_until(|all| all.len() == 2).await);
        assert_eq!(texts, ["k1: Head office has lost contact with k1.", "k1: No longer missing: k1."]);
    }
}
