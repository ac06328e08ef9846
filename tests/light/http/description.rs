//! Tests the OpenAPI document. It must match the golden file, and list exactly the routes that the API serves. Every response in this test
//! suite must also conform to it: `support::send` calls `check_answer` for each response.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use brigade_testkit::described;
use reqwest::{Method, StatusCode};
use serde_json::json;

use described::{Description, Got, operations};

use crate::http::support::{Answer, Kitchen, ask, client, send};

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/openapi.json");

fn description() -> &'static Description {
    static READ: OnceLock<Description> = OnceLock::new();
    READ.get_or_init(|| Description::read(GOLDEN))
}

/// Asserts that a response matches the OpenAPI document.
#[track_caller]
pub fn check_answer(method: &str, path: &str, answer: &Answer) {
    let got = Got { status: answer.status.as_u16(), headers: &answer.headers, text: &answer.text };
    description().check(method, path, &got);
}

#[test]
fn openapi_document_matches_golden_file() {
    described::is_golden(&brigade_controller::http::describe_api(), GOLDEN);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn openapi_route_serves_golden_file() {
    let kitchen = Kitchen::without_menu(1).await;
    let answer = client().get(kitchen.url(1, "/openapi.json")).send().await.unwrap();
    assert_eq!(answer.headers()["content-type"], "application/json");
    assert!(answer.text().await.unwrap() == include_str!("../../golden/openapi.json"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn documented_routes_exist_and_reject_other_methods() {
    let kitchen = Kitchen::without_menu(1).await;
    let document = &description().document;
    let described: BTreeSet<(String, String)> = operations(document).into_iter().map(|(p, m, _)| (p, m)).collect();
    assert!(described.len() >= 55, "{described:?}");
    for path in document["paths"].as_object().unwrap().keys() {
        let asked = path.replace("{id}", "7.0.0");
        for method in [Method::GET, Method::PUT, Method::POST, Method::DELETE, Method::PATCH] {
            // Poll instead of streaming, because a stream would never end.
            let query = if path == "/v1/events" && method == Method::GET { "?wait=0" } else { "" };
            let is_described = described.contains(&(path.clone(), method.as_str().to_lowercase()));
            let answer = ask(method.clone(), kitchen.url(1, &format!("{asked}{query}")), Some(json!([]))).await;
            assert_eq!(
                answer.status == StatusCode::METHOD_NOT_ALLOWED,
                !is_described,
                "{method} {path}: {}",
                answer.text
            );
            assert!(
                answer.status != StatusCode::NOT_FOUND || !answer.text.contains(":unknown-route"),
                "{method} {path}"
            );
        }
    }
}

/// Routes must be added with `OpenApiRouter::routes`, which also adds them to the OpenAPI document.
#[test]
fn all_routes_are_added_to_openapi_document() {
    let routers = [
        ("crates/controller/src/http/mod.rs", include_str!("../../../crates/controller/src/http/mod.rs")),
        (
            "crates/controller/src/http/routes/page.rs",
            include_str!("../../../crates/controller/src/http/routes/page.rs"),
        ),
    ];
    for (name, text) in routers {
        for undescribed in [".route(", ".route_service(", ".nest("] {
            assert!(!text.contains(undescribed), "{name} contains `{undescribed}`");
        }
    }
}

#[test]
fn operations_and_examples_in_openapi_document_are_valid() {
    described::check_document(&description().document);
}

/// docs/reference/routes.md must mention every route in the OpenAPI document.
#[test]
fn documentation_covers_every_route() {
    let docs = include_str!("../../../docs/reference/routes.md");
    for (path, method, _) in operations(&description().document) {
        let route = format!("`{} {path}`", method.to_uppercase());
        assert!(docs.contains(&route), "docs/reference/routes.md does not mention {route}: run scripts/reference");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_that_contradict_openapi_document_are_detected() {
    let kitchen = Kitchen::open(1).await;
    let shown = send(client().get(kitchen.url(1, "/v1/kitchen"))).await;
    let is_rejected = |method: &str, path: &str, answer: &Answer| {
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| check_answer(method, path, answer))).is_err()
    };
    assert!(!is_rejected("GET", "/v1/kitchen", &shown));
    assert!(is_rejected("GET", "/v1/statistics", &shown), "wrong body");
    assert!(is_rejected("GET", "/v1/nothing", &shown), "undescribed path");
    assert!(is_rejected("PATCH", "/v1/kitchen", &shown), "undescribed method");
    let other = |change: fn(&mut Answer)| {
        let mut answer = Answer { status: shown.status, headers: shown.headers.clone(), text: shown.text.clone() };
        change(&mut answer);
        answer
    };
    assert!(is_rejected("GET", "/v1/kitchen", &other(|a| a.status = StatusCode::ACCEPTED)), "undescribed status");
    let mut refused = Kitchen::with_access(1, crate::http::doors::closed()).await.get("/v1/kitchen").await;
    refused.headers.remove("www-authenticate");
    assert!(is_rejected("GET", "/v1/kitchen", &refused), "missing header");
    assert!(
        is_rejected("GET", "/v1/kitchen", &other(|a| a.text = a.text.replace("\"open_orders\"", "\"open\""))),
        "missing member"
    );
}
