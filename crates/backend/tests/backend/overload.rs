//! Tests what the backend does when its database is behind, when its memory budget is spent, and when a background task stalls.

use std::sync::atomic::Ordering;

use brigade_backend::Backend;
use brigade_net::tls::Dialer;
use brigade_protocol::exchange::{ExchangeRequest, LogLine};
use futures::{StreamExt, stream};
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::support::{Instance, Kind, Site, both, create_database, plain, wait_for};

/// Such a request touches no database, unless it is refused first.
async fn ask_without_token(api: &Instance) -> reqwest::Response {
    plain().get(format!("{}/v1/orders", api.url)).send().await.unwrap()
}

/// Returns once the backend refuses work. Its writes wait until the token is cancelled.
pub async fn stall_database(api: &Instance) -> (CancellationToken, tokio::task::JoinSet<()>) {
    let (release, mut jobs) = (CancellationToken::new(), tokio::task::JoinSet::new());
    for _ in 0..200 {
        let (store, release) = (api.backend.store().clone(), release.clone());
        let wait = async move {
            release.cancelled().await;
            Ok(())
        };
        jobs.spawn(async move { drop(store.write(|_| Box::pin(wait)).await) });
    }
    wait_for("the overload", async || ask_without_token(api).await.status() == 503).await;
    (release, jobs)
}

both! {
    async fn work_is_refused_with_retry_after_while_database_is_behind(site: Site) {
        let (api, line) = (&site.first, site.first.register("k1").await);
        let (release, jobs) = stall_database(api).await;
        assert!(ask_without_token(api).await.headers().contains_key("retry-after"));
        assert_eq!(api.place("o1").await.1["type"], "urn:brigade:problem:overloaded");

        let (kitchen, waiting) = (&line.kitchen.id, brigade_backend::Waiting::No);
        let logs = ExchangeRequest { logs: vec![LogLine { index: 1, ..LogLine::default() }], ..line.kitchen.request() };
        let refusal = api.backend.exchange.exchange(kitchen, &logs, waiting).await;
        assert!(matches!(refusal, Err(brigade_backend::ExchangeError::Overloaded(refusal)) if refusal.retry_after_s > 2));

        release.cancel();
        jobs.join_all().await;
        assert_eq!(api.place("o1").await.0, 201);
        assert_eq!(api.get("/v1/logs").await["items"], json!([]));
    }

    async fn unfinished_bodies_are_refused_and_keep_no_order_out(site: Site) {
        let api = &site.first;
        api.register("k1").await.turn(0).await;
        let mut stalled = tokio::task::JoinSet::new();
        for _ in 0..20 {
            let chunks = stream::iter([Ok::<_, std::io::Error>(vec![b' '; 2_000_000])]).chain(stream::pending());
            let request = plain().put(format!("{}/v1/orders/slow", api.url)).bearer_auth(&api.client);
            stalled.spawn(request.body(reqwest::Body::wrap_stream(chunks)).send());
        }
        let refused = stalled.join_next().await.unwrap().unwrap().unwrap();
        assert!(refused.headers().contains_key("retry-after"));
        assert!(refused.text().await.unwrap().contains("problem:overloaded"));
        assert_eq!(api.place("o1").await.0, 201);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_task_fails_readiness_and_later_liveness() {
    let dir = tempfile::tempdir().unwrap();
    let (clock, stop) = (std::sync::Arc::new(std::sync::atomic::AtomicU64::new(0)), CancellationToken::new());
    let (options, read) = (create_database(Kind::Sqlite, dir.path()).await.unwrap(), clock.clone());
    let backend = Backend::open_with_clocks(
        options,
        std::sync::Arc::new(move || read.load(Ordering::Relaxed)),
        std::sync::Arc::new(brigade_host::clock::wall_ms),
        stop.clone(),
    )
    .await
    .unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(brigade_web::serve(listener, backend.router(), Default::default(), stop.clone()));
    let status = async |path: &str| plain().get(format!("{url}{path}")).send().await.unwrap().status().as_u16();

    // The tasks are polled only while this waits, so they stall as soon as it ends.
    let stall = wait_for("the stall", async || {
        clock.fetch_add(31_000, Ordering::Relaxed);
        status("/readyz").await == 503
    });
    tokio::select! {
        () = backend.clone().run(Dialer::plain(), stop.clone()) => unreachable!(),
        () = stall => {}
    }
    clock.fetch_add(31_000, Ordering::Relaxed);
    assert_eq!(status("/readyz").await, 503);
    clock.fetch_add(300_000, Ordering::Relaxed);
    assert_eq!(status("/livez").await, 503);
    stop.cancel();
}
