//! Tests edits of orders, through the API and by importing them again, and the mapping of a platform's locations.

use brigade_protocol::exchange::Progress;
use reqwest::{Method, StatusCode};
use serde_json::{Value, from_value, json};

use super::chain::{in_hours, summarize};
use super::kitchen::id;
use super::support::{Instance, Site, both};

async fn import(api: &Instance, key: &str, location: &str, more: Value) -> (StatusCode, Value) {
    let payload =
        json!({ "_id": key, "status": 1, "location": location, "items": [{ "plu": "MARGHERITA", "quantity": 1 }] });
    api.call(&api.client, Method::POST, "/v1/imports/deliverect", Some(&super::chain::merge(payload, &more))).await
}

both! {
    async fn edit_takes_effect_when_kitchen_confirms_it_and_is_refused_after_start(site: Site) {
        let (api, mut line) = (&site.first, site.first.open_kitchen("k1", json!({})).await);
        let (first, second) = (in_hours(5), in_hours(6));
        api.route("o1", &json!({ "ready_at": first })).await;
        let edit = json!({ "ready_at": second, "note": "thin", "items": ["funghi"] });
        let (status, order) = api.patch("/v1/orders/o1", &edit).await;
        assert_eq!((status.as_u16(), &order["ready_at"]), (202, &json!(first)));
        line.answer_changes(None).await;
        let (status, order) = api.patch("/v1/orders/o1", &edit).await;
        assert_eq!(json!([status.as_u16(), order["ready_at"], order["note"], order["items"]]), json!([200, second, "thin", ["funghi"]]));
        assert_eq!(api.route("o1", &json!({ "ready_at": first })).await, "k1", "the first request is still a retry");
        assert_eq!(summarize(api.patch("/v1/orders/o1", &json!({ "ready_at": "2020-01-01T00:00:00Z" })).await), "invalid");
        line.kitchen.report_progress(&id("o1"), Progress::InProgress);
        line.turn(0).await;
        assert_eq!(summarize(api.patch("/v1/orders/o1", &json!({ "ready_at": first })).await), "order-state");
    }

    async fn later_note_does_not_drop_edit_that_takes_back_unanswered_one(site: Site) {
        let (api, mut line) = (&site.first, site.first.open_kitchen("k1", json!({})).await);
        api.place("o1").await;
        line.turn(0).await;
        for edit in [json!({ "items": ["funghi"] }), json!({ "items": ["margherita"] }), json!({ "note": "thin" })] {
            assert_eq!(api.patch("/v1/orders/o1", &edit).await.0, 202);
        }
        // The kitchen may have applied the first edit, so its items must be replaced, whatever they are.
        let change = &line.turn(0).await.changes[0];
        assert_eq!(json!([change.items, change.previous]), json!([["margherita"], []]));
    }

    async fn importing_again_edits_order_unless_the_message_is_older(site: Site) {
        let (api, mut line) = (&site.first, site.first.open_kitchen("k1", json!({})).await);
        let first = json!({ "pickupTime": in_hours(5), "_updated": "2027-01-01T10:00:00Z" });
        let second = json!({ "pickupTime": in_hours(6), "_updated": "2027-01-01T10:05:00Z", "note": "thin" });
        let (_, placed) = import(api, "a", "anywhere", first.clone()).await;
        assert_eq!(import(api, "a", "anywhere", second.clone()).await.0, 202);
        line.answer_changes(None).await;
        let (status, order) = import(api, "a", "anywhere", first).await;
        assert_eq!((status.as_u16(), &order["id"]), (200, &placed["id"]));
        assert_eq!([&order["ready_at"], &order["note"]], [&second["pickupTime"], &second["note"]]);
    }

    async fn import_goes_to_kitchen_of_its_location_or_raises_one_escalation(site: Site) {
        site.options.imports = from_value(json!({ "deliverect": { "locations": { "L2": "k2", "L3": "gone" } } })).unwrap();
        let api = &site.another().await;
        let (_first, _second) = (api.open_kitchen("k1", json!({})).await, api.open_kitchen("k2", json!({})).await);
        for key in ["a", "b", "c"] {
            assert_eq!(import(api, key, "L2", json!({})).await.1["requested_kitchen"], "k2");
            assert_eq!(summarize(import(api, &format!("{key}9"), "L9", json!({})).await), "unmapped-location");
        }
        let escalations = api.get("/v1/escalations?open=true").await["items"].take();
        assert_eq!(json!([escalations[0]["failures"], escalations[1]]), json!([3, null]), "{escalations}");
        assert!(escalations[0]["detail"].as_str().unwrap().contains("L9"));
        assert_eq!(summarize(import(api, "d", "L3", json!({})).await), "unmapped-location");
    }
}
