//! Tests the audit log: every attempted write must be recorded, reads must not be, and no record may contain a secret.

use std::collections::BTreeMap;

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use brigade_controller::http::access::RULES;
use brigade_controller::http::{Api, Sources};
use brigade_kitchen::recipe::built_in_menu;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use crate::http::doors::{ADMIN, closed};
use crate::http::support::{Kitchen, ask, sources};

/// Returns a valid request body for a route.
pub fn body(method: &str, path: &str, settings: &Value) -> Value {
    match path {
        "/v1/orders" | "/v1/orders/{id}" | "/v1/orders/{id}/items" if method != "DELETE" => {
            json!({ "items": ["margherita"] })
        }
        "/v1/menu/sold-out" | "/v1/menu/available" => json!({ "kind": "recipe", "id": "7" }),
        "/v1/ingredients/{id}/count" => json!({ "level": 7 }),
        "/v1/ingredients/{id}/deliveries" => json!({ "id": "7", "amount": 7 }),
        "/v1/recipes/{id}" if method != "DELETE" => {
            let mut recipe = serde_json::to_value(&built_in_menu()[0]).unwrap();
            recipe.as_object_mut().unwrap().retain(|name, _| name != "id" && name != "version");
            recipe
        }
        "/v1/kitchen/hours" if method == "PUT" => json!({ "weekly": {} }),
        "/v1/kitchen/settings" => settings.clone(),
        "/v1/menu/document" => {
            json!({ "revision": 0, "menu": { "dishes": { "7": { "kind": "side", "title": "Cola" } } } })
        }
        "/v1/ingredients/counts" => json!({ "counts": { "7": { "level": 7 } } }),
        "/v1/pizzas/{id}/remake" | "/v1/pizzas/{id}/write-off" => json!({ "actor": "ann", "reason": "seen" }),
        "/v1/incidents/{id}/decision" => json!({ "decision": "good", "actor": "ann", "reason": "seen" }),
        "/v1/tokens" => json!({ "name": "ann", "role": "viewer" }),
        "/v1/invitations" => json!({ "kind": "person", "name": "Ann Lee", "role": "viewer" }),
        // This URL is never contacted, because the replicas in this test don't deliver webhooks.
        "/v1/webhooks/{id}" if method == "PUT" => json!({ "url": "https://192.0.43.8/" }),
        // The request is refused immediately, because node 1 is already a member with a different address.
        "/v1/cluster/join" => json!({ "node": 1, "peer": "127.0.0.1:1", "api": "127.0.0.1:1" }),
        "/v1/cluster/maintenance" => json!({ "node": 1, "on": false }),
        "/v1/cluster/address" => json!({ "node": 99, "peer": "127.0.0.1:1", "api": "127.0.0.1:1" }),
        "/v1/cluster/configuration" => json!({ "values": { "bake_ms_max": 14_400_000 } }),
        "/v1/cluster/leave" => json!({ "node": 99 }),
        "/v1/cluster/replace" => json!({ "node": 98, "with": 99, "peer": "127.0.0.1:1", "api": "127.0.0.1:1" }),
        _ => json!({}),
    }
}

/// Returns a valid ID for a path. Pizza IDs have a different format.
pub fn id_in(path: &str) -> &'static str {
    if path.starts_with("/v1/pizzas/") { "7.0.0" } else { "7" }
}

async fn call(router: &Router, method: &str, path: &str, body: Option<Value>) -> Value {
    call_as(router, ADMIN, method, path, body).await
}

/// Sends a request with the given token. Returns the JSON body of the response.
pub async fn call_as(router: &Router, token: &str, method: &str, path: &str, body: Option<Value>) -> Value {
    let request = Request::builder().method(method).uri(path.replace("{id}", id_in(path)));
    let request = request.header(AUTHORIZATION, format!("Bearer {token}")).header("idempotency-key", "7");
    let request = request.header("brigade-actor", "jürgen".as_bytes()).header("brigade-reason", "a walk");
    let request = request.header(CONTENT_TYPE, "application/json");
    let body = body.map_or_else(Body::empty, |body| Body::from(body.to_string()));
    let answer = router.clone().oneshot(request.body(body).unwrap()).await.unwrap();
    let bytes = axum::body::to_bytes(answer.into_body(), 10_000_000).await.unwrap();
    serde_json::from_slice(&bytes).unwrap_or(Value::Null)
}

