//! Tests that every path keeps an order within its kitchen's reach and hours, and that a pickup never moves.

use brigade_host::clock::wall_ms;
use brigade_protocol::exchange::Progress;
use brigade_types::hours::{DAY_MS, Exception, Hours, Period};
use serde_json::{Value, json};

use super::chain::{HOUR, berlin, in_hours, merge, munich, summarize};
use super::kitchen::id;
use super::support::{Site, both};

fn polygon(corners: &[[f64; 2]]) -> Value {
    json!({ "type": "Polygon", "coordinates": [corners] })
}

const SQUARE: [[f64; 2]; 5] = [[13.3, 52.5], [13.5, 52.5], [13.5, 52.6], [13.3, 52.6], [13.3, 52.5]];

both! {
    async fn kitchen_in_another_town_or_without_location_gets_no_delivery(site: Site) {
        let api = &site.first;
        api.open_kitchen("nowhere", json!({})).await;
        let guest = json!({ "place": berlin() });
        assert_eq!(api.route("before", &guest).await, "nowhere", "a chain without locations ignores places");
        api.open_kitchen("munich", json!({ "place": munich() })).await;
        for more in [json!({}), json!({ "ready_at": in_hours(24) }), json!({ "promise_ms": 24 * HOUR })] {
            let order = merge(more, &guest);
            assert_eq!(api.route("o1", &order).await, "out-of-reach place", "{order}");
            let quote = api.post("/v1/quotes", &merge(order, &json!({ "items": ["funghi"] }))).await;
            assert_eq!(summarize(quote), "out-of-reach place");
        }
    }

    async fn returned_or_stranded_order_fails_rather_than_leave_its_town(site: Site) {
        let api = &site.first;
        let mut near = api.open_kitchen("berlin", json!({ "place": berlin() })).await;
        let mut far = api.open_kitchen("munich", json!({ "place": munich() })).await;
        for order in ["returned", "stranded"] {
            assert_eq!(api.route(order, &json!({ "place": berlin() })).await, "berlin");
        }
        near.turn(0).await;
        near.kitchen.report_progress(&id("returned"), Progress::Returned);
        near.turn(0).await;
        api.expire_leases(&mut [&mut far]).await;
        assert_eq!([api.status("returned").await, api.status("stranded").await], ["WAITING", "ACCEPTED"]);
        api.age_orders(HOUR).await;
        for order in ["returned", "stranded"] {
            let shown = api.get(&format!("/v1/orders/{order}")).await;
            assert_eq!([&shown["status"], &shown["failure"]], ["FAILED", "no_kitchen"], "{shown}");
        }
        assert!(far.turn(0).await.assignments.is_empty());
        assert_eq!(near.turn(0).await.revoked.len(), 1);
    }

    async fn order_that_names_its_kitchen_never_moves(site: Site) {
        let api = &site.first;
        let (mut named, mut other) = (api.open_kitchen("k1", json!({})).await, api.open_kitchen("k2", json!({})).await);
        assert_eq!(api.route("o1", &json!({ "kitchen": "k3" })).await, "no-such-kitchen kitchen");
        for order in ["o1", "o2", "o3"] {
            assert_eq!(api.route(order, &json!({ "kitchen": "k1" })).await, "k1");
        }
        assert_eq!(api.route("o1", &json!({ "kitchen": "k2" })).await, "idempotency-key-reused kitchen");
        named.turn(0).await;
        named.kitchen.report_progress(&id("o1"), Progress::Returned);
        named.turn(0).await;
        api.expire_leases(&mut [&mut other]).await;
        assert!(other.turn(0).await.assignments.is_empty());
        assert_eq!(api.route("o4", &json!({ "kitchen": "k1" })).await, "no-kitchen");
    }

    async fn area_is_a_radius_or_a_polygon_with_holes(site: Site) {
        let api = &site.first;
        api.open_kitchen("k1", json!({ "place": berlin(), "area": { "radius_m": 2_000 } })).await;
        let deliver = async |order: &str, lat: f64, lon: f64| api.route(order, &json!({ "place": { "lat": lat, "lon": lon } })).await;
        assert_eq!([deliver("a", 52.537, 13.405).await, deliver("b", 52.539, 13.405).await], ["k1", "out-of-reach place"]);
        let hole = [[13.44, 52.54], [13.46, 52.54], [13.46, 52.56], [13.44, 52.56], [13.44, 52.54]];
        let feature = json!({ "type": "Feature", "properties": {}, "geometry": { "type": "Polygon", "coordinates": [SQUARE, hole] } });
        api.patch("/v1/kitchens/k1", &json!({ "area": { "type": "FeatureCollection", "features": [feature] } })).await;
        let results = [deliver("c", 52.539, 13.405).await, deliver("d", 52.55, 13.45).await, deliver("e", 52.499, 13.405).await];
        assert_eq!(results, ["k1", "out-of-reach place", "out-of-reach place"]);
    }

    async fn invalid_registration_names_its_field_and_changes_nothing(site: Site) {
        let api = &site.first;
        api.open_kitchen("k1", json!({ "name": "Mitte", "place": berlin(), "area": polygon(&SQUARE), "groups": ["north"] })).await;
        let shown = async || {
            let kitchen = api.get("/v1/kitchens/k1").await;
            ["name", "place", "area", "groups"].map(|field| kitchen[field].clone())
        };
        let before = shown().await;
        let circle = (0..=2_000).map(|n| f64::from(n % 2_000) * std::f64::consts::TAU / 2_000.0);
        let circle: Vec<[f64; 2]> = circle.map(|angle| [13.4 + angle.cos() / 10.0, 52.5 + angle.sin() / 10.0]).collect();
        for (field, value) in [
            ("area", polygon(&[SQUARE[0], SQUARE[2], SQUARE[1], SQUARE[3], SQUARE[0]])),
            ("area", polygon(&SQUARE.map(|[lon, lat]| [lat, lon]))),
            ("area", polygon(&SQUARE[..2])),
            ("area", polygon(&[])),
            ("area", polygon(&circle)),
            ("area", json!({ "type": "Polygon", "coordinates": [[[13.3], [13.5], [13.4], [13.3]]] })),
            ("area", json!({ "type": "Point", "coordinates": [13.4, 52.5] })),
            ("area", json!({ "radius_m": 0 })),
            ("place", Value::Null),
            ("groups", (0..17).map(|n| format!("g{n}")).collect()),
        ] {
            let answer = api.patch("/v1/kitchens/k1", &json!({ "name": "Other", field: value })).await;
            assert_eq!(summarize(answer), format!("invalid {field}"), "{value:.200}");
        }
        assert_eq!(api.put("/v1/kitchens/k1", &json!({ "mode": "pull" })).await.0, 200);
        assert_eq!(shown().await, before, "an omitted field is kept");
        api.put("/v1/kitchens/k1", &json!({ "name": null, "place": null, "area": null })).await;
        assert_eq!(json!(shown().await), json!(["k1", null, null, ["north"]]));
    }

    async fn closed_kitchen_takes_orders_for_its_opening_even_if_it_is_switched_off(site: Site) {
        let api = &site.first;
        let (mut line, day) = (api.open_kitchen("k1", json!({})).await, wall_ms() / DAY_MS + 3);
        let exceptions = vec![Exception { day: day as u32, periods: vec![Period { opens: 660, closes: 1_320 }] }];
        line.kitchen.report.hours = Some(Hours { week: vec![Vec::new(); 7], exceptions, ..Hours::default() });
        (line.kitchen.report.state, line.kitchen.report.quotes) = ("OUT_OF_ORDER".to_owned(), Default::default());
        line.turn(0).await;
        api.expire_leases(&mut []).await;
        let opens_at = brigade_api::rfc3339(day * DAY_MS + 11 * HOUR);
        let (status, problem) = api.place("o1").await;
        assert_eq!((status.as_u16(), &problem["opens_at"]), (409, &json!(opens_at)), "{problem}");
        assert_eq!(api.route("o1", &json!({ "ready_at": in_hours(1) })).await, "kitchen-closed");
        assert_eq!(api.route("o1", &json!({ "ready_at": opens_at })).await, "k1");
        let (_, quote) = api.post("/v1/quotes", &json!({ "items": ["funghi"], "ready_at": opens_at })).await;
        assert_eq!(quote["ready_at_p95"], opens_at);
        let overview = api.get("/v1/overview").await;
        assert_eq!([&overview["items"][0]["status"], &overview["items"][0]["level"]], ["CLOSED", "ok"]);
    }
}
