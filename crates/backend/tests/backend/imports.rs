//! Tests the importers and their routes, using the files in tests/golden/imports.

use brigade_backend::import::{Import, ImportError, Intent, Mapping, export_status, import_order};
use brigade_backend::orders::order::State;
use brigade_host::clock::wall_ms;
use reqwest::Method;
use serde_json::{Value, json};

use super::support::{Site, both};

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/golden/imports");
const PLATFORMS: [&str; 3] = ["deliverect", "square", "tastyigniter"];

const DISHES: &str = "Margherita|Funghi|Diavola|Quattro Formaggi";
const TOPPINGS: &str = "Onions|Olives";

pub fn read_file(name: &str) -> Value {
    serde_json::from_slice(&std::fs::read(format!("{GOLDEN}/{name}.json")).unwrap()).unwrap()
}

/// Returns a mapping with a menu that has the dishes, sizes and toppings of the example payloads.
pub fn read_mapping(table: Value) -> Mapping {
    let mut mapping: Mapping = serde_json::from_value(table).unwrap();
    let name = |title: &str| title.to_lowercase().replace(' ', "-");
    let offer =
        |titles: &str| Value::from_iter(titles.split('|').map(|title| (name(title), json!({ "title": title }))));
    for title in DISHES.split('|') {
        let dish = json!({ "title": title, "sizes": offer("Small|Large"), "options": offer(TOPPINGS) });
        mapping.menu.add_offer(&name(title), &serde_json::from_value(dish).unwrap());
    }
    mapping
}

/// Replaces the value at `pointer` in a platform's example payload, and imports the payload.
pub fn import_with(platform: &str, pointer: &str, value: Value) -> Result<Import, ImportError> {
    let mut payload = read_file(platform);
    *payload.pointer_mut(pointer).unwrap() = value;
    let mapping = read_mapping(read_file("mappings")[platform].take());
    import_order(platform.parse().unwrap(), &payload, &mapping)
}

#[test]
fn orders_and_status_updates_match_golden_files() {
    for platform in PLATFORMS {
        let Intent::Place(order) = import_with(platform, "", read_file(platform)).unwrap().intent else {
            panic!("{platform}")
        };
        assert_eq!(order.fault(), None);
        let export = |state: State| {
            (state.as_str(), json!(export_status(&order.reference, state, "", Some(4), &Default::default()).unwrap()))
        };
        let result = json!({ "order": order, "updates": Value::from_iter(State::ALL.map(export)) });
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(format!("{GOLDEN}/{platform}.expected.json"), format!("{result:#}\n")).unwrap();
        }
        assert_eq!(result, read_file(&format!("{platform}.expected")));
    }
}

#[test]
fn cancelled_unpaid_and_finished_orders_are_not_placed() {
    for (platform, pointer, value, intent) in [
        ("deliverect", "/status", json!(100), Intent::Cancel),
        ("deliverect", "/status", json!(90), Intent::Ignore),
        ("deliverect", "/status", json!(120), Intent::Ignore),
        ("square", "/order/fulfillments", json!([]), Intent::Ignore),
        ("square", "/order/net_amount_due_money/amount", json!(4_300), Intent::Ignore),
        ("square", "/order/state", json!("DRAFT"), Intent::Ignore),
        ("square", "/order/fulfillments/0/state", json!("CANCELED"), Intent::Cancel),
        ("square", "/order/fulfillments/0/state", json!("COMPLETED"), Intent::Ignore),
        ("tastyigniter", "/data/attributes/processed", json!(false), Intent::Ignore),
        ("tastyigniter", "/data/attributes/status_id", json!(9), Intent::Cancel),
    ] {
        assert_eq!(import_with(platform, pointer, value).unwrap().intent, intent, "{platform} {pointer}");
    }
}

#[test]
fn invalid_payloads_are_refused() {
    for (platform, pointer, value) in [
        ("deliverect", "/items/0/quantity", json!(u64::MAX)),
        ("deliverect", "/items/1/quantity", json!(10_000)),
        ("deliverect", "/items/0/remark", json!("x".repeat(1 << 20))),
        ("deliverect", "/items/1/remark", json!("x".repeat(3_001))),
        ("deliverect", "/_id", json!("../accounts")),
        ("square", "/order/line_items/0/quantity", json!("0.5")),
        ("square", "/order/line_items/0/quantity", json!("NaN")),
        ("square", "/order/line_items/0/modifiers/0/quantity", json!("99")),
        ("square", "/order/line_items/0/name", json!("Crème brûlée")),
        (
            "square",
            "/order/fulfillments",
            json!([{ "uid": "a", "state": "PROPOSED" }, { "uid": "b", "state": "PROPOSED" }]),
        ),
        (
            "tastyigniter",
            "/data/attributes/order_menus/0",
            json!({ "name": "Funghi", "quantity": 1, "option_values": "a:1:{…}" }),
        ),
        ("tastyigniter", "/data/attributes/order_time", json!("25:00")),
        ("tastyigniter", "", read_file("square")),
    ] {
        assert!(import_with(platform, pointer, value).is_err(), "{platform} {pointer}");
    }
}

#[test]
fn combo_without_sub_items_is_treated_as_product() {
    let import = |is_combo: bool| {
        let item = json!({ "plu": "PZ-02", "quantity": 1, "isCombo": is_combo });
        import_with("deliverect", "/items/0", item).unwrap().intent
    };
    assert_eq!(import(true), import(false));
}

