//! Tests what an attacker can do with a stolen API token. The thief must not be able to move a device that is on hold, exceed the maximum
//! bake time, add a token, or make an order vanish.

use brigade_controller::http::access::{RULES, hash};
use brigade_kitchen::{Command, Op, Role};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::audit::{body, id_in};
use crate::http::site::{Site, User};

const EXCHANGE: &str = "/v1/backend/exchange";

/// Builds an exchange response as the main backend would send it, with `field` set to `value`.
fn exchange(field: &str, value: Value) -> Value {
    let mut answer = json!({ "v": 1, "as_of": 0, "lease_ms": 600_000, "acknowledged": 0 });
    answer[field] = value;
    answer
}

async fn assign_remote_order(site: &Site) {
    let order =
        json!({ "order": "remote", "assignment": 1, "items": ["margherita"], "priority": 0, "promise_ms": 60_000 });
    assert!(site.root.ask("PUT", EXCHANGE, exchange("assignments", json!([order]))).await.status.is_success());
}

/// Starts a kitchen that is on hold and has two orders: `local` from a shop and `remote` from the backend. Returns the site, and a user
/// with the given role who acts as the thief.
async fn steal(role: Role) -> (Site, User) {
    let site = Site::open().await;
    site.root.post("/v1/kitchen/hold", json!({})).await.expect(StatusCode::OK);
    let shop = site.add_user("shop", "shop").await;
    shop.ask("PUT", "/v1/orders/local", json!({ "items": ["margherita"] })).await.expect(StatusCode::CREATED);
    assign_remote_order(&site).await;
    let thief = site.add_user("thief", role.as_str()).await;
    (site, thief)
}

