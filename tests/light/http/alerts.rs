//! Tests the list of problems, and what a receiver of alerts gets and may answer.

use axum::extract::Request;
use brigade_kitchen::webhooks::{Endpoint, Secret, Webhook};
use brigade_testkit::receiver::allow_loopback;
use brigade_web::webhook::Sender;
use brigade_web::webhook::alerts::{Alert, describe_failures};
use reqwest::StatusCode;
use serde_json::json;
use tokio::sync::mpsc;

use crate::http::site::Site;

/// Sends a test to a server that answers 200 with `answer`. Returns the failure, and the request's path, two headers and body.
async fn send_test(url_end: &str, answer: &'static str) -> (Option<String>, [String; 4]) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}{url_end}", listener.local_addr().unwrap());
    let (sender, mut requests) = mpsc::unbounded_channel();
    let handle = async move |request: Request| {
        let [kind, priority] =
            ["content-type", "x-priority"].map(|name| request.headers()[name].to_str().unwrap().to_owned());
        let path = request.uri().to_string();
        let body = axum::body::to_bytes(request.into_body(), 1 << 20).await.unwrap();
        sender.send([path, kind, priority, String::from_utf8_lossy(&body).into_owned()]).unwrap();
        answer
    };
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(handle)).into_future());
    let webhook = Webhook { id: "w".into(), url, shop: Some("#alerts".into()), secret: Secret([7; 32]) };
    let failures = brigade_web::webhook::alerts::list_failures(
        &Alert::test("k1")
            .try_once(&Sender::new(allow_loopback()).unwrap(), vec![(webhook, Endpoint::default())])
            .await,
    );
    (describe_failures(&failures), requests.recv().await.unwrap())
}

#[tokio::test]
async fn call_to_unknown_check_fails_although_its_status_is_200() {
    assert_eq!(send_test("/uuid", "OK").await.0, None);
    assert_eq!(send_test("/uuid", "OK (not found)").await.0.unwrap(), "webhook w failed: 200 OK: OK (not found)");
}

#[tokio::test]
async fn service_in_url_chooses_the_body_and_is_not_sent() {
    let text = "k1: This is a test. Alerts from k1 reach you.";
    assert_eq!(send_test("/topic#service=ntfy", "").await.1, ["/topic", "text/plain; charset=utf-8", "urgent", text]);
    assert_eq!(send_test("/hook?thread_id=7#service=discord", "").await.1[0], "/hook?thread_id=7&wait=true");
    assert_eq!(send_test("/api/webhooks/1/k#service=discord", "").await.1[0], "/api/v10/webhooks/1/k?wait=true");
    let [_, _, _, plain] = send_test("/hook#top", "").await.1;
    let plain: serde_json::Value = plain.parse().unwrap();
    assert_eq!([&plain["type"], &plain["text"], &plain["data"]["kitchen"]], ["kitchen.test", text, "k1"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn service_must_be_known_and_needs_a_webhook_for_alerts() {
    let site = Site::open().await;
    // This replica does not send webhooks, so the URL is never contacted.
    for (service, shop, status) in [("slak", "#alerts", 422), ("slack", "#heartbeat", 422), ("slack", "#alerts", 201)] {
        let body = json!({ "url": format!("https://192.0.43.8/#service={service}"), "shop": shop });
        assert_eq!(site.root.ask("PUT", "/v1/webhooks/w", body).await.status, status, "{service} {shop}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn problem_is_listed_with_its_start_and_its_cure_until_it_ends() {
    let site = Site::open().await;
    let find = async || {
        let health = site.root.read("/v1/problems").await;
        assert_eq!(health["nodes"][0]["state"], "leader");
        health["problems"].as_array().unwrap().iter().find(|problem| problem["cause"] == "draining").cloned()
    };
    site.root.post("/v1/kitchen/drain", json!({ "reason": "test" })).await.expect(StatusCode::OK);
    let problem = find().await.unwrap();
    assert!(problem["cure"]["text"].as_str().unwrap().contains("undrain"), "{problem}");
    assert_eq!(find().await.unwrap()["since"], problem["since"]);
    site.root.post("/v1/kitchen/undrain", json!({ "reason": "test" })).await.expect(StatusCode::OK);
    assert_eq!(find().await, None);
}
