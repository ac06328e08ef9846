//! Tests instances that live for one request each.

use serde_json::json;

use super::support::{Kind, Site, wait_for};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn database_times_lease_so_that_order_moves_although_no_instance_lives_that_long() {
    let Some(mut site) = Site::open(Kind::Postgres).await else { return };
    site.options.serverless = true;
    site.first = site.another().await;
    let (mut one, mut two) = (site.first.register("k1").await, site.first.register("k2").await);
    two.kitchen.report.quotes.values_mut().for_each(|quote| quote.p95_ms += 600_000);
    assert_eq!(two.turn(30_000).await.poll_after_ms, Some(2_000));
    assert_eq!(site.another().await.place("o1").await.1["kitchen"], "k1");
    one.turn(0).await;
    one.turn(0).await;

    let tick = async || {
        let api = site.another().await;
        two.send(&two.kitchen.request(), 0).await;
        assert_eq!(api.post("/v1/ticks", &json!({})).await.0, 204);
        api.get("/v1/orders/o1").await["kitchen"].clone()
    };
    // The instances' clocks prove nothing, however long ago they say the last contact was.
    site.first.execute("UPDATE kitchens SET contact_wall = 1 WHERE id = 'k1'").await;
    assert_eq!((tick().await, tick().await), (json!("k1"), json!("k1")));
    site.first.execute("UPDATE kitchens SET sighted_wall = sighted_wall - 250000").await;
    assert_eq!(tick().await, "k1");
    site.first.execute("UPDATE kitchens SET sighted_wall = sighted_wall - 60000").await;
    wait_for("the move", async || tick().await == "k2").await;
    assert_eq!(one.turn(0).await.revoked.len(), 1);
}
