//! Tests which exchanges are answered from memory, and that nothing depends on that memory.

use std::sync::atomic::Ordering;

use brigade_protocol::exchange::{ExchangeRequest, Report};
use serde_json::json;

use super::support::{Kind, Line, Site, both, wait_for};

fn to_update(line: &Line, catalogue: &str) -> ExchangeRequest {
    let update = Some(Box::new(line.kitchen.report.to_update(catalogue)));
    ExchangeRequest { report: None, update, ..line.kitchen.request() }
}

both! {
    async fn passing_report_is_not_stored_and_grants_only_rest_of_lease(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        let beats = api.count_beats("k1").await;
        api.ahead_ms.fetch_add(20_000, Ordering::Relaxed);
        line.kitchen.report.open_orders = 7;
        assert!(line.turn(0).await.lease_ms <= 280_000);
        assert_eq!(api.count_beats("k1").await, beats);
        assert_eq!(api.get("/v1/kitchens/k1").await["report"]["open_orders"], 7);
        api.ahead_ms.fetch_add(80_000, Ordering::Relaxed);
        assert_eq!((line.turn(0).await.lease_ms, api.count_beats("k1").await), (300_000, beats + 1));
    }

    async fn update_keeps_menu_and_stores_stock_unless_its_catalogue_is_unknown(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        let menu = |left: u64| serde_json::from_value(json!({ "funghi": { "title": "Funghi", "left": left } })).unwrap();
        line.kitchen.report = Report { menu: menu(5), ..line.kitchen.report };
        let catalogue = line.turn(0).await.catalogue.unwrap();
        for (left, base) in [(4, catalogue.as_str()), (3, "unknown")] {
            line.kitchen.report.menu = menu(left);
            assert_eq!(line.send(&to_update(&line, base), 0).await.catalogue.as_ref(), Some(&catalogue));
        }
        let stored = api.backend.store().kitchen(&line.kitchen.id).await.unwrap().unwrap();
        assert_eq!(stored.report.unwrap().menu, menu(4));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_instance_hears_of_contact_and_report_that_were_not_stored() {
    let Some(site) = Site::open(Kind::Postgres).await else { return };
    let (mut line, second) = (site.first.register("k1").await, site.another().await);
    second.ahead_ms.fetch_add(60_000, Ordering::Relaxed);
    line.kitchen.report.open_orders = 7;
    let beats = second.count_beats("k1").await;
    wait_for("the bulletin", async || {
        line.send(&line.kitchen.request(), 100).await;
        let kitchen = second.get("/v1/kitchens/k1").await;
        kitchen["status"] == "NORMAL" && kitchen["report"]["open_orders"] == 7
    })
    .await;
    assert_eq!(second.count_beats("k1").await, beats);

    second.post("/v1/kitchens/k1/token", &json!({})).await;
    let request = serde_json::to_value(line.kitchen.request()).unwrap();
    wait_for("the revocation", async || line.try_send(&line.kitchen.id, &request, 0).await.0 == 401).await;
}
