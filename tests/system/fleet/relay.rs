//! Runs `brigade ctl --kitchen` and the commands for a whole chain against a real backend and a real kitchen.

use brigade::cli::local::backend::OPERATOR;
use brigade_controller::http::access::{RELAYED, list_rules};
use brigade_testkit::process::{Ended, brigade, run};
use reqwest::Method;
use serde_json::{Value, json};

use super::api::Api;
use super::changes::retry;
use super::harness::{Fleet, Plan};

fn ctl(fleet: &Fleet, words: &str) -> Ended {
    let mut command = brigade(&["ctl", "--api", fleet.backend.url(), "--actor", "ann", "--reason", "asked"]);
    command.args(words.split(' ')).env("BRIGADE_TOKEN", OPERATOR);
    run(command)
}

#[track_caller]
fn assert_prints(fleet: &Fleet, words: &str, wanted: &str) {
    let ended = ctl(fleet, words);
    assert!(ended.code() == 0 && ended.stdout.contains(wanted), "{words}: {}{}", ended.stdout, ended.stderr);
}

async fn relay(backend: &Api, method: &str, path: &str, body: Value) -> Value {
    backend.post("/v1/kitchens/kitchen1/requests", json!({ "method": method, "path": path, "body": body })).await
}

fn open_apis(fleet: &Fleet) -> [Api; 2] {
    let site = &fleet.kitchens[0].site;
    let token = std::fs::read_to_string(site.admin_token()).unwrap_or_else(|_| "open".to_owned());
    [Api::new(&site.apis()[0], &token), Api::new(fleet.backend.url(), OPERATOR)]
}

async fn run_kitchen_from_head_office(plan: Plan) {
    let _alone = super::ONE_FLEET.lock().await;
    let fleet = Fleet::open(plan).await;
    let [kitchen, backend] = open_apis(&fleet);
    let order = json!({ "items": ["margherita"], "guest_name": "Ada Lovelace" });
    kitchen.send(Method::PUT, "/v1/orders/o1", order).await;
    retry("the order is ready", async || kitchen.get("/v1/orders/o1").await["status"] == "READY").await;

    let confirming = relay(&backend, "POST", "/v1/orders/o1/collection", json!({ "allergy_asked": true })).await;
    assert_eq!(confirming["status"], 403, "{confirming}");
    for path in ["/v1/orders/o1", "/v1/orders?status=all"] {
        let read = relay(&backend, "GET", path, Value::Null).await.to_string();
        assert!(read.contains("margherita") && !read.contains("Lovelace"), "{read}");
    }
    let collected = ctl(&fleet, "--kitchen kitchen1 --json orders collect o1").stdout;
    assert!(collected.contains("COLLECTED") && !collected.contains("Lovelace"), "{collected}");
    assert_prints(&fleet, "--kitchen kitchen1 menu sold-out recipe margherita", "margherita");
    assert_eq!(kitchen.try_send(Method::PUT, "/v1/orders/o2", &json!({ "items": ["margherita"] })).await.0, 409);
    assert_prints(&fleet, "--kitchen kitchen1 status", "in charge");
    assert_prints(&fleet, "--kitchen kitchen1 report", "period");
    assert!(kitchen.get("/v1/audit").await.to_string().contains("at head office: ann"));
    let audit = backend.get("/v1/audit").await.to_string();
    assert!(audit.contains("POST /v1/menu/sold-out") && audit.contains("forbidden"), "{audit}");

    assert_prints(&fleet, "status", "kitchen1");
    assert_prints(&fleet, "upgrade", "Finished.");
    assert_prints(&fleet, "upgrade check", "None.");
    assert_prints(&fleet, "upgrade finish --all --wait --yes", "Finished.");
    let report: Value = serde_json::from_str(&ctl(&fleet, "--json report --days 2").stdout).unwrap();
    assert_eq!(report["items"][0]["totals"]["orders"], 1, "{report}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn head_office_runs_a_kitchen_that_calls_it() {
    run_kitchen_from_head_office(Plan { is_closed: true, ..Plan::of(1) }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn head_office_runs_a_kitchen_that_it_polls() {
    let configure_node = |node: &mut toml::Table| {
        node["backend"].as_table_mut().unwrap().insert("accept_configuration".to_owned(), true.into());
    };
    run_kitchen_from_head_office(Plan { polled: true, configure_node, ..Plan::of(1) }).await;
}

/// The kitchen needs no tokens, so only the list can refuse a request.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn head_office_reaches_only_the_listed_routes() {
    let _alone = super::ONE_FLEET.lock().await;
    let fleet = Fleet::open(Plan::of(1)).await;
    let [_, backend] = open_apis(&fleet);
    for (method, route, _) in list_rules().filter(|(method, route, _)| *method != "PATCH" && route.starts_with("/v1/"))
    {
        let response = relay(&backend, method, &route.replace("{id}", "1").replace("{sha256}", "0"), Value::Null).await;
        assert_eq!(response["status"] != 403, RELAYED.contains(&(method, route)), "{method} {route}: {response}");
    }
}
