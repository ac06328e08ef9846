//! Tests how a recipe is completed if its program knows lists of allergens, but not `free_of`.

use brigade_menu::{Menu, Review, find_law};
use brigade_types::allergens::Law;
use serde_json::{Value, json};

use crate::coverage::{list_cells, list_free};
use crate::{read_menu, save};

/// Saves one side named `cake`, in place of the menu.
fn send(present: &Menu, mut side: Value) -> Menu {
    side["kind"] = "side".into();
    side["title"] = "Cake".into();
    save(present, Review::new(present, serde_json::from_value(json!({ "dishes": { "cake": side } })).unwrap()))
}

#[test]
fn explicit_list_covers_law_and_missing_one_nothing() {
    for (side, expected) in [
        (json!({ "allergens": ["milk"] }), "milk"),
        (json!({ "allergens": [] }), "none"),
        (json!({}), ""),
        (json!({ "allergens": [], "free_of": null }), ""),
        (json!({ "allergens": ["ask-staff"] }), "unconfirmed"),
    ] {
        assert_eq!(list_cells(&send(&Menu::new(), side)), [expected]);
    }
    let traces = json!({ "allergen_details": { "may_contain": { "nuts": [] } } });
    assert_eq!(list_free(&send(&Menu::new(), traces)), [""]);
    let toppings = json!({ "options": { "a": { "title": "A", "allergens": [] }, "b": { "title": "B" } } });
    assert_eq!(list_cells(&send(&Menu::new(), toppings)), ["none", "", ""]);
}

#[test]
fn new_dish_follows_law_of_menu() {
    let present = read_menu(json!({ "soda": { "kind": "side", "title": "Side", "allergen_law": "us" } }));
    let menu = send(&present, json!({ "allergens": [] }));
    assert_eq!(find_law(menu.values()), Some(Law::Us));
    assert_eq!(list_free(&menu), ["crustaceans eggs fish milk nuts peanuts sesame soy"]);
}

#[test]
fn list_that_is_sent_back_states_nothing_new() {
    let present =
        read_menu(json!({ "cake": { "kind": "side", "title": "Side", "allergens": ["milk"], "free_of": ["soy"] } }));
    for list in [json!(["milk"]), json!(["ask-staff", "milk"])] {
        assert_eq!(list_free(&send(&present, json!({ "allergens": list }))), ["soy"], "{list}");
    }
}

#[test]
fn topping_keeps_its_coverage_on_another_dish() {
    let offer = |list| json!({ "dip": { "title": "Dip", "allergens": list } });
    let present = read_menu(json!({
        "a": { "kind": "side", "title": "Side", "options": offer(["milk"]), "option_free_of": { "dip": ["soy"] } },
        "b": { "kind": "side", "title": "Side", "options": offer(["eggs"]) },
    }));
    assert_eq!(list_free(&send(&present, json!({ "options": offer(["milk"]) }))), ["soy", ""]);
}

#[test]
fn pizza_with_only_traces_stays_unknown_as_side() {
    let mut pizza = brigade_kitchen::recipe::built_in_menu().remove(0);
    pizza.id = "cake".parse().unwrap();
    pizza.allergen_details.may_contain.insert("nuts".parse().unwrap(), Default::default());
    pizza.reconcile_allergens(None);
    let side = json!({ "allergens": pizza.allergens, "allergen_details": pizza.allergen_details });
    assert_eq!(list_free(&send(&brigade_menu::collect_menu([pizza]), side)), [""]);
}
