//! Tests that an imported order has the toppings, the note and the time that its guest chose.

use brigade_api::rfc3339;
use brigade_backend::import::{Intent, Platform, import_order};
use brigade_host::clock::wall_ms;
use serde_json::{Value, json};

use super::imports::{import_with, place_with, read_file};
use super::support::{Site, both};

pub fn describe_item(platform: Platform, payload: &Value, mapping: &Value) -> String {
    match import_order(platform, payload, &super::imports::read_mapping(mapping.clone())).map(|import| import.intent) {
        Ok(Intent::Place(order)) => format!("{}{}", order.items[0].describe_extras(), order.items[0].note),
        Err(error) => error.to_string(),
        other => format!("{other:?}"),
    }
}

/// Chooses onions in each of the groups, on every platform.
fn choose_onions(groups: &[&str], mapping: Value) -> String {
    let onions = json!([{ "order_option_name": "Onions", "plu": "Onions", "quantity": 1 }]);
    let tasty = json!({
        "order": { "order_id": 1, "processed": true, "order_time_is_asap": true, "last_name": null },
        "order_menus": [{ "name": "Funghi", "quantity": 1, "menu_options": Value::from_iter(groups.iter().map(|name| (*name, onions.clone()))) }],
    });
    let nested: Value = groups
        .iter()
        .map(|name| json!({ "plu": "G", "name": name, "productType": 3, "quantity": 1, "subItems": onions }))
        .collect();
    let deliverect =
        json!({ "_id": "a", "status": 1, "items": [{ "plu": "FUNGHI", "quantity": 1, "subItems": nested }] });
    let named: Value =
        groups.iter().map(|name| json!({ "name": format!("{name}: Onions"), "catalog_object_id": "M" })).collect();
    let mut square = read_file("square");
    square["order"]["line_items"] = json!([{ "name": "Funghi", "quantity": "1", "modifiers": named }]);
    let item = describe_item(Platform::TastyIgniter, &tasty, &mapping);
    assert_eq!(describe_item(Platform::Deliverect, &deliverect, &mapping), item);
    assert_eq!(describe_item(Platform::Square, &square, &mapping), item);
    item
}

#[test]
fn group_decides_whether_and_where_topping_is_added() {
    for (groups, expected) in [
        (&["Remove"][..], "no onions"),
        (&["Remove toppings"], "no onions"),
        (&["Extra toppings"], "onions"),
        (&["Left half"], "onions (left half)"),
        (&["Without (right side)"], "no onions (right half)"),
        (&["Extra", "Right half"], "onions (left half), 2 x onions (right half)"),
    ] {
        assert_eq!(choose_onions(groups, json!({})), expected, "{groups:?}");
    }
    assert_eq!(choose_onions(&["Remove"], json!({ "options": { "Remove/Onions": { "id": "leeks" } } })), "no leeks");
    assert_eq!(choose_onions(&["Remove"], json!({ "ignore": ["G"] })), "no onions");
    assert!(choose_onions(&["Extra", "Remove"], json!({})).contains("both added and removed"));
}

#[test]
fn unclear_group_is_refused_until_it_is_mapped() {
    for name in ["Hold the", "First half", "Add or remove", "No extra cheese", "不要", "❌", "- Toppings ❌"] {
        let choose = |mapping| choose_onions(&[name], mapping);
        assert!(choose(json!({ "options": { "Onions": { "id": "onions" } } })).contains("option group"), "{name}");
        assert_eq!(choose(json!({ "groups": { name: "remove" } })), "no onions");
        assert_eq!(choose(json!({ "groups": { name: "note" } })), format!("{name}: Onions"));
        assert_eq!(choose(json!({ "options": { format!("{name}/Onions"): { "id": "leeks" } } })), "leeks");
    }
}

#[test]
fn longest_notes_of_platforms_are_kept_whole() {
    let (russian, chinese) = (["Пожалуйста"; 26].join(" "), "葱".repeat(2_000));
    assert_eq!(place_with("deliverect", "/note", json!(format!("{russian} ")))["note"], russian);
    assert_eq!(place_with("square", "/order/line_items/0/note", json!(chinese))["items"][0]["note"], chinese);
}

#[test]
fn delivery_leaves_time_to_drive_and_needs_its_time() {
    let mut delivery = json!({ "uid": "a", "type": "DELIVERY", "state": "PROPOSED" });
    assert!(
        import_with("square", "/order/fulfillments/0", delivery.clone()).unwrap_err().to_string().contains("withheld")
    );
    delivery["delivery_details"] = json!({ "deliver_at": "2027-03-14T19:00:00+01:00" });
    assert_eq!(place_with("square", "/order/fulfillments/0", delivery)["ready_at"], "2027-03-14T17:40:00.000Z");
    assert_eq!(
        place_with("tastyigniter", "/data/attributes/order_type", json!("delivery"))["ready_at"],
        "2027-03-14T17:40:00.000Z"
    );
}

#[test]
fn test_order_is_made_only_on_request() {
    let payload = json!({ "_id": "a", "status": 1, "testOrder": true, "items": [{ "plu": "FUNGHI", "quantity": 1, "remark": "made", "subItems": null }] });
    assert_eq!(describe_item(Platform::Deliverect, &payload, &json!({})), "Ok(Ignore)");
    assert_eq!(describe_item(Platform::Deliverect, &payload, &json!({ "accept_test_orders": true })), "made");
}

#[test]
fn error_names_field_or_event() {
    let refuse = |platform, pointer, value| import_with(platform, pointer, value).unwrap_err().to_string();
    assert!(refuse("deliverect", "/items/1/quantity", json!("two")).contains("items[1].quantity: "));
    assert!(refuse("square", "", json!({ "type": "order.updated", "event_id": "e" })).contains("examples/square"));
}

both! {
    async fn pickup_time_becomes_promise_or_schedule(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        let send = async |minutes: i64, is_asap: bool| {
            let time = rfc3339(wall_ms().saturating_add_signed(minutes * 60_000));
            let items = json!([{ "plu": "MARGHERITA", "quantity": 1 }]);
            let payload = json!({ "_id": format!("a{minutes}"), "status": 1, "pickupTime": time, "deliveryIsAsap": is_asap, "items": items });
            let answer = api.post("/v1/imports/deliverect", &payload).await.1;
            let row = api.backend.store().order(&answer["id"].as_str()?.parse().unwrap()).await.unwrap()?;
            Some((row.body.ready_at.is_some(), row.body.promise_ms.div_ceil(300_000) * 5))
        };
        assert_eq!(send(15, true).await, Some((false, 15)));
        assert_eq!(send(29, false).await, Some((true, 30)));
        assert_eq!(send(-45, false).await, Some((false, 10)));
        assert_eq!(send(-600, false).await, None);
    }
}
