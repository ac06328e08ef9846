//! Tests the platforms' orders and the areas in tests/golden/inputs, and other forms of them.

use brigade_backend::import::{Intent, Platform, import_order};
use brigade_protocol::allergens::words::speaks_of_allergy;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use reqwest::Method;
use serde_json::{Value, json};

use super::import_choices::describe_item;
use super::support::{Site, both};

/// Words of groups that don't add, in languages that Brigade does not know.
const FOREIGN: [&str; 16] = [
    "Hold",
    "Leave off",
    "Allergic",
    "Retirer",
    "Enlever",
    "Quitar",
    "Togliere",
    "Sem",
    "Bez",
    "Utan",
    "Без",
    "不要",
    "抜き",
    "Nélkül",
    "Skip",
    "Less",
];
const KNOWN: [&str; 8] = ["", "the", "toppings", "extra", "ingredients", "Zutaten", "left", "on"];

fn read_input(name: &str) -> Value {
    let path = format!("{}/../../tests/golden/inputs/{name}.json", env!("CARGO_MANIFEST_DIR"));
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// Returns a Deliverect order with onions in nested groups, outermost first.
fn nest_onions(groups: &[&str], onions: Value) -> Value {
    let nest =
        |inner, name| json!({ "plu": "GRP-1", "name": name, "productType": 3, "quantity": 1, "subItems": [inner] });
    let mut order = read_input("deliverect-hold-the");
    order["items"][0]["subItems"][0] = groups.iter().rev().fold(onions, nest);
    order
}

fn onions() -> Value {
    json!({ "plu": "onions", "name": "Onions", "quantity": 1, "productType": 2 })
}

#[test]
fn ignored_group_and_modifier_without_id_never_add() {
    let held = describe_item(Platform::Deliverect, &read_input("deliverect-hold-the"), &json!({ "ignore": ["GRP-1"] }));
    assert!(held.contains("Hold the") && held.contains("is unknown"), "{held}");
    let mut square = read_input("square-remove-no-id");
    assert_eq!(describe_item(Platform::Square, &square, &json!({})), "no onions");
    square["order"]["line_items"][0]["modifiers"][0]["name"] = json!("Special instructions: well done");
    assert_eq!(describe_item(Platform::Square, &square, &json!({})), "Special instructions: well done");
}

#[test]
fn outer_group_and_own_name_count_too() {
    let describe =
        |groups: &[&str], item, mapping| describe_item(Platform::Deliverect, &nest_onions(groups, item), &mapping);
    assert_eq!(describe(&["Remove", "Vegetables"], onions(), json!({})), "no onions");
    assert_eq!(describe(&["Left half", "Without"], onions(), json!({})), "no onions (left half)");
    assert!(describe(&["Left half", "Right half"], onions(), json!({})).contains("option group"));
    assert!(
        describe(&["Toppings"], json!({ "plu": "onions", "name": "No onions", "quantity": 1 }), json!({}))
            .contains("suggests a removal")
    );
    assert!(
        describe(&["Remove"], onions(), json!({ "recipes": { "onions": "onion-rings" } }))
            .contains("its group removes")
    );
}

#[test]
fn group_with_unknown_word_never_adds_topping() {
    let mut random = StdRng::seed_from_u64(57);
    for _ in 0..500 {
        let mut words = [FOREIGN.choose(&mut random), KNOWN.choose(&mut random)].map(|word| *word.unwrap());
        words.rotate_left(random.random_range(0..2));
        let name = words.join(" ").trim().to_owned();
        let groups =
            [vec![name.as_str()], vec![&name, "Toppings"], vec!["Extra", &name]].choose(&mut random).unwrap().clone();
        let mapping =
            [json!({}), json!({ "ignore": ["GRP-1", name] }), json!({ "options": { "onions": { "id": "onions" } } })];
        let mut square = read_input("square-remove-no-id");
        square["order"]["line_items"][0]["modifiers"][0] =
            json!({ "name": format!("{name}: onions"), "catalog_object_id": random.random::<bool>().then_some("M") });
        let options = json!({ &name: [{ "order_option_name": "onions", "quantity": 1 }] });
        let tasty = json!({
            "order": { "order_id": 1, "processed": true, "order_time_is_asap": true },
            "order_menus": [{ "name": "Funghi", "quantity": 1, "menu_options": options }],
        });
        let mapping = super::imports::read_mapping(mapping.choose(&mut random).unwrap().clone());
        for (platform, payload) in [
            (Platform::Deliverect, nest_onions(&groups, onions())),
            (Platform::Square, square),
            (Platform::TastyIgniter, tasty),
        ] {
            match import_order(platform, &payload, &mapping).map(|import| import.intent) {
                Err(error) => assert!(error.to_string().contains(&name), "{platform:?}: {error}"),
                // The kitchen's staff are asked about such an answer.
                Ok(Intent::Place(order)) if speaks_of_allergy(&order.items[0].note) => {
                    assert_eq!(order.items[0].options, [])
                }
                Ok(Intent::Place(order)) => panic!("{platform:?} has read {groups:?} as {:?}", order.items),
                Ok(other) => panic!("{platform:?}: {other:?}"),
            }
        }
    }
}

both! {
    async fn area_that_was_converted_from_kml_is_read(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        for name in ["area-collection", "area-with-pin"] {
            let (status, body) = api.call(&api.operator, Method::PATCH, "/v1/kitchens/k1", Some(&read_input(name))).await;
            assert_eq!(status, 200, "{name}: {body}");
        }
    }

    async fn edit_that_leaves_no_dish_cancels_order_unless_it_is_older(site: Site) {
        let (api, mut order) = (&site.first, read_input("square-remove-no-id"));
        api.register("k1").await;
        (order["order"]["line_items"][0]["modifiers"], order["order"]["version"]) = (json!([]), json!(2));
        let (_, placed) = api.post("/v1/imports/square", &order).await;
        order["order"]["line_items"] = json!([]);
        for (version, is_cancelled) in [(1, false), (3, true)] {
            order["order"]["version"] = json!(version);
            let (status, edited) = api.post("/v1/imports/square", &order).await;
            let asked = edited["status"] == "CANCELLED" || edited["cancel_requested"] == true;
            assert_eq!((status.as_u16(), &edited["id"], asked), (200, &placed["id"], is_cancelled), "{edited}");
        }
    }
}
