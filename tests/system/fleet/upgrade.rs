//! Upgrades a cooking kitchen and its backend from the last release's own program. The devices keep running the old one.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::Duration;

use brigade::cli::local::processes::use_program;
use brigade_kitchen::Rules;
use brigade_testkit::patience::{PATIENCE, wait_for};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::time::Instant;

use crate::fleet::harness::{Fleet, Plan};

const NEW: &str = env!("CARGO_BIN_EXE_brigade");
const ORDERS_PER_STEP: usize = 4;

/// Replaces the installed program, as a package manager does. Running processes are not affected.
fn install(program: &str, at: &Path) {
    let new = at.with_extension("new");
    symlink(program, &new).and_then(|()| std::fs::rename(new, at)).expect("the directory is writable");
}

/// Stops a node with SIGTERM, and starts the installed program.
fn restart_node(fleet: &mut Fleet, node: u64) {
    let processes = &mut fleet.kitchens[0].processes;
    let pid = processes.pid(node).and_then(|pid| Pid::from_raw(pid as i32)).expect("the node is running");
    kill_process(pid, Signal::TERM).expect("the node can be stopped");
    wait_for("the node to exit", || {
        processes.mark_dead(|status| status.success()).expect("the status can be read");
        processes.pid(node).is_none().then_some(())
    });
    processes.restart(node).expect("the node can be started");
}

/// Waits until the leader's view of the cluster has every member caught up, and satisfies `condition`.
async fn wait_for_cluster(fleet: &mut Fleet, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
    let limit = Instant::now() + PATIENCE;
    loop {
        let cluster = read_cluster(fleet).await.unwrap_or_default();
        if cluster["tolerates"] == 1 && condition(&cluster) {
            return cluster;
        }
        assert!(Instant::now() < limit, "timed out waiting for {what}: {cluster}");
        fleet.run_for(Duration::from_millis(100)).await;
    }
}

async fn read_cluster(fleet: &Fleet) -> Option<Value> {
    let kitchen = &fleet.kitchens[0];
    let leader = kitchen.client.leader().await?;
    let http = brigade_net::tls::Dialer::plain().http().timeout(Duration::from_secs(2)).build().ok()?;
    let url = format!("{}/v1/cluster", kitchen.site.apis()[leader as usize - 1]);
    http.get(url).send().await.ok()?.json().await.ok()
}

fn count_upgraded(cluster: &Value) -> usize {
    let members = cluster["members"].as_array().into_iter().flatten();
    members.filter(|member| member["version"] == env!("CARGO_PKG_VERSION")).count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the last release's program; `make long-upgrade` builds it"]
async fn upgrade_from_last_release_loses_and_repeats_nothing() {
    let old = std::env::var("FLEET_OLD_PROGRAM").expect("FLEET_OLD_PROGRAM names the last release's program");
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let installed = dir.path().join("brigade");
    install(&old, &installed);
    use_program(installed.clone());
    let mut fleet = Fleet::open(Plan::of(1)).await;
    fleet.order(ORDERS_PER_STEP, 2).await;
    let before = wait_for_cluster(&mut fleet, "three old nodes", |_| true).await;
    assert_eq!(count_upgraded(&before), 0, "{old} is not an older release");

    install(NEW, &installed);
    fleet.backend.stop().await;
    fleet.backend.run().expect("the backend can be restarted");
    fleet.order(ORDERS_PER_STEP, 2).await;
    for node in 1..=3 {
        install(NEW, &installed);
        restart_node(&mut fleet, node);
        fleet.order(ORDERS_PER_STEP, 2).await;
        let cluster = wait_for_cluster(&mut fleet, "the upgraded node", |c| count_upgraded(c) == node as usize).await;
        assert!(cluster["rules"] == before["rules"], "the rules version changed too early: {cluster}");
        // Old and new nodes must elect a leader together. The killed node returns with the program that it had.
        let leader = cluster["seen_by"].as_u64().expect("the response names its node");
        install(if leader <= node { NEW } else { &old }, &installed);
        assert!(fleet.kitchens[0].processes.kill(leader).expect("the leader can be killed"));
        fleet.order(ORDERS_PER_STEP, 2).await;
        while fleet.kitchens[0].processes.pid(leader).is_none() {
            fleet.run_for(Duration::from_millis(100)).await;
        }
        wait_for_cluster(&mut fleet, "the killed node", |cluster| count_upgraded(cluster) == node as usize).await;
    }
    let api = super::api::Api::new(&fleet.kitchens[0].site.apis()[0], "");
    let finish = async || api.try_send(reqwest::Method::POST, "/v1/upgrade/finish", &Value::Null).await.0 == 200;
    super::changes::retry("the decision", finish).await;
    wait_for_cluster(&mut fleet, "the newest rules version", |cluster| cluster["rules"] == Rules::NEWEST.0).await;
    fleet.wait_until_all_closed().await;
    fleet.close().await.assert_sound(8 * ORDERS_PER_STEP);
}
