//! Floods a controller process with thousands of concurrent clients that send bad requests, send data very slowly, or stream events. The
//! controller must keep accepting orders, and its memory use must stay bounded. `--nocapture` prints the measurements; see
//! docs/develop/performance.md for sample results from one machine.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use brigade_net::tls::Dialer;
use brigade_testkit::process;
use process::{Kitchen, PATIENCE, wait_for};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

const BAD_REQUESTS: usize = 10_000;
const SLOW_CLIENTS: usize = 1_000;
const FOLLOWERS: usize = 1_000;
/// Interval at which a slow client sends a byte.
const BYTE_EVERY: Duration = Duration::from_millis(200);
/// Interval between orders. The resulting load exceeds that of any real kitchen of this size.
const ORDER_EVERY: Duration = Duration::from_millis(20);
/// Maximum growth in resident memory, in MiB. This allows for hyper's buffers for 1,000 connections, and for memory retained by the
/// allocator.
const EXTRA_MIB_MAX: f64 = 150.0;
/// CPU budget for streaming the events of 100 orders to 1,000 subscribers, in milliseconds. A typical run uses less than half of this. The
/// controller would exceed the budget if it read and encoded the events separately for each subscriber.
const FOLLOWERS_MS_MAX: u64 = 5_000;

/// Returns the resident memory of the controller, in MiB.
fn resident_mib(kitchen: &Kitchen) -> f64 {
    let status =
        std::fs::read_to_string(format!("/proc/{}/status", kitchen.process.id())).expect("the controller is running");
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).expect("the status file contains VmRSS");
    line.trim().trim_end_matches(" kB").parse::<f64>().expect("the value is a number") / 1024.0
}

/// Returns the CPU time that the controller has used so far, in milliseconds.
fn cpu_ms(kitchen: &Kitchen) -> u64 {
    let stat =
        std::fs::read_to_string(format!("/proc/{}/stat", kitchen.process.id())).expect("the controller is running");
    let fields = stat.rsplit(") ").next().expect("the process name is followed by other fields").split(' ');
    // The 14th and 15th fields are utime and stime, in hundredths of a second.
    fields.skip(11).take(2).map(|ticks| ticks.parse::<u64>().expect("the value is a number")).sum::<u64>() * 10
}

fn client() -> reqwest::Client {
    Dialer::plain().http().timeout(Duration::from_secs(30)).build().expect("the HTTP client can be built")
}

/// Response times for accepted orders, in milliseconds, sorted.
struct ResponseTimes(Vec<u64>);

impl ResponseTimes {
    fn ms(&self, percent: usize) -> u64 {
        self.0[(self.0.len() - 1) * percent / 100]
    }
}

impl std::fmt::Display for ResponseTimes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{} orders accepted: p50 {} ms, p95 {} ms, max {} ms",
            self.0.len(),
            self.ms(50),
            self.ms(95),
            self.ms(100)
        )
    }
}

/// Places orders one at a time. The first `at_least` orders are always placed, and more follow for as long as `go_on` is true. Every order
/// must be accepted.
async fn place_orders(api: String, name: &str, at_least: usize, go_on: Arc<AtomicBool>) -> ResponseTimes {
    let (client, mut took) = (client(), Vec::new());
    let mut interval = tokio::time::interval(ORDER_EVERY);
    while took.len() < at_least || go_on.load(Relaxed) {
        interval.tick().await;
        let began = Instant::now();
        let url = format!("{api}/v1/orders/{name}-{}", took.len());
        // If the disk stalls for several seconds, the server responds with 503 and the outcome is unknown. Retry as a real client would,
        // and include the retries in the latency.
        loop {
            let placed =
                client.put(&url).json(&json!({ "items": ["margherita"] })).send().await.expect("the API responds");
            match placed.status().as_u16() {
                200 | 201 => break,
                503 => tokio::time::sleep(ORDER_EVERY).await,
                _ => panic!("{:?}", placed.text().await),
            }
        }
        took.push(began.elapsed().as_millis() as u64);
    }
    took.sort_unstable();
    ResponseTimes(took)
}

