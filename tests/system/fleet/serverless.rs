//! Runs the backend as a serverless platform does: each instance handles one request at a time, is frozen in between, and is often
//! replaced.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::request::Parts;
use axum::response::Response;
use brigade::cli::local::Backend;
use brigade_net::tls::Dialer;
use parking_lot::Mutex;
use reqwest::Method;
use serde_json::Value;
use tokio_util::task::AbortOnDropHandle;

use crate::fleet::harness::{Fleet, Plan, SHORT_LEASES};

/// An instance is discarded after this many requests. It never lives as long as a lease.
const REQUESTS_MAX: usize = 12;

struct Platform {
    database: String,
    dir: PathBuf,
    /// Frozen instances, with the number of requests that each has handled.
    idle: Mutex<Vec<(Backend, usize)>>,
    started: AtomicUsize,
}

impl Platform {
    async fn invoke<T>(&self, request: impl AsyncFnOnce(&Backend) -> T) -> T {
        let frozen = self.idle.lock().pop();
        let (instance, requests) = match frozen {
            Some(frozen) => frozen,
            None => (self.start_instance().await, 0),
        };
        instance.set_frozen(false).unwrap();
        let response = request(&instance).await;
        instance.set_frozen(true).unwrap();
        if requests < REQUESTS_MAX {
            self.idle.lock().insert(0, (instance, requests + 1));
        }
        response
    }

    async fn start_instance(&self) -> Backend {
        self.started.fetch_add(1, Relaxed);
        let own = [("BRIGADE_BACKEND_SERVERLESS", "true"), ("BRIGADE_BACKEND_DATABASE", &self.database)];
        Backend::start_with(&self.dir, &[SHORT_LEASES.as_slice(), &own].concat()).await.unwrap()
    }
}

async fn forward(State(platform): State<Arc<Platform>>, parts: Parts, body: Bytes) -> Response {
    let http = Dialer::plain().http().build().unwrap();
    let send = async move |instance: &Backend| {
        let request =
            http.request(parts.method, format!("{}{}", instance.url(), parts.uri)).headers(parts.headers).body(body);
        let response = request.send().await.unwrap();
        Response::builder().status(response.status()).body(Body::from(response.bytes().await.unwrap())).unwrap()
    };
    platform.invoke(send).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes a minute; `make long-fleet` runs it"]
async fn kitchens_cook_and_leases_expire_while_instances_are_frozen_and_replaced() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let Some(database) = brigade_testkit::postgres::fresh() else { return };
    let dir = tempfile::tempdir().unwrap();
    let mut fleet =
        Fleet::open(Plan { database: Some(database.clone()), serverless: true, short_leases: true, ..Plan::of(2) })
            .await;
    let platform = Arc::new(Platform {
        database,
        dir: dir.path().to_owned(),
        idle: Mutex::default(),
        started: AtomicUsize::new(0),
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, router) =
        (listener.local_addr().unwrap(), axum::Router::new().fallback(forward).with_state(platform.clone()));
    let _gateway = AbortOnDropHandle::new(tokio::spawn(brigade_web::serve(
        listener,
        router,
        Default::default(),
        Default::default(),
    )));
    // The kitchens move to the platform. The fleet's own instance then serves only the shop.
    fleet.links.iter().for_each(|link| link.redirect(&address.to_string()));
    fleet.backend.kill().await;
    fleet.backend.run().unwrap();

    let scheduler = async {
        loop {
            let _ =
                platform.invoke(async |instance| instance.request(Method::POST, "/v1/ticks", Value::Null).await).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    let dinner = async {
        fleet.order(8, 4).await;
        fleet.wait_until_all_closed().await;
        fleet.order(24, 8).await;
        fleet.links[0].cut();
        fleet.wait_until_order_moved().await;
        fleet.links[0].repair();
        fleet.wait_until_all_closed().await;
    };
    tokio::select! {
        _ = scheduler => unreachable!(),
        () = dinner => {}
    }
    fleet.close().await.assert_sound(32);
    assert!(platform.started.load(Relaxed) > 5, "too few instances were replaced");
}