/// Returns the operation ID for each method and path, from the OpenAPI document.
async fn operations(router: &Router) -> BTreeMap<(String, String), String> {
    let description = call(router, "GET", "/openapi.json", None).await;
    let mut operations = BTreeMap::new();
    for (path, item) in description["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let name = operation["operationId"].as_str().unwrap().to_owned();
            operations.insert((method.to_uppercase(), path.clone()), name);
        }
    }
    operations
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn write_attempts_are_audited_but_reads_are_not() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let stop = CancellationToken::new();
    stop.cancel();
    let router = Api::router(Sources { access: closed(), ..sources(&kitchen.members[&1].node, &stop) });
    let operations = operations(&router).await;
    let settings = call(&router, "GET", "/v1/kitchen/settings", None).await;
    let (mut known, mut changes, mut secrets) = (0, 0, vec![ADMIN.to_owned()]);
    // The routes of an upgrade need a whole node, so tests/system/members/headline.rs checks their records.
    for &(method, path, _) in RULES.iter().filter(|(_, path, _)| !path.starts_with("/v1/upgrade")) {
        let mut body = (method != "GET").then(|| body(method, path, &settings));
        if let Some(revision) = body.as_mut().and_then(|body| body.get_mut("revision")) {
            *revision = call(&router, "GET", path, None).await["revision"].take();
        }
        let answer = call(&router, method, path, body).await;
        secrets.extend(answer["token"].as_str().filter(|token| *token != id_in(path)).map(str::to_owned));
        secrets.extend(answer["code"].as_str().and_then(|link| Some(link.split_once("#code=")?.1.to_owned())));
        let page = call(&router, "GET", "/v1/audit", None).await;
        let new: Vec<&Value> =
            page["items"].as_array().unwrap().iter().take_while(|r| r["number"].as_u64() > Some(known)).collect();
        // Two of the write requests leave no audit record in this test. A backend exchange is audited only if it assigns orders, and this
        // one assigns none. Cancelling a pizza is audited as an action on its order, and the pizza used here does not belong to any order.
        // A connection needs a real backend, so tests/python/install checks its record.
        // Testing the alerts, asking for a backup and rehearsing its restore change nothing that the kitchen does.
        // Only a restore suspends a token, so tests/system/restore.rs checks the record of keeping one.
        let unrecorded = [
            "/v1/quotes",
            "/v1/backend/exchange",
            "/v1/pizzas/{id}/cancellation",
            "/v1/alerts/test",
            "/v1/cluster/backups",
            "/v1/cluster/recovery-key/rehearsal",
            "/v1/tokens/{id}/keep",
        ];
        let is_read = method == "GET"
            || path.ends_with("previews")
            || unrecorded.contains(&path)
            || (method, path) == ("POST", "/v1/backend/connection");
        assert_eq!(new.is_empty(), is_read, "{method} {path}: {new:?} for {answer}");
        let Some(first) = new.last() else { continue };
        let operation = match &*operations[&(method.to_owned(), path.to_owned())] {
            // Some actions have two routes.
            "place_order_by_key" => "place_order".to_owned(),
            "withdraw_order" => "cancel_order".to_owned(),
            // These operations are recorded under the name of another action.
            "set_maintenance" => "transfer_leadership".to_owned(),
            "replace_replica" | "set_address" => "join_cluster".to_owned(),
            name => name.to_owned(),
        };
        assert_eq!(first["action"], operation, "{method} {path}");
        let object = path.trim_start_matches("/v1/").replace("{id}", id_in(path));
        // For a request that marks a menu item as sold out, the audit record's `object` comes from the request body, not from the path.
        let object =
            if ["/v1/menu/sold-out", "/v1/menu/available"].contains(&path) { "recipes/7".to_owned() } else { object };
        let named = first["object"].as_str().unwrap();
        // The record's `object` must be a prefix of the request path, or vice versa. If the action creates an object, the record contains
        // the path followed by the new ID. For actions on the kitchen or the cluster, the record contains only the first part of the path.
        assert!(object.starts_with(named) || named.starts_with(&object), "{method} {path}: {first}");
        let decides = ["/decision", "/remake", "/write-off"].iter().any(|end| path.ends_with(end));
        let (actor, reason) = if decides { ("admin: ann", "seen") } else { ("admin: jürgen", "a walk") };
        assert_eq!((&first["actor"], &first["reason"]), (&actor.into(), &reason.into()), "{method} {path}");
        assert_eq!(first["role"], "admin");
        known = new[0]["number"].as_u64().unwrap();
        changes += 1;
    }
    assert!(changes >= 24, "only {changes} requests were recorded");
    let all = call(&router, "GET", "/v1/audit?limit=500", None).await.to_string();
    assert_eq!(secrets.len(), 3);
    assert!(!secrets.iter().any(|secret| all.contains(secret)));
}

