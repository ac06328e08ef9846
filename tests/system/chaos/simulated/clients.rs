//! The program on the clients' machine: guests, probes, and the person who tidies up at the end. It talks to the simulator through files.

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use brigade_check_history::{Answer, Ask, History, calls};
use brigade_host::clock::boottime_ms;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::runtime::Handle;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::files::{BOXES, HISTORY, list_brokers, locate_api};
use super::partial::IN_MAINTENANCE;
use super::truth::Look;
use crate::chaos::harness::{Api, Guests, Recorder, decide_incidents, describe_quick_recipe};

/// The clients create this file once the kitchen is cooking.
pub const COOKING: &str = "cooking";
/// The simulator then writes a JSON list of times. At each, every box gets an order.
pub const PROBE_TIMES: &str = "probe-times.json";
/// The simulator creates this file once every fault is repaired. The clients then wait for their orders, and exit.
pub const REPAIRED: &str = "repaired";

/// The clients keep reading each box's headline, and append each `Look` to this file, as a line of JSON.
pub const HEADLINES: &str = "headlines.jsonl";
/// The clients save the kitchen's report in this file before they exit.
pub const REPORT: &str = "report.json";
/// While a headline reports a leader without brokers, the clients append the answers of other routes to this file.
pub const ANSWERS: &str = "answers.txt";
/// If this environment variable is set, the clients put a node into maintenance.
pub const MAINTENANCE: &str = "WITH_MAINTENANCE";

/// If this environment variable is set to a number and a recipe, that many orders take the place of the guests.
pub const RUSH: &str = "WITH_RUSH";
/// The clients save the list of devices in this file before they exit.
pub const DEVICE_LIST: &str = "devices.json";

pub const PROBE_PREFIX: &str = "probe-";

const RETRY_PAUSE: Duration = Duration::from_millis(100);
const LOOK_PAUSE: Duration = Duration::from_millis(400);

#[tokio::test]
#[ignore = "not a test: the simulation runs it on a simulated machine"]
async fn run_clients() {
    if std::env::var_os("MACHINE_ADDRESS").is_none() {
        return eprintln!("This program works only inside the simulation");
    }
    let recorder = Arc::new(Recorder::begin(Path::new(HISTORY)));
    let api = Arc::new(Api::new(BOXES.map(|machine| (machine, locate_api(machine))).into(), recorder));
    open_kitchen(&api, "quick", &describe_quick_recipe()).await;
    if std::env::var_os(MAINTENANCE).is_some() {
        begin_maintenance(&api).await;
    }
    BOXES.into_iter().for_each(|machine| drop(tokio::spawn(watch_headline(api.clone(), machine, LOOK_PAUSE))));
    let rush = std::env::var(RUSH).ok();
    let guests = Guests::start(&Handle::current(), &api, u64::from(rush.is_none()));
    let (count, recipe) = rush.as_ref().and_then(|rush| rush.split_once(' ')).unwrap_or(("0", ""));
    let orders = (0..count.parse::<u64>().unwrap()).map(|number| format!("rush-{number}"));
    for order in orders.clone() {
        call_until_answered(&api, 1, Ask::Place { order, items: vec![recipe.to_owned()] }).await;
    }
    std::fs::write(COOKING, "").unwrap();
    let mut probes = JoinSet::new();
    for at_ms in serde_json::from_str::<Vec<u64>>(&wait_for_file(PROBE_TIMES).await).unwrap() {
        BOXES.into_iter().for_each(|machine| drop(probes.spawn(probe(api.clone(), machine, at_ms))));
    }
    probes.join_all().await;
    wait_for_file(REPAIRED).await;
    if rush.is_some() {
        std::fs::write(DEVICE_LIST, api.get_any("/v1/devices").await.unwrap_or_default().to_string()).unwrap();
    }
    for order in orders.rev() {
        call_until_answered(&api, 1, Ask::Cancel { order }).await;
    }
    close_kitchen(&api, &guests).await;
    std::fs::write(REPORT, api.get_any("/v1/report").await.unwrap_or_default().to_string()).unwrap();
}

