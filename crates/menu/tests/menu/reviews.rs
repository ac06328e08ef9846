//! Tests previews and warnings.

use brigade_api::menu::{MenuDocument, MenuPreview};
use brigade_menu::{Menu, Review, describe_menu, list_warnings};
use brigade_types::allergens::Law;
use serde_json::{Value, json};

use crate::coverage::import_under;
use crate::list_keys;

fn build_menu() -> Menu {
    let pizzas: String = (1..=8).map(|n| format!("pizza,Pizza {n},9,gluten,3 min,\n")).collect();
    import_under(
        Some(Law::Eu),
        &Menu::new(),
        format!("Kind,Name,Price,Allergens,Bake,For dish\n{pizzas}topping,Tuna,1,fish,,\ntopping,Tuna,2,,,Pizza 8"),
    )
}

fn preview(edit: impl FnOnce(&mut Value)) -> MenuPreview {
    let menu = build_menu();
    let mut document = json!(describe_menu(&menu, 0).menu);
    edit(&mut document);
    Review::new(&menu, serde_json::from_value::<MenuDocument>(document).unwrap()).into_preview(&menu, 0)
}

#[test]
fn shared_price_changes_once_for_all_dishes_without_their_own() {
    let preview = preview(|menu| menu["options"]["tuna"]["surcharge"] = json!(150));
    let change = json!({ "dishes": "Pizza 1, Pizza 2, Pizza 3, Pizza 4, Pizza 5 (+2)", "part": "Tuna", "field": "surcharge", "before": "1.00 EUR", "after": "1.50 EUR" });
    assert_eq!((json!(preview.changes), preview.warnings), (json!([change]), vec![]));
}

#[test]
fn each_dangerous_change_gets_its_warning() {
    for (path, value, keys) in [
        ("/dishes/pizza-1/bake_ms", json!(180), &["bake_short"][..]),
        ("/dishes/pizza-1/bake_ms", json!(10_800_000), &["bake_long"]),
        ("/dishes/pizza-1/prep_ms", json!(45), &["time_short"]),
        ("/dishes/pizza-1/allergens", json!(["glutten"]), &["allergen_removed", "allergen_misspelt"]),
        ("/dishes/pizza-1/allergens", json!(["gluten", "pork"]), &["allergen_unknown"]),
        ("/options/tuna/allergens", json!([]), &["allergen_removed_from_option"]),
        ("/dishes/pizza-1/gates/bake", json!("none"), &["camera_bake"]),
        ("/dishes/pizza-1/price/amount", json!(90), &["price_jump"]),
        ("/dishes/pizza-1/price/currency", json!("USD"), &["currencies"]),
    ] {
        let preview = preview(|menu| *menu.pointer_mut(path).unwrap() = value);
        assert_eq!(
            list_keys(&preview.warnings),
            keys.iter().map(|key| format!("warning.{key}")).collect::<Vec<_>>(),
            "{path}"
        );
        assert_eq!((preview.errors, preview.changes.len()), (vec![], 1));
    }
}

#[test]
fn misspelt_allergen_gets_suggestion_and_built_in_menu_no_warning() {
    let mut recipes = brigade_kitchen::recipe::built_in_menu();
    assert!(recipes.iter().all(|recipe| list_warnings(Some(recipe), recipe).is_empty()));
    recipes[0].allergens.insert("glutten".parse().unwrap());
    assert_eq!(
        list_warnings(None, &recipes[0])[0].text,
        "Margherita: \"glutten\" is not a known allergen. Did you mean \"gluten\"?"
    );
}

#[test]
fn invalid_dish_is_named_and_nothing_is_listed_as_change() {
    let preview = preview(|menu| menu["dishes"]["pizza-2"]["bake_ms"] = json!(0));
    assert!(preview.errors[0].text.starts_with("Pizza 2: bake_ms"), "{:?}", preview.errors);
    assert_eq!((preview.changes, preview.menu.dishes.len()), (vec![], 0));
}
