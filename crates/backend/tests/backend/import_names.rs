//! Tests that a platform's names are looked up in the menu, and never converted into IDs.

use brigade_backend::import::{Intent, Mapping, Platform, import_order};
use serde_json::{from_value, json};

use super::imports::read_file;

/// Each dish's ID and title. "Special" was once the title of the pesto.
const MENU: [(&str, &str); 6] = [
    ("special", "Pesto"),
    ("special-2", "Special"),
    ("ham-egg", "Ham & Egg"),
    ("salami-piccante", "Diavola"),
    ("roma", "Roma"),
    ("roma-2", "ROMA"),
];

/// Returns the dish that a name gives on each platform, or the error.
fn find_dish(name: &str) -> [String; 3] {
    let mut mapping: Mapping = from_value(json!({})).unwrap();
    MENU.iter().for_each(|(id, title)| mapping.menu.add_offer(id, &from_value(json!({ "title": title })).unwrap()));
    let deliverect = json!({ "_id": "a", "status": 1, "items": [{ "plu": "P-17", "name": name, "quantity": 1 }] });
    let tasty = json!({
        "order": { "order_id": 1, "processed": true, "order_time_is_asap": true },
        "order_menus": [{ "name": name, "quantity": 1, "menu_options": [] }],
    });
    let mut square = read_file("square");
    square["order"]["line_items"] = json!([{ "name": name, "quantity": "1" }]);
    [(Platform::Deliverect, deliverect), (Platform::TastyIgniter, tasty), (Platform::Square, square)].map(
        |(platform, payload)| match import_order(platform, &payload, &mapping).map(|import| import.intent) {
            Ok(Intent::Place(order)) => json!(order)["items"][0].to_string(),
            other => other.unwrap_err().to_string(),
        },
    )
}

#[test]
fn name_gives_dish_with_that_title_or_error() {
    for (name, expected) in [
        ("Special", "\"special-2\""),
        ("ham & egg ", "\"ham-egg\""),
        ("Salami Piccante", "the menu has no dish"),
        ("Roma", "could mean roma or roma-2"),
        ("special", "could mean special or special-2"),
    ] {
        let [deliverect, tasty, square] = find_dish(name);
        assert!(tasty.contains(expected) && square.contains(expected), "{name}: {tasty}, {square}");
        // Deliverect's name is no code, so it is never an ID.
        assert!(deliverect.contains(expected) || name == "special", "{name}: {deliverect}");
    }
}
