//! The program on the clients' machine: tills, a web shop, the printer and an operator. It talks to the simulator through files.
//!
//! Guests arrive at a fixed rate, whatever the kitchen does. No cook comes, because a single node must not make the kitchen need one.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use brigade_check_history::{Answer, Ask};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::select;
use tokio::task::JoinSet;
use tokio::time::{interval, sleep};

use super::printer::run_printer;
use super::site::{BACKEND_TOKEN, LOCAL, ONLINE, REGISTRATION, locate_backend};
use crate::chaos::harness::{Api, KITCHEN, Recorder};
use crate::chaos::simulated::clients::{open_kitchen, wait_for_file, watch_headline};
use crate::chaos::simulated::effects::count_on;
use crate::chaos::simulated::files::{BACKEND, BOXES, HISTORY, locate_api};

/// The clients create this file once the nodes can start.
pub const REGISTERED: &str = "registered";
/// The simulator keeps the number of the faulty node in this file. The tills and the operator avoid that node.
pub const FAULTY: &str = "faulty";
/// If the simulator creates this file, the operator asks once for the faulty node to lead.
pub const TRANSFER: &str = "transfer";
/// If the simulator creates this file, no more guests come. The clients wait for their orders, and exit.
pub const CLOSING: &str = "closing";
/// Before they exit, the clients save the number of online orders that are ready.
pub const ONLINE_READY: &str = "online-ready";
/// They also save a healthy node's list of problems.
pub const PROBLEMS: &str = "problems.json";

/// Time between two guests of the tills, and of the shop. It keeps each oven busy for most of the time. Pizzas are the main cost of a run.
pub const GUEST_MS: u64 = 4_000;
const RETRY_PAUSE: Duration = Duration::from_millis(500);
const LOOK_PAUSE: Duration = Duration::from_secs(1);

#[tokio::test]
#[ignore = "not a test: the simulation runs it on a simulated machine"]
async fn run_clients() {
    if std::env::var_os("MACHINE_ADDRESS").is_none() {
        return eprintln!("This program works only inside the simulation");
    }
    let recorder = Arc::new(Recorder::begin(Path::new(HISTORY)));
    let backend = Arc::new(Api::new([(BACKEND, locate_backend())].into(), recorder.clone()));
    let api = Arc::new(Api::new(BOXES.map(|machine| (machine, locate_api(machine))).into(), recorder));
    tokio::spawn(run_printer());
    register_kitchen(&backend).await;
    for id in [LOCAL, ONLINE] {
        open_kitchen(&api, id, &describe_recipe(id)).await;
    }
    BOXES.into_iter().for_each(|machine| drop(tokio::spawn(watch_headline(api.clone(), machine, LOOK_PAUSE))));
    tokio::spawn(transfer_lead(api.clone()));
    let online_ready = serve_guests(&api, &backend).await;
    std::fs::write(ONLINE_READY, online_ready.to_string()).unwrap();
    std::fs::write(PROBLEMS, api.get(choose_node(0), "/v1/problems").await.body.to_string()).unwrap();
}

fn describe_recipe(id: &str) -> Value {
    json!({ "title": id, "oven_program": id, "prep_ms": 200, "transfer_ms": 100, "bake_ms": 2_000, "finish_ms": 200,
        "window_ms": 30_000, "stale_ms": 90_000 })
}

async fn register_kitchen(backend: &Api) {
    let body = serde_json::from_str(&wait_for_file(REGISTRATION).await).unwrap();
    loop {
        let reply = backend.send(Method::PUT, BACKEND, &format!("/v1/kitchens/{KITCHEN}"), &body).await;
        if reply.status != 0 {
            assert_eq!(reply.status, 201, "{}", reply.body);
            std::fs::write(BACKEND_TOKEN, reply.body["token"].as_str().unwrap_or_default()).unwrap();
            return std::fs::write(REGISTERED, "").unwrap();
        }
        sleep(RETRY_PAUSE / 5).await;
    }
}

/// Returns once the kitchen has closed, and each accepted order is ready. Returns the number of such online orders.
async fn serve_guests(api: &Arc<Api>, backend: &Arc<Api>) -> usize {
    // The backend refuses orders until it has the kitchen's menu.
    while !order_online(backend, "online-0").await {
        sleep(RETRY_PAUSE / 5).await;
    }
    let mut local = JoinSet::new();
    let mut online = JoinSet::new();
    let mut arrivals = interval(Duration::from_millis(GUEST_MS));
    for number in 0.. {
        select! {
            _ = arrivals.tick() => {}
            _ = wait_for_file(CLOSING) => break,
        }
        let api = api.clone();
        let order = format!("local-{number}");
        local.spawn(async move { order_locally(&api, number, &order).await.then_some(order) });
        let backend = backend.clone();
        let order = format!("online-{number}");
        online.spawn(async move { order_online(&backend, &order).await.then_some(order) });
    }
    for order in local.join_all().await.into_iter().flatten() {
        wait_until_ready_locally(api, &order).await;
    }
    let accepted: Vec<String> = online.join_all().await.into_iter().flatten().collect();
    for order in &accepted {
        wait_until_ready_online(backend, order).await;
    }
    accepted.len()
}

/// Returns the healthy nodes in turn.
fn choose_node(turn: u64) -> u64 {
    count_on(read_faulty_node(), 1 + turn % 2)
}

fn read_faulty_node() -> u64 {
    std::fs::read_to_string(FAULTY).unwrap().parse().unwrap()
}

/// Returns false if the order is refused. A till stays with its node, and repeats an order whose outcome is unknown.
async fn order_locally(api: &Api, till: u64, order: &str) -> bool {
    let ask = Ask::Place { order: order.to_owned(), items: vec![LOCAL.to_owned()] };
    loop {
        match api.call("till", choose_node(till), ask.clone()).await {
            Answer::NotApplied { .. } | Answer::Unknown { .. } => sleep(RETRY_PAUSE).await,
            answer => return matches!(answer, Answer::Placed { .. }),
        }
    }
}

/// Returns false if the order is refused. The shop's link to the backend has no fault, so each request gets an answer.
async fn order_online(backend: &Api, order: &str) -> bool {
    let reply = backend.send(Method::PUT, BACKEND, &format!("/v1/orders/{order}"), &json!({ "items": [ONLINE] })).await;
    assert_ne!(reply.status, 0, "{}", reply.body);
    reply.status / 100 == 2
}

async fn wait_until_ready_locally(api: &Api, order: &str) {
    let ask = Ask::Show { order: order.to_owned(), stale: false };
    while !matches!(api.call("till", choose_node(0), ask.clone()).await, Answer::Shown { status, .. } if status == "READY")
    {
        sleep(RETRY_PAUSE).await;
    }
}

async fn wait_until_ready_online(backend: &Api, order: &str) {
    while backend.get(BACKEND, &format!("/v1/orders/{order}")).await.body["status"] != "READY" {
        sleep(RETRY_PAUSE).await;
    }
}

async fn transfer_lead(api: Arc<Api>) {
    loop {
        wait_for_file(TRANSFER).await;
        std::fs::remove_file(TRANSFER).unwrap();
        let body = json!({ "to": read_faulty_node() });
        let reply = api.send(Method::POST, choose_node(0), "/v1/cluster/transfer", &body).await;
        println!("The transfer {body} was answered with {} {}", reply.status, reply.body);
    }
}