async fn audit(kitchen: &Kitchen, query: &str) -> Vec<Value> {
    let page = kitchen.get(&format!("/v1/audit{query}")).await.expect(StatusCode::OK);
    page["items"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn record_contains_outcome_and_changed_values() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("a").await;
    kitchen.put("/v1/orders/a", json!({ "items": ["margherita"] })).await.expect(StatusCode::OK);
    kitchen.put("/v1/orders/b", json!({ "items": ["nothing"] })).await.problem(422, "unknown-recipe");
    let mut settings = kitchen.get("/v1/kitchen/settings").await.expect(StatusCode::OK);
    let before = settings["promise_ms"].clone();
    settings["promise_ms"] = 1_200_000.into();
    kitchen.put("/v1/kitchen/settings", settings).await.expect(StatusCode::OK);
    kitchen.post("/v1/kitchen/hold", json!({ "zone": "line-2", "actor": "ann", "reason": "smoke" })).await;
    let records = audit(&kitchen, "?limit=5").await;
    let of = |name: &str| records.iter().rev().map(|r| r[name].clone()).collect::<Vec<_>>();
    assert_eq!(of("object"), ["orders/a", "orders/a", "orders/b", "kitchen/settings", "kitchen"]);
    assert_eq!(of("outcome"), ["done", "unchanged", "refused", "done", "done"]);
    let change = format!("promise_ms: {before} → 1200000");
    assert_eq!(of("detail"), ["margherita", "margherita", "nothing", &change, "zone line-2"]);
    assert!(records[2]["refusal"].as_str().unwrap().contains("not on the menu"), "{}", records[2]);
    assert_eq!((&records[0]["actor"], &records[0]["reason"]), (&"ann".into(), &"smoke".into()));
    assert_eq!(
        (&records[0]["role"], &records[1]["actor"]),
        (&Value::Null, &"api".into()),
        "without a token, the caller has no role, and its name is not verified"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_can_be_filtered_and_paged() {
    let kitchen = Kitchen::without_menu(1).await;
    for n in 0..7 {
        let actor = if n % 2 == 0 { "ann" } else { "bob: the cook" };
        kitchen.post("/v1/kitchen/hold", json!({ "zone": format!("z{n}"), "actor": actor })).await;
    }
    kitchen.post("/v1/kitchen/drain", json!({ "actor": "ann" })).await.expect(StatusCode::OK);
    assert_eq!(audit(&kitchen, "?actor=ann").await.len(), 5);
    assert_eq!(audit(&kitchen, "?actor=bob").await.len(), 3, "the filter must match the name before the colon");
    assert_eq!(audit(&kitchen, "?actor=bob:%20the%20cook&outcome=done").await.len(), 3);
    assert_eq!(audit(&kitchen, "?action=drain_kitchen&object=kitchen").await.len(), 1);
    assert_eq!(audit(&kitchen, "?outcome=refused").await.len(), 0);
    assert_eq!(audit(&kitchen, "?from=2020-01-01").await.len(), 8);
    assert_eq!(audit(&kitchen, "?to=2020-01-01").await.len(), 0);
    assert_eq!(audit(&kitchen, "?from=2100-01-01").await.len(), 0);
    kitchen.get("/v1/audit?limit=0").await.problem(400, "bad-query");
    kitchen.get("/v1/audit?from=yesterday").await.problem(400, "bad-query");
    let (mut seen, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = kitchen.get(&format!("/v1/audit?limit=3{cursor}")).await.expect(StatusCode::OK);
        seen.extend(page["items"].as_array().unwrap().iter().map(|r| r["number"].as_u64().unwrap()));
        let Some(next) = page["next"].as_u64() else { break };
        cursor = format!("&cursor={next}");
    }
    assert_eq!(seen, [8, 7, 6, 5, 4, 3, 2, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_survive_loss_of_leader() {
    let mut kitchen = Kitchen::without_menu(3).await;
    let (leader, follower) = (kitchen.leader().await, kitchen.follower().await);
    let held = json!({ "actor": "ann", "reason": "smoke" });
    ask(Method::POST, kitchen.url(follower, "/v1/kitchen/hold"), Some(held)).await.expect(StatusCode::OK);
    let before = ask(Method::GET, kitchen.url(leader, "/v1/audit"), None).await.expect(StatusCode::OK);
    kitchen.stop(leader).await;
    kitchen.leader().await;
    assert_eq!(kitchen.get("/v1/audit").await.expect(StatusCode::OK), before);
    assert_eq!(before["items"][0]["reason"], "smoke");
}
