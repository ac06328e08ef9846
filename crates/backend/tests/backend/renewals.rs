//! Tests exchanges without outcomes, which are stored without reading the database first.

use std::sync::atomic::Ordering;

use brigade_protocol::exchange::LogLine;
use serde_json::json;

use super::support::{Instance, Line, Site, both, column};

fn add_line(line: &mut Line, index: u64) {
    line.kitchen.logs.push(LogLine { index, text: index.to_string(), ..LogLine::default() });
}

/// Returns a kitchen that is cooking order o1, and has nothing to report.
async fn start_cooking(api: &Instance) -> Line {
    let mut line = api.register("k1").await;
    api.place("o1").await;
    line.turn(0).await;
    line.kitchen.work();
    while !line.kitchen.feed.is_empty() {
        line.turn(0).await;
    }
    line
}

both! {
    async fn log_lines_renew_lease_and_are_stored_once_if_their_answer_is_lost(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        let beats = api.count_beats("k1").await;
        api.ahead_ms.fetch_add(50_000, Ordering::Relaxed);
        add_line(&mut line, 4);
        let lost = line.send(&line.kitchen.request(), 0).await;
        assert_eq!((lost.lease_ms, lost.logs_acknowledged, api.count_beats("k1").await), (300_000, Some(4), beats + 1));
        add_line(&mut line, 5);
        assert_eq!(line.turn(0).await.logs_acknowledged, Some(5));
        assert_eq!(column(&api.get("/v1/logs").await, "text"), ["4", "5"]);
    }

    async fn renewal_stores_passing_report_for_new_instances(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        api.ahead_ms.fetch_add(130_000, Ordering::Relaxed);
        line.kitchen.report.open_orders = 7;
        line.turn(0).await;
        assert_eq!(api.backend.store().kitchen(&line.kitchen.id).await.unwrap().unwrap().report.unwrap().open_orders, 7);
    }

    async fn renewal_delivers_cancellation_whose_notification_was_missed(site: Site) {
        let (api, mut line) = (&site.first, start_cooking(&site.first).await);
        api.execute("UPDATE orders SET cancel_requested = 1").await;
        add_line(&mut line, 4);
        assert_eq!(line.turn(0).await.cancellations.len(), 1);
    }

    async fn renewal_notices_that_database_has_gone_back(site: Site) {
        let (api, mut line) = (&site.first, start_cooking(&site.first).await);
        api.execute("UPDATE kitchens SET beat = beat - 1, cursor = cursor - 1").await;
        add_line(&mut line, 4);
        assert!(line.turn(0).await.recall.is_some());
    }

    async fn retired_kitchen_gets_no_renewal(site: Site) {
        let (api, mut line) = (&site.first, start_cooking(&site.first).await);
        api.execute("UPDATE kitchens SET retired = 1, stamp = stamp + 1").await;
        add_line(&mut line, 4);
        assert!(!line.try_send(&line.kitchen.id, &json!(line.kitchen.request()), 0).await.0.is_success());
        assert_eq!(api.get("/v1/logs").await["items"], json!([]));
    }
}
