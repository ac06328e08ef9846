//! Tests several kitchens and their main backend, using real processes. Controllers, whole kitchens and the backend are killed while
//! clients place orders.
//!
//! Every order must be closed once, and every pizza must be packed in exactly one kitchen. The checks don't rely on the controllers.
//! Instead, the clients record which orders were accepted, the backend's history shows the assignments, and the devices' records show where
//! each pizza was packed.

mod allergies;
mod api;
mod books;
mod changes;
mod database;
mod erasure;
mod guests;
mod harness;
mod healing;
mod hidden_truth;
mod killed;
mod menus;
mod pickup;
mod relay;
mod scene;
mod serverless;
mod stalls;
mod upgrade;
mod verdict;

use std::time::Duration;

use brigade_testkit::fake_kitchen as kitchen;
use brigade_testkit::patience;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use harness::{Fleet, Plan};

fn setting<T: std::str::FromStr>(name: &str) -> Option<T> {
    let text = std::env::var(name).ok().filter(|text| !text.is_empty())?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name}={text} is not a valid value")))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_survive_backend_and_leader_crashes() {
    run_with_kills(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn polling_backend_crash_causes_no_loss_or_duplication() {
    run_with_kills(true).await;
}

/// Ensures that only one fleet runs at a time, because each fleet needs at least a dozen processes.
static ONE_FLEET: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

async fn run_with_kills(polled: bool) {
    let _alone = ONE_FLEET.lock().await;
    let mut fleet = Fleet::open(Plan { polled, ..Plan::of(2) }).await;
    fleet.order(8, 4).await;
    fleet.backend.kill().await;
    fleet.kill_leader(0).await;
    // While the backend is down, the kitchens must still accept local orders.
    fleet.order_locally(1, "local").await;
    fleet.backend.run().expect("the backend can be restarted");
    fleet.order(8, 4).await;
    fleet.wait_until_all_closed().await;
    fleet.close().await.assert_sound(16);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pending_orders_of_disconnected_kitchen_are_reassigned_without_duplicates() {
    let _alone = ONE_FLEET.lock().await;
    let mut fleet = Fleet::open(Plan { short_leases: true, ..Plan::of(2) }).await;
    fleet.order(24, 8).await;
    fleet.links[0].cut();
    fleet.wait_until_order_moved().await;
    fleet.links[0].repair();
    fleet.wait_until_all_closed().await;
    let verdict = fleet.close().await;
    verdict.assert_sound(24);
    assert!(verdict.moved > 0 && verdict.by_kitchen.len() == 2, "{verdict}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes; `make long-fleet` runs it"]
async fn orders_are_closed_exactly_once_despite_random_kills() {
    let seed: u64 = setting("FLEET_SEED").unwrap_or_else(rand::random);
    let orders: usize = setting("FLEET_ORDERS").unwrap_or(500);
    let polled = setting("FLEET_POLLED").unwrap_or(false);
    println!("To repeat this run: make long-fleet ORDERS={orders} SEED={seed} POLLED={polled}");
    let mut rng = StdRng::seed_from_u64(seed);
    let mut fleet = Fleet::open(Plan { polled, ..Plan::of(3) }).await;
    let per_round = 20.min(orders);
    for _ in 0..orders.div_ceil(per_round) {
        fleet.order(per_round, 8).await;
        fleet.inject_fault(&mut rng).await;
        let ms = rng.random_range(500..4_000);
        fleet.run_for(Duration::from_millis(ms)).await;
    }
    fleet.wait_until_all_closed().await;
    let verdict = fleet.close().await;
    println!("{verdict}");
    verdict.assert_sound(orders.div_ceil(per_round) * per_round);
    verdict.assert_every_fault_occurred();
}
