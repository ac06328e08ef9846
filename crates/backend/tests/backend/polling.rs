//! Tests poll mode: the backend calls the kitchen's replicas, and the exchange works as in pull mode.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::get;
use axum::{Json, Router};
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest, Held};
use serde_json::json;
use tokio::sync::Notify;

use super::kitchen::{FakeKitchen, id};
use super::outdated::{OLD_RULES, list_causes};
use super::support::{Instance, Kind, Site, both, wait_for};

/// A kitchen's leader, as seen by the backend.
#[derive(Clone)]
struct Leader {
    kitchen: Arc<Mutex<FakeKitchen>>,
    changed: Arc<Notify>,
    /// True if the kitchen is processing orders.
    works: Arc<AtomicBool>,
    /// True if the kitchen is unreachable.
    is_down: Arc<AtomicBool>,
    /// True once a long poll has lasted for its whole wait.
    has_poll_expired: Arc<AtomicBool>,
}

#[derive(serde::Deserialize)]
struct Wait {
    wait_ms: u64,
}

async fn ask(
    State(leader): State<Leader>,
    headers: HeaderMap,
    Query(wait): Query<Wait>,
) -> Result<Json<ExchangeRequest>, StatusCode> {
    if headers.get("authorization").is_none_or(|v| v != "Bearer secret") {
        return Err(StatusCode::UNAUTHORIZED);
    }
    if leader.is_down.load(Relaxed) {
        return Err(StatusCode::SERVICE_UNAVAILABLE);
    }
    if leader.kitchen.lock().unwrap().feed.is_empty() {
        let woken = tokio::time::timeout(Duration::from_millis(wait.wait_ms), leader.changed.notified()).await;
        leader.has_poll_expired.fetch_or(woken.is_err() && wait.wait_ms > 0, Relaxed);
    }
    Ok(Json(leader.kitchen.lock().unwrap().request()))
}

async fn tell(State(leader): State<Leader>, Json(answer): Json<ExchangeAnswer>) -> StatusCode {
    if leader.is_down.load(Relaxed) {
        return StatusCode::SERVICE_UNAVAILABLE;
    }
    let mut kitchen = leader.kitchen.lock().unwrap();
    kitchen.receive(&answer);
    if leader.works.load(Relaxed) {
        kitchen.work();
    }
    StatusCode::NO_CONTENT
}

async fn start(name: &str) -> (Leader, String) {
    let kitchen = Arc::new(Mutex::new(FakeKitchen::new(name)));
    let (works, is_down) = (Arc::new(AtomicBool::new(true)), Arc::default());
    let leader = Leader { kitchen, changed: Arc::default(), works, is_down, has_poll_expired: Arc::default() };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().route("/v1/backend/exchange", get(ask).put(tell)).with_state(leader.clone());
    tokio::spawn(async move { axum::serve(listener, router).await });
    (leader, url)
}

async fn register(instance: &Instance, name: &str, url: &str) {
    // Simulate a replica that is down: bind a port and release it, so that nothing is listening at the first URL.
    let dead = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let down = format!("http://{}", dead.local_addr().unwrap());
    drop(dead);
    let body = json!({ "mode": "poll", "urls": [down, url], "api_token": "secret" });
    assert_eq!(instance.put(&format!("/v1/kitchens/{name}"), &body).await.0, StatusCode::CREATED);
}

