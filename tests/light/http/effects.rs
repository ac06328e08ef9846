//! Tests which resources each role can change. The tests send a valid request to every route, and compare the kitchen's resources before
//! and after the requests.

use std::collections::{BTreeMap, BTreeSet};

use brigade_controller::config::{InForce, StoredConfig};
use brigade_controller::http::access::RULES;
use brigade_controller::http::{Api, Sources};
use brigade_kitchen::Role;
use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use crate::http::audit::{body, call_as, id_in};
use crate::http::doors::{ADMIN, add, closed};
use crate::http::support::{Kitchen, allow_polling, sources};

/// Mutable resources and their GET paths.
const RESOURCES: [(&str, &str); 5] = [
    ("orders", "/v1/orders"),
    ("recipes", "/v1/recipes"),
    ("settings", "/v1/kitchen/settings"),
    ("holds", "/v1/kitchen"),
    ("tokens", "/v1/tokens"),
];

/// Returns a message from the main backend. The message assigns an order and changes a setting.
fn exchange(role: Role) -> Value {
    let order = json!({ "order": format!("for-{role}"), "assignment": 1, "items": ["margherita"], "priority": 0, "promise_ms": 60_000 });
    let configuration = json!({ "version": 1, "recipes": {}, "settings": { "promise_ms": 7_000_000 } });
    json!({ "v": 1, "as_of": 0, "lease_ms": 1_000, "acknowledged": 0, "assignments": [order], "configuration": configuration })
}

/// Sends a request to every route as a caller with the given role. Returns the resources that have changed.
async fn resources_changed_by(role: Role, in_force: InForce) -> BTreeSet<&'static str> {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let stop = CancellationToken::new();
    stop.cancel();
    let router = Api::router(Sources { access: closed(), in_force, ..sources(&kitchen.members[&1].node, &stop) });
    let token = add(&kitchen, "who", role.as_str()).await;
    let margherita = body("PUT", "/v1/recipes/{id}", &Value::Null);
    call_as(&router, ADMIN, "PUT", "/v1/recipes/margherita", Some(margherita)).await;
    let mut settings = call_as(&router, ADMIN, "GET", "/v1/kitchen/settings", None).await;
    let read_resources = async || {
        let mut seen = BTreeMap::new();
        for (resource, path) in RESOURCES {
            let mut view = call_as(&router, ADMIN, "GET", path, None).await;
            if resource == "holds" {
                view = json!([view["held_zones"], view["draining"]]);
            }
            // Compare tokens by name only, because the last-used time changes with each request.
            let names =
                view["items"].as_array().map(|items| items.iter().map(|i| i["name"].clone()).collect::<Value>());
            seen.insert(resource, if resource == "tokens" { names.unwrap_or_default() } else { view });
        }
        seen
    };
    settings["promise_ms"] = 1_234_000.into();
    let before = read_resources().await;
    // Skip routes that undo the changes made by other routes.
    let is_undo = |path: &str| ["/v1/kitchen/undrain", "/v1/kitchen/resume", "/v1/tokens/{id}"].contains(&path);
    let rules = RULES.iter().filter(|(method, path, _)| (*method, *path) != ("DELETE", "/v1/recipes/{id}"));
    for (method, path, _) in rules.filter(|(method, path, _)| *method != "GET" && !is_undo(path)) {
        let sent = if *path == "/v1/backend/exchange" { exchange(role) } else { body(method, path, &settings) };
        call_as(&router, &token, method, &path.replace("{id}", id_in(path)), Some(sent)).await;
    }
    let after = read_resources().await;
    RESOURCES.iter().map(|(resource, _)| *resource).filter(|resource| before[resource] != after[resource]).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_role_can_change_only_permitted_resources() {
    let expected: [(Role, &[&str]); 5] = [
        (Role::Viewer, &[]),
        (Role::Operator, &["orders", "holds"]),
        (Role::Shop, &["orders"]),
        (Role::Backend, &["orders"]),
        (Role::Admin, &["orders", "recipes", "settings", "holds"]),
    ];
    assert_eq!(expected.len(), Role::ALL.len());
    for (role, resources) in expected {
        assert_eq!(
            resources_changed_by(role, allow_polling(false)).await,
            resources.iter().copied().collect(),
            "{role}"
        );
    }
    assert_eq!(
        resources_changed_by(Role::Backend, InForce::new(StoredConfig::default())).await,
        BTreeSet::new(),
        "without poll mode, the backend role must not change anything"
    );
    assert_eq!(resources_changed_by(Role::Backend, allow_polling(true)).await, BTreeSet::from(["orders", "settings"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backend_exchange_is_refused_if_polling_is_disabled() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let stop = CancellationToken::new();
    let in_force = InForce::new(StoredConfig::default());
    let router = Api::router(Sources { access: closed(), in_force, ..sources(&kitchen.members[&1].node, &stop) });
    for method in ["GET", "PUT"] {
        let refused = call_as(&router, ADMIN, method, "/v1/backend/exchange", Some(exchange(Role::Admin))).await;
        assert_eq!(refused["type"], "urn:brigade:problem:not-polled", "{refused}");
        assert_eq!(refused["status"], StatusCode::FORBIDDEN.as_u16());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exchange_rejects_impossible_versions_and_acknowledgements() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let stop = CancellationToken::new();
    let router = Api::router(Sources { access: closed(), ..sources(&kitchen.members[&1].node, &stop) });
    for field in ["/acknowledged", "/configuration/version"] {
        let mut sent = exchange(Role::Admin);
        *sent.pointer_mut(field).expect("the field exists") = json!(1_000_000);
        let refused = call_as(&router, ADMIN, "PUT", "/v1/backend/exchange", Some(sent)).await;
        assert!(refused["detail"].as_str().is_some_and(|text| text.contains("is 1000000")), "{field}: {refused}");
    }
}
