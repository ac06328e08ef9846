//! Tests that the backend promises only the stock and the capacity that exist, and that an order which loses a race fails with a reason.

use brigade_protocol::exchange::{News, Progress};
use futures::future::join_all;
use serde_json::{from_value, json};

use super::chain::in_hours;
use super::kitchen::id;
use super::support::{Line, Site, both};

async fn report_doughs(line: &mut Line, free: u64, counted: &[&str]) {
    let uses = json!({ "uses": { "dough": 1 } });
    let stock =
        json!({ "free": { "dough": free }, "counted": counted, "recipes": { "margherita": uses, "funghi": uses } });
    line.kitchen.report.stock = Some(from_value(stock).unwrap());
    line.turn(0).await;
}

fn count(results: &[String], wanted: &str) -> usize {
    results.iter().filter(|result| *result == wanted).count()
}

both! {
    async fn ten_orders_for_three_doughs_give_three_acceptances_on_two_instances(site: Site) {
        let mut line = site.first.open_kitchen("k1", json!({})).await;
        report_doughs(&mut line, 3, &[]).await;
        let second = site.another().await;
        let place = async |n: usize| {
            let (api, recipe) = ([&site.first, &second][n % 2], ["margherita", "funghi"][n / 5]);
            api.route(&format!("o{n}"), &json!({ "items": [recipe] })).await
        };
        let results = join_all((0..10).map(place)).await;
        assert_eq!((count(&results, "k1"), count(&results, "sold-out")), (3, 7), "{results:?}");
    }

    async fn order_counts_against_stock_until_kitchens_report_includes_it(site: Site) {
        let (api, mut line) = (&site.first, site.first.open_kitchen("k1", json!({})).await);
        report_doughs(&mut line, 2, &[]).await;
        assert_eq!(api.route("o1", &json!({})).await, "k1");
        report_doughs(&mut line, 1, &["o1"]).await;
        assert_eq!([api.route("o2", &json!({})).await, api.route("o3", &json!({})).await], ["k1", "sold-out"]);
        api.delete(&api.operator, "/v1/orders/o2").await;
        assert_eq!(api.route("o3", &json!({})).await, "k1");
    }

    async fn two_instances_do_not_overbook_a_kitchen(site: Site) {
        site.first.open_kitchen("k1", json!({})).await;
        let (second, order) = (site.another().await, json!({ "items": vec!["funghi"; 20], "ready_at": in_hours(48) }));
        let results = join_all((0..8).map(async |n: usize| [&site.first, &second][n % 2].route(&format!("o{n}"), &order).await)).await;
        assert_eq!((count(&results, "k1"), count(&results, "capacity-exceeded")), (1, 7), "{results:?}");
    }

    async fn order_that_loses_last_dough_to_the_counter_fails_and_its_guest_learns_why(site: Site) {
        let (api, mut line) = (&site.first, site.first.open_kitchen("k1", json!({})).await);
        report_doughs(&mut line, 1, &[]).await;
        assert_eq!(api.route("o1", &json!({})).await, "k1");
        let (order, reason) = (id("o1"), Some("dough is sold out".to_owned()));
        line.kitchen.report_news(News::Order { order, assignment: 1, status: Progress::Returned, reason, change: None, daily_number: None, reopened: false });
        report_doughs(&mut line, 0, &[]).await;
        api.age_orders(5_000).await;
        let shown = api.get("/v1/orders/o1").await;
        assert_eq!([&shown["status"], &shown["failure"], &shown["reason"]], ["FAILED", "sold_out", "margherita is sold out"]);
        let link = api.get("/v1/orders/o1/guest-link?base=http://shop.example/").await;
        let key = link["url"].as_str().unwrap().rsplit('/').next().unwrap();
        assert_eq!(api.get(&format!("/guest/o1?key={key}")).await["failure"], "sold_out");
    }

    async fn order_that_every_kitchen_hands_back_fails_instead_of_circling(site: Site) {
        let api = &site.first;
        let mut lines = [api.open_kitchen("k1", json!({})).await, api.open_kitchen("k2", json!({})).await];
        api.place("o1").await;
        for turn in 0..20 {
            let line = &mut lines[turn % 2];
            if !line.turn(0).await.assignments.is_empty() {
                line.kitchen.report_progress(&id("o1"), Progress::Returned);
                line.turn(0).await;
            }
            api.age_orders(31_000).await;
        }
        let shown = api.get("/v1/orders/o1").await;
        assert_eq!(json!([shown["status"], shown["assignment"]]), json!(["FAILED", 6]), "{shown}");
    }
}
