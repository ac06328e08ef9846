//! Tests leases: an order is reassigned only when its kitchen is guaranteed not to start it.
//!
//! The tests advance the backend instance's monotonic clock instead of waiting for leases to expire.

use std::sync::atomic::Ordering;

use brigade_backend::StartedPolicy;
use brigade_protocol::exchange::{Held, Progress};
use reqwest::StatusCode;
use serde_json::json;

use super::kitchen::id;
use super::support::{Line, Site, both, wait_for};

/// Registers two kitchens and places an order. The first kitchen is faster and gets the order.
async fn two_kitchens(site: &Site) -> (Line, Line) {
    site.first.stop_clock();
    let mut one = site.first.register("k1").await;
    let mut two = site.first.register("k2").await;
    two.kitchen.report.quotes.values_mut().for_each(|quote| quote.p95_ms += 600_000);
    two.turn(0).await;
    let (_, placed) = site.first.place("o1").await;
    assert_eq!(placed["kitchen"], "k1");
    one.turn(0).await;
    one.turn(0).await;
    (one, two)
}

impl Site {
    /// Advances the instance's clock. The second kitchen stays in contact; the first one does not.
    async fn advance(&self, ms: u64, two: &mut Line) {
        self.first.ahead_ms.fetch_add(ms, Ordering::Relaxed);
        two.turn(0).await;
        self.first.backend.keeper.round().await.unwrap();
    }

    async fn kitchen_of(&self, order: &str) -> String {
        self.first.get(&format!("/v1/orders/{order}")).await["kitchen"].as_str().unwrap_or("").to_owned()
    }
}

both! {
    async fn order_moves_only_after_lease_and_margin_expire(site: Site) {
        let (mut one, mut two) = two_kitchens(&site).await;
        site.advance(26_000, &mut two).await;
        assert_eq!(site.first.get("/v1/kitchens/k1").await["status"], "UNREACHABLE");
        assert_eq!(site.first.get("/v1/kitchens/k2").await["status"], "NORMAL");
        site.advance(270_000, &mut two).await;
        // At 296 s, the lease is still valid. At 306 s, it has expired, but the safety margin has not.
        assert_eq!(site.kitchen_of("o1").await, "k1");
        site.advance(10_000, &mut two).await;
        assert_eq!(site.kitchen_of("o1").await, "k1");
        site.advance(10_000, &mut two).await;
        assert_eq!(site.kitchen_of("o1").await, "k2");
        // The first kitchen reconnects too late and learns that the order has moved.
        one.kitchen.report_progress(&id("o1"), Progress::Starting);
        let answer = one.turn(0).await;
        assert_eq!(answer.revoked, [Held { order: id("o1"), assignment: 1 }]);
        assert!(one.kitchen.started.is_empty() && one.kitchen.held.is_empty());
        two.turn(0).await;
        for _ in 0..4 {
            two.kitchen.work();
            two.turn(0).await;
        }
        assert_eq!(two.kitchen.started, [Held { order: id("o1"), assignment: 2 }]);
        assert_eq!(site.first.status("o1").await, "READY");
    }

    async fn reconnecting_just_before_lease_expiry_prevents_reassignment(site: Site) {
        let (mut one, mut two) = two_kitchens(&site).await;
        site.advance(309_000, &mut two).await;
        one.turn(0).await;
        site.advance(10_000, &mut two).await;
        assert_eq!(site.kitchen_of("o1").await, "k1");
    }

    async fn order_that_may_have_started_never_moves(site: Site) {
        let (mut one, mut two) = two_kitchens(&site).await;
        site.first.place("o2").await;
        one.turn(0).await;
        one.kitchen.report_progress(&id("o1"), Progress::Starting);
        one.turn(0).await;
        for _ in 0..3 {
            site.advance(1_000_000, &mut two).await;
        }
        // k1 may already have started o1, so o1 stays there. o2 has not been started, so it is reassigned to k2.
        assert_eq!((site.kitchen_of("o1").await, site.kitchen_of("o2").await), ("k1".into(), "k2".into()));
        let (status, body) = site.first.post("/v1/orders/o2/decision", &json!({ "decision": "fail" })).await;
        assert_eq!((status.as_u16(), &body["type"]), (409, &json!("urn:brigade:problem:order-state")));
        let said = json!({ "decision": "fail", "actor": "ann", "reason": "the building is on fire" });
        let (status, body) = site.first.post("/v1/orders/o1/decision", &said).await;
        assert_eq!((status, body["status"].as_str()), (StatusCode::OK, Some("FAILED")));
        // Kitchen k1 was still running, but disconnected. It now reconnects, and its late reports change nothing.
        one.turn(0).await;
        let answer = one.turn(0).await;
        assert_eq!(answer.acknowledged, one.kitchen.next - 1);
        assert_eq!(site.first.status("o1").await, "FAILED");
    }

    async fn started_order_fails_after_timeout_if_policy_is_fail(site: Site) {
        site.options.started_policy = StartedPolicy::Fail;
        site.first = site.another().await;
        let (mut one, mut two) = two_kitchens(&site).await;
        one.kitchen.report_progress(&id("o1"), Progress::Starting);
        one.turn(0).await;
        site.advance(3_590_000, &mut two).await;
        assert_eq!(site.first.status("o1").await, "STARTING");
        site.advance(20_000, &mut two).await;
        assert_eq!(site.first.status("o1").await, "FAILED");
        // The kitchen was still running while it was disconnected, and has started the order. The order is no longer assigned to that
        // kitchen, so the backend revokes it.
        one.turn(0).await;
        assert_eq!(one.turn(0).await.revoked, [Held { order: id("o1"), assignment: 1 }]);
    }

    async fn new_instance_waits_for_whole_lease_before_moving_order(site: Site) {
        let (_one, mut two) = two_kitchens(&site).await;
        let fresh = site.another().await;
        // The new instance does not know how long the kitchen has been silent, so it must wait for a full lease period.
        two.url.clone_from(&fresh.url);
        fresh.ahead_ms.fetch_add(305_000, Ordering::Relaxed);
        two.turn(0).await;
        fresh.backend.keeper.round().await.unwrap();
        assert_eq!(site.kitchen_of("o1").await, "k1");
        // The first instance's bulletin about the kitchen's last contact may arrive at any time, and then counts as a new contact.
        wait_for("the move", async || {
            fresh.ahead_ms.fetch_add(30_000, Ordering::Relaxed);
            two.send(&two.kitchen.request(), 0).await;
            fresh.backend.keeper.round().await.unwrap();
            site.kitchen_of("o1").await == "k2"
        })
        .await;
    }

    async fn retired_kitchen_keeps_orders_until_lease_expires(site: Site) {
        let (one, mut two) = two_kitchens(&site).await;
        let (status, _) = site.first.call(&site.first.operator, reqwest::Method::DELETE, "/v1/kitchens/k1", None).await;
        assert_eq!(status, StatusCode::NO_CONTENT);
        let request = serde_json::to_value(one.kitchen.request()).unwrap();
        assert_eq!(one.try_send(&one.kitchen.id, &request, 0).await.0, StatusCode::UNAUTHORIZED);
        site.advance(300_000, &mut two).await;
        assert_eq!(site.kitchen_of("o1").await, "k1");
        site.advance(15_000, &mut two).await;
        assert_eq!(site.kitchen_of("o1").await, "k2");
    }

    async fn order_stays_if_no_other_kitchen_is_available(site: Site) {
        let mut one = site.first.register("k1").await;
        site.first.place("o1").await;
        one.turn(0).await;
        site.first.ahead_ms.fetch_add(400_000, Ordering::Relaxed);
        site.first.backend.keeper.round().await.unwrap();
        assert_eq!(site.kitchen_of("o1").await, "k1");
        one.turn(0).await;
        assert_eq!(one.turn(0).await.revoked, []);
        // The first kitchen goes silent again. This time a second kitchen is registered, so the order can be reassigned.
        site.first.ahead_ms.fetch_add(400_000, Ordering::Relaxed);
        let _two = site.first.register("k2").await;
        wait_for("the move", || async { site.kitchen_of("o1").await == "k2" }).await;
    }
}