/// Sends one of several kinds of bad requests, and checks the response status.
async fn send_bad_request(client: &reqwest::Client, api: &str, n: usize) {
    let put = |path: &str| client.put(format!("{api}{path}")).header("content-type", "application/json");
    let (request, status) = match n % 9 {
        0 => (put("/v1/orders/bad").body("{\"items\": ["), 400),
        1 => (put("/v1/orders/bad").body("{\"items\": 7}"), 422),
        2 => (put("/v1/orders/bad").body("{\"items\": [\"margherita\"], \"prioritty\": 1}"), 422),
        3 => (client.get(format!("{api}/v9/nothing")), 404),
        4 => (client.patch(format!("{api}/v1/orders")), 405),
        5 => (client.put(format!("{api}/v1/orders/bad")).body("{}"), 415),
        6 => (client.get(format!("{api}/v1/orders?limit=-1")), 400),
        7 => (client.get(format!("{api}/v1/events")).header("last-event-id", "yesterday"), 400),
        // Oversized bodies are expensive to send, so use them for only one in nine of the remaining requests.
        _ if n % 81 == 8 => (put("/v1/orders/bad").body(vec![b' '; 2 << 20]), 413),
        _ => (put("/v1/orders/%ff").body("{}"), 400),
    };
    match request.send().await {
        Ok(answer) => assert_eq!(answer.status(), status, "{n}"),
        // The server may close the connection before the client has sent the whole body.
        Err(error) => assert!(status == 413, "{n}: {error:?}"),
    }
}

async fn send_bad_requests(api: String) {
    let next = Arc::new(AtomicU64::new(0));
    let mut workers = JoinSet::new();
    for _ in 0..16 {
        let (api, next, client) = (api.clone(), next.clone(), client());
        workers.spawn(async move {
            loop {
                let n = next.fetch_add(1, Relaxed) as usize;
                if n >= BAD_REQUESTS {
                    return;
                }
                send_bad_request(&client, &api, n).await;
            }
        });
    }
    while let Some(ended) = workers.join_next().await {
        ended.expect("every bad request gets the expected response");
    }
}

/// Sends a partial header or body, then trickles single bytes until the server closes the connection.
async fn send_slowly(address: String, n: usize) {
    let mut socket = TcpStream::connect(address).await.expect("the server accepts the connection");
    let head = "GET /v1/orders HTTP/1.1\r\nhost: localhost\r\nx-slow: ";
    let body = "PUT /v1/orders/slow HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n";
    let body = format!("{body}content-length: 1000000\r\n\r\n{{");
    let begun = match n % 4 {
        0 => head.to_owned(),
        1 => format!("{head}{}", "x".repeat(300_000)),
        2 => body,
        _ => format!("{body}{}", " ".repeat(900_000)),
    };
    let mut tick = tokio::time::interval(BYTE_EVERY);
    let mut rest = [0; 1024];
    if socket.write_all(begun.as_bytes()).await.is_err() {
        return;
    }
    loop {
        tokio::select! {
            _ = tick.tick() => if socket.write_all(b" ").await.is_err() { return },
            read = socket.read(&mut rest) => if !matches!(read, Ok(1..)) { return },
        }
    }
}

#[test]
fn orders_are_accepted_beside_bad_and_slow_clients() {
    let mut kitchen = Kitchen::open().with_devices();
    let (api, address) = (kitchen.api(), kitchen.node.api.clone());
    kitchen.block_on(place_orders(api.clone(), "before", 20, Arc::default()));
    let before = resident_mib(&kitchen);
    let busy = Arc::new(AtomicBool::new(true));
    let (slow, orders, bad) = kitchen.block_on(async {
        let mut slow = JoinSet::new();
        (0..SLOW_CLIENTS).for_each(|n| drop(slow.spawn(send_slowly(address.clone(), n))));
        let orders = tokio::spawn(place_orders(api.clone(), "during", 50, busy.clone()));
        (tokio::spawn(slow.join_all()), orders, tokio::spawn(send_bad_requests(api.clone())))
    });
    let (began, mut took, mut most) = (Instant::now(), None, before);
    // The server times out an incomplete header or body after 15 s, even if bytes are still arriving.
    wait_for("all bad requests to be answered and all slow clients to be disconnected", || {
        most = most.max(resident_mib(&kitchen));
        took = took.or_else(|| bad.is_finished().then(|| began.elapsed()));
        (bad.is_finished() && slow.is_finished()).then_some(())
    });
    busy.store(false, Relaxed);
    let orders = kitchen.block_on(async {
        bad.await.expect("all bad requests are refused");
        orders.await.expect("all orders are accepted")
    });
    let after = resident_mib(&kitchen);
    let (took, all) = (took.unwrap_or_default(), began.elapsed());
    println!(
        "{BAD_REQUESTS} bad requests in {took:.1?}; {SLOW_CLIENTS} slow clients disconnected after {all:.1?}; {orders}"
    );
    println!(
        "resident memory: {before:.0} MiB before the test, at most {most:.0} MiB during it, {after:.0} MiB afterwards"
    );
    assert!(
        most.max(after) - before < EXTRA_MIB_MAX,
        "memory in MiB: {before:.0} before, {most:.0} during, {after:.0} after"
    );
    kitchen.wait_until_ready("during-0");
    kitchen.assert_well();
}