both! {
    async fn polled_kitchen_completes_order(site: Site) {
        let (leader, url) = start("k1").await;
        register(&site.first, "k1", &url).await;
        wait_for("the first contact", || async { site.first.get("/v1/kitchens/k1").await["status"] == "NORMAL" }).await;
        assert_eq!(site.first.place("o1").await.0, StatusCode::CREATED);
        wait_for("the order to be ready", || async { site.first.status("o1").await == "READY" }).await;
        assert_eq!(leader.kitchen.lock().unwrap().started.len(), 1);
    }

    async fn outdated_polled_kitchen_gets_no_order_until_upgraded(site: Site) {
        let (leader, url) = start("k1").await;
        let rules = std::mem::replace(&mut leader.kitchen.lock().unwrap().report.rules, OLD_RULES);
        register(&site.first, "k1", &url).await;
        wait_for("the refusal", async || list_causes(&site.first, "k1").await == ["outdated"]).await;
        assert_eq!(site.first.place("o1").await.0, StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(leader.kitchen.lock().unwrap().lease_until, 0);

        leader.kitchen.lock().unwrap().report.rules = rules;
        wait_for("the end of the problem", async || list_causes(&site.first, "k1").await.is_empty()).await;
        assert_eq!(site.first.place("o1").await.0, StatusCode::CREATED);
        wait_for("the order to be ready", async || site.first.status("o1").await == "READY").await;
    }

    async fn unreachable_polled_kitchen_keeps_order_until_lease_expires(site: Site) {
        site.first.stop_clock();
        let (leader, url) = start("k1").await;
        leader.works.store(false, Relaxed);
        register(&site.first, "k1", &url).await;
        wait_for("the first contact", || async { site.first.get("/v1/kitchens/k1").await["status"] == "NORMAL" }).await;
        site.first.place("o1").await;
        wait_for("the order to be accepted", || async { site.first.status("o1").await == "ACCEPTED" }).await;
        leader.is_down.store(true, Relaxed);
        leader.changed.notify_waiters();
        let mut other = site.first.register("k2").await;
        let kitchen = || async { site.first.get("/v1/orders/o1").await["kitchen"].as_str().unwrap().to_owned() };
        for (ms, expected) in [(305_000, "k1"), (10_000, "k2")] {
            site.first.ahead_ms.fetch_add(ms, Relaxed);
            other.turn(0).await;
            site.first.backend.keeper.round().await.unwrap();
            assert_eq!(kitchen().await, expected);
        }
        // The kitchen reports STARTING before it learns that the order was moved.
        leader.kitchen.lock().unwrap().work();
        leader.is_down.store(false, Relaxed);
        let mine = Held { order: id("o1"), assignment: 1 };
        wait_for("the order to be revoked", || async { leader.kitchen.lock().unwrap().revoked.contains(&mine) }).await;
        assert!(leader.kitchen.lock().unwrap().started.is_empty());
        assert_eq!(kitchen().await, "k2");
    }

    async fn polled_kitchen_gets_new_order_immediately(site: Site) {
        let (leader, url) = start("k1").await;
        register(&site.first, "k1", &url).await;
        wait_for("the first contact", || async { site.first.get("/v1/kitchens/k1").await["status"] == "NORMAL" }).await;
        for n in 0..5 {
            let order = format!("o{n}");
            site.first.place(&order).await;
            wait_for("the kitchen to receive the order", || async {
                leader.kitchen.lock().unwrap().held.keys().any(|o| o.as_str() == order)
                    || leader.kitchen.lock().unwrap().started.iter().any(|h| h.order.as_str() == order)
            }).await;
            assert!(!leader.has_poll_expired.load(Relaxed), "the order did not end the poll");
            wait_for("the order to be ready", || async { site.first.status(&order).await == "READY" }).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_instance_takes_over_polling_when_first_stops() {
    let Some(site) = Site::open(Kind::Postgres).await else { return };
    let (leader, url) = start("k1").await;
    let second = {
        let first = site.another().await;
        register(&first, "k1", &url).await;
        wait_for("the first contact", || async { first.get("/v1/kitchens/k1").await["status"] == "NORMAL" }).await;
        site.another().await
    };
    second.ahead_ms.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
    wait_for("the second instance to find the kitchen", || async {
        second.get("/v1/kitchens").await["items"].as_array().is_some_and(|items| items.len() == 1)
    })
    .await;
    assert!(second.place("o1").await.0.is_success());
    wait_for("the order to be ready", || async { second.status("o1").await == "READY" }).await;
    assert_eq!(leader.kitchen.lock().unwrap().started.len(), 1);
}