/// Races two transactions: one reassigns an order, and the other is an exchange with the order's kitchen. Whichever runs second must see
/// the changes made by the first.
mod passing {
    use brigade_backend::store::{self, Store};

    use super::*;

    both! {
        async fn concurrent_move_and_exchange_are_serialized(site: Site) {
            let (_one, _two) = two_kitchens(&site).await;
            let store = Store::open(&site.options).await.unwrap();
            let mut moved = 0;
            for _ in 0..40 {
                let beat = store.kitchen(&id("k1")).await.unwrap().unwrap().beat;
                let held = store.write(move |c| Box::pin(async move {
                    let held = store::lock_at_beat(c, &id("k1"), beat).await?;
                    // The exchange is now either waiting for the row's lock or holding it.
                    tokio::task::yield_now().await;
                    Ok(held)
                }));
                let raised = store.write(|c| Box::pin(store::increment_beat(c, &K1, 300_000, 0)));
                let (held, raised) = tokio::join!(held, raised);
                let (held, raised) = (held.unwrap(), raised.unwrap().unwrap());
                // The exchange must always increment the kitchen's `beat` counter, even if the transaction that reassigns the order locked
                // the row first. Whichever transaction runs second sees the changes made by the first.
                assert_eq!(raised.beat, beat + 1);
                moved += usize::from(held);
                let again = store.write(move |c| Box::pin(async move { store::lock_at_beat(c, &id("k1"), beat).await }));
                assert!(!again.await.unwrap(), "an outdated exchange counter must not lock the row");
            }
            assert!(moved > 0, "the reassignment never won the race, so this case was not tested");
        }
    }

    static K1: std::sync::LazyLock<brigade_protocol::Id> = std::sync::LazyLock::new(|| id("k1"));
}
