use axum::http::{HeaderMap, Request};
use serde_json::json;
use tower::ServiceExt;

use super::super::scenario;
use super::super::tests::exports::write_export;
use super::super::tests::{parsed, write_recorded_days};
use super::*;

async fn open(words: &[&str]) -> Router {
    let args = parsed(&[words, &["--serve"]].concat()).unwrap();
    let scenario = scenario(&args).await.unwrap();
    router(Planner::new(args, scenario).unwrap())
}

async fn send(router: &Router, request: Request<Body>) -> (u16, HeaderMap, String) {
    let (head, body) = router.clone().oneshot(request).await.unwrap().into_parts();
    let text = String::from_utf8(axum::body::to_bytes(body, usize::MAX).await.unwrap().to_vec()).unwrap();
    (head.status.as_u16(), head.headers, text)
}

fn get_from(host: &str, path: &str) -> Request<Body> {
    Request::get(path).header("host", host).body(Body::empty()).unwrap()
}

/// Returns a request to simulate the layout 1/1/1. The given field of the request body is set to `value`.
fn ask(kind: &str, field: &str, value: Value) -> Request<Body> {
    let line = json!({ "prep": 1, "oven": 1, "finish": 1 });
    let mut body = json!({ "demand_percent": 100, "today": line, "planned": line });
    body[field] = value;
    let request = Request::post("/compare").header("host", "localhost").header("content-type", kind);
    request.body(body.to_string().into()).unwrap()
}

async fn read_answer(router: &Router, field: &str, value: Value) -> Value {
    let (_, _, text) = send(router, ask("application/json", field, value)).await;
    serde_json::from_str(text.lines().last().unwrap()).unwrap()
}

#[tokio::test]
async fn page_defaults_to_last_friday_and_replays_other_days() {
    let dir = tempfile::tempdir().unwrap();
    let router = open(&["--replay", &write_recorded_days(dir.path()), "--line", "1/1/1", "--promise", "15"]).await;
    let setup: Value = serde_json::from_str(&send(&router, get_from("127.0.0.1:1", "/setup")).await.2).unwrap();
    assert_eq!(setup["day"], "2020-07-24");
    assert_eq!(setup["days"][0], json!({ "day": "2020-07-25", "orders": 1 }));
    let friday = read_answer(&router, "day", json!("2020-07-24")).await;
    let verdict = &friday["comparison"]["verdict"];
    assert_eq!((&verdict["advice"], &verdict["choice"]), (&json!("buy"), &json!(2)));
    assert!(friday["picture"].as_str().unwrap().contains("Buy the second oven"));
    let saturday = read_answer(&router, "day", json!("2020-07-25")).await;
    assert_eq!(saturday["comparison"]["verdict"]["advice"], "keep");
    assert_eq!(read_answer(&router, "day", json!("2020-01-01")).await["error"], "failed");
}

#[tokio::test]
async fn wrong_host_or_content_type_is_rejected_and_files_have_content_security_policy() {
    let router = open(&[]).await;
    assert_eq!(send(&router, get_from("evil.example:7490", "/setup")).await.0, 421);
    for (path, _) in brigade_web::page::list_files(Some(PLANNER)) {
        assert_eq!(send(&router, get_from("evil.example:7490", &path)).await.0, 421, "{path}");
        let (status, headers, _) = send(&router, get_from("localhost:7490", &path)).await;
        assert!(status == 200 && headers.contains_key("content-security-policy"), "{path}");
    }
    assert_eq!(send(&router, ask("text/plain", "day", Value::Null)).await.0, 415);
}

#[tokio::test]
async fn requests_over_limits_are_rejected_before_simulating() {
    let router = open(&["--rate", "2000"]).await;
    let invalid = [
        ("planned", json!({ "prep": 1, "oven": 25, "finish": 1 })),
        ("today", json!({ "prep": 0, "oven": 1, "finish": 1 })),
        ("demand_percent", json!(100_000)),
        ("prices", json!({ "oven": -1 })),
    ];
    for (field, value) in invalid {
        assert_eq!(send(&router, ask("application/json", field, value)).await.0, 422, "{field}");
    }
    let answer = read_answer(&router, "day", Value::Null).await;
    assert_eq!(answer, json!({ "error": "too_large", "detail": "the page simulates at most 3000 pizzas" }));
}

#[tokio::test]
async fn page_lists_days_of_export_and_shows_changes_to_menu() {
    let dir = tempfile::tempdir().unwrap();
    let router = open(&["--orders", &write_export(dir.path()), "--line", "1/1c150:45:30/1"]).await;
    let setup: Value = serde_json::from_str(&send(&router, get_from("127.0.0.1:1", "/setup")).await.2).unwrap();
    assert_eq!(
        (&setup["day"], &setup["days"][1]),
        (&json!("2020-07-25"), &json!({ "day": "2020-07-24", "orders": 4 }))
    );
    let notes = read_answer(&router, "day", json!("2020-07-24")).await["notes"].to_string();
    assert!(notes.contains("Friday 2020-07-24 has 4 orders") && notes.contains("changes the menu"), "{notes}");
}
