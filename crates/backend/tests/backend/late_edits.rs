//! Tests that a note or an allergy which is added later reaches the other side, whatever happens at the same time.

use brigade_protocol::exchange::{News, Progress};
use serde_json::{Value, json};

use super::allergies::{ORDER, avoid, list_kept, open};
use super::chain::{HOUR, summarize};
use super::kitchen::id;
use super::support::{Instance, Line, Site, both};

async fn place(api: &Instance) -> Line {
    let mut line = open(api, "k1", &["milk"]).await;
    api.place("o1").await;
    line.turn(0).await;
    line.turn(0).await;
    line
}

/// Adds an allergen in the kitchen, without an outcome.
fn add_in_kitchen(line: &mut Line, allergen: &str) {
    line.kitchen.allergies.entry(id("o1")).or_default().avoid.insert(allergen.parse().unwrap());
}

/// Returns the confirmed allergens, the others, and whether an edit is pending or refused.
async fn read_delivery(api: &Instance) -> Value {
    let order = api.get(ORDER).await;
    let state =
        order["requested_items"].as_array().map(|_| "pending").or(order["change_refused"].as_str().map(|_| "refused"));
    json!([order["allergy"]["avoid"], order["requested_allergens"], state])
}

both! {
    async fn allergy_and_note_reach_order_that_becomes_ready(site: Site) {
        let api = &site.first;
        let mut line = place(api).await;
        assert_eq!(api.patch(ORDER, &avoid("milk")).await.0, 202);
        line.finish().await;
        assert_eq!(read_delivery(api).await, json!([null, ["milk"], "pending"]));
        line.answer_changes(None).await;
        assert_eq!(read_delivery(api).await, json!([["milk"], null, null]));
        assert_eq!(api.patch(ORDER, &avoid("milk")).await.0, 200);
        assert_eq!(summarize(api.patch(ORDER, &json!({ "items": ["funghi"] })).await), "allergen-conflict");
        assert_eq!(summarize(api.patch(ORDER, &json!({ "items": ["margherita", "margherita"] })).await), "order-state");
        assert_eq!(api.patch(ORDER, &json!({ "note": "No kiwi" })).await.0, 202);
        line.answer_changes(None).await;
        let order = api.get(ORDER).await;
        assert_eq!(json!([order["status"], order["note"], order["allergy"]["conflicts"][0]["allergen"]]), json!(["READY", "No kiwi", "milk"]));
    }

    async fn allergy_that_misses_hand_out_never_shows_as_done(site: Site) {
        let api = &site.first;
        let mut line = place(api).await;
        line.finish().await;
        api.patch(ORDER, &avoid("nuts")).await;
        let collected = json!({ "news": "order", "order": "o1", "assignment": 1, "status": Progress::Collected });
        line.kitchen.report_news(serde_json::from_value::<News>(collected).unwrap());
        line.turn(0).await;
        assert_eq!(read_delivery(api).await, json!([null, ["nuts"], "refused"]));
        assert_eq!(api.get("/v1/escalations").await["items"][0]["device"], "allergy");
        assert_eq!(summarize(api.patch(ORDER, &avoid("nuts")).await), "order-state");
    }

    async fn unanswered_edit_of_ready_order_is_refused_and_can_be_repeated(site: Site) {
        let api = &site.first;
        let mut line = place(api).await;
        line.finish().await;
        api.patch(ORDER, &avoid("nuts")).await;
        api.age_orders(2 * HOUR).await;
        line.turn(0).await;
        assert_eq!(line.turn(0).await.changes, []);
        assert_eq!(read_delivery(api).await, json!([null, ["nuts"], "refused"]));
        assert_eq!(api.patch(ORDER, &avoid("nuts")).await.0, 202);
    }

    async fn allergies_and_note_outlive_refusal_of_another_edit(site: Site) {
        let api = &site.first;
        let mut line = place(api).await;
        let edits = [avoid("nuts"), json!({ "items": ["funghi"] }), json!({ "note": "No kiwi" }), avoid("soy")];
        futures::future::join_all(edits.iter().map(|edit| api.patch(ORDER, edit))).await;
        line.answer_changes(Some("it has been started")).await;
        assert_eq!(list_kept(&line), ["nuts", "soy"]);
        line.answer_changes(None).await;
        let order = api.get(ORDER).await;
        assert_eq!(json!([order["note"], order["items"], order["change_refused"]]), json!(["No kiwi", ["margherita"], "it has been started"]));
    }

    async fn allergy_from_kitchen_is_stored_once(site: Site) {
        let api = &site.first;
        let mut line = place(api).await;
        add_in_kitchen(&mut line, "nuts");
        line.turn(0).await;
        assert_eq!(read_delivery(api).await, json!([["nuts"], null, null]));
        let beats = api.count_beats("k1").await;
        line.turn(0).await;
        assert_eq!(api.count_beats("k1").await, beats, "a repeated allergy needs no transaction");
    }

    async fn allergies_of_both_sides_follow_moved_order(site: Site) {
        let api = &site.first;
        let mut first = place(api).await;
        let mut second = open(api, "k2", &["milk"]).await;
        api.patch(ORDER, &avoid("soy")).await;
        add_in_kitchen(&mut first, "nuts");
        api.expire_leases(&mut [&mut second]).await;
        second.answer_changes(None).await;
        first.turn(0).await;
        assert_eq!(read_delivery(api).await, json!([["soy"], ["nuts"], "pending"]));
        second.answer_changes(None).await;
        assert_eq!(list_kept(&second), ["nuts", "soy"]);
    }

    async fn kitchen_cannot_add_allergy_to_order_of_another(site: Site) {
        let _line = place(&site.first).await;
        let other = open(&site.first, "k2", &["milk"]).await;
        let mut request = json!(other.kitchen.request());
        request["held"] = json!([{ "order": "o1", "assignment": 1 }]);
        request["allergies"] = json!([{ "order": "o1", "assignment": 1, "allergy": { "avoid": ["nuts"] } }]);
        let recall = other.try_send(&id("k2"), &request, 0).await.1["recall"].take();
        request["recalled"] = json!({ "recall": recall, "orders": [] });
        let (status, answer) = other.try_send(&id("k2"), &request, 0).await;
        assert_eq!((status.as_u16(), &answer["recall"]), (200, &Value::Null));
        assert_eq!(read_delivery(&site.first).await, json!([null, null, null]));
    }

    async fn restored_kitchen_gets_allergy_of_open_and_of_ready_order_again(site: Site) {
        let mut line = place(&site.first).await;
        add_in_kitchen(&mut line, "nuts");
        line.turn(0).await;
        for series in ["open", "ready"] {
            line.kitchen.allergies.clear();
            site.first.wait_out_old_cluster();
            line.kitchen.series = id(series);
            line.kitchen.next = 1;
            line.answer_changes(None).await;
            assert_eq!(list_kept(&line), ["nuts"]);
            line.finish().await;
        }
    }
}
