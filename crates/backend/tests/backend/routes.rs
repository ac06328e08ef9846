//! Tests the OpenAPI description: every route that it lists exists, and requires a token unless it is marked as public.

use std::sync::OnceLock;

use described::{Description, Got};
use reqwest::{Method, StatusCode};
use serde_json::Value;

use super::support::{Kind, Site, plain};
use brigade_net::tls::Dialer;
pub use brigade_testkit::described;
use brigade_web::ProblemKind;

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/golden/backend_openapi.json");

fn description() -> &'static Description {
    static READ: OnceLock<Description> = OnceLock::new();
    READ.get_or_init(|| Description::read(GOLDEN))
}

/// Checks that a response matches the OpenAPI description.
#[track_caller]
pub fn check_response(method: &str, path: &str, got: &Got) {
    description().check(method, path, got);
}

#[test]
fn openapi_document_matches_golden_file() {
    described::is_golden(&brigade_backend::api::describe_api(), GOLDEN);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn openapi_route_serves_golden_file() {
    let site = Site::open(Kind::Sqlite).await.unwrap();
    let response = plain().get(format!("{}/openapi.json", site.first.url)).send().await.unwrap();
    assert!(response.text().await.unwrap() == include_str!("../../../../tests/golden/backend_openapi.json"));
}

#[test]
fn operations_and_examples_in_openapi_document_are_valid() {
    described::check_document(&description().document);
}

/// Returns the method and path of every operation, with `{id}` filled in, and whether it allows anonymous access.
fn operations(description: &Value) -> Vec<(Method, String, bool)> {
    let mut found = Vec::new();
    for (path, item) in description["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let open = operation["security"] == serde_json::json!([{}]);
            found.push((method.to_uppercase().parse().unwrap(), path.replace("{id}", "x1"), open));
        }
    }
    found
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routes_in_openapi_document_exist_and_require_token() {
    let site = Site::open(Kind::Sqlite).await.unwrap();
    let description = plain().get(format!("{}/openapi.json", site.first.url)).send().await.unwrap();
    let description: Value = description.json().await.unwrap();
    assert_eq!(description["openapi"].as_str().map(|v| &v[..3]), Some("3.1"));
    let mut operations = operations(&description);
    assert!(operations.len() >= 29, "{operations:?}");
    // The open routes come first, because `/readyz` fails after a jump of the clock.
    operations.sort_by_key(|(_, _, open)| !open);
    for (method, path, open) in operations {
        // There are more routes than an address may fail to authenticate at once.
        site.first.ahead_ms.fetch_add(if open { 0 } else { 10_000 }, std::sync::atomic::Ordering::Relaxed);
        let request = Dialer::plain()
            .http()
            .build()
            .expect("the client can be built")
            .request(method.clone(), format!("{}{path}", site.first.url));
        let response = request.header("content-type", "application/json").body("{}").send().await.unwrap();
        // Guest routes need a key instead of a token. This request has no key, so they return 400.
        let without_token = if path.starts_with("/guest/") { StatusCode::BAD_REQUEST } else { StatusCode::OK };
        let expected = if open { without_token } else { StatusCode::UNAUTHORIZED };
        assert_eq!(response.status(), expected, "{method} {path}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unknown_route_or_method_returns_problem() {
    let site = Site::open(Kind::Sqlite).await.unwrap();
    let (status, body) = site.first.call(&site.first.operator, Method::GET, "/v1/nothing", None).await;
    assert_eq!((status, body["type"].as_str()), (StatusCode::NOT_FOUND, Some("urn:brigade:problem:unknown-route")));
    let (status, body) = site.first.call(&site.first.operator, Method::PATCH, "/v1/orders", None).await;
    assert_eq!((status, body["status"].as_u64()), (StatusCode::METHOD_NOT_ALLOWED, Some(405)));
}

#[test]
fn documentation_lists_every_problem() {
    let docs = include_str!("../../../../docs/reference/backend-errors.md");
    for kind in brigade_backend::api::problems::Kind::ALL {
        let (status, word, _) = kind.spec();
        assert!(
            docs.contains(&format!("| `{word}` | {status} |")),
            "docs/reference/backend-errors.md lacks | `{word}` | {status} |"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_and_kitchen_tokens_can_access_only_their_own_routes() {
    let site = Site::open(Kind::Sqlite).await.unwrap();
    let line = site.first.register("k1").await;
    let body = serde_json::to_value(line.kitchen.request()).unwrap();
    let menu = serde_json::json!({ "revision": 1, "menu": { "dishes": {} } });
    for (method, path, _) in operations(&description().document).into_iter().filter(|(_, _, open)| !open) {
        let is_menu = method == Method::PUT && path == "/v1/kitchens/x1/menu";
        let body = path.ends_with("/exchange").then_some(&body).or(is_menu.then_some(&menu));
        assert_eq!(site.first.call(&line.token, method.clone(), &path, body).await.0, 403, "{method} {path}");
        let is_for_clients =
            ["/v1/orders", "/v1/imports", "/v1/exports", "/v1/quotes"].iter().any(|start| path.starts_with(start))
                || path == "/v1/menu";
        let (status, _) = site.first.call(&site.first.client, method.clone(), &path, body).await;
        let is_for_operators = path.ends_with("/decision") || path.ends_with("/erasure");
        assert_eq!(status != 403, is_for_clients && !is_for_operators, "{method} {path}");
    }
}