/// Waits until the kitchen can cook, and gives it a recipe.
pub async fn open_kitchen(api: &Api, id: &str, recipe: &Value) {
    while api.get_any("/v1/kitchen").await.is_none_or(|kitchen| kitchen["state"] != "NORMAL")
        || api.send(Method::PUT, 1, &format!("/v1/recipes/{id}"), recipe).await.status / 100 != 2
    {
        sleep(2 * RETRY_PAUSE).await;
    }
}

/// Places an order on one box. Cancels it afterwards, to keep the run short.
async fn probe(api: Arc<Api>, machine: u64, at_ms: u64) {
    sleep(Duration::from_millis(at_ms.saturating_sub(boottime_ms()))).await;
    let order = format!("{PROBE_PREFIX}{machine}-{at_ms}");
    call_until_answered(&api, machine, Ask::Place { order: order.clone(), items: vec!["quick".to_owned()] }).await;
    call_until_answered(&api, machine, Ask::Cancel { order }).await;
}

async fn begin_maintenance(api: &Api) {
    let body = json!({ "node": IN_MAINTENANCE, "on": true });
    while api.send(Method::POST, 1, "/v1/cluster/maintenance", &body).await.status != 200 {
        sleep(RETRY_PAUSE).await;
    }
}

pub async fn watch_headline(api: Arc<Api>, machine: u64, pause: Duration) {
    let mut file = File::options().create(true).append(true).open(HEADLINES).unwrap();
    loop {
        let asked_ms = boottime_ms();
        let headline = api.get(machine, "/v1/headline").await.body;
        if let (Some(level), Some(messages)) = (headline["level"].as_str(), headline["messages"].as_array()) {
            let keys = messages.iter().map(|it| it["key"].as_str().unwrap().replace("headline.", "")).collect();
            let findings = messages.iter().filter(|it| it["key"] != "headline.cut_off");
            let nodes = findings.filter_map(|it| it["values"]["node"].as_str()?.parse().ok()).collect();
            let look = Look { machine, span_ms: asked_ms..boottime_ms(), level: level.to_owned(), keys, nodes };
            if look.says("no_broker") && std::env::var_os(MAINTENANCE).is_some() {
                record_other_answers(&api, machine).await;
            }
            file.write_all(format!("{}\n", json!(look)).as_bytes()).unwrap();
        }
        sleep(pause).await;
    }
}

async fn record_other_answers(api: &Api, machine: u64) {
    let ready = api.get(machine, "/readyz").await.status;
    let control = api.get(machine, "/readyz?control=true").await.status;
    let quote = api.send(Method::POST, machine, "/v1/quotes", &json!({ "items": ["quick"] })).await.problem();
    let mut file = File::options().create(true).append(true).open(ANSWERS).unwrap();
    file.write_all(format!("box {machine}: {ready} {control} {quote}\n").as_bytes()).unwrap();
}

/// Waits until all orders are closed, and reads each one last time.
async fn close_kitchen(api: &Api, guests: &Guests) {
    let read_history = || History::read(&std::fs::read_to_string(HISTORY).unwrap()).unwrap();
    while !guests.have_stopped() || api.get_any("/v1/kitchen").await.is_none_or(|kitchen| kitchen["open_orders"] != 0) {
        decide_incidents(api, &list_brokers(true), read_history).await;
        sleep(5 * RETRY_PAUSE).await;
    }
    let history = read_history();
    let orders: std::collections::BTreeSet<&str> = calls(&history).iter().map(|call| call.ask.order()).collect();
    for (order, machine) in orders.into_iter().zip(BOXES.into_iter().cycle()) {
        call_until_answered(api, machine, Ask::Show { order: order.to_owned(), stale: false }).await;
    }
}

async fn call_until_answered(api: &Api, machine: u64, ask: Ask) {
    while matches!(api.call("probe", machine, ask.clone()).await, Answer::NotApplied { .. } | Answer::Unknown { .. }) {
        sleep(RETRY_PAUSE).await;
    }
}

pub async fn wait_for_file(path: &str) -> String {
    loop {
        match std::fs::read_to_string(path) {
            Ok(text) => return text,
            Err(_) => sleep(RETRY_PAUSE).await,
        }
    }
}
