//! Tests the files in tests/golden/inputs.

use brigade_kitchen::recipe::built_in_menu;
use brigade_menu::{Menu, Review, collect_menu};
use serde_json::json;

use crate::{answer, import, list_allergens, list_keys, list_statements, review, save, show};

fn read(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../../tests/golden/inputs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn import_file(name: &str) -> Menu {
    import(&collect_menu(built_in_menu()), read(name))
}

fn review_file(name: &str) -> Review {
    review(&collect_menu(built_in_menu()), read(name))
}

#[test]
fn merged_cell_applies_to_all_its_rows() {
    for name in ["menu-merged.xlsx", "libreoffice-merged.xlsx"] {
        let menu = import_file(name);
        let expected = ["bianca: gluten milk", "cola:", "rossa: gluten milk", "verde: gluten milk", "water:"];
        assert_eq!(list_allergens(&menu), expected, "{name}");
        assert_eq!(show(&menu, "water")["kind"], "side", "{name}");
    }
}

#[test]
fn formula_is_error_until_spreadsheet_program_has_calculated_it() {
    let errors = review_file("menu-formulas.xlsx").errors;
    assert_eq!(list_keys(&errors), ["import.no_result"; 3]);
    assert_eq!(errors.iter().map(|error| &error.message.values["cell"]).collect::<Vec<_>>(), ["C4", "C5", "D5"]);
    let menu = import_file("libreoffice-formulas.xlsx");
    assert_eq!(list_allergens(&menu), ["bianca: gluten milk", "rossa: gluten milk"]);
    assert_eq!(show(&menu, "rossa")["sizes"]["large"]["surcharge"], 300);
}

#[test]
fn hidden_row_is_left_out_and_named() {
    for name in ["menu-hidden-row.xlsx", "libreoffice-hidden-row.xlsx"] {
        assert_eq!(list_allergens(&import_file(name)), ["bianca:", "verde:"], "{name}");
        assert!(
            review_file(name).warnings.iter().any(|warning| warning.text.contains("left out: Summer special (3)")),
            "{name}"
        );
    }
}

#[test]
fn second_import_changes_nothing() {
    for name in ["menu-same-name.csv", "menu-square-catalog.csv", "menu-us-allergens.csv", "menu-merged.xlsx"] {
        let again = review(&import_file(name), read(name));
        assert!(again.errors.is_empty() && again.is_unchanged(), "{name}");
    }
    let menu = import_file("menu-same-name.csv");
    assert_eq!(show(&menu, "salami")["options"]["salami"]["allergens"], json!(["mustard"]));
}

#[test]
fn marks_and_sentences_give_their_allergens() {
    for (name, expected) in [
        ("menu-ticks-crosses.csv", &["bianca: gluten milk", "marinara-piccola: gluten"][..]),
        ("menu-us-allergens.csv", &["clam-pie: crustaceans gluten milk molluscs"]),
        ("menu-allergen-sentence.csv", &["bianca: gluten milk", "rossa: gluten milk nuts"]),
    ] {
        assert_eq!(list_allergens(&import_file(name)), expected, "{name}");
    }
    assert_eq!(list_statements(&import_file("menu-allergen-sentence.csv"))[1], "gluten, milk; may contain nuts");
    assert_eq!(list_keys(&review_file("menu-size-allergen.csv").errors), ["import.size_allergen"]);
}

#[test]
fn square_catalogue_gives_sizes_and_sides() {
    let menu = import_file("menu-square-catalog.csv");
    let (bianca, lemonade) = (show(&menu, "bianca"), show(&menu, "lemonade"));
    assert_eq!(
        json!([bianca["price"]["amount"], bianca["sizes"]["large"]["surcharge"], bianca["sizes"]["small"]["title"]]),
        json!([900, 400, "Small"])
    );
    assert_eq!(json!([lemonade["kind"], lemonade["price"]["amount"], lemonade["sizes"]]), json!(["side", 300, null]));
}

#[test]
fn currency_or_cents_in_heading_are_no_size() {
    for name in ["menu-price-eur.csv", "menu-price-cents.csv"] {
        let bianca = show(&import_file(name), "bianca");
        assert_eq!(
            json!([bianca["price"], bianca["sizes"]]),
            json!([{ "amount": 850, "currency": "EUR" }, null]),
            "{name}"
        );
    }
}

#[test]
fn text_outside_allergen_columns_is_quoted_and_leaves_dishes_unconfirmed() {
    for (name, quote, count) in [
        ("menu-legend-free-from.csv", "Key: ✓ = free from this allergen", 3),
        ("menu-title-free-from.csv", "Our dishes are free from the following", 2),
        ("menu-legend-below.csv", "x = suitable for guests with this allergy", 2),
        ("menu-footnote-as-dish.csv", "All dishes may contain nuts", 2),
        ("menu-title-dough.csv", "wheat flour and sesame", 1),
        ("menu-allergen-in-name.csv", "Pesto (contains nuts)", 2),
        ("menu-codes-in-description.csv", "Allergens: A, C, G, H", 2),
    ] {
        let warnings = review_file(name).warnings;
        assert!(
            warnings.iter().any(|warning| warning.message.key == "warning.unread" && warning.text.contains(quote)),
            "{name}"
        );
        // A program saves the previewed document.
        let previewed = review(&Menu::new(), read(name)).into_preview(&Menu::new(), 0).menu;
        let menu = save(&Menu::new(), Review::new(&Menu::new(), previewed));
        assert_eq!(Vec::from_iter(menu.values().map(|dish| dish.allergens_unconfirmed)), vec![true; count], "{name}");
        assert_eq!(import(&menu, read(name)), menu, "{name}");
    }
}

#[test]
fn free_from_reverses_marks_but_does_not_confirm() {
    let list = |name, query| list_statements(&save(&Menu::new(), answer(&Menu::new(), read(name), query)));
    assert_eq!(
        list("menu-legend-below.csv", json!({ "free_from": true })),
        ["unconfirmed: gluten, milk", "unconfirmed: gluten"]
    );
    assert_eq!(
        list("menu-legend-free-from.csv", json!({ "free_from": true, "confirm_allergens": true })),
        ["gluten, milk", "gluten", "gluten, milk, nuts"]
    );
}

#[test]
fn loyverse_catalogue_gives_sizes_and_sides() {
    let menu = import_file("menu-loyverse.csv");
    let bianca = show(&menu, "bianca");
    assert_eq!(list_statements(&menu), ["", ""], "the file says nothing about allergens");
    assert_eq!(Vec::from_iter(bianca["sizes"].as_object().unwrap().keys()), ["large", "small"]);
    assert_eq!(
        json!([bianca["price"]["amount"], bianca["sizes"]["large"]["surcharge"], show(&menu, "lemonade")["kind"]]),
        json!([850, 300, "side"])
    );
}

#[test]
fn unavailable_dish_is_left_out() {
    assert_eq!(list_statements(&import_file("menu-not-available.csv")), ["gluten"]);
    assert!(
        review_file("menu-not-available.csv").warnings.iter().any(|warning| warning.text.contains("Summer special"))
    );
}

#[test]
fn space_before_quote_is_skipped() {
    let menu = import_file("menu-space-before-quote.csv");
    assert_eq!(list_statements(&menu), ["gluten, milk"]);
    assert_eq!(show(&menu, "focaccia")["kind"], "side");
}

#[test]
fn unknown_headings_are_listed_and_can_be_assigned() {
    for (name, headings, columns, count) in [
        (
            "menu-italian-headings.csv",
            "Nome, Categoria, Prezzo",
            json!({ "Nome": "Name", "Categoria": "Category", "Prezzo": "Price" }),
            3,
        ),
        ("menu-pies.csv", "Pies, Toppings, Price", json!({ "Pies": "Name" }), 2),
    ] {
        let error = review_file(name).describe_errors().unwrap();
        assert!(error.starts_with("row 1") && error.contains(headings) && error.contains("--column"), "{error}");
        let menu = save(&Menu::new(), answer(&Menu::new(), read(name), json!({ "columns": columns.to_string() })));
        assert_eq!(menu.values().filter(|dish| dish.kind.is_pizza() && dish.price.is_some()).count(), count);
    }
}