/// Reads the event stream until the given text appears. Returns the number of bytes received.
async fn follow(address: String, until: String, open: Arc<AtomicU64>) -> usize {
    let mut socket = TcpStream::connect(address).await.expect("the server accepts the connection");
    socket.write_all(b"GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n").await.expect("the request can be sent");
    let (mut text, mut bytes, mut chunk) = (String::new(), 0, vec![0; 16 << 10]);
    loop {
        let read = socket.read(&mut chunk).await.expect("the stream stays open");
        assert!(read > 0, "the stream ended");
        if bytes == 0 {
            assert!(chunk.starts_with(b"HTTP/1.1 200"), "{}", String::from_utf8_lossy(&chunk[..read]));
            open.fetch_add(1, Relaxed);
        }
        bytes += read;
        text.push_str(&String::from_utf8_lossy(&chunk[..read]));
        if text.contains(&until) {
            return bytes;
        }
        // Keep the end of the buffer, because the expected text may be split across two chunks.
        text = text.split_off(text.len().saturating_sub(2 * until.len()).min(text.len()));
    }
}

#[test]
fn many_event_streams_use_little_cpu_and_memory() {
    const ORDERS: usize = 100;
    let mut kitchen = Kitchen::open();
    let (api, address) = (kitchen.api(), kitchen.node.api.clone());
    let idle_ms = cpu_ms(&kitchen);
    let alone = kitchen.block_on(place_orders(api.clone(), "alone", ORDERS, Arc::default()));
    let (before, alone_ms) = (resident_mib(&kitchen), cpu_ms(&kitchen) - idle_ms);
    let last = format!("\"order\":\"followed-{}\"", ORDERS - 1);
    let open = Arc::new(AtomicU64::new(0));
    let followers = kitchen.block_on(async {
        let mut followers = JoinSet::new();
        (0..FOLLOWERS).for_each(|_| drop(followers.spawn(follow(address.clone(), last.clone(), open.clone()))));
        followers
    });
    wait_for("all event streams to be open", || (open.load(Relaxed) == FOLLOWERS as u64).then_some(()));
    let idle_ms = cpu_ms(&kitchen);
    let followed = kitchen.block_on(place_orders(api, "followed", ORDERS, Arc::default()));
    let placed_at = Instant::now();
    let bytes = kitchen.block_on(async { tokio::time::timeout(PATIENCE, followers.join_all()).await });
    let bytes = bytes.expect("every follower receives the last event");
    let (lag, with, followed_ms) = (placed_at.elapsed(), resident_mib(&kitchen), cpu_ms(&kitchen) - idle_ms);
    println!("without followers: {alone}");
    println!("with {FOLLOWERS} followers: {followed}; all followers received the last event within {lag:.1?}");
    println!("CPU time of the controller: {alone_ms} ms without followers, {followed_ms} ms with them");
    println!(
        "resident memory: {before:.0} MiB without followers, {with:.0} MiB with them; {} bytes sent to each",
        bytes[0]
    );
    assert!(
        followed_ms < alone_ms + FOLLOWERS_MS_MAX,
        "CPU time: {alone_ms} ms without followers, {followed_ms} ms with them"
    );
    assert!(with - before < EXTRA_MIB_MAX, "memory in MiB: {before:.0} without followers, {with:.0} with them");
    kitchen.assert_well();
}
