//! Tests the allergies of imported orders, and head office's answers to a refused import.

use brigade_backend::import::{Intent, Platform, import_order};
use brigade_protocol::allergens::words::speaks_of_allergy;
use reqwest::Method;
use serde_json::{Value, from_value, json};

use super::allergies::{accept, open};
use super::chain::{merge, summarize};
use super::imports::{read_file, read_mapping};
use super::kitchen::id;
use super::support::{Instance, Site, both, column};

/// Returns an order of each platform in which the guest has chosen `value` in `group`.
fn build_orders(group: &str, value: &str) -> [(Platform, Value); 3] {
    let chosen = json!([{ "order_option_name": value, "name": value, "plu": value, "quantity": 1 }]);
    let nested = json!([{ "plu": "G", "name": group, "productType": 3, "quantity": 1, "subItems": chosen }]);
    let deliverect =
        json!({ "_id": "a", "status": 1, "items": [{ "plu": "MARGHERITA", "quantity": 1, "subItems": nested }] });
    let tasty = json!({
        "order": { "order_id": 1, "processed": true, "order_time_is_asap": true },
        "order_menus": [{ "name": "Margherita", "quantity": 1, "menu_options": { group: chosen } }],
    });
    let mut square = read_file("square");
    square["order"]["fulfillments"][0]["pickup_details"] = json!({ "schedule_type": "ASAP" });
    square["order"]["line_items"] =
        json!([{ "name": "Margherita", "quantity": "1", "modifiers": [{ "name": format!("{group}: {value}") }] }]);
    [(Platform::Deliverect, deliverect), (Platform::TastyIgniter, tasty), (Platform::Square, square)]
}

async fn send(api: &Instance, (platform, payload): &(Platform, Value)) -> Value {
    api.call(&api.client, Method::POST, &format!("/v1/imports/{}", platform.as_str()), Some(payload)).await.1
}

/// Returns the path of the refused import.
async fn send_refused(api: &Instance, order: &(Platform, Value)) -> String {
    format!("/v1/refused-imports/{}", send(api, order).await["order"].as_str().unwrap())
}

#[test]
fn answer_about_allergies_gives_allergens_and_stays_in_note() {
    let mapping = read_mapping(json!({ "groups": { "I can't eat": "allergy" } }));
    for (question, answer, expected) in [
        ("Allergies", "TREE_NUTS, dairy; sesame seeds", &["milk", "nuts", "sesame"][..]),
        ("Any allergies?", "kiwi and eggs", &["eggs"]),
        ("Allergien", "ERDNÜSSE, Laktoseintoleranz", &["milk", "peanuts"]),
        ("Allergies", "ground nuts", &["nuts", "peanuts"]),
        ("I can't eat", "arachides", &[]),
        ("Nut allergy", "Yes", &["nuts"]),
        ("Nut allergy", "Yes, also sesame", &["nuts", "sesame"]),
        ("Allergies we should know about", "Coeliac and egg", &["eggs", "gluten"]),
        ("Nut allergy", "No", &[]),
        ("Nut allergy", "not severe", &["nuts"]),
        ("Peanut allergy", "none please", &["peanuts"]),
        ("I can't eat", "Wheat", &["gluten"]),
    ] {
        for (platform, payload) in build_orders(question, answer) {
            let Intent::Place(order) = import_order(platform, &payload, &mapping).unwrap().intent else {
                panic!("{payload}")
            };
            assert_eq!(json!(order.avoid_allergens), json!(expected), "{platform:?} {answer}");
            let note = &order.items[0].note;
            let is_kept = note.ends_with(&format!(": {answer}")) && speaks_of_allergy(note);
            assert!(if answer == "No" { note.is_empty() } else { is_kept }, "{note}");
            assert!(order.items[0].options.is_empty());
        }
    }
}

