//! Tests that the kinds of allergens and "may contain" are kept, and never outlive their list.

use brigade_menu::{Menu, Review, describe_menu};
use serde_json::json;

use crate::{answer, import, list_statements, review, save, show};

#[test]
fn list_keeps_kinds_and_traces_and_is_cautious_in_doubt() {
    for (text, expected) in [
        ("Wheat, Haselnüsse", "gluten (wheat), nuts (haselnüsse)"),
        ("Gluten (wheat, rye), pine nuts", "gluten (rye, wheat), nuts (pine nuts)"),
        ("nuts, almonds", "nuts"),
        ("nuts (including almonds)", "nuts"),
        ("groundnuts, shellfish", "crustaceans, molluscs, peanuts"),
        ("Almonds. May contain nuts, soy", "nuts (almonds); may contain nuts, soy"),
        ("May contain nuts, contains milk", "milk; may contain nuts"),
        ("May contain nuts. Milk", "milk; may contain nuts"),
        ("eggs (may contain nuts), milk", "eggs, milk; may contain nuts"),
        ("eggs, nuts (traces), milk", "eggs, milk; may contain nuts"),
        ("eggs, traces of nuts, milk", "eggs, milk; may contain nuts"),
        ("nuts traces and milk", "milk, nuts"),
        ("Milch; kann enthalten: Soja, Senf", "milk; may contain mustard, soy"),
        ("Milch. Kann Spuren von Mandeln enthalten.", "milk; may contain nuts (mandeln)"),
    ] {
        assert_eq!(
            list_statements(&import(&Menu::new(), format!("Name,Allergens\nRoma,\"{text}\""))),
            [expected],
            "{text}"
        );
    }
}

#[test]
fn columns_keep_kinds_and_traces() {
    let file = "Name,Wheat,Nuts (almonds / walnuts),Soy,Traces,Contains / may contain\nRoma,x,x,(x),fish,eggs";
    assert_eq!(list_statements(&import(&Menu::new(), file)), ["eggs, gluten (wheat), nuts; may contain fish, soy"]);
    let reversed = answer(
        &Menu::new(),
        "Name,Gluten,Fish,Milk,Nuts,Soy\nRoma,yes,no,contains,traces,",
        json!({ "free_from": true }),
    );
    assert_eq!(list_statements(&save(&Menu::new(), reversed)), ["fish, milk, soy; may contain nuts"]);
}

#[test]
fn changed_list_drops_old_details_and_preview_shows_it() {
    let menu = import(&Menu::new(), "Name,Kind,Allergens\nRoma,pizza,wheat\nPesto,topping,may contain nuts");
    assert_eq!(show(&menu, "roma")["option_allergen_details"], json!({ "pesto": { "may_contain": { "nuts": [] } } }));
    for (row, expected) in [
        ("Roma,pizza,gluten", ["", "gluten (wheat)", "gluten"]),
        ("Pesto,topping,nuts", ["Pesto", "may contain nuts", "nuts"]),
    ] {
        let changes = review(&menu, format!("Name,Kind,Allergens\n{row}")).into_preview(&menu, 0).changes;
        assert_eq!(
            Vec::from_iter(changes.into_iter().map(|change| [change.part, change.before, change.after])),
            [expected]
        );
    }
    assert_eq!(list_statements(&import(&menu, "Name,Price\nRoma,9")), ["gluten (wheat)"]);
    // A program that knows no details changes only the list.
    let mut document = describe_menu(&menu, 0).menu;
    document.dishes.get_mut("roma").unwrap()["allergens"] = json!(["milk"]);
    assert_eq!(list_statements(&save(&menu, Review::new(&menu, document))), ["milk"]);
}
