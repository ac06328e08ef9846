//! Tests that one client can't use up a replica's connections, event streams or memory.

use std::net::SocketAddr;
use std::time::Duration;

use brigade_controller::http::{Api, Limits, Sources, serve};
use futures::{StreamExt, stream};
use reqwest::StatusCode;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::http::doors::{ADMIN, closed};
use crate::http::support::{Kitchen, client, send, sources};

const PATIENCE: Duration = Duration::from_secs(30);
const CONNECTIONS_MAX: usize = 16;

async fn add_viewer(kitchen: &Kitchen) -> String {
    let request = client().post(kitchen.url(1, "/v1/tokens")).bearer_auth(ADMIN).header("idempotency-key", "wall");
    let added = send(request.json(&json!({ "name": "wall", "role": "viewer" }))).await.expect(StatusCode::CREATED);
    added["token"].as_str().unwrap().to_owned()
}

/// Starts an API with a low connection limit. No connection times out during a test.
async fn serve_small_api(kitchen: &Kitchen, stop: &CancellationToken) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let router = Api::router(Sources { access: closed(), ..sources(&kitchen.members[&1].node, stop) });
    let limits = Limits {
        header_read: 100 * PATIENCE,
        connections_max: CONNECTIONS_MAX,
        stop: Duration::ZERO,
        ..Limits::default()
    };
    tokio::spawn(serve(listener, router, limits, stop.clone()));
    address
}

/// Sends a request on a connection, and waits for the response.
async fn assert_served(connection: &mut TcpStream, token: &str) {
    let request = format!("HEAD /v1/access HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {token}\r\n\r\n");
    connection.write_all(request.as_bytes()).await.unwrap();
    let mut response = Vec::new();
    while !response.ends_with(b"\r\n\r\n") {
        let byte = timeout(PATIENCE, connection.read_u8()).await.expect("the server responds");
        response.push(byte.expect("the connection is open"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_with_many_connections_does_not_lock_out_existing_or_new_callers() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let viewer = add_viewer(&kitchen).await;
    for token in [None, Some("invalid"), Some(viewer.as_str())] {
        let stop = CancellationToken::new();
        let address = serve_small_api(&kitchen, &stop).await;
        let mut old = TcpStream::connect(address).await.unwrap();
        assert_served(&mut old, ADMIN).await;
        let mut hoard = Vec::new();
        for _ in 0..3 * CONNECTIONS_MAX {
            let mut connection = TcpStream::connect(address).await.unwrap();
            if let Some(token) = token {
                assert_served(&mut connection, token).await;
            }
            hoard.push(connection);
        }
        assert_served(&mut TcpStream::connect(address).await.unwrap(), ADMIN).await;
        assert_served(&mut old, ADMIN).await;
        assert!(timeout(PATIENCE, hoard[0].read_u8()).await.expect("the oldest connection is closed").is_err());
        stop.cancel();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_connections_from_another_address_do_not_evict_slow_caller() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let stop = CancellationToken::new();
    let address = serve_small_api(&kitchen, &stop).await;
    let mut slow = TcpStream::connect(address).await.unwrap();
    let mut hoard = Vec::new();
    for _ in 0..3 * CONNECTIONS_MAX {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
        hoard.push(socket.connect(address).await.unwrap());
    }
    assert_served(hoard.last_mut().unwrap(), "invalid").await;
    assert_served(&mut slow, ADMIN).await;
    stop.cancel();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn token_gets_only_its_share_of_streams_and_polls() {
    let kitchen = Kitchen::with_access(1, closed()).await;
    let (viewer, http) = (add_viewer(&kitchen).await, client());
    let get = |path: &str, token: &str| http.get(kitchen.url(1, path)).bearer_auth(token);
    let mut streams = Vec::new();
    for _ in 0..256 {
        streams.push(get("/v1/events", ADMIN).send().await.unwrap().error_for_status().unwrap());
    }
    for path in ["/v1/events?wait=1", "/v1/backend/exchange?wait_ms=1000", "/v1/events"] {
        send(get(path, ADMIN)).await.problem(429, "too-many-requests");
    }
    assert_eq!(get("/v1/events", &viewer).send().await.unwrap().status(), StatusCode::OK);
    streams.pop();
    let freed = async { while send(get("/v1/events?wait=0", ADMIN)).await.status != StatusCode::OK {} };
    timeout(PATIENCE, freed).await.expect("a closed stream no longer counts towards the limit");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfinished_bodies_are_refused_and_keep_no_request_out() {
    let kitchen = Kitchen::open(1).await;
    let mut stalled = tokio::task::JoinSet::new();
    for _ in 0..40 {
        let chunk = stream::iter([Ok::<_, std::io::Error>(vec![b' '; 1_000_000])]);
        stalled.spawn(
            client()
                .put(kitchen.url(1, "/v1/recipes/slow"))
                .body(reqwest::Body::wrap_stream(chunk.chain(stream::pending())))
                .send(),
        );
    }
    let refused = stalled.join_next().await.unwrap().unwrap().unwrap();
    assert_eq!(refused.status(), 503);
    assert!(refused.headers().contains_key("retry-after"));
    assert!(refused.headers().contains_key("brigade-not-applied"));
    for (id, padding) in [("small", 0), ("large", 900_000)] {
        let request =
            client().put(kitchen.url(1, &format!("/v1/orders/{id}"))).header("content-type", "application/json");
        send(request.body(format!(r#"{{"items": ["margherita"]}}{}"#, " ".repeat(padding))))
            .await
            .expect(StatusCode::CREATED);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_some_connections_may_have_large_headers() {
    let kitchen = Kitchen::open(1).await;
    let ask = async || {
        let mut connection = TcpStream::connect(kitchen.url(1, "").trim_start_matches("http://")).await.unwrap();
        let request = format!("GET /livez HTTP/1.1\r\nhost: localhost\r\ncookie: {}\r\n\r\n", "x".repeat(12_000));
        connection.write_all(request.as_bytes()).await.unwrap();
        let mut status = [0; 12];
        timeout(PATIENCE, connection.read_exact(&mut status)).await.expect("the server responds").unwrap();
        (status, connection)
    };
    let mut hoard = Vec::new();
    for _ in 0..128 {
        let (status, connection) = ask().await;
        assert_eq!(&status, b"HTTP/1.1 200");
        hoard.push(connection);
    }
    assert_eq!(&ask().await.0, b"HTTP/1.1 503");
    let order = client().put(kitchen.url(1, "/v1/orders/a")).header("content-type", "application/json");
    send(order.body(format!(r#"{{"items": ["margherita"]}}{}"#, " ".repeat(100_000))))
        .await
        .expect(StatusCode::CREATED);
    drop(hoard);
    timeout(PATIENCE, async { while &ask().await.0 != b"HTTP/1.1 200" {} }).await.expect("the permits return");
}