#[test]
fn ignored_product_or_modifier_may_have_fractional_quantity() {
    let import = |items: Value| import_with("square", "/order/line_items", items).unwrap().intent;
    let ignored = json!({ "name": "Lemonade", "quantity": "0.35" });
    let mixed = json!([{ "name": "Funghi", "quantity": "1", "modifiers": [ignored] }, ignored]);
    assert_eq!(import(mixed), import(json!([{ "name": "Funghi", "quantity": "1" }])));
}

#[test]
fn size_with_quantity_zero_is_not_selected() {
    let import = |modifiers: Value| {
        let item = json!({ "plu": "PZ-02", "quantity": 1, "subItems": modifiers });
        import_with("deliverect", "/items/0", item).unwrap().intent
    };
    assert_eq!(import(json!([{ "plu": "SZ-L", "quantity": 0 }])), import(json!([])));
}

/// Replaces the value at `pointer` in a platform's example payload, imports the payload, and returns the resulting order.
pub fn place_with(platform: &str, pointer: &str, value: Value) -> Value {
    let Intent::Place(order) = import_with(platform, pointer, value).unwrap().intent else { panic!("{pointer}") };
    json!(order)
}

#[test]
fn square_free_text_modifier_is_appended_to_item_note() {
    let item =
        json!({ "name": "Funghi", "quantity": "1", "note": "crisp", "modifiers": [{ "name": "Allergies: nuts" }] });
    let order = place_with("square", "/order/line_items", json!([item]));
    assert_eq!(order["items"], json!([{ "recipe": "funghi", "note": "crisp; Allergies: nuts" }]));
}

#[test]
fn square_order_is_placed_if_cancelled_fulfillment_was_replaced() {
    let details = json!({ "recipient": { "display_name": "Ann" }, "shipping_note": "back door" });
    let fulfillments =
        json!([{ "uid": "a", "state": "CANCELED" }, { "uid": "b", "state": "PROPOSED", "shipment_details": details }]);
    let order = place_with("square", "/order/fulfillments", fulfillments);
    assert_eq!((&order["guest_name"], &order["note"]), (&json!("Ann"), &json!("back door")));
}

#[test]
fn pizza_nested_in_ignored_product_is_imported_and_inherits_its_remark() {
    let item = json!({ "plu": "DR-01", "quantity": 2, "remark": "nut allergy", "subItems": [{ "plu": "PZ-02", "quantity": 1 }] });
    let pizza = json!({ "recipe": "funghi", "note": "nut allergy" });
    assert_eq!(place_with("deliverect", "/items", json!([item]))["items"], json!([pizza, pizza]));
}

#[test]
fn modifiers_are_dropped_for_ignored_product_but_kept_for_ignored_group() {
    let import = |product_type: u32| {
        let size = json!({ "plu": "SZ-L", "quantity": 1 });
        let ignored = json!({ "plu": "DR-01", "quantity": 1, "productType": product_type, "subItems": [size] });
        place_with("deliverect", "/items", json!([{ "plu": "PZ-02", "quantity": 1, "subItems": [ignored] }]))["items"]
            [0]
        .take()
    };
    assert_eq!((import(1), import(3)), (json!("funghi"), json!({ "recipe": "funghi", "size": "large" })));
}

#[test]
fn item_in_older_tastyigniter_format_is_imported() {
    let item = json!({ "name": "Funghi", "quantity": "2", "option_values": "a:0:{}" });
    assert_eq!(
        place_with("tastyigniter", "/data/attributes/order_menus", json!([item]))["items"],
        json!(["funghi", "funghi"])
    );
}

both! {
    async fn imported_order_is_placed_once_exported_and_cancelled(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        let other = api.add_client("t2", "other").await;
        let soon = brigade_api::rfc3339(wall_ms() + 60_000);
        let send = async |token: &str, id: &str, status: u32, plu: &str| {
            let payload = json!({ "_id": id, "status": status, "pickupTime": soon, "items": [{ "plu": plu, "quantity": 2 }] });
            api.call(token, Method::POST, "/v1/imports/deliverect", Some(&payload)).await
        };
        let (status, order) = send(&api.client, "a1", 1, "MARGHERITA").await;
        assert_eq!((status.as_u16(), &order["items"]), (201, &json!(["margherita", "margherita"])), "{order}");
        assert_eq!(send(&api.client, "a1", 1, "MARGHERITA").await.0, 200);
        assert_eq!(send(&other, "a1", 1, "MARGHERITA").await.0, 201);
        assert_eq!(send(&api.client, "a2", 1, "COLA").await.1["type"], "urn:brigade:problem:unknown-recipe");

        let export = format!("/v1/orders/{}/export", order["id"].as_str().unwrap());
        assert_eq!(api.read(&other, &export).await.0, 404);
        assert_eq!(api.get(&export).await["body"]["status"], 20);
        assert_eq!(send(&api.client, "a1", 100, "MARGHERITA").await.0, 200);
        assert_eq!(api.get(&export).await["body"]["status"], 110);

        assert_eq!(send(&api.client, "a3", 100, "MARGHERITA").await.0, 204);
        assert_eq!(send(&api.client, "a3", 1, "MARGHERITA").await.1["status"], "CANCELLED");
    }
}
