//! Makes the backend's database fail while real kitchens cook. After each fault, `Backend::place` must succeed within its 30 s.

use std::io::Write;
use std::process::{Command, Stdio};

use brigade::cli::local::Backend;
use brigade_testkit::link::Link;
use brigade_testkit::postgres_server::{Server, url_at};
use brigade_testkit::process::{brigade, run};

use crate::fleet::changes::retry;
use crate::fleet::harness::{Fleet, Plan};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_of_sqlite_backup_under_running_backend_loses_no_order() {
    restore_sqlite(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes half a minute; `make long-fleet` runs it"]
async fn polled_kitchens_bring_back_orders_after_restore() {
    restore_sqlite(true).await;
}

async fn restore_sqlite(polled: bool) {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let dir = tempfile::tempdir().unwrap();
    let database = format!("sqlite://{}", dir.path().join("brigade.db").display());
    let run = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_brigade"));
        let done =
            command.args(["backend", "--database", &database]).args(arguments).current_dir(&dir).output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    };
    let mut fleet = Fleet::open(Plan { polled, database: Some(database.clone()), ..Plan::of(2) }).await;
    fleet.order(2, 2).await;
    run(&["backup", "older.db"]);
    order_and_lose(&mut fleet, || run(&["restore", "older.db", "--yes"])).await;
    fleet.wait_until_all_closed().await;
    fleet.close().await.assert_sound(14);
}

/// Places twelve orders. When `lose` undoes the first ten, some are finished and some are being made. The shop resends only seven.
async fn order_and_lose(fleet: &mut Fleet, lose: impl FnOnce()) {
    fleet.order(4, 4).await;
    fleet.wait_until_all_closed().await;
    fleet.order(6, 6).await;
    fleet.wait_until_accepted().await;
    lose();
    fleet.resend(7).await;
    fleet.order(2, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes two minutes; `make long-fleet` runs it"]
async fn postgres_faults_lose_no_order_and_ordering_resumes() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let Some(mut primary) = Server::start("") else { return };
    let (link, dir) = (Link::to(&primary.address()).await, tempfile::tempdir().unwrap());
    let mut fleet = Fleet::open(Plan { database: Some(url_at(link.port)), ..Plan::of(2) }).await;

    println!("An older database is restored");
    primary.dump(&dir.path().join("dump"));
    order_and_lose(&mut fleet, || {
        primary.restore(&dir.path().join("dump"));
        let keep = ["backend", "--database", &url_at(link.port), "keep", "--all"];
        assert_eq!(run(brigade(&keep)).code(), 0);
    })
    .await;

    println!("Connections die silently");
    fleet.order(4, 4).await;
    link.silence();
    fleet.order(4, 4).await;

    println!("An instance freezes inside a transaction");
    let second = Backend::start_with(dir.path(), &[("BRIGADE_BACKEND_DATABASE", &url_at(link.port))]).await.unwrap();
    freeze_while_locking(&mut fleet, &second, &primary).await;

    println!("A lagging standby is promoted");
    let replication = Link::to(&primary.address()).await;
    let standby = primary.start_standby(replication.port);
    replication.cut();
    order_and_lose(&mut fleet, || {
        primary.stop();
        standby.query("SELECT pg_promote()");
        link.redirect(&standby.address());
    })
    .await;
    second.set_frozen(false).unwrap();
    fleet.wait_until_all_closed().await;
    fleet.close().await.assert_sound(40);
}

/// Lets `second` wait for the row of a kitchen, freezes it, and then gives it the lock. The kitchen then returns to the first instance.
async fn freeze_while_locking(fleet: &mut Fleet, second: &Backend, server: &Server) {
    fleet.links[0].redirect(second.url());
    fleet.backend.kill().await;
    let has_moved = async || second.kitchen("kitchen1").await.is_ok_and(|kitchen| kitchen["status"] == "NORMAL");
    retry("the kitchen to reach the second instance", has_moved).await;
    for promise_ms in 1_700_000.. {
        if freeze_waiter(second, server, promise_ms).await {
            break;
        }
        assert!(promise_ms < 1_700_010, "the instance never froze inside a transaction");
        second.set_frozen(false).unwrap();
    }

    fleet.backend.run().unwrap();
    fleet.links[0].redirect(fleet.backend.url());
    fleet.order(4, 4).await;
    fleet.order_for_pickup(4, 0).await;
    fleet.wait_until_all_closed().await;
}

/// Returns true if the frozen instance has the lock. It does not if it, or the server, gave up the statement just before the freeze.
async fn freeze_waiter(instance: &Backend, server: &Server, promise_ms: u64) -> bool {
    let has_session =
        |condition: &str| server.query(&format!("SELECT COUNT(*) FROM pg_stat_activity WHERE {condition}")) != "0";
    let has_update = |condition: &str| has_session(&format!("query LIKE 'UPDATE kitchens%' AND {condition}"));
    let mut holder = server.command("psql").stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    let mut input = holder.stdin.take().unwrap();
    writeln!(input, "BEGIN; SELECT 'holder' FROM kitchens WHERE id = 'kitchen1' FOR UPDATE;").unwrap();
    retry("the lock", async || has_session("state = 'idle in transaction' AND query LIKE 'SELECT ''holder''%'")).await;
    // The kitchen's reply to a new configuration is a stored exchange.
    let settings = serde_json::json!({ "settings": { "promise_ms": promise_ms } });
    instance.request(reqwest::Method::PUT, "/v1/configuration", settings).await.unwrap();
    retry("the exchange to wait", async || has_update("wait_event_type = 'Lock'")).await;
    instance.set_frozen(true).unwrap();
    drop(input);
    holder.wait().unwrap();
    // Further statements may be waiting behind the one that gets the lock.
    let holds_lock = || has_update("state = 'idle in transaction' AND backend_xid IS NOT NULL");
    let mut has_lock = false;
    while !has_lock && has_update("state = 'active'") {
        has_lock = holds_lock();
    }
    has_lock || holds_lock()
}