/// Sends a valid request to every route that can change something. Calls `check` after each one.
async fn try_every_route(site: &Site, thief: &User, check: impl Fn(&str)) {
    let settings = site.root.read("/v1/kitchen/settings").await;
    for &(method, route, _) in RULES.iter().filter(|(method, ..)| *method != "GET") {
        let id = if route.starts_with("/v1/devices") { "a1" } else { id_in(route) };
        let sent = if route == EXCHANGE { exchange("v", json!(1)) } else { body(method, route, &settings) };
        // Skip the routes that take the robot out of service. Without the robot, nothing could move anyway, so the check would prove
        // nothing.
        if !route.ends_with("/retire") && route != "/v1/devices/{id}/maintenance" {
            thief.ask(method, &route.replace("{id}", id), sent).await;
            check(route);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_token_cannot_resume_held_kitchen_without_override() {
    for role in Role::ALL {
        let (site, thief) = steal(role).await;
        let moves = || site.node().with_kitchen(|k| k.outbox().any(|i| matches!(i.op, Op::Start(_) | Op::SelfTest)));
        try_every_route(&site, &thief, |route| assert!(!moves(), "{role}: {route}")).await;
        thief.post("/v1/kitchen/resume", json!({ "override": ["admin"], "reason": "none" })).await;
        let records = site.root.read("/v1/audit?actor=thief&outcome=done").await;
        let is_staff = matches!(role, Role::Operator | Role::Admin);
        assert_eq!((moves(), records["items"][0]["overrides"][0] == "admin"), (is_staff, is_staff), "{role}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_token_cannot_exceed_bake_limit() {
    for role in Role::ALL {
        let (site, thief) = steal(role).await;
        site.apply(Command::LimitBakes { bake_ms_max: 900_000 }).await;
        let menu = site.root.read("/v1/recipes").await;
        // The oven declares a maximum bake time of 600,000 ms.
        for (version, field, ms) in [(1, "bake_ms", 600_001), (2, "bake_ms", 14_400_000), (3, "window_ms", 900_001)] {
            let mut recipe = body("PUT", "/v1/recipes/{id}", &Value::Null);
            recipe[field] = ms.into();
            let configuration =
                json!({ "version": version, "recipes": { "margherita": recipe }, "settings": { "bake_ms_max": ms } });
            thief.ask("PUT", EXCHANGE, exchange("configuration", configuration)).await;
            thief.ask("PUT", "/v1/recipes/margherita", recipe).await;
            assert_eq!(site.root.read("/v1/recipes").await, menu, "{role}: {field} {ms}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_token_cannot_add_token_or_replica() {
    for role in Role::ALL {
        let (site, thief) = steal(role).await;
        for path in ["/v1/tokens", "/v1/invitations", "/v1/cluster/join", "/v1/cluster/replace", "/v1/cluster/leave"] {
            thief.post(path, body("POST", path, &Value::Null)).await.problem(403, "forbidden");
        }
        let count_tokens = || site.node().with_kitchen(|k| k.tokens().count());
        try_every_route(&site, &thief, |route| assert_eq!(count_tokens(), 2, "{role}: {route}")).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_contains_no_usable_token() {
    let (site, thief) = steal(Role::Admin).await;
    assert!(thief.ask("GET", "/v1/cluster/backup", Value::Null).await.text.starts_with("age-encryption.org/"));
    let backup = String::from_utf8_lossy(&site.node().back_up(Vec::new()).unwrap()).into_owned();
    let stored = String::from(hash(&thief.token));
    assert!(backup.contains(&stored), "the test must be able to read the backup");
    for secret in [&thief.token, &site.root.token, &hash(&site.root.token).into()] {
        assert!(!backup.contains(secret));
    }
    User { token: stored, ..thief }.ask("GET", "/v1/access", Value::Null).await.problem(401, "unauthenticated");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_token_cannot_end_order_without_audit_record() {
    for role in Role::ALL {
        let (site, thief) = steal(role).await;
        for id in ["local", "remote"] {
            let path = format!("/v1/orders/{id}");
            thief.ask("PUT", &path, json!({ "items": ["margherita", "margherita"] })).await;
            thief.ask("DELETE", &path, Value::Null).await;
            thief.ask("PUT", EXCHANGE, exchange("revoked", json!([{ "order": id, "assignment": 1 }]))).await;
            let may_end = matches!((role, id), (Role::Operator | Role::Admin, _) | (Role::Backend, "remote"));
            let order = site.root.read(&path).await;
            assert_eq!(
                (order["status"] != "ACCEPTED", &order["items"]),
                (may_end, &json!(["margherita"])),
                "{role}: {id}"
            );
            let records = site.root.read(&format!("/v1/audit?actor=thief&outcome=done&object=orders/{id}")).await;
            assert_eq!(records["items"][0]["action"] == "cancel_order", may_end, "{role}: {id}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn outcome_acknowledged_by_thief_is_reported_again() {
    let (site, thief) = steal(Role::Backend).await;
    thief.ask("PUT", EXCHANGE, exchange("revoked", json!([{ "order": "remote", "assignment": 1 }]))).await;
    let last = site.node().with_kitchen(|k| k.meta().feed_last);
    thief.ask("PUT", EXCHANGE, exchange("acknowledged", last.into())).await;
    assert_eq!(site.root.read("/v1/kitchen").await["feed_waiting"], 0);
    // The kitchen no longer has the order, so a real backend would resend the assignment. Do the same here.
    assign_remote_order(&site).await;
    assert!(site.root.read(EXCHANGE).await["outcomes"].to_string().contains("the backend took it back"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_backend_token_cannot_grant_endless_lease() {
    let (site, thief) = steal(Role::Backend).await;
    thief.ask("PUT", EXCHANGE, exchange("lease_ms", u64::MAX.into())).await;
    assert_eq!(site.node().with_kitchen(|k| k.meta().backend.lease_until), 86_400_000);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shop_sees_and_changes_only_its_own_orders() {
    let (site, thief) = steal(Role::Shop).await;
    let order = json!({ "items": ["margherita"] });
    thief.ask("PUT", "/v1/orders/own", order.clone()).await.expect(StatusCode::CREATED);
    assert_eq!(thief.read("/v1/kitchen").await["holds"], json!([]));
    // Check each order twice: first while it is open, then after it has been archived.
    for id in ["local", "remote", "local", "remote"] {
        let path = format!("/v1/orders/{id}");
        let pizza = format!("/v1/pizzas/{}.0.0", site.root.read(&path).await["number"]);
        for hidden in [path.clone(), format!("{path}/history"), format!("{pizza}/explanation"), pizza] {
            assert_eq!(thief.ask("GET", &hidden, Value::Null).await.status, StatusCode::NOT_FOUND, "{hidden}");
        }
        for action in ["cancellation", "collection", "collection/undo"] {
            thief.post(&format!("{path}/{action}"), json!({ "actor": "shop" })).await.problem(404, "unknown-order");
        }
        thief.ask("PUT", &format!("{path}/items"), order.clone()).await.problem(404, "unknown-order");
        thief.ask("PUT", &path, order.clone()).await.problem(422, "idempotency-key-reused");
        assert_eq!(thief.read("/v1/orders").await["items"].as_array().unwrap().len(), 1);
        site.root.ask("DELETE", &path, Value::Null).await.expect(StatusCode::OK);
    }
    thief.post("/v1/orders/own/cancellation", json!({ "actor": "eve" })).await.expect(StatusCode::OK);
    let own = thief.read("/v1/orders/own").await;
    thief.read(&format!("/v1/pizzas/{}.0.0", own["number"])).await;
}
