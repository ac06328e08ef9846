//! Tests the API's CORS rules: only web pages served by replicas of the same kitchen may use the API.

use reqwest::{Method, StatusCode};
use serde_json::json;

use crate::http::doors::{ADMIN, closed};
use crate::http::support::{Kitchen, client, send};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn page_served_by_another_replica_can_read_and_post() {
    let kitchen = Kitchen::without_menu(3).await;
    let origin = kitchen.url(2, "");
    let from = |request: reqwest::RequestBuilder| send(request.header("origin", &origin));
    for path in ["/v1/kitchen", "/readyz", "/v1/devices/robot1"] {
        let answer = from(client().get(kitchen.url(1, path))).await;
        assert_eq!(answer.header("access-control-allow-origin"), origin, "{path}");
        assert!(answer.header("access-control-expose-headers").contains("brigade-index"));
    }
    let asks = client().request(Method::OPTIONS, kitchen.url(1, "/v1/kitchen/drain"));
    let asks =
        asks.header("access-control-request-method", "POST").header("access-control-request-headers", "content-type");
    let allowed = from(asks).await;
    assert_eq!(allowed.status, StatusCode::NO_CONTENT, "{}", allowed.text);
    assert_eq!(allowed.header("access-control-allow-methods"), "GET, POST, PUT, PATCH, DELETE");
    assert_eq!(allowed.header("access-control-allow-headers"), "authorization, content-type, brigade-actor");
    // The page can also send its request to a follower, which forwards it to the leader.
    let follower = kitchen.follower().await;
    let drained =
        from(client().post(kitchen.url(follower, "/v1/kitchen/drain")).json(&json!({ "actor": "ann" }))).await;
    assert_eq!(drained.header("access-control-allow-origin").is_empty(), follower == 2);
    assert_eq!(drained.expect(StatusCode::OK)["draining"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foreign_origin_cannot_read_or_write() {
    let kitchen = Kitchen::without_menu(1).await;
    for origin in ["http://elsewhere.example", "null", "https://127.0.0.1", "file://"] {
        let from = |request: reqwest::RequestBuilder| send(request.header("origin", origin));
        let read = from(client().get(kitchen.url(1, "/v1/kitchen"))).await;
        assert!(!read.headers.contains_key("access-control-allow-origin"), "{origin}");
        let asks = client().request(Method::OPTIONS, kitchen.url(1, "/v1/kitchen/drain"));
        let asks = from(asks.header("access-control-request-method", "POST")).await;
        assert!(!asks.headers.contains_key("access-control-allow-origin"), "{origin}");
        // Browsers submit forms without a preflight request, so the server must reject the POST itself.
        from(client().post(kitchen.url(1, "/v1/kitchen/drain"))).await.problem(403, "foreign-origin");
    }
    assert_eq!(kitchen.get("/v1/kitchen").await.expect(StatusCode::OK)["draining"], false);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn same_origin_request_with_token_works_under_any_host_name() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let own = client().post(kitchen.url(1, "/v1/kitchen/drain")).header("origin", "http://k1.local:7400");
    send(own.header("host", "k1.local:7400").bearer_auth(ADMIN)).await.expect(StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dns_rebinding_is_blocked_when_tokens_are_not_required() {
    let kitchen = Kitchen::without_menu(1).await;
    let read = |host| send(client().get(kitchen.url(1, "/v1/kitchen")).header("host", host));
    for host in ["evil.example:7400", "127.0.0.1.evil.example", "localhost.evil.example"] {
        read(host).await.problem(403, "foreign-origin");
        let write = client().post(kitchen.url(1, "/v1/kitchen/drain")).header("origin", format!("http://{host}"));
        send(write.header("host", host)).await.problem(403, "foreign-origin");
    }
    for host in ["localhost:7400", "[::1]:7400"] {
        assert_eq!(read(host).await.expect(StatusCode::OK)["draining"], false);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn web_page_cannot_use_raft_port() {
    let kitchen = Kitchen::without_menu(1).await;
    let url = format!("http://{}/raft/vote", kitchen.members[&1].node.peers()[&1].peer);
    let request = client().post(url).header("x-brigade-cluster", "test").header("x-brigade-to", "1");
    let response = request.header("origin", "http://evil.example").send().await.unwrap();
    assert_eq!(response.status(), StatusCode::FORBIDDEN);
    assert!(!response.headers().contains_key("x-brigade-disk"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unauthenticated_responses_do_not_leak_cluster_details() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    for path in ["/", "/livez", "/readyz", "/v1/kitchen"] {
        let headers = format!("{:?}", kitchen.get(path).await.headers);
        assert!(!headers.contains("brigade-") && !headers.contains("127.0.0.1"), "{path}: {headers}");
    }
}
