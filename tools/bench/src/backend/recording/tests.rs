//! Records a real kitchen with three controllers, a broker and simulated devices, and compares it with the stored recording.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use brigade::cli::local::{Plan, Processes, Site, processes, wait_until_open};
use brigade_backend::orders::order::State as OrderState;
use brigade_backend::store::{AuditEntry, Mode, Registration};
use brigade_backend::{Backend, Options};
use brigade_controller::config::BackendConfig;
use parking_lot::Mutex;
use serde_json::json;

use super::*;

/// Each request with its time and its `wait_ms`.
type Tape = Arc<Mutex<Vec<(Instant, u64, ExchangeRequest)>>>;

async fn tap(State(tape): State<Tape>, request: Request, next: Next) -> Response {
    // The kitchen also sends its menu, which is not part of an order's cost.
    if request.uri().path().ends_with("/menu") {
        return next.run(request).await;
    }
    let (parts, body) = request.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
    let wait_ms = parts.uri.query().and_then(|query| query.strip_prefix("wait_ms=")?.parse().ok()).unwrap();
    tape.lock().push((Instant::now(), wait_ms, serde_json::from_slice(&body).unwrap()));
    next.run(Request::from_parts(parts, body.into())).await
}

async fn wait_until(what: &str, mut condition: impl AsyncFnMut() -> bool) {
    let until = Instant::now() + Duration::from_secs(900);
    while !condition().await {
        assert!(Instant::now() < until, "timed out waiting for {what}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn record() -> Recording {
    let (dir, tape, entry) = (tempfile::tempdir().unwrap(), Tape::default(), AuditEntry::default);
    let options = Options { database: format!("sqlite://{}/backend.db", dir.path().display()), ..Options::default() };
    let backend = Backend::open(options, Default::default()).await.unwrap();
    let (id, (name, place, urls, api_token)) = ("k1".parse().unwrap(), Default::default());
    backend
        .kitchens
        .register(Registration { id, name, place, mode: Mode::Pull, urls, api_token }, entry())
        .await
        .unwrap();
    let token = backend.tokens.renew_token(&"k1".parse().unwrap(), entry()).await.unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let connection = Some(BackendConfig::pull(vec![format!("http://{}", listener.local_addr().unwrap())], token));
    let router = backend.router().layer(from_fn_with_state(tape.clone(), tap));
    tokio::spawn(brigade_web::serve(listener, router, Default::default(), Default::default()));

    let plan = Plan {
        speed: 1,
        keep: Some(dir.path().join("k1")),
        name: "k1".to_owned(),
        backend: connection,
        ..Plan::default()
    };
    let site = Site::prepare_files(&plan).unwrap();
    let (mut kitchen, client) = (Processes::start(&site).unwrap(), site.client());
    wait_until_open(&client, &site, &mut kitchen, &Default::default()).await.unwrap();
    let body = serde_json::from_value(json!({ "items": ["margherita", "funghi"] })).unwrap();
    wait_until("a quote", async || backend.routing.quote(&body).await.is_ok()).await;
    let idle = backend.store().kitchens().await.unwrap().remove(0).report.unwrap();

    let (order, placed_at, placed_wall) = ("o1".parse().unwrap(), Instant::now(), brigade_host::clock::wall_ms());
    backend.orders.place("o1".parse().unwrap(), body, "shop", entry()).await.unwrap();
    let has_reached = async |state| backend.store().order(&order).await.unwrap().unwrap().standing.state == state;
    wait_until("the order", async || has_reached(OrderState::Ready).await).await;
    let collection = brigade_net::tls::Dialer::plain()
        .http()
        .build()
        .unwrap()
        .post(format!("{}/v1/orders/o1/collection", site.apis()[0]));
    collection.json(&json!({})).send().await.unwrap().error_for_status().unwrap();
    wait_until("the collection", async || has_reached(OrderState::Collected).await).await;
    kitchen.stop().await;

    let mut tape = std::mem::take(&mut *tape.lock());
    let wait_ms = tape.iter().map(|(_, wait_ms, _)| *wait_ms).max().unwrap();
    tape.retain(|(at, wait_ms, _)| *at >= placed_at && *wait_ms == 0);
    // News of the kitchen's start can still be on its way when the order is placed.
    tape.iter_mut().for_each(|(.., request)| request.outcomes.retain(|outcome| outcome.wall >= placed_wall));
    let pushes = tape.into_iter().map(|(at, _, request)| ((at - placed_at).as_millis() as u64, request)).collect();
    Recording { idle, pushes, wait_ms }
}

fn summarize(recording: &Recording) -> [(&'static str, usize); 6] {
    let sum = |count: fn(&ExchangeRequest) -> usize| recording.pushes.iter().map(|(_, request)| count(request)).sum();
    [
        ("requests", recording.pushes.len()),
        ("full reports", sum(|request| request.report.iter().count())),
        ("outcomes", sum(|request| request.outcomes.len())),
        ("log lines", sum(|request| request.logs.len())),
        ("bytes", sum(|request| serde_json::to_vec(request).unwrap().len())),
        ("wait_ms", recording.wait_ms as usize),
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes five minutes; `make long-recording` runs it"]
async fn recording_matches_real_kitchen() {
    processes::use_program(std::env::current_exe().unwrap().ancestors().nth(2).unwrap().join("brigade"));
    let real = record().await;
    println!("{:?} in {} s", summarize(&real), real.span_ms() / 1_000);
    real.pushes.iter().flat_map(|(_, request)| &request.outcomes).for_each(|outcome| println!("{outcome:?}"));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let file = std::fs::File::create(format!("{}/recordings/current.json.gz", env!("CARGO_MANIFEST_DIR"))).unwrap();
        return serde_json::to_writer(flate2::write::GzEncoder::new(file, flate2::Compression::best()), &real).unwrap();
    }
    for ((what, real), (_, recorded)) in summarize(&real).into_iter().zip(summarize(&Recording::read().unwrap())) {
        assert!(
            real.abs_diff(recorded) <= 2 + recorded / 4,
            "{what}: the kitchen sends {real}, but the recording has {recorded}"
        );
    }
}