both! {
    async fn import_with_conflict_waits_for_acceptance(site: Site) {
        let api = &site.first;
        let _line = open(api, "k1", &["nuts"]).await;
        let [order, ..] = build_orders("Allergies", "Nuts");
        let path = send_refused(api, &order).await;
        let refused = api.get(&path).await;
        assert_eq!(json!([refused["allergen_conflicts"], refused["avoid_allergens"]]), json!(["margherita contains nuts", ["nuts"]]));
        let retry = format!("{path}/retry");
        assert_eq!(summarize(api.call(&api.operator, Method::POST, &retry, None).await), "allergen-conflict");
        assert_eq!(api.post(&retry, &accept(json!({}))).await.0, 201);
        assert_eq!(send(api, &order).await["allergy"]["accepted"][0]["actor"], "ann");
    }

    async fn repeated_import_keeps_staff_note_and_refused_edit_delivers_allergy(site: Site) {
        let api = &site.first;
        let mut line = open(api, "k1", &["milk"]).await;
        let [mut order, ..] = build_orders("Extra", "Onions");
        let placed = id(send(api, &order).await["id"].as_str().unwrap());
        line.finish().await;
        line.kitchen.orders.get_mut(&placed).unwrap().details.note = "No kiwi".to_owned();
        line.kitchen.report_items(&placed, None);
        line.turn(0).await;
        let again = send(api, &order).await;
        assert_eq!(json!([again["note"], again["requested_items"]]), json!(["No kiwi", null]));
        order.1["items"][0]["remark"] = json!("ALLERGENS: PEANUTS, KIWI");
        send_refused(api, &order).await;
        line.answer_changes(None).await;
        assert_eq!(json!(line.kitchen.allergies[&placed].avoid), json!(["peanuts"]));
        assert_eq!(json!(line.kitchen.allergies[&placed].unread), json!(["ALLERGENS: PEANUTS, KIWI"]));
    }

    async fn repeated_import_keeps_swapped_dish_and_retries_refused_edit(site: Site) {
        let api = &site.first;
        let mut line = open(api, "k1", &["milk"]).await;
        let [mut order, ..] = build_orders("Extra", "Onions");
        let placed = id(send(api, &order).await["id"].as_str().unwrap());
        line.turn(0).await;
        line.kitchen.orders.get_mut(&placed).unwrap().items = vec!["margherita".parse().unwrap()];
        line.kitchen.report_items(&placed, None);
        line.turn(0).await;
        let again = send(api, &order).await;
        assert_eq!(json!([again["items"], again["requested_items"]]), json!([["margherita"], null]));
        order.1["note"] = json!("second floor");
        for refusal in [Some("not now"), None] {
            assert_eq!(send(api, &order).await["requested_items"], json!(["margherita"]));
            line.answer_changes(refusal).await;
        }
        assert_eq!(send(api, &order).await["note"], "second floor");
        order.1["items"][0]["remark"] = json!("crispy");
        assert_eq!(api.post(&format!("{}/retry", send_refused(api, &order).await), &json!({})).await.0, 202);
    }

    async fn answer_about_group_applies_at_once_on_every_instance_and_can_be_corrected(site: Site) {
        let api = &site.first;
        let other = site.another().await;
        let _line = open(api, "k1", &["milk"]).await;
        for order in build_orders("Hold the", "Onions") {
            let path = send_refused(api, &order).await;
            for meaning in [Some("add"), None, Some("add"), Some("remove")] {
                let answer = json!({ "platform": order.0, "name": "Hold the", "meaning": meaning });
                assert_eq!(other.post("/v1/import-groups", &answer).await.0, 204);
                assert_eq!(api.get(&path).await["unknown_group"] == "Hold the", meaning.is_none());
            }
            let (_, placed) = api.post(&format!("{path}/retry"), &json!({})).await;
            assert_eq!(placed["items"][0]["options"][0]["quantity"], 0, "{placed}");
        }
        assert_eq!(column(&api.get("/v1/import-groups").await, "meaning"), ["remove"; 3]);
        assert_eq!(column(&api.get("/v1/audit?action=answer_import_group").await, "detail")[0], "square \"Hold the\": remove");
    }

    async fn invalid_answer_or_one_against_configuration_is_refused(site: Site) {
        site.options.imports = from_value(json!({ "square": { "groups": { "Dips": "add" } } })).unwrap();
        let api = site.another().await;
        for fault in [json!({ "name": "Dips" }), json!({ "name": " " }), json!({ "name": "a\0" }), json!({ "meaning": "maybe" })] {
            let answer = merge(json!({ "platform": "square", "name": "Wishes", "meaning": "remove" }), &fault);
            assert_eq!(api.post("/v1/import-groups", &answer).await.0, 422, "{answer}");
        }
    }
}
