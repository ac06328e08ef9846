//! Tests that a kitchen which is older than the previous release is refused without a loss, and is served again once it is upgraded.

use brigade_kitchen::Rules;
use brigade_protocol::exchange::{ExchangeRequest, Progress};
use serde_json::{Value, json};

use super::allergies::{ORDER, avoid, list_kept, open};
use super::chain::summarize;
use super::kitchen::id;
use super::support::{Instance, Line, Site, both, wait_for};

pub const OLD_RULES: Option<u32> = Some(Rules::OLDEST.0 - 1);

/// Returns the causes of the problems that head office sees.
pub async fn list_causes(api: &Instance, kitchen: &str) -> Vec<Value> {
    let health = api.get(&format!("/v1/kitchen-problems?kitchen={kitchen}")).await;
    health["items"][0]["problems"].as_array().into_iter().flatten().map(|problem| problem["cause"].clone()).collect()
}

async fn assert_refused(line: &Line, request: ExchangeRequest) {
    let (status, problem) = line.try_send(&line.kitchen.id, &json!(request), 0).await;
    assert_eq!(status, 422, "{problem}");
    assert!(problem["detail"].as_str().unwrap().contains("brigade ctl upgrade finish"), "{problem}");
}

fn build_long_poll(line: &Line) -> ExchangeRequest {
    ExchangeRequest { report: None, outcomes: Vec::new(), ..line.kitchen.request() }
}

both! {
    async fn outdated_kitchen_gets_nothing_until_upgraded_and_then_delivers_its_outcomes(site: Site) {
        let api = &site.first;
        let mut line = open(api, "k1", &["milk"]).await;
        api.place("o1").await;
        for _ in 0..2 {
            line.turn(0).await;
            line.kitchen.work();
        }
        assert_eq!(api.status("o1").await, "STARTING");
        line.kitchen.report.rules = OLD_RULES;
        assert_refused(&line, line.kitchen.request()).await;
        assert_refused(&line, build_long_poll(&line)).await;
        assert_eq!(list_causes(api, "k1").await, ["outdated"]);
        assert_eq!(list_causes(&site.another().await, "k1").await, ["outdated"]);
        assert_eq!(api.route("o2", &json!({})).await, "no-kitchen");
        assert_eq!(summarize(api.patch(ORDER, &avoid("nuts")).await), "order-state");
        assert_eq!(api.status("o1").await, "STARTING");

        line.kitchen.report.rules = Some(Rules::OLDEST.0);
        line.finish().await;
        assert_eq!(api.status("o1").await, "READY");
        assert!(list_causes(api, "k1").await.is_empty());
        assert_eq!(api.route("o2", &json!({})).await, "k1");
        assert_eq!(line.send(&build_long_poll(&line), 0).await.assignments.len(), 1);
    }

    async fn unstarted_order_leaves_outdated_kitchen_with_its_allergy(site: Site) {
        let api = &site.first;
        let mut old = open(api, "k1", &["milk"]).await;
        api.route("o1", &avoid("nuts")).await;
        old.turn(0).await;
        old.kitchen.report_progress(&id("o1"), Progress::Starting);
        old.kitchen.report.rules = OLD_RULES;
        assert_refused(&old, old.kitchen.request()).await;
        let mut new = open(api, "k2", &["milk"]).await;
        api.expire_leases(&mut [&mut new]).await;
        wait_for("the move", async || api.get(ORDER).await["kitchen"] == "k2").await;
        new.turn(0).await;
        assert_eq!(list_kept(&new), ["nuts"]);

        old.kitchen.report.rules = Some(Rules::OLDEST.0);
        old.turn(0).await;
        assert!(old.kitchen.started.is_empty() && old.kitchen.held.is_empty());
    }

    async fn request_without_allergies_or_rules_is_refused(site: Site) {
        let mut line = site.first.register("k1").await;
        assert_refused(&line, ExchangeRequest { allergies: None, ..build_long_poll(&line) }).await;
        line.kitchen.report.rules = None;
        assert_refused(&line, line.kitchen.request()).await;
    }
}
