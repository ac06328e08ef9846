//! Tests PostgreSQL as it is hosted: with TLS, behind PgBouncer, with a standby, and over connections that hang.

use std::path::PathBuf;

use brigade_backend::Options;
use brigade_backend::store::{self, Store};
use brigade_net::tls::authority::Authority;
use brigade_testkit::link::Link;
use brigade_testkit::postgres_server::{Server, url_at};
use futures::future::join_all;
use serde_json::json;

use super::kitchen::id;
use super::support::{Instance, Site, column, wait_for};

fn impatient() -> Options {
    Options { database_timeout_ms: 4_000, ..Options::default() }
}

async fn is_ready(api: &Instance) -> bool {
    api.read("", "/readyz").await.0 == 200
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tls_server_is_verified_by_authority_and_name() {
    let dir = tempfile::tempdir().unwrap();
    let [ca, ca_key, other, other_key, cert, key] =
        ["ca", "ca-key", "other", "other-key", "cert", "key"].map(|name| dir.path().join(name));
    Authority::open(&other, &other_key, "another", &[]).unwrap();
    Authority::open(&ca, &ca_key, "database", &[])
        .unwrap()
        .issue("postgres", &["localhost".to_owned()], &cert, &key)
        .unwrap();
    let read = |path| std::fs::read_to_string(path).unwrap();
    let Some(server) = Server::start_with_tls(&read(&cert), &read(&key)) else { return };
    let url = |host: &str, mode: &str, ca: &PathBuf| {
        format!("postgres://postgres@{host}:{}/postgres?sslmode={mode}&sslrootcert={}", server.port, ca.display())
    };
    for database in [
        url("localhost", "disable", &ca),
        url("localhost", "verify-full", &other),
        url("127.0.0.1", "verify-full", &ca),
    ] {
        assert!(
            Store::open(&Options { database: database.clone(), ..Options::default() }).await.is_err(),
            "{database}"
        );
    }
    // `hostaddr` makes this server count as another machine's.
    let distant = format!("postgres://postgres@localhost:{}/postgres?hostaddr=127.0.0.1", server.port);
    let refused = Store::open(&Options { database: distant.clone(), ..Options::default() }).await;
    assert!(matches!(refused, Err(store::Error::Unverified(_))), "the default mode must not trust an unknown CA");
    let site = Site::on(format!("{distant}&sslrootcert={}", ca.display()), Options::default()).await;
    site.first.register("k1").await;
    assert_eq!(site.first.place("o1").await.0, 201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PgBouncer 1.21 or later; `make long-pooler` runs it"]
async fn two_instances_work_through_pgbouncer_in_transaction_mode() {
    let server = Server::start("-c default_transaction_isolation=serializable").unwrap();
    let pooler = server.start_pooler(&PathBuf::from(std::env::var_os("PGBOUNCER").unwrap()));
    let open = || Site::on(url_at(pooler.port), Options::default());
    let (one, two) = tokio::join!(open(), open());
    let mut line = one.first.register("k1").await;
    line.kitchen.report.limit_milli_per_hour = Some(6_000_000);
    line.turn(0).await;
    wait_for("the other instance", async || two.first.place("first").await.0.is_success()).await;
    let apis = [&one.first, &two.first];
    let placed = join_all((0..60).map(async |n| apis[n % 2].place(&format!("o{n}")).await.0)).await;
    assert!(placed.iter().all(|status| *status == 201), "{placed:?}");
    line.finish().await;
    assert_eq!(two.first.get("/v1/statistics").await["orders"], json!({ "ready": 61 }));
    assert!(is_ready(&one.first).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_is_not_ready_until_promoted_and_then_gets_missed_orders_back() {
    let Some(mut primary) = Server::start("") else { return };
    let (link, replication) = (Link::to(&primary.address()).await, Link::to(&primary.address()).await);
    let site = Site::on(url_at(link.port), impatient()).await;
    let (api, mut line) = (&site.first, site.first.register("k1").await);
    let standby = primary.start_standby(replication.port);
    replication.cut();
    api.place("missed").await;
    line.finish().await;

    primary.stop();
    link.redirect(&standby.address());
    wait_for("reads", async || api.read(&api.operator, "/v1/orders/missed").await.0 == 404).await;
    assert!(!is_ready(api).await);
    standby.query("SELECT pg_promote()");
    wait_for("readiness", || is_ready(api)).await;
    api.ahead_ms.fetch_add(100_000, std::sync::atomic::Ordering::Relaxed);
    while line.turn(0).await.recall.is_some() {}
    assert_eq!((api.place("missed").await.0.as_u16(), api.place("new").await.0.as_u16()), (200, 201));
    line.finish().await;
    assert_eq!(column(&api.get("/v1/orders").await, "status"), ["READY", "READY"]);
    assert_eq!(line.kitchen.started.len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_connections_are_replaced_and_keeper_goes_on() {
    let Some(server) = Server::start("") else { return };
    let link = Link::to(&server.address()).await;
    let site = Site::on(url_at(link.port), impatient()).await;
    let api = &site.first;
    api.register("k1").await;
    api.place("o1").await;
    link.silence();
    server.query("UPDATE orders SET state = 'WAITING', kitchen = ''");
    wait_for("the keeper", async || api.read(&api.operator, "/v1/orders/o1").await.1["assignment"] == 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_ends_transaction_of_instance_that_froze_while_holding_lock() {
    let Some(server) = Server::start("") else { return };
    let link = Link::to(&server.address()).await;
    let site = Site::on(url_at(server.port), Options::default()).await;
    let mut line = site.first.register("k1").await;
    site.first.place("o1").await;
    let frozen = Store::open(&Options { database: url_at(link.port), ..impatient() }).await.unwrap();
    let (locked, is_locked) = tokio::sync::oneshot::channel();
    let hold = frozen.write(|c| {
        Box::pin(async move {
            store::increment_beat(c, &id("k1"), 0, 0).await?;
            link.silence();
            let _ = locked.send(link);
            std::future::pending::<Result<(), store::Error>>().await
        })
    });
    let (held, _link) = tokio::join!(hold, async {
        let link = is_locked.await.unwrap();
        line.finish().await;
        link
    });
    assert!(held.is_err());
    assert_eq!(site.first.status("o1").await, "READY");
}
